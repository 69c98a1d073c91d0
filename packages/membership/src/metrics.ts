/** Counters of a member. */
import { OrderedMap } from '@hearsay/runtime'
import type { Machine } from './protocol/machine.ts'

/** A snapshot of the counters since the start, and of a few gauges. */
export interface MemberlistMetrics {
  /** Packets and bytes through the transport, encrypted if they are. */
  readonly packetsIn: number
  readonly packetsOut: number
  readonly packetBytesIn: number
  readonly packetBytesOut: number
  /** Messages by type, inside packets and streams. */
  readonly messagesIn: Readonly<Record<string, number>>
  readonly messagesOut: Readonly<Record<string, number>>
  /** Bytes from outside that were refused, by reason. */
  readonly drops: Readonly<Record<string, number>>
  /** The same by host and reason, for the hosts from which bytes were refused last. */
  readonly dropsByPeer: Readonly<Record<string, Readonly<Record<string, number>>>>
  /** Messages that were understood and ignored, by cause. */
  readonly ignoredMessages?: Readonly<Record<string, number>>
  /**
   * The same counts in the same order, with the codes that some causes had before.
   * @deprecated Use {@link ignoredMessages}.
   */
  readonly ignored: Readonly<Record<string, number>>
  /** Push/pulls that this member began, that it answered, and that failed. */
  readonly pushPullsInitiated: number
  readonly pushPullsServed: number
  readonly pushPullsFailed: number
  /** How often this member refuted a suspicion or a death of its own. */
  readonly refutations: number
  /** Indirect pings for other members that are under way. Refused ones are in `ignoredMessages`. */
  readonly relays: number
  /** Attempts to find lost members again, and how many of them were answered. */
  readonly rejoins: { readonly attempts: number; readonly successes: number }
  /** Membership events by type, also `conflict`, and `reap` for members that were forgotten. */
  readonly events: Readonly<Record<string, number>>
  /** Hooks and listeners of the application that threw or rejected. */
  readonly delegateErrors: number
  /** Merges that a delegate refused, and how many of them because it did not answer in time. */
  readonly mergeVetoes: number
  readonly mergeTimeouts: number
  /** Events that readers of `events()` lost because they were too slow. */
  readonly eventsLost: number
  /** Notifications that were delivered early because too many waited. */
  readonly noticesHurried: number
  /** Delays of timers and of reading in this process, in milliseconds, if they were long enough to matter for failure detection. */
  readonly lag: { readonly count: number; readonly totalMs: number; readonly maxMs: number }
  /** Lookups of seeds to find the cluster again, and how many of them found no address. */
  readonly seedLookups: number
  readonly seedLookupFailures: number
  /** How often the incarnation could not be saved. */
  readonly incarnationSaveErrors: number
  /** Errors inside membership, which are bugs of ours. Everything else went on. */
  readonly faults?: number
  readonly members: number
  readonly healthScore: number
  readonly queued: Readonly<Record<string, { readonly items: number; readonly bytes: number }>>
}

/** The codes that causes for ignoring a message had before they became words. Causes that are not listed were words already. */
const formerCodes: Readonly<Record<string, string>> = {
  'alive-after-leave': 'A1',
  'invalid-versions': 'A2',
  'refused-by-application': 'A4',
  'incarnation-zero': 'A6',
  'address-conflict': 'A9',
  'stale-alive': 'A10',
  'stale-alive-of-self': 'A11',
  'repeated-alive-of-self': 'A12',
  'suspect-of-unknown': 'S1',
  'stale-suspect': 'S2',
  'repeated-suspect': 'S3',
  'suspect-of-dead': 'S4',
  'dead-of-unknown': 'D1',
  'stale-dead': 'D2',
  'repeated-dead': 'D4',
  'address-change-pending': 'takeover-pending',
}

/** Counts by name. The names come from our own code, so their number is bounded. */
export class Tally {
  readonly #counts: Record<string, number> = {}

  add(name: string, count = 1): void {
    this.#counts[name] = (this.#counts[name] ?? 0) + count
  }

  snapshot(): Readonly<Record<string, number>> {
    return { ...this.#counts }
  }
}

/** Hosts whose refusals are counted one by one. The host that was quiet for longest is forgotten first. */
export const MAX_COUNTED_PEERS = 256

/** Counts by peer and name. Addresses come from outside, so only the latest {@link MAX_COUNTED_PEERS} are kept. */
export class PeerTally {
  readonly #tallies = new OrderedMap<string, Tally>()

  add(peer: string, name: string): void {
    const tally = this.#tallies.get(peer) ?? new Tally()
    this.#tallies.set(peer, tally)
    if (this.#tallies.size > MAX_COUNTED_PEERS) this.#tallies.delete(this.#tallies.oldest![0])
    tally.add(name)
  }

  snapshot(): Readonly<Record<string, Readonly<Record<string, number>>>> {
    return Object.fromEntries([...this.#tallies].map(([peer, tally]) => [peer, tally.snapshot()]))
  }
}

/** Counts what becomes {@link MemberlistMetrics}. */
export class Counters {
  packetsIn = 0
  packetsOut = 0
  packetBytesIn = 0
  packetBytesOut = 0
  pushPullsInitiated = 0
  pushPullsServed = 0
  pushPullsFailed = 0
  delegateErrors = 0
  mergeVetoes = 0
  mergeTimeouts = 0
  eventsLost = 0
  noticesHurried = 0
  seedLookups = 0
  seedLookupFailures = 0
  incarnationSaveErrors = 0
  faults = 0
  readonly lag = { count: 0, totalMs: 0, maxMs: 0 }
  readonly messagesIn = new Tally()
  readonly messagesOut = new Tally()
  readonly drops = new Tally()
  readonly dropsByPeer = new PeerTally()
  readonly ignored = new Tally()
  readonly events = new Tally()

  late(lagMs: number): void {
    this.lag.count++
    this.lag.totalMs += lagMs
    this.lag.maxMs = Math.max(this.lag.maxMs, lagMs)
  }

  /** The numbers as they are now. There is no machine before the start. */
  snapshot(machine: Machine | undefined): MemberlistMetrics {
    const { messagesIn, messagesOut, drops, dropsByPeer, ignored, events, lag, ...numbers } = this
    const ignoredMessages = ignored.snapshot()
    return {
      ...numbers,
      messagesIn: messagesIn.snapshot(),
      messagesOut: messagesOut.snapshot(),
      drops: drops.snapshot(),
      dropsByPeer: dropsByPeer.snapshot(),
      ignoredMessages,
      ignored: Object.fromEntries(
        Object.entries(ignoredMessages).map(([cause, count]) => [formerCodes[cause] ?? cause, count]),
      ),
      events: events.snapshot(),
      lag: { ...lag },
      refutations: 0,
      relays: 0,
      rejoins: { attempts: 0, successes: 0 },
      ...machine?.counts(),
      members: machine?.memberCount() ?? 0,
      healthScore: machine?.healthScore ?? 0,
      queued: machine?.queueDepths() ?? {},
    }
  }
}
