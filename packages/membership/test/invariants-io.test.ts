// Goal: the classes around the state machine keep the invariants that they state beside their fields, up to their
// bounds. Method: random histories of one instance, compared with a simple model.
import { type Deferred, deferred } from '@hearsay/runtime/internal'
import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { expect, it, vi } from 'vitest'
import { MAX_UNREAD_CONNECTION_BYTES, type MemberConnection } from '../src/io/connections.ts'
import { IncarnationKeeper, SAVE_INTERVAL_MS } from '../src/io/incarnation.ts'
import { MergeDecisions } from '../src/io/merge-decisions.ts'
import { Counters, MAX_COUNTED_PEERS, PeerTally } from '../src/io/metrics.ts'
import { joinSeeds } from '../src/seeds/join-seeds.ts'
import { SharedLookups } from '../src/seeds/resolve-seed.ts'
import { JOIN_CONCURRENCY, MAX_JOIN_BATCH } from '../src/types/tuning.ts'
import { World } from './virtual-world.ts'

const history = <const Action>(...actions: Action[]) =>
  fc.array(fc.record({ action: fc.constantFrom(...actions), pick: fc.nat(59) }), { maxLength: 30, size: 'max' })
const few = { numRuns: runs(30) }
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

/** Names that fill a table almost to its bound, and then random ones, some of which it has already. */
const namesAround = (bound: number) =>
  fc
    .array(fc.oneof(fc.nat(9), fc.integer({ min: bound, max: bound + 20 })), { minLength: 10, maxLength: 30 })
    .map((picks) => [...Array(bound - 2).keys(), ...picks].map((each) => `n${each}`))
const mostRecent = (names: readonly string[], count: number): string[] =>
  [...new Set(names.toReversed())].slice(0, count).reverse()

/** Timers that fire only on request. */
class ManualTimers {
  readonly armed = new Set<() => void>()
  readonly now = (): number => 0
  readonly arm = (_delayMs: number, run: () => void): (() => void) => {
    const fire = (): void => {
      this.armed.delete(fire)
      run()
    }
    this.armed.add(fire)
    return () => void this.armed.delete(fire)
  }
}

it('PeerTally keeps the peers that were counted most recently', async () => {
  await fc.assert(
    fc.property(namesAround(MAX_COUNTED_PEERS), (names) => {
      const tally = new PeerTally()
      for (const name of names) tally.add(name, 'drop')
      expect(Object.keys(tally.snapshot())).toEqual(mostRecent(names, MAX_COUNTED_PEERS))
    }),
    few,
  )
})

it('MergeDecisions has one timer for each open request, and answers it once unless it stops first', async () => {
  await fc.assert(
    fc.property(history('ask', 'ask', 'decide', 'time out', 'stop'), async (steps) => {
      const system = new ManualTimers()
      const open = new Set<number>()
      const verdicts: Deferred[] = []
      const takes = () => {
        const index = verdicts.push(deferred()) - 1
        return verdicts[index]!.promise.then(() => index % 2 === 0)
      }
      const wereOpen: boolean[] = []
      const answer = (ask: number) => void wereOpen.push(open.delete(ask))
      const decisions = new MergeDecisions({
        delegates: { takes },
        counters: new Counters(),
        system,
        timeoutMs: 1,
        answer,
      })
      for (const [ask, { action, pick }] of steps.entries()) {
        if (action === 'ask') {
          open.add(ask)
          decisions.ask(ask, [], 'peer')
        } else if (action === 'decide') verdicts[pick % verdicts.length]?.resolve()
        else if (action === 'time out') [...system.armed][0]?.()
        else {
          open.clear()
          decisions.stop()
        }
        await turn()
        expect([system.armed.size, wereOpen.includes(false)]).toEqual([open.size, false])
      }
    }),
    few,
  )
})

