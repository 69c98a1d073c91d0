// A propagation wait resolves when members have confirmed the value, and not before.
import { describe, expect, it } from 'vitest'
import { KvStore } from '../src/store/kv-store.ts'
import { PROOF_ROUND_MS } from '../src/sync/when-propagated.ts'
import type { QueuedBroadcast } from '../src/types/delegate.ts'
import type { KvError } from '../src/types/errors.ts'
import { lastWriterMap } from '../src/values/last-writer-map.ts'
import { orSet } from '../src/values/or-set.ts'
import { register } from '../src/values/register.ts'
import { VirtualSystem } from './virtual-system.ts'

/** Creates stores that communicate only when the test delivers a message. The first store is under test. */
function cluster(size: number) {
  const system = new VirtualSystem()
  const names = Array.from({ length: size }, (_, index) => `m${index}`)
  const gone = new Set<string>()
  const asked: string[] = []
  const incarnations = new Map<string, number>()
  const members = names.map((name) => {
    const store = new KvStore({ system, writer: name })
    const queue: QueuedBroadcast[] = []
    store.delegate().attach({
      broadcast: (item) => queue.push(item),
      memberCount: () => size - gone.size,
      memberNames: () => names.filter((other) => other !== name && !gone.has(other)),
      incarnationOf: (member) => incarnations.get(member) ?? 1,
      exchangeWith: (member) => asked.push(member),
    })
    return { name, store, queue }
  })
  const [me, ...others] = members as [(typeof members)[0], ...typeof members]
  type Member = typeof me
  return {
    system,
    me,
    others: others as [Member, Member, Member],
    asked,
    gone,
    incarnations,
    /** Delivers one member's full state to another. `as` sets the apparent sender, which may be `unknown`. */
    state: async (from: Member, to: Member, as = from.name) => {
      const state = from.store.delegate().localState(false)
      to.store.delegate().mergeRemoteState(state, false, {
        from: 'x',
        channel: 'stream',
        member: as === 'unknown' ? undefined : as,
      })
      await system.settle()
    },
    gossip: async (from: Member, to: Member) => {
      for (const { payload } of from.queue)
        to.store.delegate().onMessage(payload, { from: 'x', channel: 'packet', member: from.name })
      await system.settle()
    },
  }
}

/** Tracks a promise, so that its outcome can be inspected synchronously. */
function watched<T>(promise: Promise<T>) {
  const seen: { value?: T; error?: KvError } = {}
  promise.then(
    (value) => {
      seen.value = value
    },
    (error) => {
      seen.error = error
    },
  )
  return seen
}

const set = (store: KvStore, name: string) => store.update('k', lastWriterMap, (map) => map.set(name, 1))

