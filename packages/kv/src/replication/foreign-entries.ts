/**
 * Tracks the entries that other programs have written to dskit's values, such as Loki's ingesters in a ring. No
 * tombstone reports that their cluster was replaced, so a copy is valid only for the period of unbroken contact in
 * which it was received. After that the entry is remembered: it stays readable, and is not sent.
 */

import { isEmpty } from '../rules/states.ts'
import { NEVER } from '../rules/type-rules.ts'
import { type EncodedPair, encodePair, type KvPair } from './codec.ts'
import { Entry, pairOf } from './entry.ts'
import type { RemotePair } from './inputs-effects.ts'
import { isPartitionRing, type Namesakes, OwnedRing, ownPartitions, type PartitionClaim } from './partition-origin.ts'
import { PendingEdits } from './pending-edits.ts'
import type { Replica, Result } from './replica.ts'

/** What the store knows about the dskit members of its cluster. */
export interface Contact {
  /** Identifies the current period of unbroken contact with them, or is `undefined` during a break. */
  period(): number | undefined
  /** Whether input that was buffered before the current period, here or by a peer, can no longer arrive. */
  readonly isSettled: boolean
  /** The earliest period in which input that arrives now may have been sent. */
  readonly oldestInputPeriod: number | undefined
  /** Whether this process has ever known one of them. */
  readonly hasMet: boolean
  /** Whether a sender (`RemotePair.member`) is one of them. */
  isDskit(sender: string): boolean
  /** Whether one of them has this name, apart from a random suffix. */
  hasServer(name: string): boolean
  /** Whether the current cluster is proven to be that of an earlier period. */
  isSameClusterAs(period: number): boolean
  /** Records that the current cluster has an instance that was received in an earlier period. */
  provenSameAs(period: number): void
}

/** Number of dskit states that must lack a remembered entry before it is discarded. One member may just lag. */
export const STATES_BEFORE_DISCARD = 3

/** Age from which an entry in an edit is a copy, as when a ring is mirrored from etcd, and so has an unknown writer. */
const COPIED_AGE_MS = 3000

const noCodecs: ReadonlySet<string> = new Set()

interface Provenance {
  /** The period of contact in which the entry was last received. */
  readonly period: number | undefined
  /** The earliest period that the entry can date from, or 0 if it was restored. */
  readonly since: number
  /** Number of dskit states that have lacked the entry since it became remembered. */
  missCount: number
  /** Whether this registration arrived unconfirmed, so that it may already be a replacement cluster's. */
  isUnverified?: boolean
  /** Whether a change has arrived while the entry was remembered, and so was not forwarded. */
  isUnforwarded?: boolean
}

