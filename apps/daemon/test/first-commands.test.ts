// Tests the commands that a new user types first, against a daemon in this process.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseConfig } from '@hearsay/config'
import { createNode, defineKey, type NodeOptions, register } from '@hearsay/node'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { command } from '../src/command.ts'
import { type Daemon, runDaemon } from '../src/daemon.ts'
import { FakeIo } from './fake-io.ts'

let daemon: Daemon

beforeAll(async () => {
  const request = parseConfig([
    '-profile=local',
    '-memberlist.bind-addr=127.0.0.1',
    '-memberlist.bind-port=0',
    '-server.http-listen-port=0',
  ])
  if (request.kind !== 'run') throw new Error('invalid flags')
  const tags = { role: 'api\u001b[2J', port: 8080, zones: ['a'], big: 2n ** 60n }
  const withTags = (options: NodeOptions) => createNode({ ...options, tags })
  daemon = await runDaemon(request.config, Object.assign(new FakeIo(), { createNode: withTags }))
})
afterAll(() => daemon.stop())

async function hearsay(...argv: string[]) {
  const io = Object.assign(new FakeIo(), { environment: { HEARSAY_HTTP: daemon.ready.http } })
  return { status: await command(argv, io), out: io.out, err: io.err }
}

const read = (key: string) => daemon.node.kv.key(defineKey(key, { type: register })).get()?.value

/** Runs the last command that a message suggests. */
function runSuggested(message: string) {
  const words = /.*run: hearsay (.*)\n$/.exec(message)![1]!.match(/'[^']*'|\S+/g)!
  return hearsay(...words.map((word) => word.replaceAll("'", '')))
}

describe('hearsay kv put', () => {
  it.each([
    '{"beta":true}',
    '5',
    '-1.5',
    '"text"',
    'false',
    'null',
    '[1,2]',
    '[]',
    '{"entries":3}',
    '{"value":21}',
    '{"value":21,"timestampMs":1700000000000}',
    '{"deleted":true}',
    '{"ttlMs":5000}',
    '{}',
    '{"name":"ann","deleted":false}',
  ])('stores %s in a new key, and over another value', async (json) => {
    for (const value of [json, '{"beta":false}', json]) {
      expect(await hearsay('kv', 'put', `k${json}`, value)).toMatchObject({ status: 0, err: '' })
      expect(read(`k${json}`)).toEqual(JSON.parse(value))
    }
  })

  it('writes a key that a program defined without a type, also after its deletion', async () => {
    const key = daemon.node.kv.key(defineKey('flags'))
    await key.set(1)
    await hearsay('kv', 'put', 'flags', '2')
    expect(key.get()).toBe(2)
    await key.delete()
    await hearsay('kv', 'put', 'flags', '3')
    expect(key.get()).toBe(3)
  })

  it('stores an edit of what kv get printed, and refuses that copy once it is outdated', async () => {
    await hearsay('kv', 'put', 'limit', '{"max":50}')
    const { out } = await hearsay('kv', 'get', 'limit', '--json')
    const putMax = (max: number) => hearsay('kv', 'put', '--stored', 'limit', out.replace('"max":50', `"max":${max}`))
    expect(await putMax(10)).toMatchObject({ status: 0, err: '' })
    const { status, err } = await putMax(20)
    expect([status, read('limit')]).toEqual([4, { max: 10 }])
    await runSuggested(err)
    expect(read('limit')).toEqual({ max: 20 })
  })

  it.each([
    ['hearsay.register', '{"value":6}'],
    ['hearsay.lastWriterMap', '{"entries":{"a":{"value":1}}}'],
    ['hearsay.orSet', '{"elements":{"a":{}}}'],
    ['hearsay.counter', '{"add":3}'],
    ['ringDesc', '{"ingesters":{"i":{"timestamp":1}}}'],
  ])('refuses what kv get printed for a %s, and prints the command that copies it', async (codec, form) => {
    await hearsay('kv', 'put', `from-${codec}`, form, '--codec', codec)
    const { out } = await hearsay('kv', 'get', `from-${codec}`, '--json')
    const { status, err } = await hearsay('kv', 'put', `to-${codec}`, out)
    expect([status, daemon.node.kv.entry(`to-${codec}`)]).toEqual([2, undefined])
    await runSuggested(err)
    expect((await hearsay('kv', 'get', `to-${codec}`, '--json')).out).toBe(out)
  })

  it('leaves kv get nothing to print after a register is cleared', async () => {
    await hearsay('kv', 'put', 'cleared', '1')
    await hearsay('kv', 'put', '--stored', 'cleared', '{"deleted":true}')
    expect(await hearsay('kv', 'get', 'cleared')).toMatchObject({ status: 3, out: '' })
  })

  it('refuses text that is not JSON, and prints a command that stores it', async () => {
    const { status, err } = await hearsay('kv', 'put', 'text', 'hello')
    await runSuggested(err)
    expect([status, read('text')]).toEqual([2, 'hello'])
  })

  it('gives a value the time to live of --ttl', async () => {
    const beforeMs = Date.now()
    await hearsay('kv', 'put', 'brief', '1', '--ttl', '2h')
    const writtenAtMs = JSON.parse((await hearsay('kv', 'get', 'brief')).out).expiresAtMs - 7_200_000
    expect([writtenAtMs >= beforeMs - 1, writtenAtMs <= Date.now() + 1]).toEqual([true, true])
  })

  it.each([['--ttl=60'], ['--ttl=0'], ['--ttl=-1s'], ['--ttl=1s', '--stored']])('refuses %s', async (...flags) => {
    const { status } = await hearsay('kv', 'put', 'never', '{"value":1}', ...flags)
    expect([status, read('never')]).toEqual([2, undefined])
  })

  it.each(['', '.', '..'])('exits with status 2 for the key "%s"', async (key) => {
    expect((await hearsay('kv', 'put', key, '1')).status).toBe(2)
  })

  it.each(['9007199254740993', '1e999', '{"a":1,"a":2}'])('does not store %s as something else', async (json) => {
    expect([(await hearsay('kv', 'put', 'id', json)).status, read('id')]).toEqual([1, undefined])
  })

  it.each([
    ['hearsay.lastWriterMap', '{"entries":{"a":{"value":1}}}', '{"b":2}', { a: 1, b: 2 }],
    ['hearsay.orSet', '{"elements":{"a":{}}}', '["b"]', ['a', 'b']],
    ['hearsay.counter', '{"add":3}', '4', 7],
  ])('refuses plain JSON for a %s, and prints the command that adds it', async (codec, form, json, expected) => {
    await hearsay('kv', 'put', codec, form, '--codec', codec)
    const { status, err } = await hearsay('kv', 'put', codec, json)
    await runSuggested(err)
    expect([status, JSON.parse(JSON.stringify(daemon.node.kv.get(codec)))]).toEqual([4, expected])
  })

  it('does not write despite a stale tag', async () => {
    await hearsay('kv', 'put', 'tagged', '1')
    expect([(await hearsay('kv', 'put', 'tagged', '2', '--if-match', 'x-1')).status, read('tagged')]).toEqual([4, 1])
  })
})

