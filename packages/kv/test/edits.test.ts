// Tests of local edits by compare-and-set.
import { describe, expect, it } from 'vitest'
import { defineKey } from '../src/store/define-key.ts'
import { MAX_RETRY_HOLD_MS } from '../src/store/retry-queues.ts'
import { KvError } from '../src/types/errors.ts'
import { counter } from '../src/values/counter.ts'
import { type LastWriterMap, lastWriterMap } from '../src/values/last-writer-map.ts'
import { register } from '../src/values/register.ts'
import { contents, GONE, mapType, stateOf, stickyType } from './machine-peer.ts'
import { codeOf, StorePeer } from './store-peer.ts'

describe('cas', () => {
  it('fails after ten attempts in nine seconds when nothing changes', async () => {
    const { store, system } = new StorePeer()
    const outcome = codeOf(store.cas('k', mapType, () => mapType.empty()))
    await system.advance(8999)
    expect(store.metrics()).toMatchObject({ casAttempts: 9, casFailures: 0 })
    await system.advance(1)
    expect(await outcome).toBe('CAS_NO_CHANGE')
    expect(store.metrics()).toMatchObject({ casAttempts: 10, casSuccesses: 0, casFailures: 1 })
  })

  it('fails without retrying when attempts is 1', async () => {
    const { store, system } = new StorePeer()
    expect(await codeOf(store.cas('k', mapType, () => mapType.empty(), { attempts: 1 }))).toBe('CAS_NO_CHANGE')
    expect(store.metrics().casAttempts).toBe(1)
    expect(system.armedTimers).toBe(0)
  })

  it('turns entries missing from the new value into tombstones', async () => {
    const { store, queued } = new StorePeer()
    await store.mergeIn('k', mapType, stateOf({ a: -10, b: -10 }))
    const result = await store.cas('k', mapType, (state) => state?.delete('b'))
    expect(result).toMatchObject({ changed: true, version: 2, attempts: 1 })
    expect(contents(store.get('k'))).toEqual({ a: 'v' })
    expect(contents(store.entry('k')?.state)).toEqual({ a: 'v', b: GONE })
    expect(queued.at(-1)).toMatchObject({ class: 'local', names: ['b'], version: 2 })
  })

  it('retries with the new value after a concurrent write', async () => {
    const { store } = new StorePeer()
    await store.mergeIn('k', mapType, stateOf({ a: 0 }))
    const seen: unknown[] = []
    let release = () => {}
    const held = new Promise<void>((resolve) => {
      release = resolve
    })
    const first = store.cas('k', mapType, async (state) => {
      seen.push(contents(state))
      await held
      return state?.set('first', 1)
    })
    await store.cas('k', mapType, (state) => state?.set('second', 2))
    release()
    expect(await first).toMatchObject({ changed: true, version: 3, attempts: 2 })
    expect(seen).toEqual([{ a: 'v' }, { a: 'v', second: 2 }])
    expect(contents(store.get('k'))).toEqual({ a: 'v', first: 1, second: 2 })
  })

  it('completes fifty concurrent slow edits of one key', async () => {
    const { store } = new StorePeer()
    await store.mergeIn('k', mapType, stateOf({ a: 0 }))
    const edit = (_: unknown, at: number) => store.update('k', mapType, async (state) => state.set(`n${at}`, at))
    await Promise.all(Array.from({ length: 50 }, edit))
    expect(store.get('k', mapType)!.size).toBe(51)
  })

  it('fails when every attempt conflicts with another write', async () => {
    const { store } = new StorePeer()
    await store.mergeIn('k', mapType, stateOf({ a: 0 }))
    let tick = 0
    const outcome = codeOf(
      store.cas('k', mapType, async (state) => {
        await store.update('k', mapType, (current) => current.set('other', ++tick))
        return state?.set('mine', 1)
      }),
    )
    expect(await outcome).toBe('CAS_EXHAUSTED')
    expect(tick).toBe(10)
    expect(store.metrics().casFailures).toBe(1)
  })

  it('counts as neither a success nor a failure in the metrics when its function skips the write', async () => {
    const { store } = new StorePeer()
    for (const nothing of [undefined, null])
      expect(await store.cas('k', mapType, () => nothing)).toEqual({ changed: false, version: 0, attempts: 1 })
    expect(store.metrics()).toMatchObject({ casAttempts: 2, casSuccesses: 0, casFailures: 0 })
  })

  it.each([
    [
      'throws',
      () => {
        throw new Error('mine')
      },
    ],
    ['rejects', () => Promise.reject(new Error('mine'))],
  ])('fails at once, with the cause, when its function %s', async (_, fn) => {
    const { store } = new StorePeer()
    const error = await store.cas('k', mapType, fn as () => never).catch((error: unknown) => error)
    expect(error).toMatchObject({ code: 'CAS_FAILED', cause: { message: 'mine' } })
    expect(store.metrics()).toMatchObject({ casAttempts: 1, casFailures: 1 })
  })

  it('changes the local value and sends nothing after quiesce', async () => {
    const { store, queued } = new StorePeer()
    store.quiesce()
    expect((await store.cas('k', mapType, () => stateOf({ a: 0 }))).changed).toBe(true)
    expect(contents(store.get('k'))).toEqual({ a: 'v' })
    expect(queued).toEqual([])
  })

  it('writes only if the stored version is the expected one', async () => {
    const { store } = new StorePeer()
    const write = (expectVersion: number, value: number) =>
      codeOf(store.cas('k', mapType, (state) => (state ?? mapType.empty()).set('a', value), { expectVersion }))
    expect(await write(1, 1)).toBe('PRECONDITION_FAILED')
    expect(await write(0, 1)).toBe('none')
    expect(await write(0, 2)).toBe('PRECONDITION_FAILED')
    expect(await write(1, 2)).toBe('none')
    expect(await write(1, 3)).toBe('PRECONDITION_FAILED')
    expect(contents(store.get('k'))).toEqual({ a: 2 })
  })

  it('does not overwrite a version that was written while its function ran', async () => {
    const { store } = new StorePeer()
    const late = (expectVersion: number, name: string) =>
      codeOf(
        store.cas(
          'k',
          mapType,
          async (state) => {
            await store.update('k', mapType, (current) => current.set('other', name))
            return (state ?? mapType.empty()).set('mine', name)
          },
          { expectVersion },
        ),
      )
    expect(await late(0, 'created')).toBe('PRECONDITION_FAILED')
    expect(await late(1, 'changed')).toBe('PRECONDITION_FAILED')
    expect(contents(store.get('k'))).toEqual({ other: 'changed' })
  })

  it('stops waiting when its signal aborts, and when the store is closed', async () => {
    const { store, system } = new StorePeer()
    const aborting = new AbortController()
    const stopped = codeOf(store.cas('k', mapType, () => mapType.empty()))
    const aborted = store.cas('k', mapType, () => mapType.empty(), { signal: aborting.signal }).catch((error) => error)
    await system.advance(500)
    aborting.abort(new Error('enough'))
    expect(await aborted).toMatchObject({ message: 'enough' })
    store.close()
    expect(await stopped).toBe('STOPPED')
    expect(system.armedTimers).toBe(0)
  })
})

