// Tests that -ring.key makes a daemon join a ring as an ingester does, and that the ring flags are validated.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseConfig } from '@hearsay/config'
import { fetchApi } from '@hearsay/test-kit/processes/http-api.ts'
import { afterEach, describe, expect, it } from 'vitest'
import { command } from '../src/command.ts'
import type { ReadyLine } from '../src/daemon.ts'
import { main } from '../src/main.ts'
import { FakeIo } from './fake-io.ts'

const soon = <T>(look: () => T) => expect.poll(look)

const loopback = ['-memberlist.bind-addr=127.0.0.1', '-memberlist.bind-port=0', '-server.http-listen-port=0']
const dataDir = mkdtempSync(join(tmpdir(), 'hearsayd-ring-'))
const running: (() => Promise<number>)[] = []
afterEach(async () => {
  for (const stop of running.splice(0)) await stop()
  rmSync(dataDir, { recursive: true, force: true })
})

async function start(...flags: string[]) {
  const io = new FakeIo()
  const done = main(['-profile=local', ...loopback, ...flags], io)
  const stop = () => {
    io.signals.emit('SIGTERM')
    return done
  }
  running.push(stop)
  await Promise.race([io.until(({ out }) => out.includes('\n')), done])
  const { http, memberlist } = JSON.parse(io.out || '{}') as ReadyLine
  // biome-ignore lint/suspicious/noExplicitAny: what is asked for is looked at in the tests
  const get = async (path: string): Promise<any> => (await fetchApi(http + path)).json()
  return { io, done, stop, get, http, memberlist }
}
const problems = (...flags: string[]) => {
  const request = parseConfig(flags)
  return request.kind === 'invalid' ? request.problems.map(({ flag }) => flag) : []
}

async function run(...argv: string[]) {
  const io = new FakeIo()
  return { status: await command(argv, io), out: io.out, err: io.err }
}

describe("the settings of a ring's instances", () => {
  const instance = (name: string, zone: string, ...flags: string[]) =>
    start(`-memberlist.nodename=${name}`, '-ring.key=app', `-ring.instance-availability-zone=${zone}`, ...flags)
  const replicated = ['-ring.replication-factor=2', '-ring.zone-awareness-enabled=false', '-ring.heartbeat-timeout=2m']

  it('are used by lookup and doctor, which reports those that differ', async () => {
    const a = await instance('a', 'east', ...replicated)
    const join = `-memberlist.join=${a.memberlist}`
    await instance('b', 'east', join, ...replicated)
    await instance('c', 'west', join, ...replicated)
    const reader = await start('-memberlist.nodename=reader', join)
    const active = async () =>
      (await reader.get('/api/v1/rings/app')).instances?.filter(({ state }: { state: string }) => state === 'ACTIVE')
    await soon(active).toHaveLength(3)
    const pairs = new Set<string>()
    for (let key = 0; key < 64; key++) {
      const { replicas, assumed } = await reader.get(`/api/v1/rings/app/lookup?token=${key * 2 ** 26}`)
      expect([replicas.length, assumed]).toEqual([2, undefined])
      pairs.add(replicas.map(({ zone }: { zone: string }) => zone).join())
    }
    // Several zones would otherwise suggest zone awareness.
    expect(pairs).toContain('east,east')
    const doctor = async () => JSON.parse((await run('doctor', a.memberlist, '--json')).out)
    const differs = expect.objectContaining({ code: 'SETTINGS_DIFFER' })
    const report = await doctor()
    expect(report.rings).toMatchObject([{ key: 'app', assumed: [] }])
    expect(report.findings).not.toContainEqual(differs)
    await instance('d', 'west', join)
    await soon(active).toHaveLength(4)
    expect((await doctor()).findings).toContainEqual(differs)
    expect(reader.io.err).not.toContain('HEARSAY_RING_SETTINGS_DIFFER')
  })

  it('may have zone awareness without a zone, as in dskit', async () => {
    const { get } = await instance('a', '', '-ring.zone-awareness-enabled=true')
    await soon(async () => (await get('/api/v1/rings/app')).instances).toMatchObject([{ id: 'a', zone: '' }])
  })

  it('must state zone awareness if they have a zone and replicas', async () => {
    const { done, io } = await instance('a', 'east', '-ring.replication-factor=3')
    expect(await done).not.toBe(0)
    expect(io.err).toContain('-ring.zone-awareness-enabled: is required')
  })
})

it('a ring in use cannot be deleted over HTTP or with hearsay kv delete', async () => {
  const { get, http } = await start('-memberlist.nodename=a', '-ring.key=app')
  await soon(async () => (await get('/api/v1/rings/app')).instances).toHaveLength(1)
  const response = await fetchApi(`${http}/api/v1/kv/app`, { method: 'DELETE' })
  expect([response.status, await response.json()]).toMatchObject([
    409,
    { type: expect.stringContaining('ring-in-use') },
  ])
  expect(await run('kv', 'delete', 'app', '--http', http)).toMatchObject({
    status: 4,
    err: expect.stringContaining('hearsay forget'),
  })
  expect((await get('/api/v1/kv')).keys).toContainEqual(expect.objectContaining({ key: 'app', deleted: false }))
})

