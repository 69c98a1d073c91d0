/** Random steps for the stateful classes that a small cluster does not reach, or does not drive to their limits. */
import { deepStrictEqual as equal, ok } from 'node:assert'
import { asUnixMs, KvError, KvStore, lastWriterMap, register } from '../src/index.ts'
import { PublishedState } from '../src/published/published-state.ts'
import { PUBLISHED_PREFIX } from '../src/replica/reserves.ts'
import { RetryQueues } from '../src/store/retry-queues.ts'
import type { Channel } from '../src/sync/channel.ts'
import { ChunkedMap } from '../src/values/chunked-map.ts'
import { Member, pairOf, ring, stateWith } from './dskit-member.ts'
import { mapType, Peer, START, stateOf } from './machine-peer.ts'
import { VirtualSystem } from './virtual-system.ts'

/** The steps of a history, by name. Each takes a random number, from which it derives its arguments. */
export type Steps = Record<string, (pick: number) => unknown>

/** `check` runs after every step. */
export type Subject = [check: () => void, steps: Steps]

export const choose = <T>(items: readonly T[], pick: number): T => items[pick % items.length]!

const logger = { warn() {} }

/** A store may reject a call, and must leave the invariants intact then too. */
const attempt = (call: Promise<unknown>): Promise<unknown> => call.catch((error) => ok(error instanceof KvError, error))

interface Timed {
  readonly earliestExpiryMs?: number
  readonly oldestTombstoneMs?: number
}

function checkChunkedMap(map: ChunkedMap<Timed>): void {
  const entries = [...map.entries()]
  equal(map.size, entries.length)
  ok(entries.every(([name, value]) => map.get(name) === value))
  equal(
    Array.from(map.sorted(), ([name]) => name).join(),
    entries
      .map(([name]) => name)
      .sort()
      .join(),
  )
  for (const time of ['earliestExpiryMs', 'oldestTombstoneMs'] as const)
    equal(map[time], Math.min(...entries.map(([, value]) => value[time] ?? Number.POSITIVE_INFINITY)))
}