describe('update', () => {
  it('begins with the empty value, and resolves at once when nothing changes', async () => {
    const { store, system } = new StorePeer()
    expect(await store.update('k', mapType, (state) => state)).toEqual({ changed: false, version: 0, attempts: 1 })
    expect(await store.update('k', mapType, (state) => state.set('a', 1))).toMatchObject({ changed: true, version: 1 })
    expect(await store.update('k', mapType, (state) => state.set('a', 1))).toMatchObject({ changed: false, version: 1 })
    expect(system.armedTimers).toBe(0)
  })

  it('rethrows errors from the update function', async () => {
    const { store } = new StorePeer()
    const mine = new Error('mine')
    await expect(
      store.update('k', mapType, () => {
        throw mine
      }),
    ).rejects.toBe(mine)
  })

  it('loses none of many concurrent edits', async () => {
    const { store } = new StorePeer()
    await Promise.all(
      Array.from({ length: 50 }, (_, i) => store.update('k', mapType, (state) => state.set(`name-${i}`, i))),
    )
    expect((store.get('k', mapType) as LastWriterMap<unknown>).size).toBe(50)
    expect(store.metrics().casAttempts).toBe(50)
  })

  it('recreates a deleted key immediately, including when the key is expected not to exist', async () => {
    const { store } = new StorePeer()
    const flags = lastWriterMap<number>()
    await store.update('k', flags, (state) => state.set('a', 1))
    await store.delete('k')
    expect([store.get('k'), store.get('k', flags)]).toEqual([undefined, undefined])
    await store.update('k', flags, (state) => state.set('b', 2))
    expect([...store.get('k', flags)!]).toEqual([['b', 2]])
    await store.delete('k')
    const seen: unknown[] = []
    const create = (state: unknown) => {
      seen.push(state)
      return flags.empty().set('c', 3)
    }
    expect(await codeOf(store.cas('k', flags, create, { expectVersion: 4 }))).toBe('PRECONDITION_FAILED')
    expect(await store.cas('k', flags, create, { expectVersion: 0 })).toMatchObject({ changed: true, version: 5 })
    await store.delete('k')
    await store.mergeIn('k', flags, flags.empty().set('d', 4))
    expect([seen, [...store.get('k', flags)!]]).toEqual([[undefined], [['d', 4]]])
  })

  it('can write a value of another type to a deleted key', async () => {
    const { store } = new StorePeer()
    await store.update('k', counter, (count) => count.add(1))
    expect(await codeOf(store.update('k', register, (r) => r.set(1)))).toBe('CODEC_MISMATCH')
    await store.delete('k')
    await store.update('k', register, (r) => r.set(1))
    expect(store.get('k', register)?.value).toBe(1)
  })

  it('is rejected for a deleted key of a custom type without writtenAfter', async () => {
    const { store } = new StorePeer()
    const type = { ...stickyType, codecId: 'careful' }
    store.declare(type)
    await store.update('k', type, (state) => state.set('a', 1))
    await store.delete('k')
    expect(await codeOf(store.update('k', type, (state) => state.set('b', 2)))).toBe('KEY_DELETED')
    expect(await codeOf(store.cas('k', type, (state) => state?.set('b', 2)))).toBe('KEY_DELETED')
    expect(await codeOf(store.mergeIn('k', type, type.empty().set('b', 2)))).toBe('KEY_DELETED')
    expect(store.get('k', type)?.get('b')).toBeUndefined()
  })

  it('writes to a deleted key of a dskit type, which stays deleted', async () => {
    const { store, queued } = new StorePeer()
    const type = { ...stickyType, codecId: 'ringDesc' }
    store.declare(type)
    await store.update('k', type, (state) => state.set('a', 1))
    await store.delete('k')
    await store.update('k', type, (state) => state.set('b', 2))
    expect(store.entry('k')?.deleted).toBe(true)
    expect(queued.map((item) => item.class)).toEqual(['local', 'relayed', 'local'])
  })
})

