/**
 * Hands shards over to their owners. An offer transfers the shard and names its keys; their snapshots follow, each as
 * soon as its running method has finished. So a slow method delays only its own key, and no snapshot leaves before the
 * outcome of the offer is known.
 */

import { encodeData } from '@hearsay/encoding/plain-data'
import type { HearsayNode, MessagingError } from '@hearsay/node'
import { backoff, Fifo, messageOf, pause, shown } from '@hearsay/runtime/internal'
import type { Copy } from '../copies/copy.ts'
import type { Entry } from '../keys/entry.ts'
import type { Shard, Shards } from '../keys/shards.ts'
import {
  type DeliveredKey,
  type Delivery,
  Doubt,
  HANDOVER_TIMEOUT_MS,
  isShardList,
  malformed,
  type Offer,
  type Piece,
  requestName,
} from '../protocol.ts'
import type { Claims } from './claims.ts'
import { Packing } from './packing.ts'

/**
 * Key count at which no more shards are added to an offer, since calls to its keys are blocked until they are
 * delivered.
 */
const KEYS_PER_OFFER = 128
/** Size at which no more snapshots are added to a delivery. */
const BYTES_PER_DELIVERY = 256 * 1024
/** A larger delivery is sent in pieces, so that the timeout of a request measures progress on a slow link. */
const BYTES_PER_PIECE = 1024 * 1024
/** Time after which a shard that could not move is tried again. */
const KEPT_MS = 5000
const FIRST_RETRY_MS = 5
const LAST_RETRY_MS = 200

interface Transfer {
  readonly id: string
  readonly to: string
  readonly shards: Shard[]
  readonly ready: Fifo<readonly [key: string, copy: Copy | undefined]>
  /** Keys that have been neither delivered nor restored locally, with access to their copies. */
  readonly remaining: Map<string, () => Copy | undefined>
  readonly packing: Packing
  nextPiece: number
  isSending: boolean
  hasFailed: boolean
}

export class Outgoing {
  readonly #node: HearsayNode
  readonly #shards: Shards
  readonly #claims: Claims
  readonly #transfers = new Map<string, Transfer>()
  /** Members to which offers are being made. */
  readonly #receivers = new Set<string>()
  #lastId = 0
  /** When a receiver last acknowledged shards or data, or when the current handovers began. */
  progressAtMs = 0

  constructor(node: HearsayNode, shards: Shards, claims: Claims) {
    this.#node = node
    this.#shards = shards
    this.#claims = claims
  }

  get isIdle(): boolean {
    return this.#transfers.size === 0
  }