it('hearsay kv restore reads a backup that PowerShell saved, and refuses a truncated one', async () => {
  const scratch = mkdtempSync(join(tmpdir(), 'hearsay-'))
  onTestFinished(() => rmSync(scratch, { recursive: true }))
  const file = join(scratch, 'backup.json')
  await hearsay('kv', 'put', 'saved', '"Zoë 🎉"')
  const { out } = await hearsay('kv', 'backup')
  expect(out).toMatch(/^[ -~\n]+$/)
  await hearsay('kv', 'put', 'saved', '2')
  writeFileSync(file, out.slice(0, -3))
  expect([(await hearsay('kv', 'restore', file)).status, read('saved')]).toEqual([2, 2])
  writeFileSync(file, `\ufeff${out.replaceAll('\n', '\r\n')}`, 'utf16le')
  expect([(await hearsay('kv', 'restore', file)).err, read('saved')]).toEqual(['', 'Zoë 🎉'])
})

it('the help gives the exit status for an argument that the daemon rejects', async () => {
  await daemon.node.ring('rejecting').join()
  const { status } = await hearsay('lookup', 'rejecting', 'job', '--rf', '0')
  expect((await hearsay('--help')).out).toContain(`${status} failure, or the daemon rejected an argument`)
})

it('hearsay members shows tags as escaped text', async () => {
  expect((await hearsay('members')).out).toContain('role=api\\u001b[2J port=8080 zones=["a"] big=1152921504606846976\n')
})

it('hearsay lookup names the owner in a ring of one, unless it is asked about a quorum', async () => {
  const ring = daemon.node.ring('workers')
  await ring.join()
  const { id } = ring.owner('job')!.instance
  expect(await hearsay('lookup', 'workers', 'job')).toMatchObject({
    status: 0,
    out: expect.stringContaining(`\nowner: ${id}\n`),
  })
  const answer = JSON.parse((await hearsay('lookup', 'workers', 'job', '--json')).out)
  expect(answer).toMatchObject({ owner: id, keyOwner: id, replicas: [{ id }], maxErrors: 0 })
  expect((await hearsay('lookup', 'workers', 'job', '--rf', '3')).status).toBe(1)
  expect((await hearsay('lookup', 'workers', 'job', '--op', 'write')).status).toBe(1)
})