describe('concurrent asynchronous updates', () => {
  it.each([
    ['does not exist', undefined],
    ['exists', 5],
  ])('lose no write and retry once each if the key %s', async (_, initial) => {
    const key = new StorePeer().store.key(defineKey<number>('k'))
    if (initial) await key.set(initial)
    const results = await Promise.all(Array.from({ length: 1000 }, () => key.update(async (value) => (value ?? 0) + 1)))
    expect(key.get()).toBe((initial ?? 0) + 1000)
    expect(Math.max(...results.map(({ attempts }) => attempts))).toBe(2)
  })

  it('do not overwrite a key that was created while their function ran', async () => {
    const key = new StorePeer().store.key(defineKey<string>('k'))
    const initializing = key.update(async (value) => value ?? 'default')
    await key.set('chosen')
    expect((await initializing).value).toBe('chosen')
  })

  it('are delayed only briefly by a retry that hangs', async () => {
    const { store, system } = new StorePeer()
    const key = store.key(defineKey<number>('k'))
    const hanging = codeOf(key.update(async (value) => (value === undefined ? 0 : new Promise<number>(() => {}))))
    const waiting = key.update(async (value) => (value ?? 0) + 1)
    await key.set(10)
    await system.advance(MAX_RETRY_HOLD_MS - 1)
    expect(key.get()).toBe(10)
    await system.advance(1)
    expect((await waiting).value).toBe(11)
    store.close()
    expect(await hanging).toBe('STOPPED')
  })
})

describe.each(['update', 'cas'] as const)('%s with a function that hangs', (method) => {
  it('rejects when its signal aborts, and when the store is closed', async () => {
    const { store } = new StorePeer()
    const aborting = new AbortController()
    const hang = () => new Promise<never>(() => {})
    const aborted = codeOf(store[method]('k', mapType, hang, { signal: aborting.signal }))
    const stopped = codeOf(store[method]('k', mapType, hang))
    aborting.abort(new Error('enough'))
    expect(await aborted).toBe('Error: enough')
    store.close()
    expect(await stopped).toBe('STOPPED')
  })
})

