/**
 * Tells hearsay's entries in dskit's values from those of other programs. Partition rings have no field for hearsay's
 * mark, and the `mimir` profile omits it, so members also exchange and save the names of the entries that they wrote.
 */

import type { Entry } from '../replica/entry.ts'
import { RING_CODEC } from '../types/dskit-codecs.ts'

/** The ingester and partition rings of Mimir, Loki and Tempo, and the default prefix of their other rings. */
const SERVER_KEY = /^collectors\/|(^|\/)ring$|(ingester|live-?store|usage-tracker|dataobj-consumer)-partitions/

/** Age above which an edited entry counts as copied, for example from etcd, so that its writer is unknown. */
const COPIED_AGE_MS = 3000

/** What a local partition owner declares about its ring. */
export interface PartitionClaim {
  readonly hasForeignOwners: boolean | undefined
}

/** The origins of the entries of one key. */
export class EntryOrigins {
  // Invariants: `#local` is a subset of `#own`. `#local` and `#hasForeignOwners` are set only with `#hasLocalInstance`.
  readonly #own = new Set<string>()
  /** The entries whose updates suggest that another program uses this ring, unless they turn out to be hearsay's. */
  readonly #active = new Set<string>()
  /** The entries that are named after servers. */
  readonly #namesakes = new Set<string>()
  /** The entries of this process's lifecyclers. */
  readonly #local = new Set<string>()
  #hasLocalInstance = false
  #hasForeignOwners: boolean | undefined

  /**
   * Returns a test for the entries of other programs. An application that restarts without a snapshot gets its ring
   * back from a server, so a ring that it takes part in is all its own unless there is a sign of another program.
   */
  foreignIn(entry: Entry): (name: string) => boolean {
    const isUnknown = (name: string): boolean => !this.#isOwn(entry, name)
    // If a hearsay entry also has a server's name, entries are named after hosts, and names do not identify servers.
    const hasServers = (): boolean => this.#namesakes.size > 0 && [...this.#namesakes].every(isUnknown)
    const isShared =
      this.#hasForeignOwners ??
      (!this.#hasLocalInstance || SERVER_KEY.test(entry.key) || [...this.#active].some(isUnknown) || hasServers())
    return isShared ? isUnknown : () => false
  }

  /** Returns the unmarked entries that are certainly hearsay's, and forgets the names that are no longer stored. */
  ownNames({ type, state }: Entry): string[] {
    const stored = new Set(type.names(state))
    for (const names of [this.#own, this.#local, this.#active, this.#namesakes])
      for (const name of names) if (!stored.has(name)) names.delete(name)
    const own = this.#hasForeignOwners === false ? stored : this.#own
    return [...own].filter((name) => type.originOf?.(state, name) !== 'hearsay')
  }

  isLocal(name: string): boolean {
    return this.#local.has(name)
  }

  addOwn({ type, state }: Entry, names: readonly string[]): void {
    const stored = new Set(type.names(state))
    for (const name of names) if (stored.has(name)) this.#own.add(name)
  }

  addActive(names: readonly string[]): void {
    for (const name of names) this.#active.add(name)
  }

  /** Records the instance ids of servers. A partition owner is named after its instance, optionally with a number. */
  noteServers(entry: Entry, ids: ReadonlySet<string>): void {
    for (const name of entry.type.names(entry.state)) if (ids.has(name.replace(/\/\d+$/, ''))) this.#namesakes.add(name)
  }

  /** Records the entry of a local lifecycler, and the partitions that then have only hearsay's owners. */
  claim({ type, state }: Entry, name: string, claim: PartitionClaim | undefined): void {
    this.#own.add(name)
    this.#local.add(name)
    this.#hasLocalInstance = true
    if (claim === undefined) return
    this.#hasForeignOwners = claim.hasForeignOwners ?? this.#hasForeignOwners
    const isPartition = (each: string): boolean => type.originOf?.(state, each) === 'creator'
    const ownedBy = (isOwn: boolean): readonly string[] =>
      type.names(type.without!(state, (each) => isPartition(each) || this.#own.has(each) !== isOwn))
    const shared = new Set(ownedBy(false))
    for (const id of ownedBy(true)) if (!shared.has(id)) this.#own.add(id)
  }

  /**
   * Marks the entries that a hearsay member has written as its own, except removals, copies and existing partitions.
   */
  edited(entry: Entry, names: readonly string[], before: Entry | undefined, wallNow: number): void {
    const { type, state } = entry
    if (!type.writtenAtOf) return this.addOwn(entry, names)
    const dateOf = (name: string): number => type.writtenAtOf!(state, name) ?? Number.NEGATIVE_INFINITY
    const existed = (name: string): boolean => before?.type.writtenAtOf?.(before.state, name) !== undefined
    // A lifecycler writes one instance. Others that change with it are mirrored.
    const isBatch = type.codecId === RING_CODEC && names.length > 1
    if (isBatch && names.some((name) => existed(name) || dateOf(name) !== dateOf(names[0]!))) return
    for (const name of names)
      if (wallNow - dateOf(name) <= COPIED_AGE_MS && !(existed(name) && type.originOf?.(state, name) === 'creator'))
        this.#own.add(name)
  }

  #isOwn({ type, state }: Entry, name: string): boolean {
    return this.#own.has(name) || type.originOf?.(state, name) === 'hearsay'
  }
}
