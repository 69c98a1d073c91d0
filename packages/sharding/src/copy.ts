/** A copy of a key's state: the application's object, or a snapshot that has not been restored yet. */
import { decodeData, encodeData } from '@hearsay/encoding/plain-data'
import { shown } from '@hearsay/runtime'
import { isThenable } from '@hearsay/runtime/internal'
import type { Settings } from './options.ts'
import type { Lineage } from './protocol.ts'

const invalid = (message: string): Error => new TypeError(message)

export class Copy {
  /** Random id of the `load` call that this copy descends from. */
  readonly #origin: number
  /** When the state was loaded, by the local monotonic clock. */
  readonly #loadedAtMs: number
  /** Number of methods that have run on the state since it was loaded. */
  callCount: number
  /** The application's object, or `undefined` while the copy is a snapshot. */
  state: object | undefined
  #bytes: Uint8Array | undefined

  private constructor([origin, ageMs, callCount]: Lineage, nowMs: number) {
    this.#origin = origin
    this.#loadedAtMs = nowMs - ageMs
    this.callCount = callCount
  }

  static loaded(state: unknown, { system, snapshot, save }: Settings): Copy {
    const copy = new Copy([system.random(), 0, 0], system.now())
    copy.state = asState(state, 'load')
    if (snapshot === undefined && save === undefined) assertPlain(copy.state)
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

  /**
   * Whether this copy wins a conflict. The later load wins, as it has the later fencing token. Two copies from one
   * load, left by a handover with an unknown outcome, are compared by call count.
   */
  supersedes(other: Copy): boolean {
    return this.#origin === other.#origin ? this.callCount > other.callCount : this.#loadedAtMs > other.#loadedAtMs
  }

  /**
   * Returns the state. If `restore` throws, the snapshot is kept for another attempt, or for a member that can read it.
   */
  restore(key: string, { restore }: Settings): object {
    if (this.state) return this.state
    const snapshot = decodeData(this.#bytes!, invalid)
    this.state = asState(restore ? restore(snapshot, key) : snapshot, 'restore')
    this.#bytes = undefined
    return this.state
  }

  /**
   * Replaces the application's object by its snapshot, which it returns. Throws, and keeps the object, if that fails.
   */
  detach(settings: Settings): Uint8Array {
    this.#bytes ??= this.#snapshot(settings)
    this.state = undefined
    return this.#bytes
  }

  /** Like {@link detach}, for a handover. Also throws, and keeps the object, if the snapshot is too large. */
  pack(settings: Settings): void {
    const bytes = this.#bytes ?? this.#snapshot(settings)
    if (bytes.length > settings.maxSnapshotBytes)
      throw new RangeError(
        `the snapshot has ${bytes.length} bytes, and maxSnapshotBytes is ${settings.maxSnapshotBytes}`,
      )
    this.#bytes = bytes
    this.state = undefined
  }

  #snapshot({ snapshot }: Settings): Uint8Array {
    return encodeData(snapshot ? snapshot(this.state!) : this.state, 'snapshot', invalid)
  }
}

/**
 * Validates that a state is plain data. Otherwise a state that cannot be serialized would fail only at its first
 * handover.
 */
const assertPlain = (state: object): void =>
  void encodeData(state, 'state', (message) => new TypeError(`${message}. Provide snapshot and restore`))

function asState(value: unknown, source: string): object {
  if (typeof value === 'object' && value !== null && !isThenable(value)) return value
  if (isThenable(value)) Promise.resolve(value).catch(() => {})
  throw new TypeError(`${source} must return an object for the methods to change, not ${shown(value)}`)
}
