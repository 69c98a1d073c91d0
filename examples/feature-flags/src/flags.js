/** Feature flags: one map that all members share. The last change of a flag wins, by wall clock. */
import { lastWriterMap } from '@hearsay/node'

const KEY = 'flags'

/** Reads and writes flags through a member of the cluster. */
export class Flags {
  #node

  constructor(node) {
    this.#node = node
  }

  /** Returns every flag with its value, from the local replica. */
  all() {
    return Object.fromEntries(this.#node.kv.get(KEY, lastWriterMap) ?? [])
  }

  isOn(name) {
    return this.#node.kv.get(KEY, lastWriterMap)?.get(name) === true
  }

  /**
   * Sets a flag locally at once; gossip spreads it to the other members. If `share` is a fraction of the members to
   * wait for, reports which of them received the change within `timeoutMs`.
   */
  async set(name, value, { share = 0, timeoutMs = 5000 } = {}) {
    const { change } = await this.#node.kv.update(KEY, lastWriterMap, (flags) => flags.set(name, value))
    return this.#wait(change, share, timeoutMs)
  }

  /** Removes a flag: `isOn` is false for it, everywhere, and an older value does not bring it back. */
  async remove(name, { share = 0, timeoutMs = 5000 } = {}) {
    const { change } = await this.#node.kv.update(KEY, lastWriterMap, (flags) => flags.delete(name))
    return this.#wait(change, share, timeoutMs)
  }

  /** Calls `onChange` with the name of each flag that changes on any member, until the signal aborts. */
  async follow(onChange, signal) {
    for await (const { change } of this.#node.kv.watch(KEY, { signal }))
      for (const [name] of change.written.entries()) onChange(name, this.isOn(name))
  }

  async #wait(change, share, timeoutMs) {
    if (share === 0 || change === undefined) return { proven: [], unproven: [] }
    const options = { change, fraction: share, signal: AbortSignal.timeout(timeoutMs) }
    // A timeout is not an error: the flag is set and still spreads.
    return this.#node.kv.whenPropagated(KEY, options).catch((error) => error.reached ?? Promise.reject(error))
  }
}
