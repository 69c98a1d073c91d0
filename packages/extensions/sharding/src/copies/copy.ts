/** A copy of a key's state: the application's object or its snapshot, and what it knows about the key's row. */
import { createHash } from 'node:crypto'
import { assertData } from '@hearsay/encoding/plain-data'
import { detached, isThenable, messageOf, shown } from '@hearsay/runtime/internal'
import type { Settings } from '../options.ts'
import { type DeliveredKey, Doubt, type History, type Lineage } from '../protocol.ts'
import { decodeSnapshot, encodeSnapshot, encodeStored, isOutline, isSameBytes, NO_SNAPSHOT } from './snapshots.ts'
import { UndoLog } from './undo-log.ts'

/** Returns a copy to an earlier state, and tells whether that has undone every change. */
export type Undo = () => boolean

export class Copy {
  readonly #key: string
  readonly #settings: Settings
  /** Random id of the `load` call that this copy descends from. */
  readonly #origin: number
  /** When the state was last loaded or saved, by the local monotonic clock. */
  #syncedAtMs: number
  /** Whether the state was loaded by a member that had not found the cluster. */
  #isLoadedAlone = false
  /** Number of snapshots that have differed from their predecessors. */
  #revision = 0
  /** The latest snapshot. Without `save`, only its digest is needed. */
  #fingerprint: Uint8Array | undefined
  /** The snapshot, while there is no object. */
  #bytes: Uint8Array | undefined
  /** The application's object, or `undefined` while the copy is a snapshot. */
  state: object | undefined
  /** Number of methods that have run on the state since it was loaded. */
  callCount: number
  /** Why the latest snapshot is only an outline. */
  snapshotError: unknown
  /** The snapshot of what was last loaded or saved. */
  base: Uint8Array | undefined
  /** Whether a method that `reads` does not list has run since the last load or save. */
  wasWritten = false
  /** Whether the copy has unsaved changes from a host without `save`, whose calls have already resolved. */
  isInherited = false
  /** Held weakly, so that idle keys cost no memory. It only makes the next call cheaper. */
  #undoLog: WeakRef<UndoLog> | undefined
  /** Whether {@link assertEncodable} has updated the log, and no callback has had the state since. */
  #isLogCurrent = false
  doubt: number = Doubt.none

  private constructor(key: string, [origin, ageMs, callCount]: Lineage, settings: Settings) {
    this.#key = key
    this.#settings = settings
    this.#origin = origin
    this.#syncedAtMs = settings.system.now() - ageMs
    this.callCount = callCount
  }

  static loaded(key: string, state: unknown, isAlone: boolean, settings: Settings): Copy {
    const copy = new Copy(key, [settings.system.random(), 0, 0], settings)
    copy.state = asState(state, 'load')
    if (settings.snapshot === undefined && settings.save === undefined) assertPlain(copy.state)
    copy.#isLoadedAlone = isAlone
    copy.markSaved()
    return copy
  }

  static received(key: string, bytes: Uint8Array, lineage: Lineage, history: History, settings: Settings): Copy {
    const copy = new Copy(key, lineage, settings)
    copy.#bytes = bytes
    copy.#revision = history.revision
    copy.#isLoadedAlone = history.isLoadedAlone === true
    copy.doubt = history.doubt ?? Doubt.none
    if (settings.save && history.unsavedMs === undefined) copy.base = bytes
    else if (settings.save) copy.isInherited = true
    return copy
  }

