// Tests the commands that a new user types first, against a daemon in this process.
import { parseConfig } from '@hearsay/config'
import { createNode, defineKey, lastWriterMap, type NodeOptions, register } from '@hearsay/node'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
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
  return hearsay(...words.map((word) => word.replace(/^'|'$/g, '')))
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

  it('stores an edit of what kv get printed, and warns when that copy has become outdated', async () => {
    await hearsay('kv', 'put', 'limit', '{"value":{"max":50}}')
    const { out } = await hearsay('kv', 'get', 'limit')
    const putMax = (max: number) => hearsay('kv', 'put', 'limit', out.replace('"max": 50', `"max": ${max}`))
    expect(await putMax(10)).toMatchObject({ status: 0, err: '' })
    expect((await putMax(20)).err).toContain('not written')
    expect(read('limit')).toEqual({ max: 10 })
  })

  it('reads an object with "value" in the format of kv get, for a new key too', async () => {
    await hearsay('kv', 'put', 'from', '{"value":5}')
    await hearsay('kv', 'put', 'from', '{"value":6}')
    await hearsay('kv', 'put', 'to', (await hearsay('kv', 'get', 'from')).out)
    expect([read('from'), read('to')]).toEqual([6, 6])
  })

  it.each([
    ['hello', 2, 'hello'],
    ['{"value":5,"unit":"s"}', 1, { value: 5, unit: 's' }],
    ['{"ingesters":{}}', 1, { ingesters: {} }],
    ['{"deleted":true}', 1, { deleted: true }],
    ['{"ttlMs":5000}', 1, { ttlMs: 5000 }],
  ])('refuses %s, and prints a command that works', async (text, expectedStatus, value) => {
    const { status, err } = await hearsay('kv', 'put', `r${text}`, text)
    expect([status, daemon.node.kv.entry(`r${text}`)]).toEqual([expectedStatus, undefined])
    expect((await runSuggested(err)).status).toBe(0)
    expect(read(`r${text}`)).toEqual(value)
  })

  it('prints a command that works for an object with "value" and other fields in an existing key', async () => {
    await hearsay('kv', 'put', 'mixed', '1')
    await runSuggested((await hearsay('kv', 'put', 'mixed', '{"value":5,"unit":"s"}')).err)
    expect(read('mixed')).toEqual({ value: 5, unit: 's' })
  })

  it('warns that {} does not replace a value, and prints a command that does', async () => {
    expect(await hearsay('kv', 'put', 'empty', '{}')).toMatchObject({ status: 0, err: '' })
    expect(read('empty')).toEqual({})
    await hearsay('kv', 'put', 'empty', '{"a":1}')
    const { status, err } = await hearsay('kv', 'put', 'empty', '{}')
    expect([status, read('empty')]).toEqual([0, { a: 1 }])
    await runSuggested(err)
    expect(read('empty')).toEqual({})
  })

  it.each([
    ['{"deleted":true}', 0, undefined, 'removal of the value'],
    ['{"value":21,"timestampMs":1700000000000}', 0, 'old', 'only its "value"'],
    ['{"ttlMs":5000}', 1, 'old', 'has no "value"'],
    ['{"deleted":false}', 1, 'old', 'has no "value"'],
  ])('says how it reads %s, and prints a command that stores it whole', async (text, expectedStatus, value, note) => {
    await hearsay('kv', 'put', `a${text}`, '"old"')
    const { status, err } = await hearsay('kv', 'put', `a${text}`, text)
    expect([status, read(`a${text}`), err]).toEqual([expectedStatus, value, expect.stringContaining(note)])
    expect(await runSuggested(err)).toMatchObject({ status: 0, err: '' })
    expect(read(`a${text}`)).toEqual(JSON.parse(text))
  })

  it.each([
    ['{"value":21}', [], 21],
    ['{"value":21,"ttlMs":60000}', [], 21],
    ['{"deleted":true}', ['--codec=hearsay.register'], undefined],
  ])('writes %s %j to an existing register without a warning', async (text, flags, value) => {
    await hearsay('kv', 'put', `b${text}`, '"old"')
    expect(await hearsay('kv', 'put', `b${text}`, text, ...flags)).toMatchObject({ status: 0, err: '' })
    expect(read(`b${text}`)).toBe(value)
  })

  it('says that it stores only the "value" in a new key', async () => {
    const { err } = await hearsay('kv', 'put', 'reading', '{"value":21,"timestampMs":1700000000000}')
    expect([read('reading'), err]).toEqual([21, expect.stringContaining('only its "value"')])
  })

  it('says that "deleted" among other fields removes nothing', async () => {
    await hearsay('kv', 'put', 'user', '1')
    const { err } = await hearsay('kv', 'put', 'user', '{"name":"ann","deleted":true}')
    expect(read('user')).toEqual({ name: 'ann', deleted: true })
    await runSuggested(err)
    expect(read('user')).toBeUndefined()
  })

  it.each(['', '.', '..'])('exits with status 2 for the key "%s"', async (key) => {
    expect((await hearsay('kv', 'put', key, '1')).status).toBe(2)
  })

  it('does not round a large integer', async () => {
    expect((await hearsay('kv', 'put', 'id', '9007199254740993')).status).toBe(1)
  })

  it('does not write a plain value to a map, or despite a stale tag', async () => {
    await daemon.node.kv.key(defineKey('map', { type: lastWriterMap })).update((map) => map.set('a', 1))
    expect(await hearsay('kv', 'put', 'map', '{"a":2}')).toMatchObject({
      status: 1,
      err: expect.stringContaining('kv get'),
    })
    await hearsay('kv', 'put', 'tagged', '1')
    expect([(await hearsay('kv', 'put', 'tagged', '2', '--if-match', 'x-1')).status, read('tagged')]).toEqual([4, 1])
  })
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