describe('the value of an update', () => {
  it.each(['writes', 'deletes'])('is unaffected by a listener that %s the key', async (action) => {
    const { store } = new StorePeer()
    store.on('change', ({ version }) => {
      if (version === 1) void (action === 'writes' ? store.update('k', counter, (c) => c.add(100)) : store.delete('k'))
    })
    const result = await store.update('k', counter, (c) => c.add(1))
    expect([result.version, result.value.value]).toEqual([1, 1])
  })

  it('leaves out an entry that expired while the function ran', async () => {
    const { store, system } = new StorePeer()
    await store.update('k', mapType, (map) => map.set('a', 1, { ttlMs: 30 }))
    const updating = store.update('k', mapType, (map) => {
      system.costPerClockReadMs = 60
      system.now()
      system.costPerClockReadMs = 0
      return map.set('b', 2)
    })
    await system.settle()
    expect(contents((await updating).value)).toEqual({ b: 2 })
  })
})

describe('a write in the same millisecond as a write and a deletion', () => {
  it('is in the coalesced delta of a watcher', async () => {
    const { store } = new StorePeer()
    const changes = store.watch('k')
    await store.update('k', mapType, (map) => map.set('a', 1).set('b', 1))
    await store.delete('k')
    await store.update('k', mapType, (map) => map.set('a', 2))
    expect(contents((await changes.next()).value.change)).toEqual({ a: 2, b: GONE })
  })
})

describe('a rejected store call', () => {
  it('has the code OPTION_INVALID for a missing function or null options', async () => {
    const { store } = new StorePeer()
    const calls = [
      store.update('k', mapType, undefined as never),
      store.key(defineKey('k')).update(5 as never),
      store.update('k', mapType, (map) => map, null as never),
    ]
    expect(await Promise.all(calls.map(codeOf))).toEqual(calls.map(() => 'OPTION_INVALID'))
  })

  it('has an error code', async () => {
    const { store } = new StorePeer()
    const unknown = { ...mapType, codecId: 'never declared' }
    await store.update('k', mapType, (state) => state.set('a', 1))
    expect(await codeOf(store.update('', mapType, (state) => state))).toBe('KEY_EMPTY')
    expect(await codeOf(store.update('k', unknown, (state) => state))).toBe('CODEC_UNKNOWN')
    expect(await codeOf(store.mergeIn('k', unknown, mapType.empty()))).toBe('CODEC_UNKNOWN')
    expect(await codeOf(store.update('k', mapType, (state) => state.set('f', () => {})))).toBe('VALUE_INVALID')
    store.declare({ ...mapType, codecId: 'other' })
    const other = store.type('other')!
    expect(() => store.get('k', other)).toThrowError(expect.objectContaining({ code: 'CODEC_MISMATCH' }))
    expect(await codeOf(store.update('k', other, (state) => state))).toBe('CODEC_MISMATCH')
    expect(await codeOf(store.mergeIn('k', other, stateOf({ a: 1 })))).toBe('CODEC_MISMATCH')
    store.close()
    expect(await codeOf(store.update('k', mapType, (state) => state))).toBe('STOPPED')
    expect(await codeOf(store.delete('k'))).toBe('STOPPED')
    // The following writes are not awaited, so the test runner fails if they cause an unhandled rejection.
    void store.update('k', mapType, (state) => state)
    void store.whenPropagated('k')
    expect(contents(store.get('k'))).toEqual({ a: 1 })
  })

  it('lists all invalid options in one error', () => {
    const bad = { maxKeys: 0, notifyIntervalMs: -1, mergeSliceMs: Number.NaN }
    const error = (() => {
      try {
        return new StorePeer(bad)
      } catch (error) {
        return error
      }
    })()
    expect(error).toBeInstanceOf(KvError)
    expect(error).toMatchObject({ code: 'OPTION_INVALID' })
    for (const name of Object.keys(bad)) expect(String(error)).toContain(name)
  })
})

describe('a value that get returns', () => {
  it('cannot be used to change the store', async () => {
    const { store } = new StorePeer()
    await store.update('k', mapType, (state) => state.set('a', { list: [1, 2] }))
    const value = store.get('k', mapType)?.get('a') as { list: number[] }
    expect(() => value.list.push(3)).toThrow(TypeError)
    expect(() => Object.assign(value, { more: 1 })).toThrow(TypeError)
    expect(store.get('k', mapType)?.get('a')).toEqual({ list: [1, 2] })
    expect(() => store.get('k', mapType)?.set('a', 'elsewhere')).toThrow('cannot be edited')
    expect(store.get('k', mapType)?.get('a')).toEqual({ list: [1, 2] })
  })
})
