// End-to-end tests of the bundled programs as child processes, using only flags, stdout, HTTP and signals.
import { execFileSync, type StdioOptions, spawn, spawnSync } from 'node:child_process'
import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fetchApi } from '@hearsay/test-kit/processes/http-api.ts'
import { describe, expect, it } from 'vitest'
import { eventually, json, program, start, useBundle } from './daemon-process.ts'

useBundle()

describe('two daemons', () => {
  it.each(['udp', 'tcp'])('gossip a ring over %s, and see each other leave', async (transport) => {
    const first = await start('first', `-memberlist.transport=${transport}`)
    const second = await start(
      'second',
      `-memberlist.transport=${transport}`,
      `-memberlist.join=${first.ready.memberlist}`,
    )
    expect(second.ready.pid).toBe(second.child.pid)

    const instance = {
      addr: '10.0.0.1:9095',
      timestamp: Math.floor(Date.now() / 1000),
      state: 'ACTIVE',
      tokens: [1, 2 ** 31, 2 ** 32 - 1],
      zone: 'a',
      registered_timestamp: 1_700_000_000,
    }
    const put = await fetchApi(`${first.ready.http}/api/v1/kv/collectors%2Fring?codec=ringDesc`, {
      method: 'PUT',
      body: JSON.stringify({ ingesters: { 'i-1': instance } }),
    })
    expect(put.status).toBe(201)
    const answer = await eventually(
      () => fetchApi(`${second.ready.http}/api/v1/kv/collectors%2Fring`),
      ({ status }) => status === 200,
    )
    expect(await answer.json()).toEqual({ ingesters: { 'i-1': instance } })

    second.child.kill('SIGTERM')
    expect(await second.ended).toBe(0)
    expect(second.output().out.split('\n')).toHaveLength(2)
    type Members = { members: { name: string; state: string }[] }
    const { members } = await eventually(
      () => json<Members>(`${first.ready.http}/api/v1/members`),
      (answer) => answer.members.some(({ state }) => state === 'left'),
    )
    expect(members).toMatchObject([
      { name: 'first', state: 'alive' },
      { name: 'second', state: 'left' },
    ])
    first.child.kill('SIGINT')
    expect(await first.ended).toBe(0)
  })
})

it('lookups skip the instance of a killed daemon as soon as it is declared dead', {
  timeout: 300_000,
}, async () => {
  const ring = ['-ring.key=r', '-ring.min-ready-duration=0s', '-ring.num-tokens=8', '-ring.instance-port=9095']
  const first = await start('first', ...ring, '-ring.instance-id=i-1')
  const join = `-memberlist.join=${first.ready.memberlist}`
  const second = await start('second', ...ring, join)
  await start('third', ...ring, join)
  type Ring = { instances: { id: string; state: string; healthy: boolean }[] }
  const read = () => json<Ring>(`${first.ready.http}/api/v1/rings/r`)
  await eventually(read, ({ instances }) => instances.filter(({ state }) => state === 'ACTIVE').length === 3)
  second.child.kill('SIGKILL')
  await eventually(
    () => json<{ members: { name: string; state: string }[] }>(`${first.ready.http}/api/v1/members`),
    ({ members }) => members.some(({ name, state }) => name === 'second' && state === 'dead'),
  )
  expect((await read()).instances).toMatchObject([
    { id: 'i-1', healthy: true },
    { id: 'second', healthy: false },
    { id: 'third', healthy: true },
  ])
  type Lookup = { replicas: { id: string }[]; maxErrors: number; why: string }
  const lookups = await Promise.all(
    // Keys that differ only in their last character hash to nearby ring positions.
    Array.from({ length: 60 }, (_, at) => json<Lookup>(`${first.ready.http}/api/v1/rings/r/lookup?key=${at}-job`)),
  )
  for (const { replicas, maxErrors } of lookups)
    expect([replicas.map(({ id }) => id).sort(), maxErrors]).toEqual([['i-1', 'third'], 0])
  // The reason appears only for keys where the dead instance precedes the others.
  expect(lookups.map(({ why }) => why).join()).toMatch(/second.* because its process is dead/)
})

describe('a daemon', () => {
  const nobody = '-memberlist.join=127.0.0.1:1'

  it('exits with status 1 and prints the reasons if the initial join reaches too few members', {
    timeout: 300_000,
  }, async () => {
    await expect(start('first', nobody, '-memberlist.abort-if-fast-join-fails')).rejects.toThrow(
      /^ended with 1: .*no seed could be joined: 127\.0\.0\.1:1/s,
    )
    const peer = await start('peer')
    const flags = ['-memberlist.abort-if-fast-join-fails', '-memberlist.abort-if-fast-join-fails-min-nodes=2']
    await expect(start('second', `-memberlist.join=${peer.ready.memberlist}`, nobody, ...flags)).rejects.toThrow(
      /fewer than 2 members could be joined/,
    )
  })

  it('exits with status 1 or only logs an error when joining fails, as configured', async () => {
    const retries = ['-memberlist.min-join-backoff=10ms', '-memberlist.max-join-backoff=20ms']
    const flags = [nobody, ...retries, '-memberlist.max-join-retries=2']
    const [patient, strict] = await Promise.all([
      start('patient', ...flags),
      start('strict', ...flags, '-memberlist.abort-if-join-fails'),
    ])
    expect(await strict.ended).toBe(1)
    expect(strict.output().err).toContain('no seed could be joined: 127.0.0.1:1')
    await eventually(
      async () => patient.output().err,
      (err) => err.includes('joining has failed'),
    )
    expect((await fetch(`${patient.ready.http}/live`)).status).toBe(200)
  })

  it('restores its store from -data-dir after being killed', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'hearsay-'))
    const snapshot = join(directory, 'store.snapshot')
    try {
      const first = await start('first', `-data-dir=${directory}`)
      const { http } = first.ready
      const body = JSON.stringify({ ingesters: { i: { timestamp: Math.floor(Date.now() / 1000), state: 'ACTIVE' } } })
      expect((await fetchApi(`${http}/api/v1/kv/ring?codec=ringDesc`, { method: 'PUT', body })).status).toBe(201)
      await eventually(
        async () => (existsSync(snapshot) ? readFileSync(snapshot, 'latin1') : ''),
        (bytes) => bytes.includes('ringDesc'),
      )
      first.child.kill('SIGKILL')
      await first.ended
      const second = await start('first', `-data-dir=${directory}`)
      expect(await json(`${second.ready.http}/api/v1/kv/ring`)).toMatchObject({ ingesters: { i: { state: 'ACTIVE' } } })
    } finally {
      rmSync(directory, { recursive: true, force: true })
    }
  })
})

