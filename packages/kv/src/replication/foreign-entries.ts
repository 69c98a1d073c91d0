/**
 * Tracks the entries that other programs have written to dskit's values, such as Loki's ingesters in a ring. No
 * tombstone reports that their cluster was replaced, so a copy is valid only for the period of unbroken contact in
 * which it was received. After that the entry is remembered: it stays readable, and is not sent.
 */

import { Fifo } from '@hearsay/runtime'
import { isEmpty } from '../rules/states.ts'
import { NEVER } from '../rules/type-rules.ts'
import { type EncodedPair, encodePair } from './codec.ts'
import { Entry, pairOf } from './entry.ts'
import type { RemotePair } from './inputs-effects.ts'
import type { Replica } from './replica.ts'

/** What the store knows about the dskit members of its cluster. */
export interface Contact {
  /** Identifies the current period of unbroken contact with them, or is `undefined` during a break. */
  period(): number | undefined
  /** Whether one of them is alive or suspect. */
  readonly hasMembers: boolean
  /** Whether this process has ever known one of them. */
  readonly hasMet: boolean
  /** Whether a sender (`RemotePair.member`) is one of them. */
  isDskit(sender: string): boolean
}

/** Number of dskit states that must lack a remembered entry before it is discarded. One member may just lag. */
export const STATES_BEFORE_DISCARD = 3

/** The time by which the entries of a new dskit member can arrive ahead of the news that it has joined. */
const MEMBER_LAG_MS = 10_000

interface Provenance {
  /** The period of contact in which the entry was last received. */
  readonly period: number | undefined
  /** Number of dskit states that have lacked the entry since it became remembered. */
  missCount: number
  /** Whether it has a local edit, which a received version must be merged with. */
  isEdited: boolean
}

export class ForeignEntries {
  /** Without it, no dskit member can join this cluster, and every entry is sent. */
  contact: Contact | undefined
  readonly #replica: Replica
  /** The foreign entries by key and name. All others are hearsay's. */
  readonly #byKey = new Map<string, Map<string, Provenance>>()
  /** Entries that were attributed to hearsay within {@link MEMBER_LAG_MS}, only because no dskit member was known. */
  readonly #presumed = new Fifo<{ readonly at: number; readonly key: string; readonly names: readonly string[] }>()
  #cached: { readonly period: number | undefined; readonly codecIds: ReadonlySet<string> } | undefined

  constructor(replica: Replica) {
    this.#replica = replica
  }

  /** Whether any of these entries is another program's. */
  includes(key: string, names: readonly string[]): boolean {
    const known = this.contact && this.#byKey.get(key)
    return known !== undefined && names.some((name) => known.has(name))
  }

