/**
 * Decides whether to replicate the entries that other programs wrote in dskit's values. While a dskit member (a server)
 * is live, they are replicated. With none left, they are "remembered": readable, but not sent, except to a member that
 * joins through this one. After any other reconnection, a server's state replaces them.
 */

import { invariant } from '@hearsay/runtime/internal'
import {
  type EncodedPair,
  encodePair,
  FullStateReader,
  type KvPair,
  MAX_STATE_PAIRS,
  valueBytes,
} from '../replica/codec.ts'
import type { EntryTable } from '../replica/entries.ts'
import { Entry, pairOf } from '../replica/entry.ts'
import type { KvEffect, RemotePair, Result } from '../replica/inputs-effects.ts'
import { isEmpty } from '../rules/states.ts'
import type { TypeRules } from '../rules/type-rules.ts'
import type { UnixMs } from '../types/system.ts'
import { EntryOrigins, type PartitionClaim } from './entry-origins.ts'
import { encodeRemembered } from './remembered-pair.ts'

/** The part of `Replica` that holds the entries, and can discard them without replicating that. */
interface LocalEntries {
  readonly types: ReadonlyMap<string, TypeRules>
  readonly entries: Pick<EntryTable, 'reserved'>
  readonly wallNow: UnixMs
  readonly effects: KvEffect[]
  maySend(codecId: string): boolean
  entry(key: string): Entry | undefined
  remove(key: string): void
  overwrite(before: Entry, state: unknown, change: unknown): void
}

export class ForeignEntries {
  // Invariants: `#edited` has only keys of `#origins`. It and `#renewal` are empty unless the phase is `remembered`,
  // which `lossCount` has counted. `#mayBeFromDisk` is false while it is `current`.
  /** Whether dskit members can join this cluster. If not, every entry is sent. */
  isEnabled = false
  /** Whether every server is suspect. Declaring them dead can take minutes, so entries already count as outdated. */
  areServersSuspect = false
  /** The number of times that contact with all servers was lost. */
  lossCount = 0
  readonly #replica: LocalEntries
  readonly #origins = new Map<string, EntryOrigins>()
  /**
   * The state of contact with servers. Before the first one (`unmet`), entries of unknown origin are sent only to
   * hearsay members.
   */
  #phase: 'unmet' | 'current' | 'remembered' = 'unmet'
  #mayBeFromDisk = false
  /** The server whose state is replacing the remembered entries, and the keys that it has replaced so far. */
  #renewal: { readonly sender: string; readonly keys: Set<string> } | undefined
  /** The keys whose remembered entries have been edited locally. */
  readonly #edited = new Set<string>()
  /** The keys that had only remembered entries. They are removed later, so that watchers can read that change. */
  readonly #emptied = new Set<string>()

  constructor(replica: LocalEntries) {
    this.#replica = replica
  }

