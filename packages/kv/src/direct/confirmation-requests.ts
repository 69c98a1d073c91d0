/**
 * Asks members to confirm a value. A large one is compared first. A member that was already asked for an earlier state
 * receives only the difference, and has confirmed the new state once it has accepted both on the same connection. A
 * restarted process, which may lack the earlier state, has another connection.
 */
import type { Disarm } from '@hearsay/runtime'
import { Fifo } from '@hearsay/runtime/internal'
import type { KvSystem } from '../contract/system.ts'
import type { AnyValueType } from '../contract/value-type.ts'
import { rulesOf } from '../rules/resolve.ts'
import type { DirectReplicator } from './direct-replicator.ts'
import { isComparable, payloadOf, type Wanted } from './wanted.ts'

/** Minimum size of a value whose confirmed state is remembered. A smaller one is cheap to send again. */
const MIN_REMEMBERED_BYTES = 4096
/** Size from which a value is compared instead of sent, which takes a second round trip if it differs. */
const MIN_COMPARED_BYTES = 16 * 1024
/** Number of entries from which a value is compared without being encoded to find its size. */
const MIN_COMPARED_ENTRIES = 512
/** Maximum number of large values whose confirmed states are remembered. Further ones are confirmed by sending them. */
export const MAX_CONFIRMED_KEYS = 256
/** How long a confirmed state is remembered after the key's last request, since it keeps outdated entries in memory. */
const RETENTION_MS = 60_000

export type ConfirmingPeers = Pick<
  DirectReplicator,
  'requestConfirmation' | 'requestComparison' | 'connectionId' | 'hasConnectionIds'
>

/** Whether a member has accepted a value, or `undefined` if it has not answered. */
type Outcome = boolean | undefined

interface Request {
  readonly onSettled: (outcome: Outcome) => void
  result?: { readonly outcome: Outcome }
}

/** The requests to one member for one key, each of which builds on the one before. */
class Series {
  // Invariant: the first request in `#unreported` has no result.
  /** The value that the member has once it has accepted all requests. */
  last: Wanted
  readonly #connectionId: () => number | undefined
  /** The connection that carries the series, once there is one. */
  #connection: number | undefined
  readonly #unreported = new Fifo<Request>()
  /** `true` until a request fails. Later ones then fail in the same way. */
  #outcome: Outcome = true

  constructor(first: Wanted, connectionId: () => number | undefined) {
    this.last = first
    this.#connectionId = connectionId
    this.#connection = connectionId()
  }

  /** Whether no request has failed, and the connection is unchanged. */
  get isIntact(): boolean {
    return this.#outcome === true && (this.#connection === undefined || this.#isOnConnection)
  }

  continuesTo({ type, deleted, deletedAt }: Wanted): boolean {
    return (
      this.isIntact && type === this.last.type && deleted === this.last.deleted && deletedAt === this.last.deletedAt
    )
  }

