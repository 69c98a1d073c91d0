/** The local member: its incarnation, its alive messages, its refutations, and its leave message. */
import type { Listening } from '@hearsay/transport'
import { type Alive, type Dead, formatAddress, Part, parseAddress } from '@hearsay/wire'
import { parseIp } from '@hearsay/wire/internal'
import type { BroadcastEnd } from '../types/broadcast.ts'
import { MAX_INCARNATION, MAX_WHOLE_ROUND } from '../types/tuning.ts'
import type { Context } from './context.ts'

/** Announces the local member. */
export class LocalMember {
  /** Number of messages about this member that it has refuted since the start. Read-only outside this class. */
  refutations = 0
  readonly #context: Context
  // Invariant: `#hasLeft` is true exactly while the local record is left.
  #hasLeft = false
  /**
   * Number of pings that have carried the latest alive or leave message. Initially infinite, because there is nothing
   * to announce.
   */
  #introductions = Number.POSITIVE_INFINITY
  #onLeft: ((end: BroadcastEnd) => void) | undefined
  /**
   * The latest leave message. It may be repeated with a higher incarnation, and only the latest one's completion is
   * reported.
   */
  #leaveMessage: Part | undefined

  /** Dead messages below this incarnation concern a previous process or have already been reported. */
  #firstUnknownDeath: number

  constructor(context: Context) {
    this.#context = context
    this.#firstUnknownDeath = this.incarnation
  }

  /** Whether the member has left. Only `rejoin` resets this. */
  get hasLeft(): boolean {
    return this.#hasLeft
  }

  get incarnation(): number {
    const { table } = this.#context
    return table.incarnation(table.selfIndex)
  }

  /** Whether the incarnation has reached its maximum. Peers would ignore any further update. */
  get isExhausted(): boolean {
    return this.incarnation >= MAX_INCARNATION
  }

