/**
 * Hands shards over to their owners. An offer transfers the shard and names its keys; their snapshots follow, each as
 * soon as its running method has finished. So a slow method delays only its own key, and no snapshot leaves before the
 * outcome of the offer is known.
 */
import type { HearsayNode, MessagingError } from '@hearsay/node'
import { Fifo } from '@hearsay/runtime'
import { backoff, pause } from '@hearsay/runtime/internal'
import type { Copy } from './copy.ts'
import type { Entry } from './entry.ts'
import type { Settings } from './options.ts'
import {
  type DeliveredKey,
  type Delivery,
  HANDOVER_TIMEOUT_MS,
  isShardList,
  type Offer,
  requestName,
} from './protocol.ts'
import type { Shard, Shards } from './shards.ts'

/**
 * Key count at which no more shards are added to an offer, since calls to its keys are blocked until they are
 * delivered.
 */
const KEYS_PER_OFFER = 128
/** Size at which no more snapshots are added to a delivery. */
const BYTES_PER_DELIVERY = 256 * 1024
const FIRST_RETRY_MS = 5
const LAST_RETRY_MS = 200

interface Transfer {
  readonly id: string
  readonly to: string
  readonly shards: Shard[]
  readonly ready: Fifo<readonly [key: string, copy: Copy | undefined]>
  /** Keys that have been neither delivered nor restored locally. */
  readonly remaining: Set<string>
  isSending: boolean
  hasFailed: boolean
}

export class Outgoing {
  readonly #node: HearsayNode
  readonly #settings: Settings
  readonly #shards: Shards
  readonly #closed: AbortSignal
  readonly #changed: () => void
  readonly #transfers = new Map<string, Transfer>()
  /** Members to which offers are being made. */
  readonly #receivers = new Set<string>()
  #lastId = 0
  /** Whether new offers are suspended. */
  isStopped = false

  /** `changed` is called when a handover has ended. */
  constructor(node: HearsayNode, settings: Settings, shards: Shards, closed: AbortSignal, changed: () => void) {
    this.#node = node
    this.#settings = settings
    this.#shards = shards
    this.#closed = closed
    this.#changed = changed
  }

  get isIdle(): boolean {
    return this.#transfers.size === 0
  }

