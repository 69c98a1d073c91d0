// Tests the daemon's token: what the ready line reveals, and to whom `hearsay` sends it.
import { once } from 'node:events'
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { parseConfig } from '@hearsay/config'
import { apiToken, TOKEN_FILE } from '@hearsay/test-kit/processes/http-api.ts'
import { expect, it, onTestFinished } from 'vitest'
import { command } from '../src/command.ts'
import { runDaemon } from '../src/daemon.ts'
import { FakeIo } from './fake-io.ts'

const start = (...flags: string[]) => startFor(undefined, ...flags)

async function startFor(stdoutReader: 'others' | undefined, ...flags: string[]) {
  const loopback = ['-memberlist.bind-addr=127.0.0.1', '-memberlist.bind-port=0', '-server.http-listen-port=0']
  const request = parseConfig([...loopback, '-log.level=debug', ...flags])
  if (request.kind !== 'run') throw new Error(request.kind)
  const io = Object.assign(new FakeIo(), { stdoutReader })
  const { ready, stop } = await runDaemon(request.config, io)
  onTestFinished(stop)
  return { ...ready, io, stop }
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