  /** Appends a request that adds nothing to the earlier ones, and so shares their outcome. */
  repeat(onSettled: Request['onSettled']): void {
    if (this.#unreported.length === 0) onSettled(this.#outcome)
    else this.#unreported.push({ onSettled, result: { outcome: true } })
  }

  /**
   * Appends a request, and returns the function that settles it. Outcomes are reported in the order of the requests.
   */
  add(onSettled: Request['onSettled'], isFirst: boolean): (outcome: Outcome) => void {
    const request: Request = { onSettled }
    this.#unreported.push(request)
    return (outcome) => {
      this.#connection ??= this.#connectionId()
      const isBroken = outcome === true && !this.#isOnConnection
      request.result ??= { outcome: isBroken ? undefined : outcome }
      // The first request covers the whole value, so any process that accepts it has confirmed it.
      if (isFirst && isBroken) onSettled(true)
      while (this.#unreported.first?.result) {
        const { onSettled: report, result } = this.#unreported.shift()!
        if (this.#outcome === true) this.#outcome = result!.outcome
        report(this.#outcome)
      }
    }
  }

  get #isOnConnection(): boolean {
    return this.#connection !== undefined && this.#connection === this.#connectionId()
  }
}

interface KeySeries {
  readonly byMember: Map<string, Series>
  disarm?: Disarm
}

export class ConfirmationRequests {
  // Invariant: `#byKey` has at most MAX_CONFIRMED_KEYS keys, each with a timer that removes it.
  readonly #system: KvSystem
  readonly #byKey = new Map<string, KeySeries>()

  constructor(system: KvSystem) {
    this.#system = system
  }

  /** Sends `wanted`, or what each member lacks of it. `onSettled` is not called if the value cannot be sent. */
  request(
    peers: ConfirmingPeers,
    wanted: Wanted,
    members: readonly string[],
    onSettled: (member: string, outcome: Outcome) => void,
  ): void {
    const mayBuild = peers.hasConnectionIds && wanted.isWhole === true && hasDifferences(wanted.type)
    const known = mayBuild ? this.#byKey.get(wanted.key)?.byMember : undefined
    const byBase = new Map<Wanted | undefined, string[]>()
    for (const member of members) {
      const series = known?.get(member)
      const base = series?.continuesTo(wanted) ? series.last : undefined
      if (!byBase.get(base)?.push(member)) byBase.set(base, [member])
    }
    for (const [base, group] of byBase) {
      const { key, type } = wanted
      const mayCompare = !base && peers.hasConnectionIds && wanted.isWhole === true && isComparable(wanted)
      let payload: Uint8Array | undefined
      let isCompared: boolean
      try {
        const state = base ? type.merge(base.state, wanted.state, this.#system.wallNow()).change : wanted.state
        isCompared = mayCompare && type.names(state).length >= MIN_COMPARED_ENTRIES
        payload = state === undefined || isCompared ? undefined : payloadOf(wanted, state)
        isCompared ||= mayCompare && payload!.length >= MIN_COMPARED_BYTES
      } catch {
        continue
      }
      const settlers = new Map<string, (outcome: Outcome) => void>()
      const settle = (member: string, outcome: Outcome): void => {
        const settler = settlers.get(member)
        if (settler) settler(outcome)
        // A receipt for a difference proves nothing about a member that was not sent the earlier state.
        else if (!base) onSettled(member, outcome)
      }
      const isSent = isCompared
        ? peers.requestComparison(group, wanted, settle)
        : payload && peers.requestConfirmation(group, { key, codecId: type.codecId, payload }, settle)
      if (isSent === false || !mayBuild || (!base && payload && payload.length < MIN_REMEMBERED_BYTES)) continue
      const byMember = this.#renew(key)
      if (byMember === undefined) continue
      // Members that have gone would otherwise stay for as long as the key is in use.
      if (!base)
        for (const [member, { isIntact }] of byMember)
          if (!isIntact && !members.includes(member)) byMember.delete(member)
      for (const member of group) {
        if (!base) byMember.set(member, new Series(wanted, () => peers.connectionId(member)))
        const series = byMember.get(member)!
        const report = (outcome: Outcome): void => onSettled(member, outcome)
        if (isSent) {
          series.last = wanted
          settlers.set(member, series.add(report, !base))
        } else series.repeat(report)
      }
    }
  }

  close(): void {
    for (const { disarm } of this.#byKey.values()) disarm?.()
    this.#byKey.clear()
  }

  /** Extends the retention of a key's series, and returns them, unless too many keys have some. */
  #renew(key: string): Map<string, Series> | undefined {
    if (!this.#byKey.has(key) && this.#byKey.size < MAX_CONFIRMED_KEYS) this.#byKey.set(key, { byMember: new Map() })
    const known = this.#byKey.get(key)
    if (known === undefined) return undefined
    known.disarm?.()
    known.disarm = this.#system.arm(RETENTION_MS, () => this.#byKey.delete(key), false)
    return known.byMember
  }
}

/**
 * Whether a member that had a state keeps it, or what wins over it. Members discard the ring entries of lost servers,
 * and a key whose deletion is sticky can be purged and then written again with equal contents.
 */
const hasDifferences = (type: AnyValueType): boolean => type.without === undefined && !rulesOf(type).isDeletionSticky
