/**
 * Keeps the value types that Go members do not know away from them, because they log an error for each such value.
 * Membership's gossip queue is shared by all members, so changes of these types take their own route to hearsay
 * members.
 */

import { concatBytes } from '@hearsay/encoding/internal'
import type { Disarm } from '@hearsay/runtime'
import { runsHearsay } from '@hearsay/runtime/internal'
import { PAUSE_MS_PER_BYTE } from '../gossip/full-state-fallback.ts'
import { stateReceivers } from '../gossip/queue.ts'
import { decodePair, encodeFullState, encodePair } from '../replica/codec.ts'
import { NEVER } from '../rules/type-rules.ts'
import type { KvHost, StatePeer } from '../types/delegate.ts'
import { RING_CODEC } from '../types/dskit-codecs.ts'
import type { KvSystem } from '../types/system.ts'

const ROUND_MS = 250
/** Maximum number of changes that are sent one by one in a round. Push/pulls carry the rest of a burst. */
const MAX_CHANGES_PER_ROUND = 8
/** Maximum size of a change that is sent as a packet. A larger one is sent on a stream. */
const MAX_PACKET_BYTES = 1024
/** Push/pulls with each receiver after a burst. The first is skipped if an earlier one is still in flight. */
export const BURST_EXCHANGES = 2
/** Interval between push/pulls with a hearsay member. Among many Go members, the periodic ones rarely select one. */
const EXCHANGE_EVERY_MS = 30_000

/**
 * Ends a full state that one hearsay member sends to another, because a push/pull does not name its sender. Members
 * that do not know the mark read it as the deletion of an unknown key at time 0, which has no effect.
 */
const MARK = encodeFullState([
  encodePair({
    key: 'hearsay/all-types',
    codecId: RING_CODEC,
    value: new Uint8Array(0),
    deleted: true,
    updateTimeMs: NEVER,
  }),
])

const isMarked = (state: Uint8Array): boolean =>
  state.length >= MARK.length && Buffer.compare(state.subarray(-MARK.length), MARK) === 0

export const withMark = (state: Uint8Array, maxBytes: number): Uint8Array =>
  state.length + MARK.length <= maxBytes ? concatBytes([state, MARK]) : state

export const withoutMark = (state: Uint8Array): Uint8Array =>
  isMarked(state) ? state.subarray(0, -MARK.length) : state

export const isHearsayPeer = (peer: StatePeer | undefined): boolean =>
  peer !== undefined && ((peer.state !== undefined && isMarked(peer.state)) || peer.runsHearsay())

export interface TypeFilterOptions {
  readonly goCodecIds: readonly string[]
  readonly system: KvSystem
  /** Returns an upper bound of the size of the full state. */
  readonly stateBytes: () => number
  readonly storedCodecIds: () => Iterable<string>
  /** Whether a member is known to receive every change over connections. */
  readonly isReached: (member: string) => boolean
}

export class TypeFilter {
  // Invariants: `#exchangesLeft` is between 0 and BURST_EXCHANGES, and is 0 unless `#disarmBurst` is set. While there
  // is a `#host`, `#disarmPeriodic` is set.
  /** Whether a hearsay member has sent a full state with all types. */
  hasReceivedAllTypes = false
  readonly #options: TypeFilterOptions
  #host: KvHost | undefined
  /** The live hearsay members, cached until the membership changes. */
  #members: readonly string[] | undefined
  #roundEndsAt = Number.NEGATIVE_INFINITY
  #roundCount = 0
  #exchangesLeft = 0
  #disarmBurst: Disarm | undefined
  #disarmPeriodic: Disarm | undefined

  constructor(options: TypeFilterOptions) {
    this.#options = options
  }

  attach(host: KvHost): void {
    this.#host = host
    this.#exchangeLater()
  }

  membersChanged(): void {
    this.#members = undefined
  }

  isKnownToGo(codecId: string): boolean {
    return this.#options.goCodecIds.includes(codecId)
  }

  /** Whether an encoded pair may be sent to a member, or to any member if none is named. */
  allows(payload: Uint8Array, member?: string): boolean {
    return (member !== undefined && this.#runsHearsay(member)) || this.isKnownToGo(decodePair(payload)?.codecId ?? '')
  }

  /** Sends a change to a few hearsay members, which forward it in turn if it is new to them. */
  gossip(payload: Uint8Array): void {
    const receivers = this.#receivers()
    if (receivers.length === 0) return
    const now = this.#options.system.now()
    if (now >= this.#roundEndsAt) {
      this.#roundEndsAt = now + ROUND_MS
      this.#roundCount = 0
    }
    if (++this.#roundCount <= MAX_CHANGES_PER_ROUND) {
      for (const member of receivers) this.#host!.sendPacket?.(member, payload, payload.length > MAX_PACKET_BYTES)
      return
    }
    this.#exchangesLeft = BURST_EXCHANGES
    this.#disarmBurst ??= this.#options.system.arm(ROUND_MS, () => this.#exchangeAfterBurst())
  }

  close(): void {
    this.#host = undefined
    this.#disarmBurst?.()
    this.#disarmPeriodic?.()
  }

  #exchangeAfterBurst(): void {
    const { system, stateBytes } = this.#options
    this.#disarmBurst = undefined
    if (this.#exchangesLeft === 0) return
    this.#exchangesLeft--
    const receivers = this.#receivers()
    const pauseMs = 2 * ROUND_MS + PAUSE_MS_PER_BYTE * stateBytes() * receivers.length
    this.#disarmBurst = system.arm(pauseMs, () => this.#exchangeAfterBurst())
    for (const member of receivers) this.#host!.exchangeWith?.(member)
  }

  #exchangeLater(): void {
    const { system, storedCodecIds } = this.#options
    this.#disarmPeriodic = system.arm(EXCHANGE_EVERY_MS, () => {
      this.#exchangeLater()
      const members = this.#hearsayMembers()
      if (members.length === 0 || [...new Set(storedCodecIds())].every((codecId) => this.isKnownToGo(codecId))) return
      this.#host!.exchangeWith?.(stateReceivers(members, system.random)[0]!)
    })
  }

  #receivers(): string[] {
    const { isReached, system } = this.#options
    const members = this.#hearsayMembers().filter((member) => !isReached(member))
    return members.length === 0 ? members : stateReceivers(members, system.random)
  }

  #hearsayMembers(): readonly string[] {
    if (this.#host === undefined) return []
    this.#members ??= (this.#host.memberNames?.() ?? []).filter((member) => this.#runsHearsay(member))
    return this.#members
  }

  #runsHearsay(member: string): boolean {
    return runsHearsay(this.#host?.incarnationOf?.(member) ?? 0)
  }
}