  /** @internal */
  assertInvariants(): void {
    for (const key of this.#origins.keys())
      invariant(this.#replica.entry(key) !== undefined, 'only stored keys have origins')
  }

  /** Whether dskit members are known to have been in this cluster. */
  get isShared(): boolean {
    return this.isEnabled && this.#phase !== 'unmet'
  }

  get isRemembering(): boolean {
    return this.isEnabled && this.#phase === 'remembered'
  }

  /** Whether some of dskit's values must not be sent as they are stored. */
  get isWithholding(): boolean {
    return this.isRemembering || this.areServersSuspect || this.#emptied.size > 0
  }

  /** Whether any entry is another program's. */
  get hasAny(): boolean {
    return [...this.#origins.keys()].some((key) => this.#foreignNames(key, 'state').length > 0)
  }

  /** Whether a change to these entries affects another program's. The deletion of a key affects all its entries. */
  includes(key: string, names: readonly string[]): boolean {
    const entry = this.#tracked(key)
    if (entry === undefined) return false
    return (entry.deleted ? entry.type.names(entry.state) : names).some(this.#originsOf(key).foreignIn(entry))
  }

  remembered(key: string): readonly string[] {
    return this.isRemembering || this.areServersSuspect ? this.#foreignNames(key, 'visible') : []
  }

  withoutRemembered(entry: Entry): unknown {
    return this.isRemembering ? this.#ownPart(entry) : entry.state
  }

  /** Returns an entry as it may be sent, if any of it remains. `isOwnOnly` omits current foreign entries too. */
  sendable(entry: Entry, isOwnOnly: boolean): Entry | undefined {
    const { key, type } = entry
    if (!this.isEnabled || !type.without) return entry
    const state = isOwnOnly ? this.#ownPart(entry) : this.withoutRemembered(entry)
    if (state === entry.state && !this.#emptied.has(key)) return entry
    return entry.deleted || isEmpty(type, state) ? undefined : new Entry({ ...entry, state })
  }

  /** Marks the entries of other programs as remembered. Call it when the last known server has gone. */
  contactLost(): void {
    this.#renewal = undefined
    if (this.#phase !== 'remembered') this.lossCount++
    this.#phase = 'remembered'
  }

  /** Call when the first server appears. Entries that are older than that may be from another cluster. */
  firstServerFound(): void {
    if (this.hasAny) this.contactLost()
    else this.#trust()
  }

  /** Lets a joining server receive the remembered entries, as from a dskit seed, unless they are from a snapshot. */
  serverJoins(): void {
    this.areServersSuspect = false
    if (!this.#mayBeFromDisk && !this.#renewal) this.#trust()
  }

  /** Returns what a joining server would receive, wrapped so that a joining hearsay member only remembers it. */
  wrapRemembered(): Uint8Array | undefined {
    if (!(this.isRemembering || this.areServersSuspect) || this.#mayBeFromDisk || this.#renewal) return undefined
    const entries = [...this.#origins.keys()]
      .filter((key) => this.#foreignNames(key, 'state').length > 0)
      .map((key) => this.#tracked(key)!)
      .filter(({ deleted, type }) => !deleted && this.#replica.maySend(type.codecId))
    // Values that cannot be encoded are counted when the full state is built.
    const pairs = entries.flatMap((entry) => this.savedPair(entry, () => {}, true) ?? [])
    return entries[0] && encodeRemembered(entries[0].type.codecId, pairs)
  }

  /**
   * Remembers the entries that a peer remembers, in place of those from a snapshot. Entries that came from a server or
   * from another peer are kept instead, because the two sets may be of different clusters.
   */
  inherit(pairs: readonly KvPair[], sender: string, merge: (batch: readonly RemotePair[]) => void): void {
    const known = pairs.filter(({ codecId }) => this.#replica.types.get(codecId)?.type.without)
    if (known.length === 0 || (this.isShared && !this.#mayBeFromDisk)) return
    this.contactLost()
    this.beginRenewal(sender)
    merge(known.map((pair) => ({ pair, channel: 'full-state', source: 'repair', member: sender })))
    for (const { key } of known) {
      const entry = this.#tracked(key)
      if (entry) this.#originsOf(key).addActive(entry.type.names(entry.state))
    }
    this.stateMerged()
    this.contactLost()
  }

  /** Whether a server's state has an entry besides those that hearsay has sent to it. */
  hasServerEntry(state: Uint8Array): boolean {
    const reader = new FullStateReader(state, MAX_STATE_PAIRS)
    for (let pair = reader.next(); pair; pair = reader.next()) {
      const [type, entry] = [this.#replica.types.get(pair.codecId)?.type, this.#tracked(pair.key)]
      if (!type?.without) continue
      const own = new Set(entry?.type.names(this.#ownPart(entry)))
      try {
        if (type.names(type.decode(valueBytes(pair))).some((name) => !own.has(name))) return true
      } catch {
        // The merge reports a malformed value.
      }
    }
    return false
  }

  /**
   * Starts replacing the remembered entries with a server's state. The returned function reports whether this
   * replacement is still in progress.
   */
  beginRenewal(sender: string): () => boolean {
    const renewal = { sender, keys: new Set<string>() }
    this.#renewal ??= renewal
    return () => this.#renewal === renewal
  }

  /** Discards the remembered entries of the keys that the server lacks. A further call removes the emptied keys. */
  stateMerged(): void {
    for (const key of this.#emptied) {
      const entry = this.#replica.entry(key)
      if (entry && isEmpty(entry.type, entry.state)) this.#replica.remove(key)
    }
    this.#emptied.clear()
    if (!this.#renewal) return
    for (const key of [...this.#origins.keys()]) this.#discard(key, undefined)
    this.#trust()
  }

  /** Runs the merge of a received state, and records where its entries come from. */
  receive(input: RemotePair, { type, state }: Pick<Entry, 'type' | 'state'>, merge: () => Result): Result {
    const { pair, member, source } = input
    const { key } = pair
    const before = this.#tracked(key)
    if (before && before.type !== type) return merge()
    // Discarding and merging in one step keeps readers from seeing an empty ring.
    if (this.#renewal && this.#renewal.sender === member && source === 'repair') this.#discard(key, state)
    const result = merge()
    const entry = this.#tracked(key)
    if (entry === undefined) return result
    const origins = this.#originsOf(key)
    const changed = result.change === undefined || entry.deleted ? [] : type.names(result.change)
    // A routed pair that is entirely new is an edit. Otherwise it repeats a whole value for `whenPropagated`.
    if (source === 'routed' && changed.length === type.names(state).length)
      origins.edited(entry, changed, before, this.#replica.wallNow)
    else if (source !== 'repair') origins.addActive(changed)
    if (pair.ownNames) origins.addOwn(entry, pair.ownNames)
    this.#mayBeFromDisk ||= !this.isShared && source === 'repair' && this.includes(key, changed)
    return result
  }

  /** Records a local edit. */
  edited(key: string, names: readonly string[], before: Entry | undefined): void {
    const entry = this.#tracked(key)
    if (entry === undefined) return
    if (!entry.deleted) this.#originsOf(key).edited(entry, names, before, this.#replica.wallNow)
    if (this.isRemembering && this.includes(key, names)) this.#edited.add(key)
  }

  /** Records the entry of a local lifecycler. */
  claim(key: string, name: string, claim?: PartitionClaim): void {
    const entry = this.#tracked(key)
    if (entry) this.#originsOf(key).claim(entry, name, claim)
  }

  /** Records the instance ids of servers. */
  noteServers(ids: ReadonlySet<string>): void {
    for (const key of this.#replica.entries.reserved.rings)
      this.#origins.get(key)?.noteServers(this.#replica.entry(key)!, ids)
  }

  /** Returns the names for `KvPair.ownNames`, if there are any. */
  ownNames(key: string): readonly string[] | undefined {
    const entry = this.#tracked(key)
    const names = entry && this.#originsOf(key).ownNames(entry)
    return names?.length ? names : undefined
  }

  /**
   * Returns the pair for a snapshot, with what is known about the writers of its entries. Unless `isWhole`, it lacks
   * the unmarked instances of other hearsay members.
   */
  savedPair(entry: Entry, onError: (cause: unknown) => void, isWhole = false): EncodedPair | undefined {
    const pair = entry.savedPair(onError)
    if (!this.isEnabled || !entry.type.without || !entry.isEncoded) return pair
    const { key, type, state } = entry
    const origins = this.#originsOf(key)
    const [names, isForeign] = [type.names(state), origins.foreignIn(entry)]
    const ownNames = names.filter((name) => !isForeign(name) && type.originOf?.(state, name) !== 'hearsay')
    // A restore leaves out marked instances by itself, but could not tell whose the unmarked ones were.
    const ofPeers = isWhole ? [] : ownNames.filter((name) => !origins.isLocal(name))
    const lasting = type.withoutTransient?.(state, ofPeers) ?? state
    const value = lasting === state ? entry.value : type.encode(lasting)
    return encodePair({ ...pairOf(entry, value), ownNames, isShared: this.isShared && names.some(isForeign) })
  }

  /** Call after a saved pair is merged, with the names of the entries that it changed. */
  restored({ key, ownNames = [], isShared = false }: KvPair, changed: readonly string[]): void {
    const entry = this.#replica.entry(key)
    if (!entry?.type.without) return
    const origins = this.#originsOf(key)
    origins.addOwn(entry, ownNames)
    if (isShared) origins.addActive(changed)
    if (!changed.some(origins.foreignIn(entry))) return
    this.#mayBeFromDisk = true
    if (isShared || this.isShared) this.contactLost()
  }

  purged(key: string): void {
    this.#origins.delete(key)
    this.#edited.delete(key)
  }

  #trust(): void {
    this.#phase = 'current'
    this.#mayBeFromDisk = false
    this.#renewal = undefined
    this.#edited.clear()
  }

  /** Removes a key's remembered entries locally, without tombstones. `theirs` is the server's value, if it has one. */
  #discard(key: string, theirs: unknown): void {
    const [replica, { keys }] = [this.#replica, this.#renewal!]
    const entry = keys.has(key) ? undefined : this.#tracked(key)
    keys.add(key)
    if (entry === undefined) return
    const { type, state } = entry
    const kept = this.#ownPart(entry)
    if (kept === state) return
    const remaining = new Set([...type.names(theirs ?? type.empty()), ...type.names(kept)])
    if (this.#edited.has(key)) replica.effects.push({ kind: 'edit-discarded', key })
    else if (this.remembered(key).some((name) => !remaining.has(name)))
      replica.effects.push({ kind: 'remembered-discarded', key })
    if (entry.deleted) return replica.remove(key)
    if (remaining.size === 0) this.#emptied.add(key)
    replica.overwrite(entry, kept, type.replace(state, kept, replica.wallNow).change ?? kept)
  }

  #ownPart(entry: Entry): unknown {
    return entry.type.without?.(entry.state, this.#originsOf(entry.key).foreignIn(entry)) ?? entry.state
  }

  #foreignNames(key: string, part: 'state' | 'visible'): readonly string[] {
    const entry = this.#tracked(key)
    return entry?.type.names(entry[part]).filter(this.#originsOf(key).foreignIn(entry)) ?? []
  }

  /** Returns the entry of a key if it can have entries of other programs. */
  #tracked(key: string): Entry | undefined {
    const entry = this.isEnabled ? this.#replica.entry(key) : undefined
    return entry?.type.without ? entry : undefined
  }

  #originsOf(key: string): EntryOrigins {
    return this.#origins.getOrInsertComputed(key, () => new EntryOrigins())
  }
}