export class ForeignEntries {
  /** Without it, no dskit member can join this cluster, and every entry is sent. */
  contact: Contact | undefined
  readonly pending: PendingEdits = new PendingEdits((key) => this.#replica.entry(key))
  readonly #replica: Replica
  /** The entries that are not known to be hearsay's, by key and name. */
  readonly #byKey = new Map<string, Map<string, Provenance>>()
  readonly #ownedRings = new Map<string, OwnedRing>()
  #hasSharedSnapshot = false
  #cached: { readonly period: number | undefined; readonly codecIds: ReadonlySet<string> } | undefined

  constructor(replica: Replica) {
    this.#replica = replica
  }

  get hasAny(): boolean {
    return this.contact !== undefined && this.#byKey.size > 0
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
    if (!this.#isShared) return noCodecs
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

  /** Returns an entry's state without the remembered entries, other than those with pending edits. */
  withoutRemembered(entry: Entry): unknown {
    const { key, state } = entry
    if (!this.#byKey.has(key)) return state
    const [isRemembered, pending] = [this.#isRememberedIn(key), new Set(this.pending.names(key))]
    return this.#without(entry, (name) => isRemembered(name) && !pending.has(name))
  }

  /** Omits foreign entries. Only an owner of hearsay's brings an omitted partition along. */
  #without({ key, type, state }: Entry, isOmitted: (name: string) => boolean): unknown {
    const rest = type.without!(state, isOmitted, true)
    if (rest === state) return state
    const own = type.without!(state, (name) => this.#byKey.get(key)!.has(name))
    return type.merge(rest, own, this.#replica.wallNow).state
  }

  /** Returns an entry as it may be sent, if any of it remains. `isOwnOnly` omits current foreign entries too. */
  sendable(entry: Entry, isOwnOnly: boolean): Entry | undefined {
    const { key, type, deleted } = entry
    const known = this.contact && this.#byKey.get(key)
    if (known === undefined) return entry
    const state = this.#without(entry, isOwnOnly ? (name) => known.has(name) : this.#isRememberedIn(key))
    if (isEmpty(type, state)) return undefined
    if (state === entry.state) return entry
    return deleted ? undefined : new Entry({ ...entry, state })
  }

  /** Returns the names for `KvPair.ownNames`, if there are any. */
  ownNames(key: string): readonly string[] | undefined {
    const entry = this.contact && this.#replica.entry(key)
    if (!entry?.type.without) return undefined
    const { type, state } = entry
    const known = this.#byKey.get(key)
    const names = type.names(state).filter((name) => !known?.has(name) && type.originOf?.(state, name) !== 'hearsay')
    return names.length > 0 ? names : undefined
  }

  /** Returns the pair for a snapshot, with what is known about the writers of its entries. */
  savedPair(entry: Entry, onError: (cause: unknown) => void): EncodedPair | undefined {
    const pair = entry.savedPair(onError)
    if (!this.contact || !entry.type.without || !entry.isEncoded) return pair
    const isShared = this.#isShared && this.#byKey.has(entry.key)
    return encodePair({ ...pairOf(entry, entry.value), ownNames: this.ownNames(entry.key) ?? [], isShared })
  }

  /** Call after a saved pair is merged, with the names of the entries that it changed. */
  restored({ key, ownNames = [], isShared = false }: KvPair, changed: readonly string[]): void {
    this.#hasSharedSnapshot ||= isShared
    this.#add(key, changed, undefined)
    for (const name of ownNames) this.adopt(key, name)
  }

  /** Records the entries of an edit by a hearsay member. */
  edited(key: string, names: readonly string[], before: Entry | undefined): void {
    const entry = this.contact && this.#replica.entry(key)
    if (!entry?.type.without) return
    if (entry.deleted) return this.#addPending(key, entry.type.names(entry.state))
    const { wallNow } = this.#replica
    const copies: string[] = []
    const dateIn = (held: Entry | undefined, name: string): number | undefined =>
      held?.type.datesOf?.(held.state, name)?.writtenAtMs
    // A lifecycler writes one instance, and claims it with `adopt`. Others that change with it are mirrored.
    const isMirrored =
      entry.type.codecId === 'ringDesc' &&
      names.length > 1 &&
      names.some((name) => dateIn(before, name) !== undefined || dateIn(entry, name) !== dateIn(entry, names[0]!))
    for (const name of names) {
      const [origin, writtenAtMs] = [this.#originOf(key, name), dateIn(entry, name)]
      // The removal of another program's entry is valid only in that program's cluster.
      if (entry.type.datesOf && writtenAtMs === undefined && this.#isShared) continue
      if (origin !== 'hearsay' && (isMirrored || wallNow - (writtenAtMs ?? wallNow) > COPIED_AGE_MS)) copies.push(name)
      else if (origin !== 'creator') this.adopt(key, name)
    }
    this.#add(
      key,
      copies.filter((name) => !before?.type.datesOf?.(before.state, name)),
      this.contact!.period(),
    )
    this.#addPending(
      key,
      names.filter((name) => !copies.includes(name)),
    )
  }

  #addPending(key: string, names: readonly string[]): void {
    if (this.#isShared) for (const name of names) if (this.includes(key, [name])) this.pending.add(key, name)
  }

  /** Runs the merge of a received state, and records where its entries come from. */
  receive(input: RemotePair, { type, state }: Pick<Entry, 'type' | 'state'>, merge: () => Result): Result {
    const { pair, member, source } = input
    const { key } = pair
    const contact = this.contact!
    const before = this.#replica.entry(key)
    if (before && before.type !== type) return merge()
    const isFromDskit = member !== undefined && contact.isDskit(member)
    // Only the reply to a push/pull is certain to be recent.
    const period = contact.isSettled || (isFromDskit && source === 'repair') ? contact.period() : undefined
    const confirms = isFromDskit && period !== undefined
    const names = type.names(state)
    const remembered = names.filter(this.#isRememberedIn(key))
    const isSameEntry = (name: string): boolean => !!before && !!type.isSameEntry?.(before.state, state, name)
    const confirmed = before ? this.#reconcile(input, state, confirms, isSameEntry) : []
    if (confirmed === undefined) return { outcome: 'unchanged' }
    const unforwarded = confirmed.filter((name) => this.#byKey.get(key)?.get(name)?.isUnforwarded)
    const result = merge()
    const changed = result.change === undefined ? [] : type.names(result.change)
    // A routed pair that is entirely new is an edit. Otherwise it repeats a whole value for `whenPropagated`.
    if (source === 'routed' && changed.length === names.length) this.edited(key, changed, before)
    else {
      const foreign = this.#newlyForeign(key, changed, before, isFromDskit)
      this.#add(key, [...foreign, ...confirmed], period, period ?? contact.oldestInputPeriod)
    }
    for (const name of changed.filter(this.#isRememberedIn(key))) {
      const provenance = this.#byKey.get(key)!.get(name)!
      provenance.isUnverified ||= !isSameEntry(name)
      provenance.isUnforwarded ||= source !== 'routed'
    }
    for (const name of changed) if (this.#originOf(key, name) === 'hearsay') this.adopt(key, name)
    if (pair.ownNames && this.#byKey.has(key)) this.#acceptOwn(key, state, pair.ownNames)
    if (confirms) this.#deliver(input, state, [...remembered, ...this.pending.names(key)])
    this.#rebroadcast(key, unforwarded)
    return result
  }

  /**
   * Resolves conflicts between remembered entries and a received state, before its merge. Returns the entries that it
   * confirms, or `undefined` if it must not be merged yet.
   */
  #reconcile(
    { pair, source }: RemotePair,
    state: unknown,
    confirms: boolean,
    isSameEntry: (name: string) => boolean,
  ): readonly string[] | undefined {
    const { key } = pair
    const [contact, before] = [this.contact!, this.#replica.entry(key)!]
    const remembered = before.type.names(state).filter(this.#isRememberedIn(key))
    const provenanceOf = (name: string): Provenance => this.#byKey.get(key)!.get(name)!
    for (const name of confirms ? remembered : [])
      if (!provenanceOf(name).isUnverified && isSameEntry(name)) contact.provenSameAs(provenanceOf(name).since)
    const isSameCluster = (name: string): boolean =>
      isSameEntry(name) || contact.isSameClusterAs(provenanceOf(name).since)
    // The proof may be in another key, so nothing is reverted until a whole state has been merged.
    const isDue = (name: string): boolean => provenanceOf(name).missCount > 0
    // The deletion of the key is as doubtful as its entries.
    const deleted = before.deleted && !pair.deleted ? this.remembered(key) : []
    if (deleted.length > 0 && !(confirms && deleted.some(isSameCluster))) {
      // Entries that were merged before the decision would make any cluster appear to be the same one.
      if (!confirms || source !== 'repair' || !deleted.some(isDue)) return undefined
      this.#replica.overwrite(before, { deleted: false, deletedAt: NEVER }, state)
      this.#replica.effects.push({ kind: 'edit-discarded', key })
    }
    const doubtful = new Set(remembered.filter((name) => !isSameCluster(name)))
    const undecided = new Set(confirms ? this.#yieldTo(key, state, doubtful, isDue) : remembered)
    if (doubtful.size > 0) this.#replace(key, state, doubtful)
    return remembered.filter((name) => !undecided.has(name))
  }

  /** Returns the changed entries that are new, or that another program has taken over. */
  #newlyForeign(key: string, changed: readonly string[], before: Entry | undefined, isFromDskit: boolean): string[] {
    const untracked = changed.filter((name) => !this.#byKey.get(key)?.has(name))
    const own = new Set(before && untracked.length > 0 ? before.type.names(before.visible) : [])
    return untracked.filter((name) => !own.has(name) || (isFromDskit && this.#originOf(key, name) !== 'creator'))
  }

  /** Compares entries with a server's, and gossips those that it lacks and that may be sent. */
  #deliver({ pair: { key, deleted }, source }: RemotePair, theirs: unknown, names: readonly string[]): void {
    const entry = this.#replica.entry(key)
    if (names.length === 0 || entry === undefined) return
    const { type, state } = entry
    const newer = entry.deleted && !deleted ? state : type.merge(theirs, state, this.#replica.wallNow).change
    const lacking = new Set(type.names(newer ?? type.empty()))
    for (const name of names) if (!lacking.has(name)) this.pending.delete(key, name)
    if (source === 'repair')
      this.#rebroadcast(
        key,
        names.filter((name) => lacking.has(name)),
      )
  }

  #rebroadcast(key: string, names: readonly string[]): void {
    if (names.length === 0) return
    const [entry, isRemembered] = [this.#replica.entry(key), this.#isRememberedIn(key)]
    const due = new Set(names.filter((name) => !isRemembered(name)))
    if (entry === undefined || due.size === 0) return
    const part = entry.type.without!(entry.state, (name) => !due.has(name), true)
    this.#replica.rebroadcast(entry, part)
  }

  /** Call when the whole state of a dskit member has been merged. It lacked the entries that are still remembered. */
  stateMerged(): void {
    for (const [key, known] of this.#byKey) {
      const entry = this.#replica.entry(key)!
      const { type, state } = entry
      // A key is removed only after the pass that emptied it, so that its watchers can read that change.
      if (isEmpty(type, state)) this.#replica.remove(key)
      else if (known.size === 0) this.#byKey.delete(key)
      const missing = this.remembered(key)
        .filter((name) => ++known.get(name)!.missCount >= STATES_BEFORE_DISCARD)
        // Servers behind a zone bridge lack a new entry only because this member withholds it.
        .filter((name) => this.contact!.isSettled || !known.get(name)!.isUnforwarded)
      if (missing.length === 0 || !this.#mayDiscard(entry)) continue
      const edited = this.pending.names(key)
      for (const name of missing) this.pending.delete(key, name)
      // A tombstone is left to expire, because servers that are still unreachable may have its entry.
      const lasting = new Set(type.names(this.#replica.tombstoneTimeoutOf(type) > 0 ? entry.visible : state))
      const gone = new Set(missing.filter((name) => lasting.has(name)))
      if (gone.size === 0) continue
      if (edited.some((name) => gone.has(name))) this.#replica.effects.push({ kind: 'edit-discarded', key })
      const kept = type.without!(state, (name) => gone.has(name))
      for (const name of gone) known.delete(name)
      if (type.names(entry.visible).some((name) => gone.has(name)))
        this.#replica.effects.push({ kind: 'remembered-discarded', key })
      this.#replica.overwrite(entry, { state: kept }, type.replace(state, kept, this.#replica.wallNow).change ?? kept)
    }
    this.#cached = undefined
  }

  #mayDiscard(entry: Entry): boolean {
    const { key } = entry
    const isRemembered = this.#isRememberedIn(key)
    const isCurrentForeign = (name: string): boolean => this.includes(key, [name]) && !isRemembered(name)
    return this.#ownedRings.get(key)?.mayDiscard(entry, isCurrentForeign) ?? true
  }

  purged(key: string): void {
    if (this.#byKey.delete(key)) this.#cached = undefined
  }

  /**
   * Whether dskit members are known to have been in this cluster. Until then, entries of unknown origin, as from an
   * earlier release, are replicated among hearsay members.
   */
  get #isShared(): boolean {
    return this.contact !== undefined && (this.contact.hasMet || this.#hasSharedSnapshot)
  }

  /** Accepts a peer's word that entries are hearsay's, except where another program may have written them since. */
  #acceptOwn(key: string, theirs: unknown, names: readonly string[]): void {
    const { type, state } = this.#replica.entry(key)!
    const newer = new Set(type.names(type.merge(theirs, state, this.#replica.wallNow).change ?? type.empty()))
    for (const name of names) if (!newer.has(name)) this.adopt(key, name)
  }

  #originOf(key: string, name: string): 'hearsay' | 'creator' | undefined {
    const entry = this.#replica.entry(key)
    return entry?.type.originOf?.(entry.state, name)
  }

  /**
   * Replaces remembered entries with newer versions where a merge would combine their fields, and so give a new
   * partition the lock of its predecessor. An older version must still lose, or it would undo a removal.
   */
  #replace(key: string, state: unknown, remembered: ReadonlySet<string>): void {
    const { wallNow } = this.#replica
    const entry = this.#replica.entry(key)!
    const { type } = entry
    const { change = type.empty() } = type.merge(entry.state, state, wallNow)
    const newer = new Set(type.names(change).filter((name) => remembered.has(name)))
    const theirs = type.without!(state, (name) => !newer.has(name), true)
    const ours = type.without!(entry.state, (name) => newer.has(name), true)
    const next = type.merge(ours, theirs, wallNow).state
    if (type.merge(next, entry.state, wallNow).change !== undefined)
      this.#replica.overwrite(entry, { state: next }, theirs)
  }

  /**
   * Replaces entries with a server's, even with older ones, because another cluster may use the same names. Returns the
   * conflicting entries instead if none of them is due.
   */
  #yieldTo(
    key: string,
    theirs: unknown,
    outdated: ReadonlySet<string>,
    isDue: (name: string) => boolean,
  ): readonly string[] {
    if (outdated.size === 0) return []
    const entry = this.#replica.entry(key)!
    const { type } = entry
    const kept = type.without!(entry.state, (name) => outdated.has(name), true)
    const current = type.without!(theirs, (name) => !outdated.has(name), true)
    const { state } = type.merge(kept, current, this.#replica.wallNow)
    const { change: lost } = type.merge(state, entry.state, this.#replica.wallNow)
    if (lost === undefined) return []
    const conflicts = type.names(lost)
    if (!conflicts.some((name) => !outdated.has(name) || isDue(name))) return conflicts
    this.#replica.overwrite(entry, { state }, current)
    // A server that merely lags by a heartbeat is not worth a warning.
    if (type.datesOf && conflicts.some((name) => !type.datesOf!(lost, name) || type.originOf?.(lost, name)))
      this.#replica.effects.push({ kind: 'edit-discarded', key })
    return []
  }

  #isRememberedIn(key: string): (name: string) => boolean {
    const known = this.#isShared ? this.#byKey.get(key) : undefined
    const period = this.contact?.period()
    return (name) => {
      const provenance = known?.get(name)
      return provenance !== undefined && (period === undefined || provenance.period !== period)
    }
  }

  #add(key: string, names: readonly string[], period: number | undefined, since = period ?? 0): void {
    const entry = this.#replica.entry(key)
    if (!entry?.type.without || this.#ownedRings.get(key)?.hasForeignOwners === false) return
    const { type, state } = entry
    const added = new Set(names.filter((name) => type.originOf?.(state, name) !== 'hearsay'))
    if (added.size === 0) return
    const before = this.#byKey.get(key)
    // Rebuilding the table drops the names that are no longer stored, which bounds it by the size of the value.
    const known = new Map<string, Provenance>()
    for (const name of type.names(state)) {
      const provenance = added.has(name) ? { period, since, missCount: 0 } : before?.get(name)
      if (provenance) known.set(name, provenance)
    }
    this.#byKey.set(key, known)
    if (period === undefined || this.#cached?.codecIds.size) this.#cached = undefined
  }

  /** Records the entry of a local lifecycler. */
  claim(key: string, name: string, partitionClaim?: PartitionClaim): void {
    this.adopt(key, name)
    if (partitionClaim === undefined) return
    const ring = this.#ownedRings.get(key) ?? new OwnedRing(key)
    this.#ownedRings.set(key, ring)
    ring.addOwner(name, partitionClaim)
    if (ring.hasForeignOwners === false) this.purged(key)
    this.inheritPartitions()
  }

  /** Adopts the partition rings of an earlier run. Call it regularly, because a ring may arrive after its owner. */
  inheritPartitions(): void {
    const { contact } = this
    // A snapshot is better evidence than names.
    if (!contact || this.#hasSharedSnapshot) return
    const hasInstance = (key: string, id: string): boolean =>
      this.includes(key, [id]) && this.#replica.entry(key)!.type.codecId === 'ringDesc'
    const namesakes: Namesakes = {
      isMember: (id) => contact.hasServer(id),
      isInstance: (id) => [...this.#byKey.keys()].some((key) => hasInstance(key, id)),
    }
    for (const [key, ring] of this.#ownedRings) {
      const [entry, known] = [this.#replica.entry(key), this.#byKey.get(key)]
      // The servers' names are unknown in a break.
      if (!entry || !known || !isPartitionRing(entry) || this.remembered(key).length > 0) continue
      if (ring.inherits(entry, [...known.keys()], namesakes)) this.purged(key)
    }
  }

  /** Records that an entry is hearsay's, and with it the partitions that have only hearsay's owners. */
  adopt(key: string, name: string): void {
    const known = this.#byKey.get(key)
    if (!known?.delete(name)) return
    const entry = this.#replica.entry(key)!
    if (isPartitionRing(entry)) for (const id of ownPartitions(entry, (owner) => known.has(owner))) known.delete(id)
    if (known.size === 0) this.#byKey.delete(key)
    this.#cached = undefined
  }
}