  /**
   * Records that this member was declared dead at an incarnation. Returns true if that concerns this process and was
   * not yet known.
   */
  isNewDeath(incarnation: number): boolean {
    if (incarnation < this.#firstUnknownDeath || incarnation > this.incarnation) return false
    this.#firstUnknownDeath = incarnation + 1
    return true
  }

  /** Queues the initial alive message at startup. */
  announce(): void {
    const { table, out } = this.#context
    this.#queue(new Part(this.statement()))
    out.event('join', table.selfIndex, { source: 'self' })
  }

  /** Announces metadata with the next incarnation. Emits an event only if the metadata changed. */
  updateMeta(meta: Uint8Array, onFinished: (end: BroadcastEnd) => void): void {
    const { table, out } = this.#context
    const isNew = !table.hasMeta(table.selfIndex, meta)
    this.#raise(this.incarnation + 1)
    if (isNew) table.setMeta(table.selfIndex, meta)
    this.#queue(new Part(this.statement()), onFinished)
    if (isNew) out.event('update', table.selfIndex, { source: 'self' })
  }

  /** Refutes a message about this member with an incarnation above both the claimed and the current one. */
  refute(claimed: number): void {
    const { out, health } = this.#context
    if (this.isExhausted) return out.ignored('incarnation-exhausted')
    this.#raise(Math.max(this.incarnation, claimed) + 1) // mutant: outbid
    this.refutations++
    if (health.apply(1)) out.push({ kind: 'health', score: health.score })
    this.#queue(new Part(this.statement()))
  }

  /**
   * Changes the status and queues the leave message in one step, so that no suspect or dead message is handled in
   * between.
   */
  leave(now: number, onFinished: (end: BroadcastEnd) => void): Dead {
    const { out, table } = this.#context
    this.#hasLeft = true
    table.setStatus(table.selfIndex, 'left', now)
    this.#onLeft = onFinished
    const message = this.#queueLeaveMessage()
    out.event('leave', table.selfIndex, { source: 'self' })
    return message
  }

  /** Rejoins after `leave` with the next incarnation, so that peers accept the member immediately. */
  rejoin(now: number): void {
    const { out, table } = this.#context
    this.#hasLeft = false
    this.#raise(this.incarnation + 1)
    table.setStatus(table.selfIndex, 'alive', now)
    this.#queue(new Part(this.statement()))
    out.event('join', table.selfIndex, { source: 'self' })
  }

  /** Announces the member again, with an incarnation above the given one. */
  announceAbove(incarnation: number): void {
    if (incarnation >= this.incarnation) this.#raise(incarnation + 1)
    this.#queue(new Part(this.statement()))
  }

  /** Repeats the leave message when a forged message says that the member is alive, at the forged incarnation. */
  leaveAgain(claimed: number): void {
    this.#raise(claimed)
    this.#queueLeaveMessage()
  }

  /** Returns the member's current message about itself: an alive message with its metadata, or its leave message. */
  statement(): Alive | Dead {
    const { self, table } = this.#context
    const { incarnation } = this
    // mutant: stays-away
    if (this.#hasLeft) return { type: 'dead', incarnation, node: self.name, from: self.name }
    const meta = table.meta(table.selfIndex)
    return {
      type: 'alive',
      incarnation,
      node: self.name,
      address: self.address,
      port: self.port,
      // memberlist sends nil for a member without metadata.
      meta: meta.length === 0 ? null : meta.slice(),
      versions: self.versions,
    }
  }

  /**
   * Like {@link statement}, but returns `undefined` while the message is queued for gossip, since every packet then
   * carries it anyway.
   */
  unqueuedStatement(): Alive | Dead | undefined {
    const { table, queue, policy } = this.#context
    return policy.ownNewsFirst && queue.about(table.selfIndex) ? undefined : this.statement()
  }

  /**
   * Returns the member's alive or leave message to piggyback on the next ping, until every member has been pinged since
   * the latest change. Members that gossip missed would otherwise receive the change only by push/pull. See
   * {@link unqueuedStatement}.
   */
  introduction(): Alive | Dead | undefined {
    const { table, policy } = this.#context
    // Any sequence of pings twice as long as a probe round contains a complete round.
    if (!policy.ownNewsFirst || this.#introductions >= 2 * Math.min(table.liveCount - 1, MAX_WHOLE_ROUND))
      return undefined
    const statement = this.unqueuedStatement()
    if (statement) this.#introductions++
    return statement
  }

  #raise(incarnation: number): void {
    // Only a previous process can have used the incarnations that are skipped, so their deaths are not news.
    if (incarnation > this.incarnation + 1) this.#firstUnknownDeath = incarnation
    const { table } = this.#context
    table.setIncarnation(table.selfIndex, Math.min(incarnation, MAX_INCARNATION))
    table.setEvidence(table.selfIndex, Math.max(table.evidence(table.selfIndex), this.incarnation))
  }

  #queueLeaveMessage(): Dead {
    const message = this.statement() as Dead
    const part = new Part(message)
    this.#leaveMessage = part
    this.#queue(part, (end) => {
      if (part === this.#leaveMessage) this.#onLeft?.(end)
    })
    return message
  }

  #queue(part: Part, onFinished?: (end: BroadcastEnd) => void): void {
    const { table, queue, policy } = this.#context
    this.#introductions = 0
    if (policy.ownNewsFirst) queue.own(table.selfIndex, part, onFinished)
    else queue.control(table.selfIndex, part, onFinished)
  }
}

/**
 * Returns a predicate for whether a canonical `ip:port` belongs to the local member: its advertised address, its bound
 * address, or, if it listens on all interfaces, its port on any address of this host.
 */
export function ownEndpoints(
  { advertised, bound }: Pick<Listening, 'advertised' | 'bound'>,
  hostAddresses: () => readonly string[] = () => [],
): (endpoint: string) => boolean {
  const { ip, port } = parseAddress(bound)!
  const isBoundToAll = ip.every((byte) => byte === 0)
  return (endpoint) => {
    if (endpoint === advertised || endpoint === bound) return true
    if (!isBoundToAll) return false
    const asked = parseAddress(endpoint)
    return asked?.port === port && (isLoopback(asked.ip) || isOfHost(asked.ip, hostAddresses()))
  }
}

/** Returns whether an IP address belongs to this host. */
export function isOfHost(ip: Uint8Array, hostAddresses: readonly string[]): boolean {
  const wanted = formatAddress(ip, 0)
  return hostAddresses.some((address) => {
    const known = parseIp(address)
    return known !== undefined && formatAddress(known, 0) === wanted
  })
}

export const isLoopback = (ip: Uint8Array): boolean =>
  ip.length === 4 ? ip[0] === 127 : ip.every((byte, at) => byte === (at === 15 ? 1 : 0))