  /** Returns the names of the remembered entries of a key, by default including tombstones. */
  remembered(key: string, part: 'state' | 'visible' = 'state'): readonly string[] {
    const entry = this.#byKey.has(key) ? this.#replica.entry(key) : undefined
    return entry?.type.names(entry[part]).filter(this.#isRememberedIn(key)) ?? []
  }

  /** The keys with visible remembered entries. */
  rememberedKeys(): string[] {
    return [...this.#byKey.keys()].filter((key) => this.remembered(key, 'visible').length > 0)
  }

  /** The codecs of the values with remembered entries, or whose last foreign entries have just been discarded. */
  rememberedCodecIds(): ReadonlySet<string> {
    const period = this.contact?.period()
    if (this.#cached === undefined || this.#cached.period !== period) {
      const keys = [...this.#byKey].flatMap(([key, { size }]) =>
        size === 0 || this.remembered(key).length > 0 ? [key] : [],
      )
      this.#cached = { period, codecIds: new Set(keys.map((key) => this.#replica.entry(key)!.type.codecId)) }
    }
    return this.#cached.codecIds
  }

  /** Whether a received change may be forwarded. A change to a deleted key also carries the deletion. */
  mayForward(key: string, names: readonly string[]): boolean {
    if (!this.#byKey.has(key)) return true
    return this.#replica.entry(key)?.deleted
      ? this.remembered(key).length === 0
      : !names.some(this.#isRememberedIn(key))
  }

  /** Returns a state of an entry's key without the remembered entries. */
  withoutRemembered({ key, type }: Entry, state: unknown): unknown {
    return this.#byKey.has(key) ? type.without!(state, this.#isRememberedIn(key)) : state
  }

  /** Returns an entry as it may be sent, if any of it remains. `isOwnOnly` omits current foreign entries too. */
  sendable(entry: Entry, isOwnOnly: boolean): Entry | undefined {
    const { key, type, deleted } = entry
    const known = this.contact && this.#byKey.get(key)
    if (known === undefined) return entry
    const state = type.without!(entry.state, isOwnOnly ? (name) => known.has(name) : this.#isRememberedIn(key))
    if (isEmpty(type, state)) return undefined
    if (state === entry.state) return entry
    return deleted ? undefined : new Entry({ ...entry, state })
  }

  /** Returns the pair for a snapshot, flagged if the next process may send all of it. */
  savedPair(entry: Entry, onError: (cause: unknown) => void): EncodedPair | undefined {
    const pair = entry.savedPair(onError)
    // A snapshot is encoded in steps, so foreign entries may have been discarded since it captured this version.
    const isOwn =
      this.contact && entry.type.without && !this.#byKey.has(entry.key) && this.#replica.entry(entry.key) === entry
    return isOwn && entry.isEncoded ? encodePair({ ...pairOf(entry, entry.value), isOfHearsay: true }) : pair
  }

  /** Records entries whose writer and age are unknown, such as those of a snapshot. */
  remember(key: string, names: readonly string[]): void {
    this.#add(key, names, undefined)
  }

  /** Records the entries of an edit by a hearsay member. */
  edited(key: string, names: readonly string[]): void {
    const known = this.#byKey.get(key)
    const entry = known && this.#replica.entry(key)
    if (!entry) return
    for (const name of names) {
      const provenance = known.get(name)
      if (provenance && entry.type.originOf?.(entry.state, name) === 'creator') provenance.isEdited = true
      else this.#release(key, name)
    }
  }

  /** Call before a pair is merged. The entries that a dskit member has sent replace their remembered versions. */
  confirm({ pair, member }: RemotePair, state: unknown): void {
    const { key, codecId } = pair
    const known = this.#byKey.get(key)
    const entry = known && this.#replica.entry(key)
    if (!known || entry?.type.codecId !== codecId || member === undefined || !this.contact?.isDskit(member)) return
    const period = this.contact.period()
    if (period === undefined) return
    const { type } = entry
    const names = type.names(state).filter(this.#isRememberedIn(key))
    const isRevived = entry.deleted && !pair.deleted && this.remembered(key).length > 0
    if (names.length === 0 && !isRevived) return
    const replaced = new Set(names.filter((name) => !known.get(name)!.isEdited))
    const theirs = type.without!(state, (name) => !replaced.has(name), true)
    const ours = type.without!(entry.state, (name) => replaced.has(name), true)
    const next = type.merge(ours, theirs, this.#replica.wallNow).state
    // The ordinary merge has the same result, unless a remembered version would win it.
    if (isRevived || type.merge(next, entry.state, this.#replica.wallNow).change !== undefined)
      this.#replica.overwrite(entry, { state: next, ...(isRevived && { deleted: false, deletedAt: NEVER }) }, theirs)
    this.#add(key, names, period)
  }

  /** Call after a pair is merged, with the names in it and the names of those entries that it changed. */
  received({ pair: { key }, member, source }: RemotePair, names: readonly string[], changed: readonly string[]): void {
    const { contact } = this
    if (contact === undefined) return
    // A routed pair that is entirely new is an edit. Otherwise it repeats a whole value for `whenPropagated`.
    if (source === 'routed' && changed.length === names.length) return this.edited(key, changed)
    // A push/pull is anonymous, but introduces its sender to the member list.
    const isFromHearsay = member === undefined ? source === 'repair' && !contact.hasMet : !contact.isDskit(member)
    if (isFromHearsay && !contact.hasMembers) {
      for (const name of contact.hasMet ? changed : names) this.#release(key, name)
      this.#expirePresumed(this.#replica.now)
      if (changed.length > 0) this.#presumed.push({ at: this.#replica.now, key, names: changed })
    } else {
      const known = this.#byKey.get(key)
      this.#add(
        key,
        changed.filter((name) => !known?.has(name)),
        contact.period(),
      )
      // A hearsay instance may have taken over an entry.
      const entry = this.#replica.entry(key)
      for (const name of changed) if (entry?.type.originOf?.(entry.state, name) === 'hearsay') this.#release(key, name)
    }
  }

  /** Call when a cluster without dskit members gains one. */
  membersAppeared(now: number): void {
    this.#expirePresumed(now)
    for (let next = this.#presumed.shift(); next; next = this.#presumed.shift())
      this.#add(next.key, next.names, this.contact?.period())
  }

  /** Call when the whole state of a dskit member has been merged. It lacked the entries that are still remembered. */
  stateMerged(): void {
    for (const [key, known] of this.#byKey) {
      const entry = this.#replica.entry(key)!
      const { type, state } = entry
      // A key is removed only after the pass that emptied it, so that its watchers can read that change.
      if (isEmpty(type, state)) this.#replica.remove(key)
      else if (known.size === 0) this.#byKey.delete(key)
      const gone = new Set(this.remembered(key).filter((name) => ++known.get(name)!.missCount >= STATES_BEFORE_DISCARD))
      if (gone.size === 0) continue
      const kept = type.without!(state, (name) => gone.has(name))
      for (const name of gone) known.delete(name)
      this.#replica.overwrite(entry, { state: kept }, type.replace(state, kept, this.#replica.wallNow).change ?? kept)
    }
    this.#cached = undefined
  }

  purged(key: string): void {
    if (this.#byKey.delete(key)) this.#cached = undefined
  }

  #isRememberedIn(key: string): (name: string) => boolean {
    const known = this.contact && this.#byKey.get(key)
    const period = this.contact?.period()
    return (name) => {
      const provenance = known?.get(name)
      return provenance !== undefined && (period === undefined || provenance.period !== period)
    }
  }

  #add(key: string, names: readonly string[], period: number | undefined): void {
    const entry = this.#replica.entry(key)
    if (!entry?.type.without) return
    const { type, state } = entry
    const added = new Set(names.filter((name) => type.originOf?.(state, name) !== 'hearsay'))
    if (added.size === 0) return
    const before = this.#byKey.get(key)
    // Rebuilding the table drops the names that are no longer stored, which bounds it by the size of the value.
    const known = new Map<string, Provenance>()
    for (const name of type.names(state)) {
      const provenance = added.has(name) ? { period, missCount: 0, isEdited: false } : before?.get(name)
      if (provenance) known.set(name, provenance)
    }
    this.#byKey.set(key, known)
    if (period === undefined || this.#cached?.codecIds.size) this.#cached = undefined
  }

  #release(key: string, name: string): void {
    const known = this.#byKey.get(key)
    if (!known?.delete(name)) return
    if (known.size === 0) this.#byKey.delete(key)
    this.#cached = undefined
  }

  #expirePresumed(now: number): void {
    while (this.#presumed.first && now - this.#presumed.first.at > MEMBER_LAG_MS) this.#presumed.shift()
  }
}
