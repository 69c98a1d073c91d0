/** Admits local and remote calls in the order in which each caller made them. */
import type { RequestContext } from '@hearsay/node'
import { shown } from '@hearsay/runtime/internal'
import { holderError } from '../errors.ts'
import { type CallReply, DELETE, parseCall, parseProbe, UNLOAD } from '../protocol.ts'
import type { Entry, Invocation } from './entry.ts'
import type { Shards } from './shards.ts'
import type { Unloading } from './unloading.ts'

/** Number of admitted call ids remembered per caller. A call whose predecessor was forgotten is refused and resent. */
const REMEMBERED_CALLS = 1024

const cycleError = (): Error => holderError('CALL_CYCLE', 'the key is waiting for the method that made this call')

export class CallHandler {
  readonly #shards: Shards
  readonly #unloading: Unloading
  /** The admitted call ids per member, indexed by id modulo `REMEMBERED_CALLS`. */
  readonly #admitted = new Map<string, Uint32Array>()
  /** The unfinished calls that callbacks have made, by id and member. */
  readonly #nested = new Map<string, readonly [Entry, Invocation]>()

  constructor(shards: Shards, unloading: Unloading) {
    this.#shards = shards
    this.#unloading = unloading
  }

  handle(body: unknown, context: RequestContext): CallReply | Promise<CallReply> {
    const shards = this.#shards
    const { methods, maxKeys, maxQueuedCalls } = shards.settings
    const [key, methodName, given, id, after, chain] = parseCall(body)
    const shard = shards.of(key)
    shards.partitions.poll()
    const refusal = shards.refusalFor(shard)
    if (refusal) return refusal
    if (shards.isDraining && !(chain && shards.admits === 'nested')) return { refused: 'moved' }
    const admitted = this.#admittedOf(context.from)
    // The previous call was refused or has not arrived yet, and this one must not run before it.
    if (after !== 0 && admitted[after % REMEMBERED_CALLS] !== after) return { refused: 'order' } // mutant: keep-order
    let entry = shard.entries.get(key)
    if (entry === undefined) this.#unloading.keyAdded()
    const isDelete = methodName === DELETE
    const isRemoval = isDelete || methodName === UNLOAD
    const isFull = entry === undefined && shards.keyCount >= maxKeys && !isRemoval
    if (isFull && this.#unloading.canFreeCapacity) return { refused: 'full' }
    admitted[id % REMEMBERED_CALLS] = id
    const method = methods.get(methodName)
    if (method === undefined && !isRemoval)
      throw holderError('UNKNOWN_METHOD', `the holder has no method ${shown(methodName)}`)
    if (isDelete && shards.settings.save && !shards.settings.delete)
      throw holderError('UNKNOWN_METHOD', 'the holder has save but no delete option, so it cannot remove the row')
    if (isFull) throw holderError('TOO_MANY_KEYS', `the holder has ${maxKeys} live keys (maxKeys)`)
    entry ??= shard.entry(key)
    if (chain && entry.waitsFor(chain)) throw cycleError()
    if (entry.waitingCount >= maxQueuedCalls)
      throw holderError('KEY_BUSY', `${maxQueuedCalls} calls are waiting for the key (maxQueuedCalls)`)
    const refused = (): void => {
      if (admitted[id % REMEMBERED_CALLS] === id) admitted[id % REMEMBERED_CALLS] = 0
    }
    const invocation = {
      method,
      isDelete,
      args: Array.isArray(given) ? given : Array.from(given),
      chain,
      context,
      refused,
    }
    const reply = entry.call(invocation)
    if (chain === undefined || !(reply instanceof Promise)) return reply
    const token = `${id} ${context.from}`
    this.#nested.set(token, [entry, invocation])
    return reply.finally(() => this.#nested.delete(token))
  }

  /** Records who awaits a call, and rejects the call if its key is among them. */
  probed(body: unknown, from: string): void {
    const [id, chain] = parseProbe(body)
    const [entry, invocation] = this.#nested.get(`${id} ${from}`) ?? []
    if (invocation) invocation.chain = chain
    if (entry?.waitsFor(chain)) invocation?.cancel?.(cycleError())
    else if (invocation?.cancel) entry!.blocks(chain)
  }

  forget(member: string): void {
    this.#admitted.delete(member)
  }

  #admittedOf(member: string): Uint32Array {
    return this.#admitted.getOrInsertComputed(member, () => new Uint32Array(REMEMBERED_CALLS))
  }
}