export const subjects: Readonly<Record<string, () => Subject | Promise<Subject>>> = {
  async ForeignEntries() {
    const member = new Member()
    const { store, delegate, system } = member
    const keyOf = (pick: number): string => choose(['ring', 'other'], pick)
    const nameOf = (pick: number): string => choose(['s1', 'old', 'own', 'marked'], pick >> 2)
    const servers = [{}, { s1: 'alive' }, { s1: 'suspect' }, { s2: 'alive' }, { s1: 'suspect', s2: 'alive' }]
    await member.receive('s1', stateWith('ring', 'old'))
    const snapshots = [store.snapshot()]
    const edit = (pick: number) => attempt(store.update(keyOf(pick), ring, (old) => old.set(nameOf(pick), pick)))
    return [
      () => store.assertInvariants(),
      {
        servers: (pick) => member.setServers(choose(servers, pick)),
        receive: (pick) => member.receive(choose(['s1', 's2'], pick >> 4), stateWith(keyOf(pick), nameOf(pick))),
        join: () => delegate.onServerJoin(),
        edit,
        async replaceServers(pick) {
          await member.setServers({ s1: 'alive' })
          await member.receive('s1', stateWith(keyOf(pick), nameOf(pick)))
          await member.setServers({ s2: 'alive' })
          await edit(pick)
          if (pick & 16) await member.receive('s2', stateWith(keyOf(pick), 'new'))
        },
        async deleteWithoutServers(pick) {
          await member.setServers({ s1: 'alive' })
          await member.receive('s1', stateWith(`k${pick}`, 'old'))
          await member.setServers({})
          await attempt(store.delete(`k${pick}`))
        },
        claim: (pick) => store.adopt(keyOf(pick), nameOf(pick)),
        delete: (pick) => attempt(store.delete(keyOf(pick))),
        save: () => snapshots.push(store.snapshot()),
        restore: (pick) => store.restore(choose(snapshots, pick)),
        send: () => member.entries,
        wait: (pick) => system.advance(choose([1000, 70_000], pick)),
      },
    ]
  },

  Restorer() {
    let setBackMs = 0
    const peer = new (class extends Peer {
      override get wallNow() {
        return asUnixMs(START + this.now - setBackMs)
      }
    })({ hintGraceMs: 2000 }, [])
    const transient = { ...ring, withoutTransient: (state: never) => ring.without(state, (name) => name === 'marked') }
    const types = [mapType, transient, { ...ring, codecId: 'sticky' }]
    const pair = (pick: number) => ({
      ...pairOf(`k${pick % 4}`, choose(['p', 'marked'], pick >> 2)),
      codecId: choose(types, pick >> 4).codecId,
    })
    const ago = (pick: number) => asUnixMs(peer.wallNow - choose([0, 1e9, 2e9], pick >> 8))
    const restore = (pick: number) =>
      peer.handle({ kind: 'restore', pairs: [pair(pick), pair(pick ^ 17), pair(pick ^ 34)], takenAt: ago(pick) })
    const undeclared = [...types]
    return [
      () => peer.machine.assertInvariants(),
      {
        restore,
        restoreMore: restore,
        declare(pick) {
          for (const type of undeclared.splice(pick % 2, 2)) peer.handle({ kind: 'declare', type })
        },
        receive: (pick) => peer.handle({ kind: 'remote-pairs', pairs: [{ pair: pair(pick), channel: 'full-state' }] }),
        write: (pick) => undeclared.includes(mapType) || peer.write(`k${pick % 4}`, stateOf({ q: peer.now })),
        useHints: (pick) => peer.handle({ kind: 'use-hints', key: choose(['k0', undefined], pick) }),
        peerStarted: (pick) => peer.handle({ kind: 'peer-started', atMs: ago(pick) }),
        setBack: () => (setBackMs += 3_600_000),
        wait: (pick) => peer.advance(choose([500, 3000, 4_000_000], pick)),
      },
    ]
  },

  Channel() {
    const system = new VirtualSystem()
    const peers = { names: () => [], send: () => new Promise<void>(() => {}) }
    const sides = ['a', 'b'].map((writer) => {
      const store = new KvStore({ system, logger, writer })
      store.delegate().attach({ broadcast() {}, memberCount: () => 1, peers })
      const order = store.link.orderWrites((): Channel => channel)
      const channel = order.open('peer', () => {}) as Channel
      return { writer, store, order, channel, written: [] as string[], sentCount: 0 }
    })
    function carry(from: number): void {
      const message = choose(sides, from).channel.take(true)
      const { channel, store } = choose(sides, from + 1)
      if (message && !channel.receive(message)) store.delegate().onPeerMessage(message, 'peer')
    }
    function check(): void {
      for (const [index, side] of sides.entries()) {
        const { sentCount } = side.channel
        ok(sentCount >= side.sentCount && sentCount <= side.written.length)
        side.sentCount = sentCount
        equal(side.order.count(), side.written.length)
        for (const key of side.written.slice(0, sentCount)) ok(choose(sides, index + 1).store.get(key), key)
      }
    }
    function write(pick: number, sizeBytes: number): Promise<unknown> {
      const { store, writer, written } = choose(sides, pick)
      const key = `${writer}${written.length}`
      written.push(key)
      return store.update(key, register, (old) => old.set(new Uint8Array(sizeBytes)))
    }
    async function exchange(turns: number): Promise<void> {
      for (let turn = 0; turn < turns; turn++) {
        carry(turn)
        await system.settle()
        check()
      }
    }
    return [
      check,
      {
        write: (pick) => write(pick, choose([1, 1, 50_000], pick >> 2)),
        carry,
        exchange: (pick) => exchange(pick % 16),
        async writeDuringTransfer(pick) {
          await write(pick, 50_000)
          await exchange(2)
          await write(pick, 1)
          await exchange(16)
        },
        abandon(pick) {
          choose(sides, pick).channel.abandonSending()
          choose(sides, pick + 1).channel.discardUnfinished()
        },
        wait: (pick) => system.advance(choose([1, 60_000], pick)),
      },
    ]
  },

  PublishedState() {
    const system = new VirtualSystem()
    const kv = new KvStore({ system, logger, maxStateBytes: 10_000 })
    let status = 'alive'
    const members = () => [
      { name: 'self', status: 'alive' },
      { name: 'peer', status },
    ]
    const member = (name: string) => members().find((each) => each.name === name)
    const state = new PublishedState({ name: 'self', bootId: 'now', kv, members, member }, system)
    kv.on('change', (change) => state.storeChanged(change))
    const keyOf = (pick: number): string => `k${pick % 2}`
    const settled = (call: Promise<unknown>) => attempt(call).then(() => system.settle())
    const publish = (pick: number) => settled(state.publish(keyOf(pick), 'x'.repeat(choose([1, 1, 20_000], pick >> 2))))
    return [
      () => state.assertInvariants(),
      {
        publish,
        publishMore: publish,
        unpublish: (pick) => settled(state.unpublish(keyOf(pick))),
        overwrite(pick) {
          const name = choose(['self', 'self', 'peer'], pick >> 2)
          return settled(
            kv.update(PUBLISHED_PREFIX + keyOf(pick), lastWriterMap(), (old) =>
              pick & 2 ? old.delete(name) : old.set(name, { boot: 'earlier', value: 1 }),
            ),
          )
        },
        watch: (pick) => state.watch(keyOf(pick)),
        changeMember(pick) {
          status = choose(['alive', 'dead'], pick)
          state.memberChanged()
        },
        wait: (pick) => system.advance(choose([1500, 800_000], pick)),
        close: (pick) => pick % 4 === 0 && state.close(),
      },
    ]
  },

  RetryQueues() {
    const system = new VirtualSystem()
    const queues = new RetryQueues(system)
    /** The retries that have not released their key, in order. Those that hold it have `release`. */
    const retries: { key: string; release?: () => void }[] = []
    function check(): void {
      const keys = [...new Set(retries.map(({ key }) => key))].sort()
      equal(retries.flatMap(({ key, release }) => (release ? [key] : [])).sort(), keys)
    }
    return [
      check,
      {
        acquire(pick) {
          const retry: (typeof retries)[number] = { key: `k${pick % 3}` }
          retries.push(retry)
          void queues.acquire(retry.key).then((release) => (retry.release = release))
          return system.settle()
        },
        release(pick) {
          const index = retries.findIndex(({ key }) => key === `k${pick % 3}`)
          if (index >= 0) retries.splice(index, 1)[0]!.release!()
          return system.settle()
        },
      },
    ]
  },

  ChunkedMap() {
    const versions = [ChunkedMap.empty<Timed>().with([['first', {}]])]
    function change(pick: number, valueAt: (number: number) => Timed | undefined): void {
      const numbers = Array.from({ length: choose([1, 40, 1100], pick >> 4) }, (_, index) => (pick % 97) + index)
      const base = choose([versions.at(-1)!, choose(versions, pick >> 8)], pick >> 12)
      versions.push(base.with(numbers.map((number) => [`n${number}`, valueAt(number)])))
    }
    return [
      // Versions share nodes, so a change must also leave the one before it intact.
      () => versions.slice(-2).forEach(checkChunkedMap),
      {
        set: (pick) => change(pick, (number) => ({ earliestExpiryMs: (pick + number) % 1000 })),
        bury: (pick) => change(pick, (number) => ({ oldestTombstoneMs: (pick + number) % 1000 })),
        remove: (pick) => change(pick, () => undefined),
      },
    ]
  },
}