  isSendingTo(member: string): boolean {
    return Array.from(this.#transfers.values()).some(({ to }) => to === member)
  }

  unacknowledgedKeys(): string[] {
    return Array.from(this.#transfers.values()).flatMap(({ remaining }) => Array.from(remaining))
  }

  has(id: string): boolean {
    return this.#transfers.has(id)
  }

  /** Starts to hand over the shards that other members own. */
  run(): void {
    const { all, placement } = this.#shards
    for (const shard of all) {
      const owner = shard.isPresent ? placement.owner(shard.index) : undefined
      if (owner !== undefined && owner !== this.#node.name && !this.#receivers.has(owner)) void this.#offerAll(owner)
    }
  }

  async #offerAll(to: string): Promise<void> {
    const { system } = this.#settings
    const newBackoff = (): (() => number) => backoff(FIRST_RETRY_MS, LAST_RETRY_MS, () => system.random())
    let nextDelayMs = newBackoff()
    this.#receivers.add(to)
    // Starts at a different shard each time, so that declined shards do not block the rest.
    for (let from = 0, batch = this.#nextBatch(to, from); batch.size > 0; batch = this.#nextBatch(to, from)) {
      from = Array.from(batch.keys()).at(-1)!.index + 1
      if (await this.#offer(to, batch)) nextDelayMs = newBackoff()
      else await pause(system, nextDelayMs(), this.#closed, false)
    }
    this.#receivers.delete(to)
  }

  #nextBatch(to: string, from: number): Map<Shard, Entry[]> {
    const { all, placement } = this.#shards
    const batch = new Map<Shard, Entry[]>()
    if (this.isStopped || this.#closed.aborted) return batch
    for (let step = 0, keyCount = 0; step < all.length && keyCount < KEYS_PER_OFFER; step++) {
      const shard = all[(from + step) % all.length]!
      if (shard.isFrozen || placement.owner(shard.index) !== to || !shard.isPresent) continue
      const entries = shard.liveEntries()
      batch.set(shard, entries)
      keyCount += entries.length
    }
    return batch
  }

  /** Resolves with whether any shard was accepted, once the keys that were idle have been delivered. */
  async #offer(to: string, batch: ReadonlyMap<Shard, Entry[]>): Promise<boolean> {
    const id = `${this.#node.bootId}/${++this.#lastId}`
    const transfer: Transfer = {
      id,
      to,
      shards: [],
      ready: new Fifo(),
      remaining: new Set(),
      isSending: true,
      hasFailed: false,
    }
    const shards = Array.from(
      batch,
      ([{ index, isHeld }, entries]) => [index, isHeld, entries.map(({ key }) => key)] as const,
    )
    this.#transfers.set(id, transfer)
    for (const shard of batch.keys()) shard.isFrozen = true
    const reply = await this.#ask(to, 'offer', { id, shards })
    const accepted = new Set(isShardList(reply) ? reply : [])
    for (const [shard, entries] of batch) {
      shard.isFrozen = false
      if (accepted.has(shard.index)) this.#release(shard, entries, transfer)
      else shard.resume()
    }
    await this.#deliver(transfer)
    return transfer.shards.length > 0
  }

  #release(shard: Shard, entries: readonly Entry[], transfer: Transfer): void {
    const { to, ready } = transfer
    shard.setHeld(false) // mutant: release-shard
    shard.givenTo = to
    shard.outgoingCount++
    shard.refuseWaiting({ refused: 'moved', to })
    transfer.shards.push(shard)
    for (const entry of entries) {
      shard.remove(entry)
      transfer.remaining.add(entry.key)
      entry.handOver((copy) => {
        ready.push([entry.key, copy])
        if (!transfer.isSending) void this.#deliver(transfer)
      })
    }
  }

  async #deliver(transfer: Transfer): Promise<void> {
    const { id, to, ready } = transfer
    transfer.isSending = true
    while (ready.length > 0) {
      const copies: (readonly [string, Copy | undefined])[] = []
      const keys: DeliveredKey[] = []
      for (let sizeBytes = 0; ready.length > 0 && sizeBytes < BYTES_PER_DELIVERY; ) {
        const [key, copy] = ready.shift()!
        const bytes = copy?.detach(this.#settings)
        copies.push([key, copy])
        keys.push(copy ? [key, bytes!, copy.lineage(this.#settings.system.now())] : [key]) // mutant: send-snapshot
        sizeBytes += key.length + (bytes?.length ?? 0)
      }
      transfer.hasFailed ||= (await this.#ask(to, 'deliver', { id, keys })) !== true
      if (transfer.hasFailed) for (const [key, copy] of copies) this.#takeBack(key, copy) // mutant: take-back
      for (const [key] of keys) transfer.remaining.delete(key)
    }
    transfer.isSending = false
    if (transfer.remaining.size > 0) return
    this.#transfers.delete(id)
    for (const shard of transfer.shards) shard.outgoingCount--
    this.#changed()
  }

  /**
   * Restores an undelivered copy locally, to be handed to the next owner. That owner cannot acquire the shard while it
   * is busy here.
   */
  #takeBack(key: string, copy: Copy | undefined): void {
    const entry = this.#shards.of(key).entry(key)
    entry.expectCopy()
    entry.receiveCopy(copy)
  }

  /**
   * Sends an idempotent request, retrying while its outcome is unknown. Resolves with `undefined` if it was not handled
   * or the member is gone.
   */
  async #ask(to: string, kind: 'offer' | 'deliver', body: Offer | Delivery): Promise<unknown> {
    const { name, system } = this.#settings
    const untilMs = system.now() + HANDOVER_TIMEOUT_MS
    // A receiver that has accepted an offer blocks its keys until they are delivered.
    let isAwaited = kind === 'deliver'
    for (;;) {
      try {
        return await this.#node.request(to, requestName(name, kind), body)
      } catch (error) {
        const { code } = error as MessagingError
        const isUnsent = code === 'UNREACHABLE' || code === 'UNKNOWN_MEMBER'
        isAwaited ||= !isUnsent
        if (!isAwaited || code === 'NO_HANDLER' || code === 'HANDLER_FAILED') return undefined // mutant: repeat-unknown
      }
      await pause(system, LAST_RETRY_MS, this.#closed, false)
      if (this.#closed.aborted || !this.#shards.placement.isLive(to) || system.now() >= untilMs) return undefined
    }
  }
}