  get lineage(): Lineage {
    return [this.#origin, this.#settings.system.now() - this.#syncedAtMs, this.callCount]
  }

  /** Returns the form in which a detached copy is handed over. */
  delivered(): DeliveredKey {
    const history: History = {
      revision: this.#revision,
      doubt: this.doubt || undefined,
      isLoadedAlone: this.#isLoadedAlone || undefined,
      ...(this.isOnlyRecord && { unsavedMs: 0 }),
    }
    return [this.#key, this.#bytes!, this.lineage, history]
  }

  /** Returns the current snapshot, or an outline if none can be taken. */
  snapshot(): Uint8Array {
    return this.#bytes ?? this.#track(this.#encode())
  }

  #encode(): Uint8Array {
    const { snapshot, save } = this.#settings
    try {
      if (save && !snapshot) assertVisible(this.state!)
      return encodeSnapshot(snapshot ? detached(snapshot, this.state!) : this.state)
    } catch (error) {
      this.snapshotError = error
      return NO_SNAPSHOT
    }
  }

  #track(bytes: Uint8Array): Uint8Array {
    const fingerprint = this.#settings.save ? bytes : createHash('sha256').update(bytes).digest()
    if (!isSameBytes(fingerprint, this.#fingerprint)) {
      if (this.#fingerprint) this.#revision++
      this.#fingerprint = fingerprint
    }
    return this.#settings.save ? this.#fingerprint! : bytes
  }

  /** Call it before a method runs on the restored state. `isSaved` spares a snapshot, as the base is one. */
  undoPoint(isSaved: boolean): Undo {
    if (this.#settings.snapshot) {
      const bytes = (isSaved && this.base) || this.#encode()
      return () => this.detach(this.#track(bytes))
    }
    let log = this.#undoLog?.deref()
    if (!log || log.state !== this.state || log.isWasteful) {
      log = new UndoLog(this.state!)
      this.#undoLog = new WeakRef(log)
    } else if ((isSaved && this.#settings.save) || !this.#isLogCurrent) log.update()
    this.#isLogCurrent = false
    return () => {
      this.state = log.undo()
      return log.isComplete && !this.isOpaque
    }
  }

  /**
   * Throws if a state without `save` or `snapshot` has a value whose changes could be neither undone nor handed over.
   * Call it after {@link undoPoint}, which has walked the state anyway.
   */
  assertWritable(): void {
    if (this.#undoLog?.deref()?.isPlain) return
    try {
      encodeSnapshot(this.state)
    } catch (error) {
      throw new TypeError(
        `a method in reads, restore or onConflict has added what no write can undo: ${messageOf(error)}`,
      )
    }
  }

  /**
   * Throws if a method has left a value that can be neither stored nor handed over, while that method can still be
   * undone. It updates the undo log in place of the next method.
   */
  assertEncodable(): void {
    const log = this.#undoLog?.deref()
    if (log === undefined) return
    const { save } = this.#settings
    log.update(() => {
      if (log.isPlain) return
      // The value may be in an object that has left the state, so a snapshot decides.
      this.#undoLog = undefined
      if (save) encodeStored(log.state)
      else encodeSnapshot(log.state)
    })
    this.#isLogCurrent = true
  }

  /** Call it before the state goes to a callback that has no undo point, so that no later undo reverts its changes. */
  willChange(): void {
    this.#isLogCurrent = false
  }

  /** Whether the latest load or save had no snapshot. */
  get isOpaque(): boolean {
    return this.base !== undefined && isOutline(this.base)
  }

  /** Whether dropping the copy would lose calls that have resolved. */
  get isOnlyRecord(): boolean {
    return this.#settings.save ? this.isInherited : this.isDirty()
  }

  /** Whether the copy has changes that `load` would not return. Without a snapshot, every write counts as one. */
  isDirty(snapshot = this.snapshot()): boolean {
    if (isOutline(snapshot)) return this.wasWritten || (this.base !== undefined && !this.isOpaque)
    return this.#settings.save ? !isSameBytes(snapshot, this.base) : this.#revision > 0 // mutant: detect-change
  }

  /** Records that the database has the current state, including a version that `save` has just set. */
  markSaved(): void {
    const snapshot = this.snapshot()
    if (this.#settings.save) this.base = snapshot
    this.#syncedAtMs = this.#settings.system.now()
    this.wasWritten = false
    this.isInherited = false
  }

  /**
   * Whether this copy wins a conflict. Changes win against none. Otherwise the later load or save wins, as it has the
   * later fencing token or version, unless its member had not found the cluster yet. Two copies from one load, left by
   * a handover with an unknown outcome, are compared by their progress.
   */
  supersedes(other: Copy): boolean {
    const later = this.#syncedAtMs > other.#syncedAtMs ? this : other
    const isDirty = this.isDirty()
    if (isDirty !== other.isDirty()) return isDirty
    if (this.#origin === other.#origin)
      return (this.#revision - other.#revision || this.callCount - other.callCount) > 0
    return (later === this) !== later.#isLoadedAlone
  }

  /** Whether two copies have the same history. Equal states alone may result from different calls. */
  isDuplicateOf(other: Copy): boolean {
    return this.#origin === other.#origin && isSameBytes(this.snapshot(), other.snapshot())
  }

  /**
   * Returns the state. If `restore` throws, the snapshot is kept for another attempt, or for a member that can read it.
   */
  restore(): object {
    if (this.state) return this.state
    const { restore } = this.#settings
    const bytes = this.#bytes!
    const value = decodeSnapshot(bytes)
    this.state = asState(restore ? restore(value, this.#key) : value, 'restore')
    this.#bytes = this.#fingerprint = undefined
    const snapshot = this.snapshot()
    // `restore` may have migrated the state, which is not a change.
    if (isSameBytes(bytes, this.base)) this.base = snapshot
    return this.state
  }

  /** Replaces the application's object by a snapshot. Returns false, and keeps the object, for an outline. */
  detach(snapshot = this.snapshot()): boolean {
    if (isOutline(snapshot)) return false
    this.#bytes = snapshot
    this.state = undefined
    return true
  }
}

/**
 * Validates that a state is plain data. Otherwise a state that cannot be serialized would fail only at its first
 * handover.
 */
const assertPlain = (state: object): void =>
  assertData(state, 'state', (message) => new TypeError(`${message}. Provide snapshot and restore`))

/** `save` may store a property that is not enumerable, whose changes no snapshot would show. */
function assertVisible(state: object): void {
  if (Array.isArray(state) || ArrayBuffer.isView(state)) return
  if (Reflect.ownKeys(state).length > Object.keys(state).length)
    throw new TypeError('the state has a property that is not enumerable')
}

function asState(value: unknown, source: string): object {
  if (typeof value === 'object' && value !== null && !isThenable(value)) return value
  if (isThenable(value)) Promise.resolve(value).catch(() => {})
  throw new TypeError(`${source} must return an object for the methods to change, not ${shown(value)}`)
}
