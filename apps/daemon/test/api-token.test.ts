// Tests the daemon's token: what the ready line reveals, to whom `hearsay` sends it, and how it is replaced.
import { once } from 'node:events'
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { syncBuiltinESMExports } from 'node:module'
import os from 'node:os'
import { join } from 'node:path'
import { parseConfig } from '@hearsay/config'
import { apiToken, TOKEN_FILE } from '@hearsay/test-kit/processes/http-api.ts'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { command } from '../src/command.ts'
import { runDaemon } from '../src/daemon.ts'
import { FakeIo } from './fake-io.ts'

const start = (...flags: string[]) => startFor(undefined, ...flags)

async function startFor(stdoutReader: 'others' | undefined, ...flags: string[]) {
  const loopback = ['-memberlist.bind-addr=127.0.0.1', '-memberlist.bind-port=0', '-server.http-listen-port=0']
  const request = parseConfig([...loopback, '-log.level=debug', ...flags])
  if (request.kind !== 'run') throw new Error(request.kind)
  const io = Object.assign(new FakeIo(), { stdoutReader })
  const { ready, stop, reload } = await runDaemon(request.config, io)
  onTestFinished(stop)
  return { ...ready, io, stop, reload }
}

async function members(...flags: string[]) {
  const io = new FakeIo()
  return { status: await command(['members', ...flags], io), out: io.out, err: io.err }
}

it('hearsay finds the token of each of two daemons, which print neither', async () => {
  for (const daemon of [await start('-memberlist.nodename=one'), await start('-memberlist.nodename=two')]) {
    expect((await fetch(`${daemon.http}/api/v1/kv`)).status).toBe(401)
    expect(await members('--http', daemon.http)).toMatchObject({ status: 0, out: expect.stringContaining(daemon.name) })
    expect((await fetch(daemon.page, { redirect: 'manual' })).status).toBe(303)
    expect(daemon.io.out + daemon.io.err).not.toContain(readFileSync(daemon.tokenFile!, 'utf8').trim())
  }
})

it('the ready line signs nobody in if others can read it', async () => {
  const { http, page } = await startFor('others')
  expect(page).toBe(`${http}/`)
})

