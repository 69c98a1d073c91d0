/** Admits local and remote calls in the order in which each caller made them. */
import type { RequestContext } from '@hearsay/node'
import { shown } from '@hearsay/runtime'
import { holderError } from './errors.ts'
import type { Settings } from './options.ts'
import { type CallReply, parseCall } from './protocol.ts'
import type { Shards } from './shards.ts'

/** Number of admitted call ids remembered per caller. A call whose predecessor was forgotten is refused and resent. */
const REMEMBERED_CALLS = 1024

export class CallHandler {
  readonly #settings: Settings
  readonly #shards: Shards
  readonly #keyAdded: () => void
  /** The admitted call ids per member, indexed by id modulo `REMEMBERED_CALLS`. */
  readonly #admitted = new Map<string, Uint32Array>()

  constructor(settings: Settings, shards: Shards, keyAdded: () => void) {
    this.#settings = settings
    this.#shards = shards
    this.#keyAdded = keyAdded
  }

  handle(body: unknown, context: RequestContext): CallReply | Promise<CallReply> {
    const { methods, maxKeys, maxQueuedCalls } = this.#settings
    const [key, methodName, given, id, after, chain] = parseCall(body)
    const shard = this.#shards.of(key)
    const refusal = this.#shards.refusalFor(shard)
    if (refusal) return refusal
    const admitted = this.#admittedOf(context.from)
    // The previous call was refused or has not arrived yet, and this one must not run before it.
    if (after !== 0 && admitted[after % REMEMBERED_CALLS] !== after) return { refused: 'order' } // mutant: keep-order
    admitted[id % REMEMBERED_CALLS] = id
    const method = methods.get(methodName)
    if (method === undefined) throw holderError('UNKNOWN_METHOD', `the holder has no method ${shown(methodName)}`)
    let entry = shard.entries.get(key)
    if (entry === undefined) {
      this.#keyAdded()
      if (this.#shards.keyCount >= maxKeys)
        throw holderError('TOO_MANY_KEYS', `the holder has ${maxKeys} live keys (maxKeys)`)
      entry = shard.entry(key)
    } else if (chain && entry.waitsFor(chain))
      throw holderError('CALL_CYCLE', 'the key is waiting for the method that made this call')
    else if (entry.waitingCount >= maxQueuedCalls)
      throw holderError('KEY_BUSY', `${maxQueuedCalls} calls are waiting for the key (maxQueuedCalls)`)
    const refused = (): void => {
      if (admitted[id % REMEMBERED_CALLS] === id) admitted[id % REMEMBERED_CALLS] = 0
    }
    return entry.call({ method, args: Array.isArray(given) ? given : Array.from(given), chain, context, refused })
  }

  forget(member: string): void {
    this.#admitted.delete(member)
  }

  #admittedOf(member: string): Uint32Array {
    let admitted = this.#admitted.get(member)
    if (admitted === undefined) {
      admitted = new Uint32Array(REMEMBERED_CALLS)
      this.#admitted.set(member, admitted)
    }
    return admitted
  }
}
