/** Gives the items that a member's calls send in one turn of the event loop one request to each replica. */
import type { ItemResponse, ReplicaRpc, Ring } from '@hearsay/ring'
import type { RequestDefinition } from '@hearsay/runtime/internal'
import { MapError } from '../errors.ts'
import { CALL_MS, MAX_SHARED_VALUE_BYTES } from '../protocol.ts'
import type { MapSystem } from '../system.ts'
import { Slots } from './slots.ts'

/** Maximum number of items in a batch, so that a replica does not hold up its event loop. */
const MAX_BATCH_ITEMS = 256
/** A batch takes no further item once its values have this size. */
const BATCH_BYTES = 512 * 1024
/** Maximum number of a member's requests for one large value. With the largest, they fill a quarter of a send queue. */
const MAX_LONE_REQUESTS = 16
/** Maximum difference between the deadlines in a batch, since the earliest applies to all of its items. */
const MAX_DEADLINE_SPREAD_MS = 1000
/** How long a read waits for the majority that it has asked, before it also asks the other replica. */
const HEDGE_AFTER_MS = 25

const slotsByNode = new WeakMap<object, Slots>()

/** The maps of a node share its send queues, and so these slots. */
export const loneSlotsOf = (node: object): Slots =>
  slotsByNode.getOrInsertComputed(node, () => new Slots(MAX_LONE_REQUESTS))

export interface BatchRules<Item> {
  readonly isRead?: boolean
  readonly key: (item: Item) => string
  /** Returns the bytes that an item has beyond its key. Default 0. */
  readonly size?: (item: Item) => number
}

interface Batch<Item, Answer> {
  readonly items: Item[]
  /** One for each item. */
  readonly calls: PromiseWithResolvers<ItemResponse<Answer>[]>[]
  bytes: number
  /** The earliest deadline of an item, by `system.now()`. */
  untilMs: number | undefined
}

export class Batches<Item, Answer> {
  readonly #ring: Ring
  readonly #rpc: ReplicaRpc<RequestDefinition>
  readonly #rules: BatchRules<Item>
  readonly #system: MapSystem
  readonly #loneSlots: Slots
  #open: Batch<Item, Answer> | undefined
  /** The number of items that were sent, and are undecided. */
  #inFlightCount = 0

  constructor(
    ring: Ring,
    definition: RequestDefinition<readonly Item[], Answer>,
    system: MapSystem,
    loneSlots: Slots,
    rules: BatchRules<Item>,
  ) {
    this.#loneSlots = loneSlots
    this.#ring = ring
    this.#rpc = ring.rpc(definition as RequestDefinition)
    this.#rules = rules
    this.#system = system
  }

  /** Resolves with the responses of a quorum of the item's replicas. After `untilMs`, the item is no longer sent. */
  send(item: Item, untilMs?: number): Promise<ItemResponse<Answer>[]> {
    const bytes = this.#rules.size?.(item) ?? 0
    if (bytes > MAX_SHARED_VALUE_BYTES) return this.sendAlone(item, untilMs)
    const open = this.#open
    const fits =
      open !== undefined &&
      open.items.length < MAX_BATCH_ITEMS &&
      open.bytes < BATCH_BYTES &&
      Math.abs((untilMs ?? 0) - (open.untilMs ?? 0)) <= MAX_DEADLINE_SPREAD_MS
    if (!fits) this.#open = this.#begin()
    this.#open!.bytes += bytes
    return this.#add(this.#open!, item, untilMs)
  }

  /** Like {@link send}, for an item that may be large, or that others in its batch have held back. */
  async sendAlone(item: Item, untilMs?: number): Promise<ItemResponse<Answer>[]> {
    await this.#loneSlots.acquire()
    return this.#add(this.#begin(), item, untilMs).finally(() => this.#loneSlots.release())
  }

  #begin(): Batch<Item, Answer> {
    const batch: Batch<Item, Answer> = { items: [], calls: [], bytes: 0, untilMs: undefined }
    const flush = (): void => void this.#flush(batch)
    // A lone call waits only for those that are made or resumed together with it.
    if (this.#inFlightCount === 0) void Promise.resolve().then(flush)
    else this.#system.afterIo(flush)
    return batch
  }

  #add(batch: Batch<Item, Answer>, item: Item, untilMs: number | undefined): Promise<ItemResponse<Answer>[]> {
    const call = Promise.withResolvers<ItemResponse<Answer>[]>()
    batch.items.push(item)
    batch.calls.push(call)
    if (untilMs !== undefined) batch.untilMs = Math.min(batch.untilMs ?? untilMs, untilMs)
    return call.promise
  }

  async #flush(batch: Batch<Item, Answer>): Promise<void> {
    if (this.#open === batch) this.#open = undefined
    const { items, calls, untilMs } = batch
    const { key, isRead } = this.#rules
    let undecidedCount = items.length
    this.#inFlightCount += undecidedCount
    const onQuorum = (index: number, responses: ItemResponse[]): void => {
      undecidedCount--
      this.#inFlightCount--
      calls[index]!.resolve(responses as ItemResponse<Answer>[])
    }
    try {
      const timeoutMs = untilMs === undefined ? undefined : Math.floor(untilMs - this.#system.now())
      if (timeoutMs !== undefined && timeoutMs <= 0)
        throw new MapError(
          'TIMED_OUT',
          `the replicas in ${this.#ring.key} took over ${CALL_MS / 1000} s. Check the members`,
        )
      const [op, hedgeAfterMs] = isRead ? (['read', HEDGE_AFTER_MS] as const) : []
      await this.#rpc.batch(items, { key, op, hedgeAfterMs, timeoutMs, onQuorum })
    } catch (error) {
      this.#inFlightCount -= undecidedCount
      for (const call of calls) call.reject(error)
    }
  }
}
