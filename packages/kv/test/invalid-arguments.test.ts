// A call with an argument that it does not take changes nothing, and fails with an error that shows the right call.
import { inspect } from 'node:util'
import { afterEach, expect, it, vi } from 'vitest'
import { counter, defineKey, lastWriterMap, MultiClient, prefixed, register } from '../src/index.ts'
import { Stores } from './stores.ts'

afterEach(() => vi.restoreAllMocks())

/** Returns objects without their types, as plain JavaScript has them. */
async function setUp() {
  const messages: string[] = []
  vi.spyOn(process, 'emitWarning').mockImplementation((warning) => void messages.push(String(warning)))
  const logger = { warn: (message: string) => void messages.push(message) }
  const stores = new Stores()
  const kv = stores.start('a', { logger })
  const options = { stores: { a: kv, b: stores.start('b') }, primary: 'a', logger }
  const key = kv.key(defineKey('k'))
  await key.set('secret')
  const map = kv.key(defineKey('m', { type: lastWriterMap }))
  await map.update((state) => state.set('ann', 1).set('bob', 2))
  const untyped = Object({
    ...{ kv, key, map, options, prefixed, defineKey, lastWriterMap },
    ...{ app: prefixed(kv, 'app/'), multi: new MultiClient(options) },
  })
  return { messages, untyped }
}

type Call = (untyped: ReturnType<ObjectConstructor>) => unknown
const callback = () => {}
const { signal } = new AbortController()
const ignore = (promise: Promise<unknown>) => promise.catch(() => {})

it.each<[Call, string]>([
  [({ key }) => key.watch(callback), 'for await (const value of key.watch('],
  [({ map }) => map.watch(callback), 'for await (const value of key.watch('],
  [({ key }) => key.watch({}, callback), 'for await'],
  [({ key }) => key.watch(signal), '{ signal }'],
  [({ kv }) => kv.watch('k', callback), 'for await (const change of kv.watch('],
  [({ kv }) => kv.watch('k', {}, callback), 'for await'],
  [({ kv }) => kv.watch('', { prefix: 'app/' }), '{ prefix: true }'],
  [({ app }) => app.watch('k', callback), 'for await'],
  [({ multi }) => multi.watch('k', callback), 'for await'],
  [({ kv }) => kv.on('changed', callback), '"changed": use one of change, '],
  [({ kv }) => kv.off('changed', callback), '"changed": use one of change, '],
  [({ kv }) => kv.on('change', callback, { once: true }), 'kv.off()'],
  [({ key }) => key.set(1, 50), '{ ttlMs }'],
  [({ key }) => key.update(() => 1, 50), 'ttlMs'],
  [({ map }) => map.update((state: unknown) => state, signal), 'signal }'],
  [({ kv }) => kv.cas('k', register, callback, 3), 'expectVersion'],
  [({ app }) => app.mergeIn('k', register, register.empty(), { ttlMs: 5 }), 'pass ttlMs to the edit'],
  [({ map }) => map.get('name'), 'key.get().get(name)'],
  [({ key }) => key.get('default'), '??'],
  [({ map }) => map.delete('name'), 'deletes the whole key'],
  [({ key }) => key.delete('name'), 'deletes the whole key'],
  [({ kv }) => kv.delete('m', 'name'), 'deletes the whole key'],
  [({ app }) => app.delete('m', 'name'), 'deletes the whole key'],
  [({ multi }) => multi.delete('m', 'name'), 'deletes the whole key'],
  [({ kv, key }) => kv.get(key), 'key.name'],
  [({ kv }) => kv.entry(42), 'takes a string'],
  [({ kv }) => kv.keys({ prefix: 'app/' }), "kv.keys('users/')"],
  [({ kv }) => kv.entries('app/'), 'kv.keys(prefix)'],
  [({ kv }) => kv.key(defineKey('user'), 42), 'definition.for()'],
  [({ kv }) => kv.flushed({ signal }), 'kv.flushed(signal)'],
  [({ kv }) => kv.whenPropagated('k', 500), 'AbortSignal.timeout(ms)'],
  [({ kv }) => kv.whenPropagated('k', { change: { changed: true } }), 'result.change'],
  [({ defineKey }) => defineKey('limit', 5), '{ value: schema }'],
  [({ defineKey }) => defineKey('user').for('tenant', 42), '.for(a).for(b)'],
  [({ kv, prefixed }) => prefixed(kv), "prefixed(store, 'name/')"],
  [({ multi }) => multi.configure('b'), 'primary, mirror'],
  [({ multi }) => multi.configure({ mirror: 'false' }), 'pass a boolean'],
  [({ key }) => key.set('field', 2), '...value, field'],
  [({ key }) => key.set('field', []), '...value, field'],
  [({ key }) => key.set(1, new Date()), '{ ttlMs }'],
  [({ key }) => key.set(1, { ttl: 60 }), 'did you mean ttlMs?'],
  [({ map }) => map.update((state: unknown) => state, { ttlMs: 5 }), 'pass ttlMs to the edit'],
  [({ map }) => map.delete(undefined), 'map.delete(name)'],
  [({ map }) => Promise.all(['ann'].map(map.delete)), 'map.delete(name)'],
  [({ map: { delete: remove } }) => remove('ann'), 'map.delete(name)'],
  [({ kv }) => kv.delete('m', undefined), 'map.delete(name)'],
  [({ kv }) => kv.delete('m', 'ann', {}), 'map.delete(name)'],
  [({ map }) => map.get().get('eve', 0), '?? fallback'],
  [({ kv }) => kv.off('change'), 'a function'],
  [({ app }) => app.keys({}), "kv.keys('users/')"],
  [({ defineKey }) => defineKey('user').for('tenant', 'ann', {}), '.for(a).for(b)'],
  [({ defineKey }) => defineKey('user').for('a/b').for('c'), 'encodeURIComponent'],
  [({ defineKey }) => defineKey('user').for(2 ** 53), 'as strings'],
  [({ defineKey }) => defineKey('user').for('😀'.slice(0, 1)), 'unpaired surrogate'],
  [({ defineKey }) => defineKey('user', {}, { ttlMs: 5 }), 'pass ttlMs to each write'],
  [({ lastWriterMap }) => lastWriterMap({ ttlMs: 5 }), 'pass ttlMs to each write'],
  [({ options }) => new MultiClient({ ...options, mirrors: true }), 'did you mean mirror?'],
])('rejects %s, and changes nothing', async (call, remedy) => {
  const { untyped } = await setUp()
  const { revision } = untyped.kv
  await expect(async () => call(untyped)).rejects.toMatchObject({
    name: 'KvError',
    code: expect.stringMatching(/^(OPTION_INVALID|KEY_EMPTY)$/),
    message: expect.stringContaining(remedy),
  })
  expect(untyped.kv.revision).toBe(revision)
})

