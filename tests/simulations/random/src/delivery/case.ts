/**
 * Generates a case from a seed: a cluster size and a few episodes, each with one fault and one change during that
 * fault.
 */
import { randomFrom, seedOf } from '../statistics/random.ts'

/** A network or process fault. Members are identified by replica index. */
export type Fault =
  | { readonly kind: 'none' }
  | {
      readonly kind: 'link'
      readonly from: number
      readonly to: number
      readonly isOneWay: boolean
      /** Whether a firewall actively rejects traffic. Otherwise traffic is dropped silently. */
      readonly isRejected: boolean
    }
  | {
      readonly kind: 'partition'
      readonly minority: readonly number[]
      /** Whether open connections are reset, which loses their buffered data. Not in generated cases. */
      readonly isRejected?: boolean
    }
  | { readonly kind: 'pause'; readonly replica: number }

export type Change =
  | { readonly kind: 'none' }
  /** A new process on the majority's side publishes, broadcasts and leaves. */
  | { readonly kind: 'job' }
  | {
      readonly kind: 'leave' | 'crash'
      readonly replica: number
      /**
       * `restart` keeps the name and host. `replace` uses new ones, on the majority side. `later` replaces after the
       * episode.
       */
      readonly successor: 'restart' | 'replace' | 'later'
      /** The timeout of `leave()`. Generated cases have none. */
      readonly timeoutMs?: number
      /** Extra latency of all that the process sends during `leave()`. Generated cases have none. */
      readonly lagMs?: number
    }
  /**
   * `resubscribe`: new subscriptions. `burst`: over 1 MiB for re-entrant listeners. `hang`: a listener hangs on a quiet
   * topic.
   */
  | { readonly kind: 'resubscribe' | 'burst' | 'hang'; readonly replica: number }

export interface Episode {
  readonly fault: Fault
  readonly durationMs: number
  readonly change: Change
  /** Delay of the change, from the start of the fault. */
  readonly changeAfterMs: number
}

export interface DeliveryCase {
  readonly seed: number
  readonly size: number
  readonly maxDelayMs: number
  /** Whether the steady traffic includes topics. Topic gaps are also `gap` events, and can mask a lost broadcast. */
  readonly publishes: boolean
  readonly episodes: readonly Episode[]
}

const MIN_NODES = 3
export const MAX_NODES = 5
const EPISODES = 2

/**
 * Fault durations: too short to be declared dead; long enough for that, but well within the retention time; beyond the
 * retention time.
 */
const BRIEF_MS = [1000, 5000] as const
const MEDIUM_MS = [12_000, 25_000] as const
const LONG_MS = [75_000, 90_000] as const

export function drawDeliveryCase(seed: number, maxNodes = MAX_NODES): DeliveryCase {
  const random = randomFrom(seedOf('delivery', seed))
  const below = (count: number): number => Math.floor(random() * count)
  const oneOf = <Item>(...items: Item[]): Item => items[below(items.length)]!
  const size = MIN_NODES + below(Math.max(MIN_NODES, maxNodes) - MIN_NODES + 1)

  const drawFault = (): Fault => {
    const kind = oneOf<Fault['kind']>(
      'none',
      'link',
      'link',
      'link',
      'partition',
      'partition',
      'partition',
      'pause',
      'pause',
    )
    const replica = below(size)
    const other = (replica + 1 + below(size - 1)) % size
    if (kind === 'link') return { kind, from: replica, to: other, isOneWay: random() < 0.5, isRejected: random() < 0.5 }
    if (kind === 'partition') return { kind, minority: size > 3 && random() < 0.4 ? [replica, other] : [replica] }
    return kind === 'pause' ? { kind, replica } : { kind }
  }

  const drawChange = (fault: Fault): Change => {
    const calm = fault.kind === 'none' ? (['burst', 'hang'] as const) : (['none', 'none'] as const)
    const kind = oneOf<Change['kind']>(...calm, 'leave', 'leave', 'crash', 'job', oneOf('resubscribe', 'burst'))
    if (kind === 'none' || kind === 'job') return { kind }
    if (kind !== 'leave' && kind !== 'crash') return { kind, replica: below(size) }
    // In a cluster of three, removing the third member would turn a broken link into a partition.
    const replica = fault.kind === 'link' && size === MIN_NODES ? oneOf(fault.from, fault.to) : below(size)
    return { kind, replica, successor: oneOf('restart', 'replace', 'later') }
  }

  const drawEpisode = (): Episode => {
    const fault = drawFault()
    const change = drawChange(fault)
    const usual = fault.kind === 'link' ? MEDIUM_MS : BRIEF_MS
    const [minMs, maxMs] =
      fault.kind === 'none'
        ? BRIEF_MS
        : oneOf<readonly [number, number]>(BRIEF_MS, usual, MEDIUM_MS, MEDIUM_MS, LONG_MS)
    const durationMs = minMs + below(maxMs - minMs)
    return { fault, durationMs, change, changeAfterMs: below(durationMs) }
  }

  const maxDelayMs = 1 + below(10)
  return { seed, size, maxDelayMs, publishes: seed % 3 !== 0, episodes: Array.from({ length: EPISODES }, drawEpisode) }
}

function faultText(fault: Fault): string {
  if (fault.kind === 'link')
    return `link ${fault.from}${fault.isOneWay ? '->' : '<->'}${fault.to} ${fault.isRejected ? 'rejected' : 'dropped'}`
  if (fault.kind === 'partition') return `partition of ${fault.minority.join(' and ')}`
  return fault.kind === 'pause' ? `pause of ${fault.replica}` : 'no fault'
}

export function episodeText({ fault, durationMs, change, changeAfterMs }: Episode): string {
  const during = change.kind === 'none' ? '' : `, ${Object.values(change).join(' ')} after ${changeAfterMs} ms`
  return `${faultText(fault)} for ${durationMs} ms${during}`
}
