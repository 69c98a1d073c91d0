// Goal: every option is validated and passed to the component that uses it.
import { lastWriterMap } from '@hearsay/kv'
import { memoryNetwork } from '@hearsay/transport'
import { describe, expect, it } from 'vitest'
import { type NodeOptions, type Profile, resolveOptions } from '../src/options.ts'
import { failure, soon, start } from './nodes.ts'

describe('invalid options', () => {
  it.each<[string, object, string[]]>([
    ['misspelt tuning groups', { tuning: { prob: {}, gossip: 7 } }, ['tuning.prob', 'tuning.gossip']],
    ['misspelt tuning settings', { tuning: { probe: { timeOutMs: 5 } } }, ['tuning.probe.timeOutMs']],
    ['null tunings', { tuning: null }, ['tuning']],
    [
      'strings for boolean options',
      { requireJoin: 'yes', kvTraffic: 'no', allowForeignCodecs: 1 },
      ['requireJoin', 'kvTraffic', 'allowForeignCodecs'],
    ],
    ['invalid durations', { joinTimeoutMs: -1, rejoinIntervalMs: Number.NaN }, ['joinTimeoutMs', 'rejoinIntervalMs']],
    ['values of the wrong type', { signal: {}, meta: 'zone', values: {} }, ['signal', 'meta', 'values']],
    ['seeds', { join: [''] }, ['join']],
    ['tags beside meta', { tags: { role: 'web' }, meta: new Uint8Array(1) }, ['tags']],
    [
      'options incompatible with Serf',
      { profile: 'serf', kvTraffic: true, meta: new Uint8Array(1) },
      ['kvTraffic', 'meta'],
    ],
    ['tags that are too long', { profile: 'serf', tags: { note: 'x'.repeat(512) } }, ['tags']],
    ['options incompatible with Alertmanager', { profile: 'alertmanager', kvTraffic: true }, ['kvTraffic']],
    ['addresses', { bindAddress: 'somewhere', advertiseAddress: '1.2.3' }, ['bindAddress', 'advertiseAddress']],
  ])('%s are rejected with their paths', async (_name, options, paths) => {
    const error = await failure({ transport: memoryNetwork(), ...options } as NodeOptions)
    expect(error).toMatchObject({ name: 'NodeError', code: 'CONFIG_INVALID' })
    expect(error.problems.map(({ path }) => path).sort()).toEqual(paths.sort())
    for (const { path, message } of error.problems) expect(error.message).toContain(`${path}: ${message}`)
  })
})

it('every profile accepts its own settings as options', () => {
  for (const profile of ['lan', 'wan', 'local', 'mimir', 'serf', 'alertmanager'] satisfies Profile[]) {
    const { tuning } = resolveOptions({ profile })
    expect(resolveOptions({ profile, tuning }).tuning).toEqual(tuning)
  }
})

it('options may be inherited from a prototype, and null selects the default name and label', () => {
  class Config {
    get flushTimeoutMs() {
      return 7
    }
  }
  const options = Object.assign(new Config(), { name: null, label: null }) as unknown as NodeOptions
  expect(resolveOptions(options)).toMatchObject({ flushTimeoutMs: 7, name: expect.any(String) })
  expect(() => resolveOptions({ tuning: null } as never)).toThrow('tuning')
})

it('a tombstone is removed after obsoleteEntriesTimeoutMs, which is 30 seconds under mimir', async () => {
  expect(resolveOptions({ profile: 'mimir' }).obsoleteEntriesTimeoutMs).toBe(30_000)
  const node = await start({ transport: memoryNetwork(), obsoleteEntriesTimeoutMs: 20 })
  await node.kv.update('k', lastWriterMap<number>(), (state) => state.set('x', 1))
  await node.kv.delete('k')
  await soon(() => expect(node.kv.entries()).toEqual([]))
})

it('localhost stands for 127.0.0.1 in the bind and advertise addresses', () => {
  expect(resolveOptions({ bindAddress: 'localhost', advertiseAddress: 'LOCALHOST' })).toMatchObject({
    bindAddress: '127.0.0.1',
    advertiseAddress: '127.0.0.1',
  })
  expect(resolveOptions({ bindAddress: ['localhost', '::1'] }).bindAddress).toEqual(['127.0.0.1', '::1'])
})
