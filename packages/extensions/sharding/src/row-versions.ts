/** Protects the version of a state from methods and `onConflict`, since only `save` may change it. */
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
  /** Set by a `load` of a storage whose table a sharded state can check, and never by a `save`. */
  readonly isCheckable?: boolean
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

/** Returns the properties of a state that hold the version of its row. The ready-made storage has two. */
export function versionOf(state: object, version: string): Record<string, unknown> {
  const names = version === '_etag' && '_version' in state ? ['_version', version] : [version]
  return Object.fromEntries(names.map((name) => [name, Reflect.get(state, name)]))
}

/** The versions that `load` returns for a new key. Drivers read a 64-bit integer as text or as a bigint. */
const FIRST_VERSIONS: ReadonlySet<unknown> = new Set([0, '0', 0n, '', null])

export const isNeverSaved = (version: unknown): boolean => FIRST_VERSIONS.has(version)

/** Remembers the row version of a state for the duration of one callback. */
export class RowVersionGuard {
  readonly #key: string
  readonly #state: object
  readonly #version: string
  #kept: object
  #loaded: object | undefined

  constructor(key: string, state: object, version: string) {
    this.#key = key
    this.#state = state
    this.#version = version
    this.#kept = versionOf(state, version)
  }

  /** A callback that saves or reloads its own key gets a new version from the storage, which is valid. */
  stored({ key, state }: StoredRow): void {
    if (state === this.#state) this.#kept = versionOf(state, this.#version)
    else if (key === this.#key) this.#loaded = versionOf(state, this.#version)
  }

  restore(): void {
    if (this.#has(this.#kept) || (this.#loaded && this.#has(this.#loaded))) return
    for (const [name, value] of Object.entries(this.#kept)) Reflect.set(this.#state, name, value)
  }

  #has(version: object): boolean {
    return Object.entries(version).every(([name, value]) => Reflect.get(this.#state, name) === value)
  }
}