it('keeps a slash in the last id of a key', () => {
  expect(defineKey('hits/v1').for('tenant').for('/docs/a').name).toBe('hits/v1/tenant//docs/a')
})

it.each<Call>([
  ({ key }) => Promise.all([1, 2].map(key.set)),
  ({ key }) => Promise.resolve('result').then(key.get),
  ({ kv }) => Promise.all(['k', 'm'].map(kv.delete, kv)),
  ({ app }) => Promise.all(['k', 'm'].map(app.delete)),
  ({ defineKey, kv }) => ['a', 'b'].map(defineKey).map(kv.key, kv),
  ({ defineKey }) => [1, 2].map(defineKey('user').for),
  ({ kv }) => kv.get(undefined),
  ({ kv }) => kv.flushed(signal),
  ({ key, multi }) => [key.watch({ signal }), multi.watch('app', { signal, prefix: true })],
  async ({ kv, key }) => ignore(kv.whenPropagated('k', { change: (await key.set(1)).change })),
  async ({ kv, key }) => ignore(kv.whenPropagated('k', { change: (await key.update(() => 1)).change })),
])('accepts %s', async (call) => {
  const { messages, untyped } = await setUp()
  await call(untyped)
  expect(messages).toEqual([])
})

it.each<[Call, string, string]>([
  [({ kv }) => kv.watch(callback), 'KEY_EMPTY', "kv.watch('')"],
  [({ kv }) => kv.whenPropagated(defineKey('k')), 'KEY_EMPTY', 'definition.name'],
  [({ key }) => key.watch({ signal: new AbortController() }), 'OPTION_INVALID', 'controller.signal'],
  [({ kv }) => kv.update('c', counter, callback, { ttlMs: 5 }), 'OPTION_INVALID', 'pass ttlMs to the edit'],
  [({ kv, prefixed }) => prefixed('app/', kv), 'OPTION_INVALID', "prefixed(store, 'name/')"],
])('says what to write instead of %s', async (call, code, remedy) => {
  const { untyped } = await setUp()
  await expect(async () => call(untyped)).rejects.toMatchObject({ code, message: expect.stringContaining(remedy) })
})

it('prints a store as a summary without values', async () => {
  const { untyped } = await setUp()
  expect(inspect(untyped.kv)).toBe('KvStore { keys: 2, isAttached: false, isClosed: false }')
})

it('prints the type of a definition or an entry by its name', async () => {
  const { untyped } = await setUp()
  expect(inspect(defineKey('c', { type: counter }))).toContain('type: [ValueType hearsay.counter],')
  expect(inspect(untyped.kv.entry('k'))).toContain('type: [ValueType hearsay.register],')
})