it('a program that takes the port of a crashed daemon does not get its token', async () => {
  const { http, tokenFile = '', stop } = await start()
  const token = readFileSync(tokenFile)
  await stop()
  expect(existsSync(tokenFile)).toBe(false)
  writeFileSync(tokenFile, token, { mode: 0o600 })
  onTestFinished(() => rmSync(tokenFile))
  const received: unknown[] = []
  const server = createServer(({ headers }, response) => {
    received.push(headers.authorization)
    response.writeHead(401, { connection: 'close' }).end()
  })
  await once(server.listen(Number(new URL(http).port), '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  expect((await members('--http', http)).status).toBe(1)
  expect(new Set(received)).toEqual(new Set([undefined]))
})

it('with a token file, the ready line has no secret, and hearsay needs the file', async () => {
  const { http, page, tokenFile, io } = await start(`-server.api-token-file=${TOKEN_FILE}`)
  expect([page, tokenFile]).toEqual([`${http}/`, TOKEN_FILE])
  expect(await members('--http', http)).toMatchObject({ status: 1, err: expect.stringContaining('--token-file') })
  expect((await members('--http', http, '--token-file', TOKEN_FILE)).status).toBe(0)
  expect(io.out + io.err).not.toContain(apiToken)
})

function tokenFileWith(content: string): string {
  const folder = mkdtempSync(join(os.tmpdir(), 'hearsay-token-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'token'), content)
  return join(folder, 'token')
}

const bearer = (token: string) => ({ authorization: `Bearer ${token}` })
const statusWith = async (http: string, headers: Record<string, string>) =>
  (await fetch(`${http}/api/v1/members`, { headers })).status
const cookieFrom = async (url: string, init?: RequestInit) => ({
  cookie: (await fetch(url, { ...init, redirect: 'manual' })).headers.get('set-cookie')?.split(';')[0] ?? '',
})

describe.each([
  ['base64', '+Ab/cD++eF/0123456789abcdefghijklmnopqrstu8='],
  ['base64 that ends with +', 'Ab/cDeF0123456789abcdefghijklmn+'],
  ['hex', '0f'.repeat(32)],
  ['a UUID', '3b241101-e2bb-4255-8caf-4136c566a962'],
])('a token in %s', (_, token) => {
  it.each(['', '\n', '\r\n'])('works in every documented way if its file ends with %j', async (end) => {
    const file = tokenFileWith(token + end)
    const { http } = await start(`-server.api-token-file=${file}`)
    const sessions = [
      await cookieFrom(`${http}/?token=${token}`),
      await cookieFrom(`${http}/?token=${encodeURIComponent(token + end)}`),
      await cookieFrom(http, { method: 'POST', body: new URLSearchParams({ token: ` ${token}${end}` }) }),
      await cookieFrom(http, { method: 'POST', body: `token=${token}${end}` }),
    ]
    for (const headers of [bearer(token), ...sessions]) expect(await statusWith(http, headers)).toBe(200)
    expect((await fetch(`${http}/metrics`, { headers: bearer(token) })).status).toBe(200)
    expect((await members('--http', http, '--token-file', file)).status).toBe(0)
    const io = Object.assign(new FakeIo(), { environment: { HEARSAY_HTTP: http, HEARSAY_TOKEN_FILE: file } })
    expect(await command(['members'], io)).toBe(0)
  })
})

describe('a reload', () => {
  /** Starts a daemon with a browser session and an open event stream. */
  async function inUse(...flags: string[]) {
    const daemon = await start(...flags)
    const { http, tokenFile: file = '' } = daemon
    const token = readFileSync(file, 'utf8').trim()
    const old = [bearer(token), await cookieFrom(`${http}/?token=${token}`)]
    const stream = await fetch(`${http}/api/v1/overview`, { headers: { ...old[1], accept: 'text/event-stream' } })
    return { ...daemon, file, stream, statuses: () => Promise.all(old.map((headers) => statusWith(http, headers))) }
  }
  const configured = () => [`-server.api-token-file=${tokenFileWith('old-token\n')}`]

  it.each([
    ['configured', configured],
    ['generated', () => []],
  ])('ends a %s token, its sessions and its streams', async (_, flags) => {
    const { http, file, io, reload, statuses, stream } = await inUse(...flags())
    expect(await statuses()).toEqual([200, 200])
    writeFileSync(file, 'new-token\r\n')
    reload()
    expect(await statuses()).toEqual([401, 401])
    expect(await stream.text()).toContain('retry:')
    expect((await members('--http', http, '--token-file', file)).status).toBe(0)
    expect((await fetch(http)).headers.has('hearsay-token-id')).toBe(false)
    expect(io.err).toContain('the API token changed')
    expect(io.err).not.toContain('new-token')
  })

  it('loses nothing if the file is unchanged, missing, empty or damaged, and says why', async () => {
    const { file, io, reload, statuses, stream } = await inUse(...configured())
    for (const [change, reason] of [
      [() => {}, ''],
      [() => rmSync(file), 'no such file'],
      [() => writeFileSync(file, '\n'), 'is empty'],
      [() => writeFileSync(file, 'half\0\0'), 'is not UTF-8'],
      [() => writeFileSync(file, 'one\ntwo'), 'must hold one token'],
    ] as const) {
      io.err = ''
      change()
      reload()
      expect([io.err.includes('HEARSAY_API_TOKEN_INVALID'), io.err]).toEqual([
        !!reason,
        expect.stringContaining(reason),
      ])
      expect(await statuses()).toEqual([200, 200])
    }
    let text = ''
    for await (const chunk of stream.body!) {
      text += Buffer.from(chunk)
      if (text.includes('event: update')) break
    }
    expect(text).toContain('event: update')
  })

  it.runIf(process.platform !== 'win32')("ignores a generated token's file that others can write", async () => {
    const { file, io, reload, statuses } = await inUse()
    writeFileSync(file, 'planted')
    chmodSync(file, 0o666)
    reload()
    expect([await statuses(), io.err]).toEqual([[200, 200], expect.stringContaining('accessible only to')])
  })
})

describe('another host name', () => {
  function rename(host: string): void {
    const spy = vi.spyOn(os, 'hostname').mockReturnValue(host)
    syncBuiltinESMExports()
    onTestFinished(() => {
      spy.mockRestore()
      syncBuiltinESMExports()
    })
  }

  it('of the same machine does not keep hearsay from finding the token', async () => {
    const { http } = await start()
    rename('renamed.local')
    expect(await members('--http', http)).toMatchObject({ status: 0, err: '' })
  })

  it("with the same home directory does not send the token to a program that repeats the daemon's ID", async () => {
    const { http, tokenFile = '', stop } = await start()
    const [token, id] = [readFileSync(tokenFile), (await fetch(http)).headers.get('hearsay-token-id')!]
    await stop()
    writeFileSync(tokenFile, token, { mode: 0o600 })
    onTestFinished(() => rmSync(tokenFile))
    const received: unknown[] = []
    const server = createServer(({ headers }, response) => {
      received.push(headers.authorization)
      response.writeHead(401, { connection: 'close', 'hearsay-token-id': id }).end()
    })
    await once(server.listen(Number(new URL(http).port), '127.0.0.1'), 'listening')
    onTestFinished(() => void server.close())
    rename('other-machine')
    expect((await members('--http', http)).status).toBe(1)
    expect(new Set(received)).toEqual(new Set([undefined]))
  })
})
