/** Accepts the shards that this member owns, and blocks each of their keys until its snapshot has arrived. */

import { decodeData } from '@hearsay/encoding/plain-data'
import type { HearsayNode, MessagingError } from '@hearsay/node'
import { Copy } from '../copies/copy.ts'
import type { Entry } from '../keys/entry.ts'
import type { Shards } from '../keys/shards.ts'
import {
  HANDOVER_TIMEOUT_MS,
  MAX_DELIVERY_BYTES,
  malformed,
  parseDelivery,
  parseOffer,
  parsePiece,
  requestName,
} from '../protocol.ts'
import { MAX_UNSETTLED_MS } from '../storage/key-store.ts'
import type { Claims } from './claims.ts'

/** Maximum number of finished handovers remembered, so that a repeated offer or delivery gets the same response. */
export const MAX_REMEMBERED_HANDOVERS = 4096
/**
 * Idle time after which the receiver checks with the sender whether a handover is still active, since the sender may
 * have restarted.
 */
const STATUS_AFTER_MS = 1000

interface Transfer {
  readonly from: string
  readonly accepted: readonly number[]
  readonly awaited: Map<string, Entry>
  /** `PartitionWatch.epoch` at the time of the offer. If it has changed on delivery, the copies may be stale. */
  readonly epoch: number
  /** The pieces of the delivery in progress. */
  readonly pieces: Uint8Array[]
  nextPiece: number
  lastActivityMs: number
  isCheckingStatus: boolean
}

export class Incoming {
  readonly #node: HearsayNode
  readonly #shards: Shards
  readonly #claims: Claims
  readonly #unfinished = new Map<string, Transfer>()
  /** The outcomes of finished handovers by id, oldest first. */
  readonly #finished = new Map<string, { readonly accepted: readonly number[]; readonly isComplete: boolean }>()

  constructor(node: HearsayNode, shards: Shards, claims: Claims) {
    this.#claims = claims
    this.#node = node
    this.#shards = shards
  }

  /**
   * Handles an offer and returns the accepted shards. Shards that this member does not own are declined, as it would
   * only send them back.
   */
  offered(body: unknown, from: string): readonly number[] {
    const { id, shards, unsettledMs } = parseOffer(body)
    const known = this.#unfinished.get(id) ?? this.#finished.get(id)
    if (known) return known.accepted
    const { all, placement, partitions, isHosting, isLeaving } = this.#shards
    const { epoch } = partitions
    this.#noteUnsettled(unsettledMs)
    const accepted: number[] = []
    const awaited = new Map<string, Entry>()
    for (const [index, isHeld, keys] of isHosting && !isLeaving ? shards : []) {
      const shard = all[index]!
      if (shard.isFrozen || !placement.isOwner(index) || !placement.isLive(from)) continue
      accepted.push(index)
      this.#shards.counters.shardsIn++
      // Both members held the shard, and either may have saved and unloaded keys. A new epoch marks the copies as
      // possibly stale.
      if (shard.isHeld && isHeld) partitions.epoch++
      for (const key of keys) {
        if (awaited.has(key)) continue
        const entry = shard.entry(key)
        entry.expectCopy()
        awaited.set(key, entry)
      }
      shard.setHeld(shard.isHeld || isHeld)
      shard.resume()
    }
    const transfer = {
      from,
      accepted,
      awaited,
      epoch,
      pieces: [],
      nextPiece: 0,
      lastActivityMs: this.#shards.settings.system.now(),
      isCheckingStatus: false,
    }
    this.#unfinished.set(id, transfer)
    if (awaited.size === 0) this.#finish(id, transfer)
    return accepted
  }

  /** Handles a delivery of snapshots. Returns false if the keys are not expected, so that the sender keeps them. */
  delivered(body: unknown): boolean {
    const { id, keys, unsettledMs } = parseDelivery(body)
    this.#noteUnsettled(unsettledMs)
    const transfer = this.#unfinished.get(id)
    if (transfer === undefined) return this.#finished.get(id)?.isComplete === true
    const { settings } = this.#shards
    transfer.lastActivityMs = settings.system.now()
    for (const [key, snapshot, lineage, history] of keys) {
      const entry = transfer.awaited.get(key)
      transfer.awaited.delete(key)
      entry?.receiveCopy(snapshot && Copy.received(key, snapshot, lineage!, history!, settings), transfer.epoch)
    }
    if (transfer.awaited.size === 0) this.#finish(id, transfer)
    return true
  }

  /** Handles one piece of a large delivery, with the same result as {@link delivered}. */
  piece(body: unknown): boolean {
    const [id, number, bytes, isLast] = parsePiece(body)
    const transfer = this.#unfinished.get(id)
    if (transfer === undefined) return this.#finished.get(id)?.isComplete === true
    if (number !== transfer.nextPiece) return number < transfer.nextPiece
    const { pieces } = transfer
    if (pieces.reduce((sum, { length }) => sum + length, bytes.length) > MAX_DELIVERY_BYTES) throw malformed('piece')
    transfer.nextPiece++
    transfer.lastActivityMs = this.#shards.settings.system.now()
    pieces.push(bytes)
    return !isLast || this.delivered(decodeData(Buffer.concat(pieces.splice(0)), () => malformed('delivery')))
  }

  /** Ends the handovers whose senders are gone. Their remaining keys are loaded by the next call. */
  review(): void {
    const now = this.#shards.settings.system.now()
    for (const [id, transfer] of this.#unfinished)
      if (!this.#shards.placement.isLive(transfer.from)) this.#finish(id, transfer)
      else if (now - transfer.lastActivityMs >= STATUS_AFTER_MS && !transfer.isCheckingStatus)
        void this.#checkStatus(id, transfer)
  }

  #noteUnsettled(ms: number | undefined): void {
    if (ms)
      this.#shards.unsettledUntilMs = Math.max(
        this.#shards.unsettledUntilMs,
        this.#shards.settings.system.now() + Math.min(ms, MAX_UNSETTLED_MS),
      )
  }

  async #checkStatus(id: string, transfer: Transfer): Promise<void> {
    const { name, system } = this.#shards.settings
    transfer.isCheckingStatus = true
    const isKnown = await this.#node
      .request(transfer.from, requestName(name, 'status'), id)
      .catch(({ code }: MessagingError) => (code === 'NO_HANDLER' ? false : undefined))
    transfer.isCheckingStatus = false
    if (isKnown === true) transfer.lastActivityMs = system.now()
    else if (isKnown === false || system.now() - transfer.lastActivityMs >= 2 * HANDOVER_TIMEOUT_MS)
      this.#finish(id, transfer)
  }

  #finish(id: string, { accepted, awaited, epoch }: Transfer): void {
    if (!this.#unfinished.delete(id)) return
    this.#finished.set(id, { accepted, isComplete: awaited.size === 0 })
    if (this.#finished.size > MAX_REMEMBERED_HANDOVERS) this.#finished.delete(this.#finished.keys().next().value!)
    if (awaited.size > 0 && !this.#shards.settings.save) this.#release(awaited.values())
    for (const entry of awaited.values()) entry.receiveCopy(undefined, epoch) // mutant: end-wait
  }

  /** An undelivered copy may still be on an earlier holder, which takes it back. A new claim waits for that. */
  #release(entries: Iterable<Entry>): void {
    for (const entry of entries) {
      entry.isUndelivered = true
      const shard = this.#shards.of(entry.key)
      if (shard.isHeld) shard.setHeld(false)
    }
    void this.#claims.run()
  }
}