describe('-ring.key', () => {
  it('lets the daemon join a ring with the tokens of its last run, and /ready waits for it', async () => {
    const flags = [
      '-ring.key=collectors/ring',
      '-ring.instance-id=ingester-1',
      '-ring.instance-port=9095',
      '-ring.instance-availability-zone=zone-a',
      '-ring.num-tokens=16',
      '-ring.min-ready-duration=10ms',
      `-data-dir=${dataDir}`,
    ]
    const first = await start('-memberlist.nodename=a', ...flags)
    await soon(async () => (await first.get('/ready')).ready).toBe(true)
    const { instances } = await first.get('/api/v1/rings/collectors%2Fring')
    expect(instances).toMatchObject([{ id: 'ingester-1', addr: '127.0.0.1:9095', zone: 'zone-a', state: 'ACTIVE' }])
    expect(instances[0].tokens).toHaveLength(16)
    expect(await first.get('/api/v1/rings/collectors%2Fring/lookup?key=x&rf=1')).toMatchObject({ owner: 'ingester-1' })
    const observer = await start('-memberlist.nodename=b', `-memberlist.join=${first.memberlist}`)
    expect(await first.stop()).toBe(0)
    await soon(async () => (await observer.get('/api/v1/rings/collectors%2Fring')).instances).toEqual([])
    const again = await start('-memberlist.nodename=a', `-memberlist.join=${observer.memberlist}`, ...flags)
    const tokens = async () => (await again.get('/api/v1/rings/collectors%2Fring')).instances[0]?.tokens
    await soon(tokens).toEqual(instances[0].tokens)
  })

  it.each([
    { flags: [], status: 409 },
    { flags: ['-ring.heartbeat-timeout=1m'], status: 204 },
  ])(
    'responds with $status when asked to forget an instance with a slow heartbeat and no live member, given $flags',
    async ({ flags, status }) => {
      const { http, get } = await start('-memberlist.nodename=a', '-ring.key=collectors/ring', ...flags)
      const send = async (method: string, path: string, body: object) => {
        const headers = { 'content-type': 'application/json' }
        return (await fetchApi(`${http}/api/v1/${path}`, { method, headers, body: JSON.stringify(body) })).status
      }
      const aged = (seconds: number) => ({
        addr: `127.0.0.2:${seconds}`,
        timestamp: Math.floor(Date.now() / 1000) - seconds,
        tokens: [seconds],
      })
      await send('PUT', 'kv/collectors%2Fring?codec=ringDesc', { ingesters: { slow: aged(119), gone: aged(160) } })
      await soon(async () => (await get('/api/v1/rings/collectors%2Fring')).instances).toHaveLength(3)
      expect(await send('POST', 'rings/collectors%2Fring/forget', { instance: 'gone' })).toBe(204)
      expect(await send('POST', 'rings/collectors%2Fring/forget', { instance: 'slow' })).toBe(status)
    },
  )

  it('stops the daemon when its tokens belong to another instance', async () => {
    const file = join(mkdtempSync(join(tmpdir(), 'hearsayd-ring-')), 'tokens.json')
    writeFileSync(file, '{"tokens":[1],"instance":"other"}')
    const { io, done } = await start('-ring.key=r', '-ring.instance-id=me', `-ring.tokens-file-path=${file}`)
    expect(await done).toBe(1)
    expect(io.err).toMatch(/cannot join the ring r: me: .*the tokens file belongs to "other", not "me"/)
    rmSync(join(file, '..'), { recursive: true })
  })

  it('is required when other ring flags are set, and all ring flags are validated together', () => {
    expect(problems('-ring.num-tokens=5', '-ring.final-sleep=1s')).toEqual(['-ring.num-tokens', '-ring.final-sleep'])
    expect(problems('-ring.key=r', '-ring.heartbeat-period=0s', '-ring.replication-factor=0')).toEqual([
      '-ring.heartbeat-period',
      '-ring.replication-factor',
    ])
    expect(problems('-ring.key=r', '-ring.heartbeat-timeout=10s', '-ring.num-tokens=-1')).toEqual([
      '-ring.num-tokens',
      '-ring.heartbeat-period',
    ])
    const spread = ['-ring.key=r', '-ring.token-generation-strategy=spread-minimizing']
    expect(problems(...spread, '-ring.tokens-file-path=/t')).toEqual([
      '-ring.spread-minimizing-zones',
      '-ring.tokens-file-path',
    ])
    expect(problems(...spread, '-ring.spread-minimizing-zones=a,b', '-ring.instance-availability-zone=b')).toEqual([])
  })
})

it('hearsay ring lists a partition ring, and shows its partitions', async () => {
  const { http } = await start()
  const partitions = { 0: { state: 'Active', stateTimestamp: 1, tokenScheme: 1 } }
  const owners = { 'i-7': { ownedPartition: 7, state: 'Active', updatedTimestamp: 1 } }
  const body = JSON.stringify({ partitions, owners })
  await fetchApi(`${http}/api/v1/kv/parts?codec=partitionRingDesc`, { method: 'PUT', body })
  expect((await run('ring', '--http', http)).out).toMatch(
    /^PARTITION RING +PARTITIONS +ACTIVE +OWNERS\nparts +2 +1 +1\n$/,
  )
  expect((await run('ring', 'parts', '--http', http)).out.split('\n')).toEqual([
    'PARTITION  STATE    OWNERS         TOKENS  RECEIVES  LOCKED',
    '        0  Active   -       512 (derived)      100%  no',
    '        7  Missing  i-7                 0         -  no',
    '',
  ])
})