describe('whenPropagated', () => {
  it('supports many concurrent calls without a process warning, and rejects when the store is closed', async () => {
    const { me } = cluster(2)
    await set(me.store, 'a')
    const warnings: Error[] = []
    const onWarning = (warning: Error) => warnings.push(warning)
    process.on('warning', onWarning)
    const waits = Array.from({ length: 20 }, () => watched(me.store.whenPropagated('k')))
    await new Promise((resolve) => setImmediate(resolve))
    await me.store.close()
    await new Promise((resolve) => setImmediate(resolve))
    process.off('warning', onWarning)
    expect(warnings).toEqual([])
    expect(waits.map(({ error }) => error?.code)).toEqual(waits.map(() => 'NOT_PROPAGATED'))
  })

  it('keeps waiting for minMembers on a member that is cut off, until that many have confirmed', async () => {
    const { system, me, others, state, gone } = cluster(4)
    await set(me.store, 'a')
    const wait = watched(me.store.whenPropagated('k', { minMembers: 2 }))
    for (const { name } of others) gone.add(name)
    expect(await me.store.whenPropagated('k')).toEqual({ proven: [], unproven: [] })
    for (const other of others.slice(0, 2)) {
      await system.advance(2 * PROOF_ROUND_MS)
      expect(wait).toEqual({})
      gone.delete(other.name)
      await state(me, other)
      await state(other, me)
    }
    expect(wait.value).toEqual({ proven: ['m1', 'm2'], unproven: [] })
  })

  it('names minMembers when a lone member aborts, and rejects an invalid one', async () => {
    const { store } = cluster(1).me
    await set(store, 'a')
    const abort = new AbortController()
    const wait = store.whenPropagated('k', { minMembers: 1, signal: abort.signal })
    abort.abort()
    await expect(wait).rejects.toMatchObject({
      code: 'NOT_PROPAGATED',
      message: expect.stringMatching(/minMembers is 1/),
    })
    for (const minMembers of [-1, 0.5, Number.NaN, '1' as never])
      await expect(store.whenPropagated('k', { minMembers })).rejects.toMatchObject({ code: 'OPTION_INVALID' })
  })

  it('resolves when every other member has sent the value, in its state or as a forwarded change', async () => {
    const { system, me, others, state, gossip } = cluster(4)
    await set(me.store, 'a')
    const wait = watched(me.store.whenPropagated('k'))
    await state(others[0], me)
    expect(wait).toEqual({})
    for (const other of others) await state(me, other)
    await state(others[0], me)
    await gossip(others[1], me)
    expect(wait).toEqual({})
    // A member is not confirmed by a state attributed to another member, or to an unknown one.
    await state(others[2], me, 'm1')
    await state(others[2], me, 'unknown')
    await system.settle()
    expect(wait).toEqual({})
    await state(others[2], me)
    expect(wait.value).toEqual({ proven: ['m1', 'm2', 'm3'], unproven: [] })
  })

  it("does not count a confirmation from before a member's restart", async () => {
    const { me, others, state, incarnations, asked, system } = cluster(3)
    await set(me.store, 'a')
    const wait = watched(me.store.whenPropagated('k'))
    for (const other of others) await state(me, other)
    await state(others[0], me)
    incarnations.set('m1', 2)
    await state(others[1], me)
    expect(wait).toEqual({})
    await system.advance(4 * PROOF_ROUND_MS)
    expect(asked).toContain('m1')
    await state(others[0], me)
    expect(wait.value).toEqual({ proven: ['m1', 'm2'], unproven: [] })
  })

  it('resolves when the given fraction of the members has confirmed', async () => {
    const { system, me, others, state } = cluster(4)
    await set(me.store, 'a')
    const wait = watched(me.store.whenPropagated('k', { fraction: 0.5 }))
    await state(me, others[0])
    await state(others[0], me)
    expect(wait).toEqual({})
    await state(me, others[1])
    await state(others[1], me)
    await system.settle()
    expect(wait.value).toEqual({ proven: ['m1', 'm2'], unproven: ['m3'] })
  })

  it('accepts a newer value as confirmation, and a value that the member already had', async () => {
    const { me, others, state } = cluster(2)
    await set(others[0].store, 'theirs')
    await state(others[0], me)
    const wait = watched(me.store.whenPropagated('k'))
    await state(others[0], me)
    expect(wait.value?.proven).toEqual(['m1'])

    await me.store.update('r', register, (r) => r.set('old'))
    const newer = watched(me.store.whenPropagated('r'))
    await state(me, others[0])
    await others[0].store.update('r', register, (r) => r.set('new'))
    await state(others[0], me)
    expect(newer.value?.proven).toEqual(['m1'])
  })

  it('combines several changes of a member, and can wait for the change of one update', async () => {
    const { me, others, state, gossip } = cluster(2)
    const { change } = await set(me.store, 'a')
    await set(me.store, 'b')
    const [one, all] = [watched(me.store.whenPropagated('k', { change })), watched(me.store.whenPropagated('k'))]
    me.queue.length = 1
    await gossip(me, others[0])
    await gossip(others[0], me)
    expect(one.value?.proven).toEqual(['m1'])
    expect(all).toEqual({})
    others[0].queue.length = 0
    await state(me, others[0])
    await gossip(others[0], me)
    expect(all.value?.proven).toEqual(['m1'])
  })

  it('requests the state of the other members in turn, one per round, starting in the third round', async () => {
    const { system, me, others, state, asked } = cluster(4)
    await set(me.store, 'a')
    const stop = new AbortController()
    const wait = watched(me.store.whenPropagated('k', { signal: stop.signal }))
    const silent = watched(me.store.whenPropagated('k', { signal: stop.signal, exchange: false }))
    await system.advance(2 * PROOF_ROUND_MS)
    expect(asked).toEqual([])
    for (const other of [...others, others[0]]) {
      await system.advance(PROOF_ROUND_MS)
      await state(other, me)
    }
    expect(asked).toEqual(['m1', 'm2', 'm3', 'm1'])
    stop.abort(new Error('enough'))
    await system.settle()
    for (const { error } of [wait, silent]) {
      expect(error).toMatchObject({ code: 'NOT_PROPAGATED', reached: { proven: [], unproven: ['m1', 'm2', 'm3'] } })
      expect(error?.message).toBe('"k": propagation was confirmed by only 0 of 3 members')
      expect(error?.cause).toMatchObject({ message: 'enough' })
    }
    await system.advance(10_000)
    expect(system.armedTimers).toBe(0)
  })

  it("requests one member's state per round, however many writes are pending", async () => {
    const { system, me, others, asked, state } = cluster(4)
    const rounds = 40
    for (let round = 0; round < rounds; round++) {
      for (let write = 0; write < 10; write++) {
        const { change } = await set(me.store, `${round} ${write}`)
        void me.store.whenPropagated('k', { change })
      }
      const before = asked.length
      await system.advance(PROOF_ROUND_MS)
      expect(asked.length - before).toBeLessThanOrEqual(1)
      for (const other of others) await state(other, me)
    }
    expect(new Set(asked).size).toBe(3)
  })

  it("confirms all of a member's pending values with one response", async () => {
    const { system, me, others, asked, state } = cluster(4)
    const waits: ReturnType<typeof watched>[] = []
    for (let round = 0; round < 40; round++) {
      for (let write = 0; write < 10; write++) {
        const { change } = await set(me.store, `${round % 2} ${write}`)
        waits.push(watched(me.store.whenPropagated('k', { change })))
      }
      const before = asked.length
      await system.advance(PROOF_ROUND_MS)
      for (const other of others) await state(me, other)
      for (const name of asked.slice(before)) await state(others.find((other) => other.name === name)!, me)
    }
    // A write is confirmed after two rounds without requests, plus one round per member.
    expect(waits.slice(0, -10 * 5).filter(({ value }) => value === undefined)).toEqual([])
  })

  it('backs off from a member whose responses confirm nothing, without affecting the others', async () => {
    const { system, me, others, asked, state } = cluster(3)
    await set(me.store, 'a')
    const countFor = async (durationMs: number) => {
      asked.length = 0
      for (let passedMs = 0; passedMs < durationMs; passedMs += PROOF_ROUND_MS) {
        const before = asked.length
        await system.advance(PROOF_ROUND_MS)
        for (const name of asked.slice(before)) await state(others.find((other) => other.name === name)!, me)
      }
      return { m1: asked.filter((name) => name === 'm1').length, m2: asked.filter((name) => name === 'm2').length }
    }
    void me.store.whenPropagated('k')
    // Requests follow after backoffs of 1, 2, 4, 8, 16 and 32 rounds, and then every 8 s.
    const silent = await countFor(80_000)
    expect(silent.m1).toBeGreaterThanOrEqual(10)
    expect(silent.m1).toBeLessThanOrEqual(16)
    // A confirmation resets the member's backoff.
    await state(me, others[1])
    await state(others[1], me)
    await set(me.store, 'b')
    void me.store.whenPropagated('k')
    const { m2 } = await countFor(4 * PROOF_ROUND_MS)
    expect(m2).toBeGreaterThanOrEqual(1)
  })

  it('waits for a state response, and then pauses for the same duration before the next request', async () => {
    const { system, me, others, asked, state } = cluster(4)
    await set(me.store, 'a')
    void me.store.whenPropagated('k')
    await system.advance(3 * PROOF_ROUND_MS)
    expect(asked).toEqual(['m1'])
    await system.advance(3 * PROOF_ROUND_MS)
    expect(asked).toEqual(['m1'])
    await state(others[0], me)
    await system.advance(2 * PROOF_ROUND_MS)
    expect(asked).toEqual(['m1'])
    await system.advance(PROOF_ROUND_MS)
    expect(asked).toEqual(['m1', 'm2'])
    // An unresponsive member delays the requests to the others by 2 s.
    await system.advance(2_000)
    expect(asked).toEqual(['m1', 'm2', 'm3'])
  })

  it('does not wait for members that have left, and resolves at once without others', async () => {
    const { system, me, others, state, gone } = cluster(3)
    await set(me.store, 'a')
    const wait = watched(me.store.whenPropagated('k'))
    await state(me, others[0])
    await state(others[0], me)
    expect(wait).toEqual({})
    gone.add('m2')
    await system.advance(PROOF_ROUND_MS)
    expect(wait.value).toEqual({ proven: ['m1'], unproven: [] })
    gone.add('m1')
    await set(me.store, 'b')
    expect(await me.store.whenPropagated('k')).toEqual({ proven: [], unproven: [] })
  })

  it('accepts a deletion or a missing key as confirmation of a deletion, but not an older state', async () => {
    const { me, others, state } = cluster(4)
    await set(me.store, 'a')
    for (const other of others.slice(0, 2)) await state(me, other)
    await me.store.delete('k')
    const wait = watched(me.store.whenPropagated('k', { fraction: 0.6 }))
    await state(others[0], me)
    expect(wait).toEqual({})
    // This member never had the key.
    await state(others[2], me)
    await state(me, others[0])
    await state(others[0], me)
    expect(wait.value?.proven).toEqual(['m1', 'm3'])
  })

  it('rejects with an error code when the wait cannot start', async () => {
    const { me } = cluster(2)
    const code = (promise: Promise<unknown>) =>
      promise.then(
        () => 'none',
        (error: KvError) => error.code,
      )
    expect(await code(me.store.whenPropagated('nothing'))).toBe('KEY_UNKNOWN')
    await set(me.store, 'a')
    for (const fraction of [0, 1.1, Number.NaN])
      expect(await code(me.store.whenPropagated('k', { fraction }))).toBe('OPTION_INVALID')
    const lone = new KvStore()
    await lone.update('k', orSet, (s) => s.add('x'))
    expect(await code(lone.whenPropagated('k'))).toBe('NO_HOST')
    const waiting = code(me.store.whenPropagated('k'))
    me.store.close()
    expect(await waiting).toBe('NOT_PROPAGATED')
    expect(await code(me.store.whenPropagated('k'))).toBe('STOPPED')
  })
})