it('IncarnationKeeper has at most one save in flight, and repeats one that failed', async () => {
  await fc.assert(
    fc.property(history('raise', 'tick', 'tick', 'succeed', 'fail'), async (steps) => {
      const timers = new ManualTimers()
      const arm = vi.fn(timers.arm)
      const saves: (Deferred & { incarnation: number })[] = []
      const save = (incarnation: number) => saves[saves.push({ ...deferred(), incarnation }) - 1]!.promise
      const settings = { system: { arm } } as never
      const keeper = new IncarnationKeeper({ load: async () => undefined, save }, settings, new Counters())
      let [current, saved] = [1, 0]
      keeper.follow(() => current)
      const recovery = (['succeed', 'tick', 'succeed'] as const).map((action) => ({ action, pick: 0 }))
      for (const { action, pick } of [...steps, ...recovery]) {
        if (action === 'raise') current += 10 * pick
        else if (action === 'tick') [...timers.armed][0]!()
        else if (action === 'fail') saves.shift()?.reject(new Error('disk full'))
        else {
          saved = saves[0]?.incarnation ?? saved
          saves.shift()?.resolve()
        }
        await turn()
        expect(saves.length).toBeLessThanOrEqual(1)
      }
      expect(saved).toBeGreaterThan(current)
      expect(arm.mock.lastCall?.[0]).toBe(SAVE_INTERVAL_MS)
    }),
    few,
  )
})

it('SharedLookups has one lookup in flight for a name, and starts none after cancel', async () => {
  await fc.assert(
    fc.property(history('ask', 'ask', 'ask', 'answer', 'fail', 'cancel'), async (steps) => {
      const inFlight = new Map<string, Deferred>()
      const addresses = vi.fn((host: string) =>
        inFlight
          .set(host, deferred())
          .get(host)!
          .promise.then(() => []),
      )
      const lookups = new SharedLookups({ addresses, services: async () => [] })
      let [expected, isCancelled] = [0, false]
      for (const { action, pick } of steps) {
        const host = `h${pick % 3}`
        if (action === 'ask') {
          if (!isCancelled && !inFlight.has(host)) expected++
          lookups.addresses(host).catch(() => {})
        } else if (action === 'cancel') {
          isCancelled = true
          lookups.cancel()
        } else {
          if (action === 'answer') inFlight.get(host)?.resolve()
          else inFlight.get(host)?.reject(new Error('SERVFAIL'))
          inFlight.delete(host)
        }
        await turn()
        expect(addresses).toHaveBeenCalledTimes(expected)
      }
    }),
    few,
  )
})

it('a join contacts each address once, at most JOIN_CONCURRENCY at a time', async () => {
  const delays = fc.array(fc.nat(2), { maxLength: MAX_JOIN_BATCH + 20, size: 'max' })
  await fc.assert(
    fc.property(delays, async (turns) => {
      const seeds = turns.map((_, index) => `10.0.0.1:${1000 + index}`)
      const contacted: string[] = []
      let [running, most] = [0, 0]
      const contact = async (address: string) => {
        most = Math.max(most, ++running)
        for (let left = turns[contacted.push(address) - 1]!; left >= 0; left--) await turn()
        running--
        return { address, ok: false, reason: 'refused' } as const
      }
      const resolver = { addresses: async () => [], services: async () => [] }
      await joinSeeds([...seeds, ...seeds], { resolver, defaultPort: 1, resolved() {}, contact }, undefined)
      expect([contacted.toSorted(), most]).toEqual([seeds, Math.min(JOIN_CONCURRENCY, seeds.length)])
    }),
    { numRuns: runs(5) },
  )
})

it('a connection that is not read is closed exactly when it holds too many bytes', async () => {
  const quarter = MAX_UNREAD_CONNECTION_BYTES / 4
  await fc.assert(
    fc.property(fc.array(fc.constantFrom(1, quarter, 2 * quarter), { minLength: 4, maxLength: 6 }), async (sizes) => {
      const world = new World()
      const [a, b] = await world.cluster(['a', 'b'], world.network({ delayMs: () => 1 }))
      b!.acceptMembers({ answer: (_, hello) => hello, opened: () => {} })
      const { stream } = (await world.finish(a!.dialMember('b', Uint8Array.of(1)))) as MemberConnection
      let total = 0
      for (const size of sizes) {
        stream.write(new Uint8Array(size))
        total += size
        await world.pass(5)
        expect(b!.metrics().drops['connection-not-read'] ?? 0).toBe(Number(total > MAX_UNREAD_CONNECTION_BYTES))
      }
      await world.finish(Promise.all([a!.close(), b!.close()]))
    }),
    { numRuns: runs(4) },
  )
})
