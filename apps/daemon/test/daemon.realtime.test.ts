// Tests the daemon's readiness, shutdown and startup errors in-process, with real loopback sockets and fake signals.

import { readFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { createNode } from '@hearsay/node'
import { fetchApi } from '@hearsay/test-kit/processes/http-api.ts'
import { afterEach, describe, expect, it } from 'vitest'
import { command } from '../src/command.ts'
import type { ReadyLine } from '../src/daemon.ts'
import { main } from '../src/main.ts'
import { onSignals } from '../src/signals.ts'
import { FakeIo } from './fake-io.ts'

const loopback = [
  '-profile=local',
  '-memberlist.bind-addr=127.0.0.1',
  '-memberlist.bind-port=0',
  '-server.http-listen-port=0',
]

const running: { io: FakeIo; done: Promise<number> }[] = []
afterEach(async () => {
  for (const { io, done } of running.splice(0)) {
    io.signals.emit('SIGTERM')
    await done
  }
})

async function start(...flags: string[]) {
  const io = new FakeIo()
  const done = main([...loopback, ...flags], io)
  running.push({ io, done })
  await Promise.race([io.until(({ out }) => out.includes('\n')), done])
  const ready = io.out === '' ? undefined : (JSON.parse(io.out) as ReadyLine)
  return { io, done, ready: ready! }
}

describe('a daemon', () => {
  it('prints one ready line with reachable addresses', async () => {
    const { ready, io } = await start('-memberlist.nodename=solo')
    expect(ready).toEqual({
      ready: true,
      name: 'solo',
      pid: process.pid,
      memberlist: expect.stringMatching(/^127\.0\.0\.1:[1-9]\d*$/),
      http: expect.stringMatching(/^http:\/\/127\.0\.0\.1:[1-9]\d*$/),
      tokenFile: expect.stringMatching(/\.token$/),
      page: expect.stringContaining(`${ready.http}/?code=`),
    })
    expect((await fetch(`${ready.http}/live`)).status).toBe(200)
    const answer = await fetch(`${ready.http}/ready`)
    expect([answer.status, await answer.json()]).toEqual([200, { ready: true, joined: true, seeds: [] }])
    expect(io.out.split('\n')).toHaveLength(2)
  })

  it('serves its configuration with defaults applied and keys masked', async () => {
    const key = 'MDEyMzQ1Njc4OWFiY2RlZg=='
    const { ready } = await start('-memberlist.nodename=solo', `-memberlist.encryption-key=${key}`)
    const text = await (await fetchApi(`${ready.http}/api/v1/config`)).text()
    expect(text).not.toContain(key.slice(0, 8))
    expect(JSON.parse(text)).toMatchObject({
      profile: 'local',
      memberlist: { node_name: 'solo', encryption_key: ['********'], gossip_nodes: 3 },
    })
  })

  it.each([
    ['local', []],
    ['mimir', []],
    ['serf', ['ringDesc', 'hearsay.register']],
  ])('under the %s profile reports which written values are not replicated: %j', async (profile, staying) => {
    const { ready, io } = await start(`-profile=${profile}`)
    const values = { ringDesc: { ingesters: { i: { timestamp: 1, tokens: [] } } }, 'hearsay.register': { value: 1 } }
    const told: string[] = []
    for (const [codec, value] of Object.entries(values)) {
      io.out = ''
      await command(['kv', 'put', codec, JSON.stringify(value), '--codec', codec, '--http', ready.http], io)
      expect(io.out).toMatch(/: version \d+/)
      if (io.out.includes('not replicated')) told.push(codec)
    }
    expect(told).toEqual(staying)
  })

  it('warns once of flags that have no effect', async () => {
    const { io } = await start('-memberlist.transport-debug')
    const warnings = io.logLines.filter((line) => line.includes('level=warn'))
    expect(warnings).toEqual([expect.stringContaining('-memberlist.transport-debug')])
  })

  it.each([
    ['GARBAGE\r\n\r\n', 400],
    ['GET / HTTP/1.1\r\nConnection: close\r\n\r\n', 400],
    [`GET / HTTP/1.1\r\nHost: localhost\r\nX: ${'x'.repeat(20_000)}\r\n\r\n`, 431],
  ])('rejects malformed requests with a JSON problem (%#)', async (request, status) => {
    const { ready } = await start()
    const socket = connect(Number(new URL(ready.http).port), '127.0.0.1')
    socket.write(request)
    let answer = ''
    for await (const chunk of socket) answer += chunk
    expect(answer).toMatch(new RegExp(`^HTTP/1.1 ${status} [\\s\\S]*application/problem\\+json`, 'i'))
    expect(answer).toContain('urn:hearsay:problem:request-malformed')
  })

  it.each([
    ['send nothing', ''],
    ['send half a header', 'GET /live HT'],
    ['send no body', 'PUT /api/v1/kv/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\n'],
    ['do not read why they are refused', 'GARBAGE\r\n\r\n'],
    ['do not read an answer', 'GET /api/v1/openapi.json HTTP/1.1\r\nHost: localhost\r\n\r\n'],
    ['do not read events', 'GET /api/v1/events HTTP/1.1\r\nHost: localhost\r\n\r\n'],
  ])('keeps responding while 600 clients %s', async (_, text) => {
    const { ready } = await start()
    const port = Number(new URL(ready.http).port)
    const client = () => connect({ port, host: '127.0.0.1', allowHalfOpen: true }).on('error', () => {})
    const clients = Array.from({ length: 600 }, client)
    const authorized = text.replace(
      'Host:',
      `Authorization: Bearer ${readFileSync(ready.tokenFile!, 'utf8').trim()}\r\nHost:`,
    )
    for (const client of clients) if (text) client.write(authorized)
    await Promise.all(clients.map((client) => client.connecting && new Promise((done) => client.once('connect', done))))
    expect((await fetch(`${ready.http}/live`, { signal: AbortSignal.timeout(30_000) })).status).toBe(200)
    for (const client of clients) client.destroy()
  })

  it('closes the connection after a rejected request if the client keeps it open', async () => {
    const { ready } = await start()
    const socket = connect({ port: Number(new URL(ready.http).port), host: '127.0.0.1', allowHalfOpen: true })
    const closed = new Promise((resolve) => socket.once('error', resolve))
    socket.resume().write('GARBAGE\r\n\r\n')
    const writing = setInterval(() => socket.write('.'), 50)
    expect(await closed).toMatchObject({ syscall: expect.stringMatching(/read|write/) })
    clearInterval(writing)
  })

  it('leaves the cluster, frees its ports and exits with status 0 on a signal', async () => {
    const { io, done, ready } = await start()
    io.signals.emit('SIGINT')
    expect(await done).toBe(0)
    await expect(fetch(`${ready.http}/live`)).rejects.toThrow()
    expect(io.signals.listenerCount('SIGINT')).toBe(0)
    expect(io.out.split('\n')).toHaveLength(2)
    expect(io.logLines.every((line) => /^ts=\S+ level=info msg=/.test(line))).toBe(true)
  })

  it('ends an open event stream when it leaves, instead of waiting for it', async () => {
    const { io, done, ready } = await start()
    const stream = await fetchApi(`${ready.http}/api/v1/events`)
    io.signals.emit('SIGTERM')
    await stream.text()
    expect(await done).toBe(0)
  })

  it('starts without a warning when a seed does not respond yet', async () => {
    const nobody = createServer()
    await new Promise<void>((resolve) => nobody.listen(0, '127.0.0.1', resolve))
    const { port } = nobody.address() as { port: number }
    await new Promise((resolve) => nobody.close(resolve))
    const { ready, io } = await start(`-memberlist.join=127.0.0.1:${port}`)
    expect(await (await fetch(`${ready.http}/ready`)).json()).toMatchObject({
      ready: true,
      joined: false,
      seeds: [{ seed: `127.0.0.1:${port}`, outcome: 'failed' }],
    })
    expect(io.logLines.filter((line) => line.includes('level=warn'))).toEqual([])
    expect(io.err).not.toMatch(/\n\s+at /)
  })

  it('with ready-requires-join is not ready until it has joined', async () => {
    const first = await start('-memberlist.nodename=a')
    const alone = await start('-memberlist.nodename=b', '-memberlist.join=127.0.0.1:1', '-server.ready-requires-join')
    expect((await fetch(`${alone.ready.http}/ready`)).status).toBe(503)
    const joined = await start(
      '-memberlist.nodename=c',
      `-memberlist.join=${first.ready.memberlist}`,
      '-server.ready-requires-join',
    )
    expect((await fetch(`${joined.ready.http}/ready`)).status).toBe(200)
  })

  it('with metrics-of also exports metrics under the names of that program', async () => {
    const { ready } = await start('-server.metrics-of=tempo')
    const metrics = await (await fetch(`${ready.http}/metrics`)).text()
    for (const prefix of ['', 'tempo_'])
      expect(metrics).toMatch(new RegExp(`^${prefix}memberlist_client_cluster_members_count 1$`, 'm'))
  })

  it('shows its members to hearsay members', async () => {
    const { ready } = await start('-memberlist.nodename=solo')
    const io = new FakeIo()
    expect(await command(['members', '--http', ready.http], io)).toBe(0)
    expect(io.out).toMatch(/^NAME .*\nsolo +127\.0\.0\.1:\d+ +alive /)
  })
})

describe('a daemon that cannot start', () => {
  const occupied = async () => {
    const server = createServer()
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    return { port: (server.address() as { port: number }).port, server }
  }

  it.each([
    [
      'server.http-listen-port',
      /^cannot serve HTTP on 127\.0\.0\.1, port \d+: the port is in use; .*-server\.http-listen-port/,
    ],
    [
      'memberlist.bind-port',
      /^cannot listen for members on 127\.0\.0\.1:\d+: the port is in use; .*-memberlist\.bind-port/,
    ],
  ])('reports that the port of -%s is in use and exits with status 1', async (flag, message) => {
    const { port, server } = await occupied()
    const io = new FakeIo()
    const status = await main([...loopback, `-${flag}=${port}`], io)
    await new Promise((resolve) => server.close(resolve))
    expect([status, io.out]).toEqual([1, ''])
    expect(io.logLines.at(-1)).toMatch(message)
    expect(io.err).not.toMatch(/\n\s+at /)
  })

  it('closes all its ports', async () => {
    const { port, server } = await occupied()
    const free = await occupied()
    await new Promise((resolve) => free.server.close(resolve))
    const flags = [...loopback, `-memberlist.bind-port=${port}`, `-server.http-listen-port=${free.port}`]
    expect(await main(flags, new FakeIo())).toBe(1)
    await new Promise((resolve) => server.close(resolve))
    await expect(fetch(`http://127.0.0.1:${free.port}/live`)).rejects.toThrow()
  })

  it('reports all invalid flags and exits with status 2', async () => {
    const io = new FakeIo()
    expect(await main(['-memberlist.bind-port=x', '-nonsense'], io)).toBe(2)
    expect(io.out).toBe('')
    expect(io.logLines.map((line) => line.split(':')[0]).sort()).toEqual(['-memberlist.bind-port', '-nonsense'])
  })

  it('names the flag of an option that the node rejects and exits with status 2', async () => {
    class Refusal extends Error {
      readonly code = 'CONFIG_INVALID'
      readonly problems = [{ path: 'tuning.gossip.nodes', message: 'must be less' }]
    }
    const io = Object.assign(new FakeIo(), { createNode: () => Promise.reject(new Refusal('invalid options')) })
    expect(await main(loopback, io)).toBe(2)
    expect(io.err).toBe('-memberlist.gossip-nodes: must be less\n')
  })
})

describe('-version and -help', () => {
  it('print to stdout and exit with status 0', async () => {
    const version = new FakeIo()
    expect(await main(['-version'], version)).toBe(0)
    expect(version.out).toMatch(/^hearsayd \d+\.\d+\.\d+(-next\.\d+)? \(node v\d+\.\d+\.\d+, .*\)\n$/)
    const help = new FakeIo()
    expect(await main(['--help'], help)).toBe(0)
    expect(help.out).toContain('-memberlist.join <list>')
    expect(version.err + help.err).toBe('')
  })
})

describe('signals', () => {
  it('are deduplicated within one second, and a later one terminates the process', () => {
    const { signals } = new FakeIo()
    const seen: string[] = []
    let now = 5000
    const ignore = onSignals(signals, {
      leave: () => seen.push(`leave at ${now}`),
      insist: () => seen.push(`insist at ${now}`),
      nowMs: () => now,
    })
    signals.emit('SIGINT')
    signals.emit('SIGTERM')
    now = 5999
    signals.emit('SIGINT')
    now = 6000
    signals.emit('SIGTERM')
    ignore()
    signals.emit('SIGTERM')
    expect(seen).toEqual(['leave at 5000', 'insist at 6000'])
  })
})

it('a signal cancels a start that waits for a silent seed', async () => {
  const io = new FakeIo()
  const seed = createServer((socket) => {
    socket.on('error', () => {}).resume()
    io.signals.emit('SIGTERM')
  })
  await new Promise<void>((resolve) => seed.listen(0, '127.0.0.1', resolve))
  const { port } = seed.address() as { readonly port: number }
  const status = await main([...loopback, `-memberlist.join=127.0.0.1:${port}`], io)
  seed.close()
  expect([status, io.out, io.err]).toEqual([0, '', ''])
})

describe('a slow leave', () => {
  it('is aborted with status 130 by a second signal one second later', async () => {
    let now = 0
    let finish = () => {}
    const leaving = new Promise<void>((resolve) => {
      finish = resolve
    })
    const createNode = async () =>
      ({
        name: 'slow',
        address: '127.0.0.1:1',
        joined: true,
        members: () => [],
        leave: () => leaving,
        problems: () => [],
        seeds: () => [],
        keyring: { size: 0 },
      }) as never
    const io = Object.assign(new FakeIo(), { createNode, nowMs: () => now })
    const done = main(loopback, io)
    await io.until(({ out }) => out.includes('\n'))
    io.signals.emit('SIGTERM')
    await io.until(({ err }) => err.includes('leaving'))
    const { http } = JSON.parse(io.out) as ReadyLine
    expect((await fetch(`${http}/ready`)).status).toBe(503)
    expect((await fetch(`${http}/live`)).status).toBe(200)
    now = 999
    io.signals.emit('SIGINT')
    expect(io.exits).toEqual([])
    now = 1000
    io.signals.emit('SIGTERM')
    expect(io.exits).toEqual([130])
    finish()
    expect(await done).toBe(0)
  })
})

describe('hearsay run', () => {
  it('prints joins and leaves as JSON lines, and leaves the cluster on a signal', async () => {
    const { ready } = await start('-memberlist.nodename=first')
    const io = new FakeIo()
    const done = command(
      [
        'run',
        '-profile=local',
        '-memberlist.bind-addr=127.0.0.1',
        '-memberlist.bind-port=0',
        '-memberlist.nodename=second',
        `-memberlist.join=${ready.memberlist}`,
        '--json',
      ],
      io,
    )
    await io.until(({ out }) => out.includes('"first"'))
    const lines = io.out
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line))
    expect(lines[0]).toMatchObject({ event: 'started', name: 'second', joined: true })
    expect(lines[1]).toMatchObject({ event: 'join', name: 'first', state: 'alive' })
    io.signals.emit('SIGTERM')
    expect(await done).toBe(0)
    const { members } = (await (await fetchApi(`${ready.http}/api/v1/members`)).json()) as {
      members: { name: string; state: string }[]
    }
    expect(members.find(({ name }) => name === 'second')?.state).toBe('left')
  })

  it('prints user events in a Serf cluster', async () => {
    await using agent = await createNode({ profile: 'serf', name: 'agent', bindAddress: '127.0.0.1', bindPort: 0 })
    const io = new FakeIo()
    const ours = ['-memberlist.bind-addr=127.0.0.1', '-memberlist.bind-port=0', `-memberlist.join=${agent.address}`]
    const done = command(['run', '-profile=serf', ...ours], io)
    await io.until(({ out }) => out.includes('agent'))
    agent.serf?.event('deploy', new TextEncoder().encode('v1\n'))
    await io.until(({ out }) => /^\S+ {2}user {6}deploy {2}v1\\u000a$/m.test(out))
    io.signals.emit('SIGTERM')
    expect(await done).toBe(0)
  })
})
