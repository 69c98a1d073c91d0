/**
 * Protects the `_version` and `_etag` of the ready-made storage from the application's callbacks. The storage announces
 * itself, because a hand-written one may use the same names and change them in its methods.
 */
import { channel } from 'node:diagnostics_channel'

/** The properties that a storage adds to each state. They move with the key, and only `save` may change them. */
export interface RowVersion {
  /** Number of saves of the key. */
  readonly _version: number
  /** Random id of the latest save, or empty before the first. Unlike a version, it does not recur after a restore. */
  readonly _etag: string
}

/** A state that the ready-made storage has just loaded or saved. */
export interface StoredRow {
  readonly key: string
  readonly state: RowVersion
}

/** Marks the storage's functions, and names its channel. Both work across two copies of this package. */
const READY_MADE = Symbol.for('hearsay.sharding.readyMade')
const storedRows = channel(READY_MADE)

export const markReadyMade = (callback: object): void => void Reflect.set(callback, READY_MADE, true)

export const isReadyMade = (callback: object | undefined): boolean => READY_MADE in Object(callback)

export const announceRow = (row: StoredRow): void => storedRows.publish(row)

/** The listener runs in the async context of the storage's caller, even if the application has wrapped the storage. */
export const onStoredRow = (listener: (row: StoredRow) => void): void =>
  storedRows.subscribe((row) => listener(row as StoredRow))

/** Remembers the row version of a state for the duration of one callback. */
export class RowVersionGuard {
  readonly #key: string
  readonly #state: Partial<RowVersion>
  #kept: Partial<RowVersion>
  #loaded: Partial<RowVersion> | undefined

  constructor(key: string, state: object) {
    this.#key = key
    this.#state = state
    this.#kept = versionOf(state)
  }

  /** A callback that saves or reloads its own key gets a new version from the storage, which is valid. */
  stored({ key, state }: StoredRow): void {
    if (state === this.#state) this.#kept = versionOf(state)
    else if (key === this.#key) this.#loaded = versionOf(state)
  }

  restore(): void {
    // A wrapper may keep the version outside the state.
    if (this.#kept._etag === undefined || this.#has(this.#kept) || (this.#loaded && this.#has(this.#loaded))) return
    for (const [name, value] of Object.entries(this.#kept)) Reflect.set(this.#state, name, value)
  }

  #has({ _version, _etag }: Partial<RowVersion>): boolean {
    return this.#state._version === _version && this.#state._etag === _etag
  }
}

const versionOf = (state: object): RowVersion => {
  const { _version, _etag } = state as RowVersion
  return { _version, _etag }
}