  isSendingTo(member: string): boolean {
    return Array.from(this.#transfers.values()).some(({ to }) => to === member)
  }

  receivers(): string[] {
    return [...this.#receivers, ...Array.from(this.#transfers.values(), ({ to }) => to)]
  }

  /** Reports the unsaved changes that no receiver has acknowledged. */
  reportRest(error: Error): void {
    for (const { remaining } of this.#transfers.values())
      for (const [key, copy] of remaining) if (copy()?.isOnlyRecord) this.#shards.reports.loss(key, error)
  }

  has(id: string): boolean {
    return this.#transfers.has(id)
  }

  /** Starts to hand over the shards that other members own. */
  run(): void {
    for (const shard of this.#shards.all) {
      const to = this.#receiverOf(shard)
      if (to !== undefined && !this.#receivers.has(to)) void this.#offerAll(to)
    }
  }

  /** Returns the member to which a shard can be offered now. */
  #receiverOf(shard: Shard): string | undefined {
    const { placement, settings, closed, isLeaving, isHandoverStalled } = this.#shards
    if (!shard.isPresent || isHandoverStalled || closed.aborted || shard.isFrozen || placement.isOwner(shard.index))
      return undefined
    if (shard.obstacle && !isLeaving && settings.system.now() < shard.obstacle.atMs + KEPT_MS) return undefined
    return placement.owner(shard.index)
  }

  async #offerAll(to: string): Promise<void> {
    const shards = this.#shards
    const { system } = shards.settings
    const newBackoff = (): (() => number) => backoff(FIRST_RETRY_MS, LAST_RETRY_MS, () => system.random())
    let nextDelayMs = newBackoff()
    let responds = false
    if (this.#receivers.size === 0 && this.isIdle && !shards.isLeaving) this.progressAtMs = system.now()
    this.#receivers.add(to)
    for (let from = 0; shards.all.some((shard) => this.#receiverOf(shard) === to);) {
      responds ||= await this.#claims.responds(to)
      const packing = new Packing(shards)
      const batch = responds ? this.#nextBatch(to, from, packing) : new Map<Shard, Entry[]>()
      // Starts at a different shard each time, so that declined shards do not block the rest.
      from = (Array.from(batch.keys()).at(-1)?.index ?? 0) + 1
      if (batch.size > 0 && (await this.#offer(to, batch, packing))) nextDelayMs = newBackoff()
      else {
        responds = false
        await pause(system, nextDelayMs(), shards.closed, false)
      }
    }
    this.#receivers.delete(to)
  }

  #nextBatch(to: string, from: number, packing: Packing): Map<Shard, Entry[]> {
    const { all } = this.#shards
    const batch = new Map<Shard, Entry[]>()
    for (let step = 0, keyCount = 0; step < all.length && keyCount < KEYS_PER_OFFER; step++) {
      const shard = all[(from + step) % all.length]!
      if (this.#receiverOf(shard) !== to) continue
      const entries = shard.liveEntries()
      if (this.#mustStay(shard, entries, packing)) continue
      batch.set(shard, entries)
      keyCount += entries.length
    }
    return batch
  }

  /** Whether the shard stays here because one of its keys cannot be transferred. Always false on a leaving host. */
  #mustStay(shard: Shard, entries: readonly Entry[], packing: Packing): boolean {
    const { settings } = this.#shards
    shard.obstacle = undefined
    for (const entry of entries)
      try {
        packing.assertMovable(entry)
      } catch (error) {
        if (this.#shards.isLeaving || !shard.isHeld) continue
        shard.obstacle = { key: shown(entry.key), reason: messageOf(error), atMs: settings.system.now() }
        withdraw(entries)
        return true
      }
    return false
  }

  /** Resolves with whether any shard was accepted, once the keys that were idle have been delivered. */
  async #offer(to: string, batch: ReadonlyMap<Shard, Entry[]>, packing: Packing): Promise<boolean> {
    const id = `${this.#node.bootId}/${++this.#lastId}`
    const transfer: Transfer = {
      id,
      to,
      shards: [],
      ready: new Fifo(),
      remaining: new Map(),
      packing,
      nextPiece: 0,
      isSending: true,
      hasFailed: false,
    }
    const shards = Array.from(
      batch,
      ([{ index, isHeld }, entries]) => [index, isHeld, entries.map(({ key }) => key)] as const,
    )
    this.#transfers.set(id, transfer)
    for (const shard of batch.keys()) shard.isFrozen = true
    const reply = await this.#ask(to, 'offer', { id, shards, ...this.#unsettled() })
    const accepted = new Set(isShardList(reply) ? reply : [])
    for (const [shard, entries] of batch) {
      shard.isFrozen = false
      if (accepted.has(shard.index)) this.#release(shard, entries, transfer)
      else {
        withdraw(entries)
        shard.resume()
      }
    }
    await this.#deliver(transfer)
    return transfer.shards.length > 0 && !transfer.hasFailed
  }

  #release(shard: Shard, entries: readonly Entry[], transfer: Transfer): void {
    const { to, ready, remaining, packing } = transfer
    if (shard.isHeld) this.progressAtMs = this.#shards.settings.system.now()
    shard.setHeld(false)
    shard.givenTo = to
    shard.outgoingCount++
    this.#shards.counters.shardsOut++
    shard.refuseWaiting({ refused: 'moved', to })
    transfer.shards.push(shard)
    for (const entry of entries) {
      shard.remove(entry)
      remaining.set(entry.key, () => entry.store.copy)
      const send = (copy: Copy | undefined): void => {
        remaining.set(entry.key, () => copy)
        // Delivering no copy would mean that the key has no state. Without a delivery, the receiver claims it again.
        if (entry.isUndelivered && copy === undefined) remaining.delete(entry.key)
        else ready.push([entry.key, copy])
        if (!transfer.isSending) void this.#deliver(transfer)
      }
      entry.handOver(() => packing.pack(entry, send))
    }
  }

  async #deliver(transfer: Transfer): Promise<void> {
    const { id, ready } = transfer
    transfer.isSending = true
    while (ready.length > 0) {
      const copies: (readonly [string, Copy | undefined])[] = []
      const keys: DeliveredKey[] = []
      let sizeBytes = 0
      while (ready.length > 0 && sizeBytes < BYTES_PER_DELIVERY) {
        const [key, copy] = ready.shift()!
        const delivered: DeliveredKey = copy ? copy.delivered() : [key]
        copies.push([key, copy])
        keys.push(delivered)
        sizeBytes += sizeOf(delivered)
      }
      const isLarge = sizeBytes > BYTES_PER_PIECE
      transfer.hasFailed ||= !(await (isLarge
        ? this.#sendPieces(transfer, keys)
        : this.#send(transfer, 'deliver', { id, keys, ...this.#unsettled() })))
      if (transfer.hasFailed) for (const [key, copy] of copies) this.#takeBack(key, copy)
      for (const [key] of keys) transfer.remaining.delete(key)
    }
    transfer.isSending = false
    if (transfer.remaining.size > 0) return
    this.#transfers.delete(id)
    for (const shard of transfer.shards) shard.outgoingCount--
    this.run()
  }

  #unsettled(): Pick<Offer, 'unsettledMs'> {
    const unsettledMs = this.#shards.unsettledUntilMs - this.#shards.settings.system.now()
    return unsettledMs > 0 ? { unsettledMs } : {}
  }

  async #sendPieces(transfer: Transfer, keys: readonly DeliveredKey[]): Promise<boolean> {
    const { id } = transfer
    const bytes = encodeData({ id, keys, ...this.#unsettled() }, 'delivery', malformed)
    for (let at = 0; at < bytes.length; at += BYTES_PER_PIECE) {
      const end = at + BYTES_PER_PIECE
      const piece: Piece = [id, transfer.nextPiece++, bytes.subarray(at, end), end >= bytes.length]
      if (!(await this.#send(transfer, 'piece', piece))) return false
    }
    return true
  }

  async #send({ to }: Transfer, kind: 'deliver' | 'piece', body: Delivery | Piece): Promise<boolean> {
    if ((await this.#ask(to, kind, body)) !== true) return false
    this.progressAtMs = this.#shards.settings.system.now()
    return true
  }

  /**
   * Restores an undelivered copy locally, to be handed to the next owner. That owner cannot acquire the shard while it
   * is busy here.
   */
  #takeBack(key: string, copy: Copy | undefined): void {
    const entry = this.#shards.of(key).entry(key)
    entry.expectCopy()
    // The receiver may have got the copy, and changed and saved it.
    if (copy) copy.doubt ||= Doubt.partition
    entry.receiveCopy(copy, this.#shards.partitions.epoch)
  }

  /**
   * Sends an idempotent request, retrying while its outcome is unknown. Resolves with `undefined` if it was not handled
   * or the member is gone.
   */
  async #ask(to: string, kind: 'offer' | 'deliver' | 'piece', body: Offer | Delivery | Piece): Promise<unknown> {
    const { settings, placement, closed } = this.#shards
    const { name, system } = settings
    const untilMs = system.now() + HANDOVER_TIMEOUT_MS
    // A receiver that has accepted an offer blocks its keys until they are delivered.
    let isAwaited = kind !== 'offer'
    for (;;) {
      try {
        return await this.#node.request(to, requestName(name, kind), body)
      } catch (error) {
        const { code } = error as MessagingError
        const isUnsent = code === 'UNREACHABLE' || code === 'UNKNOWN_MEMBER'
        isAwaited ||= !isUnsent
        if (!isAwaited || code === 'NO_HANDLER' || code === 'HANDLER_FAILED') return undefined // mutant: repeat-unknown
      }
      await pause(system, LAST_RETRY_MS, closed, false)
      if (closed.aborted || !placement.isLive(to) || system.now() >= untilMs) return undefined
    }
  }
}

function withdraw(entries: readonly Entry[]): void {
  for (const entry of entries) entry.isOffered = false
}

function sizeOf([key, snapshot]: DeliveredKey): number {
  return key.length + (snapshot?.length ?? 0)
}
