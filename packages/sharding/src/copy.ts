/** A copy of a key's state: the application's object, or a snapshot that has not been restored yet. */
import { decodeData, encodeData } from '@hearsay/encoding/plain-data'
import { shown } from '@hearsay/runtime'
import { isThenable } from '@hearsay/runtime/internal'
import type { Settings } from './options.ts'
import type { Lineage } from './protocol.ts'
import type { System } from './system.ts'

const invalid = (message: string): Error => new TypeError(message)

export class Copy {
  /** Identifies the call of `load` from which it descends. */
  readonly #origin: number
  /** By the local monotonic clock. */
  readonly #loadedAtMs: number
  /** The methods that have run on it since. */
  callCount: number
  /** `undefined` until it is restored. */
  state: object | undefined
  #bytes: Uint8Array | undefined

  private constructor([origin, ageMs, callCount]: Lineage, nowMs: number) {
    this.#origin = origin
    this.#loadedAtMs = nowMs - ageMs
    this.callCount = callCount
  }

  static loaded(state: unknown, system: System): Copy {
    const copy = new Copy([system.random(), 0, 0], system.now())
    copy.state = asState(state, 'load')
    return copy
  }

  static received(bytes: Uint8Array, lineage: Lineage, nowMs: number): Copy {
    const copy = new Copy(lineage, nowMs)
    copy.#bytes = bytes
    return copy
  }

  lineage(nowMs: number): Lineage {
    return [this.#origin, nowMs - this.#loadedAtMs, this.callCount]
  }

  /** The copy that was loaded last has the later fencing token. Two from the same load are left by a handover whose outcome was unknown. */
  supersedes(other: Copy): boolean {
    return this.#origin === other.#origin ? this.callCount > other.callCount : this.#loadedAtMs > other.#loadedAtMs
  }

  /** Returns the state. If `restore` throws, the snapshot is kept for another attempt, or for a member that can read it. */
  restore(key: string, { restore }: Settings): object {
    if (this.state) return this.state
    const snapshot = decodeData(this.#bytes!, invalid)
    this.state = asState(restore ? restore(snapshot, key) : snapshot, 'restore')
    this.#bytes = undefined
    return this.state
  }

  /** Replaces the application's object by its snapshot. Throws, and keeps the object, if that fails or is too large. */
  detach({ snapshot, maxSnapshotBytes }: Settings): Uint8Array {
    if (this.#bytes) return this.#bytes
    const bytes = encodeData(snapshot ? snapshot(this.state!) : this.state, 'snapshot', invalid)
    if (bytes.length > maxSnapshotBytes)
      throw new RangeError(`the snapshot has ${bytes.length} bytes, and maxSnapshotBytes is ${maxSnapshotBytes}`)
    this.#bytes = bytes
    this.state = undefined
    return bytes
  }
}

function asState(value: unknown, source: string): object {
  if (typeof value === 'object' && value !== null && !isThenable(value)) return value
  if (isThenable(value)) Promise.resolve(value).catch(() => {})
  throw new TypeError(`${source} must return an object for the methods to change, not ${shown(value)}`)
}