describe('hearsayd and hearsay', () => {
  const run = (file: string, ...argv: string[]) =>
    execFileSync(process.execPath, [program(file), ...argv], { encoding: 'utf8' })

  it('print their versions', () => {
    expect(run('hearsayd.js', '-version')).toMatch(/^hearsayd \d+\.\d+\.\d+(-next\.\d+)? \(node v/)
    expect(run('hearsay.js', '--version')).toMatch(/^hearsay \d+\.\d+\.\d+(-next\.\d+)? \(node v/)
  })

  it.runIf(existsSync('/dev/full'))('fail when their output cannot be written', () => {
    const full = openSync('/dev/full', 'w')
    const stdio: StdioOptions = ['ignore', full, 'pipe']
    const { status, stderr } = spawnSync(process.execPath, [program('hearsay.js'), 'keygen'], { stdio })
    closeSync(full)
    expect([status, String(stderr)]).toEqual([1, 'hearsay: the output could not be written (ENOSPC)\n'])
  })

  it.runIf(existsSync('/dev/full'))('fail when the checked configuration cannot be written', () => {
    const full = openSync('/dev/full', 'w')
    const stdio: StdioOptions = ['ignore', full, 'ignore']
    expect(spawnSync(process.execPath, [program('hearsayd.js'), '-config.check'], { stdio }).status).toBe(1)
    closeSync(full)
  })

  it.runIf(process.platform === 'linux')('fail when only a part of their output fits into a file', () => {
    const directory = mkdtempSync(join(tmpdir(), 'hearsay-'))
    const argv = ['-c', 'ulimit -f 1; exec "$@" > out', 'sh', process.execPath, program('hearsayd.js'), '-help']
    const { status, stderr } = spawnSync('sh', argv, { cwd: directory })
    rmSync(directory, { recursive: true })
    expect([status, String(stderr)]).toEqual([1, 'hearsayd: the output could not be written (EFBIG)\n'])
  })

  it('keep the status of a failure when their output is closed', async () => {
    const child = spawn(process.execPath, [program('hearsay.js'), 'decode', 'ff'])
    child.stdout.destroy()
    expect(await new Promise((resolve) => child.on('exit', resolve))).toBe(1)
  })

  it('read a value with a byte order mark, and refuse one that is not Unicode', async () => {
    const { http } = (await start('a')).ready
    const put = (key: string, input: Buffer) =>
      spawnSync(process.execPath, [program('hearsay.js'), 'kv', 'put', key, '--http', http], { input }).status
    for (const encoding of ['utf8', 'utf16le'] as const) {
      expect(put(encoding, Buffer.from('\ufeff"Zoë"\r\n', encoding))).toBe(0)
      expect(await json(`${http}/api/v1/kv/${encoding}`)).toMatchObject({ value: 'Zoë' })
    }
    expect(put('latin1', Buffer.from('"Zoë"', 'latin1'))).toBe(2)
  })

  it('read settings from the environment', async () => {
    process.env.HEARSAY_MEMBERLIST_CLUSTER_LABEL = 'from-outside'
    const daemon = await start('a').finally(() => delete process.env.HEARSAY_MEMBERLIST_CLUSTER_LABEL)
    const config = await json<{ memberlist: object }>(`${daemon.ready.http}/api/v1/config`)
    expect(config.memberlist).toMatchObject({ cluster_label: 'from-outside', node_name: 'a' })
  })

  it('continue (hearsayd) or leave the cluster (hearsay) when their output is closed', async () => {
    const daemon = await start('a')
    daemon.child.stdout.destroy()
    const { memberlist, http } = daemon.ready
    const flags = [
      '-profile=local',
      '-memberlist.bind-addr=127.0.0.1',
      '-memberlist.bind-port=0',
      '-memberlist.nodename=b',
    ]
    const reader = spawn(process.execPath, [program('hearsay.js'), 'run', ...flags, `-memberlist.join=${memberlist}`])
    const ended = new Promise((resolve) => reader.on('exit', resolve))
    await new Promise((resolve) => reader.stdout.once('data', resolve))
    reader.stdout.destroy()
    // The process notices the closed pipe on its next write.
    const third = await start('c', `-memberlist.join=${memberlist}`)
    expect(await ended).toBe(0)
    await eventually(
      () => json<{ members: { name: string; state: string }[] }>(`${http}/api/v1/members`),
      ({ members }) => members.some(({ name, state }) => name === 'b' && state === 'left'),
    )
    third.child.kill('SIGTERM')
  })
})
