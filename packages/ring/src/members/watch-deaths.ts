/** Connects rings to membership, so that a dead member's keys move before its heartbeat times out. */
import {
  advertises,
  assertOptions,
  type Checks,
  checkedLater,
  clustersMerged,
  flag,
  hasMethods,
  internal,
  loggerWith,
  mustWithoutValue,
  processWide,
  required,
} from '@hearsay/runtime/internal'
import { invalidOptions, RingError } from '../errors.ts'
import type { MemberSilences } from '../instances/heartbeat-pause.ts'
import { markOfMember } from '../instances/marks.ts'
import { ringDesc } from '../instances/merge-and-tombstones.ts'
import { RingDesc } from '../instances/ring-desc.ts'
import type { InstanceView } from '../lookup/instance-view.ts'
import type { DeathWatch } from '../lookup/ring-changes.ts'
import { type RingLogger, type RingStore, ringLoggerOf } from '../options/ring-options.ts'
import { nodeSystem, type RingSystem } from '../system.ts'
import { DeadMembers, type MemberEvent } from './dead-members.ts'
import { saveDurableEntries } from './durable-saves.ts'
import { LateHeartbeats } from './late-heartbeats.ts'
import { OwnInstances } from './own-instances.ts'
import { RingMerges } from './ring-merges.ts'

type Member = MemberEvent['member'] & { readonly status: keyof typeof eventOfStatus }
type StoreChange = { readonly key: string; readonly value: unknown; readonly deleted?: boolean }

/** The part of a `Memberlist` that {@link watchDeaths} uses. This package does not depend on membership. */
interface WatchedMemberlist {
  readonly name: string
  members(): readonly Member[]
  member(name: string): Member | undefined
  /** @internal Without it, a late heartbeat does not trigger a probe. */
  probeMembers?(names: readonly string[]): void
  /** @internal Without it, heartbeats never pause. */
  readonly probeIntervalMs?: number
  on(type: 'member', listener: (event: MemberEvent) => void): unknown
  off(type: 'member', listener: (event: MemberEvent) => void): unknown
}

/** The part of a `KvStore` that {@link watchDeaths} uses. */
type WatchedStore = RingStore & {
  readonly isAttached?: boolean | undefined
  keys(): readonly string[]
  get(key: string): unknown
  /** @internal `filter` only saves work, so a store may ignore it. */
  on(
    type: 'change',
    listener: (change: StoreChange) => void,
    filter: (change: { readonly type: { readonly codecId: string } }) => boolean,
  ): unknown
  on(type: 'change', listener: (change: StoreChange) => void): unknown
  off(type: 'change', listener: (change: StoreChange) => void): unknown
}

/** Options of {@link watchDeaths}. */
export interface WatchDeathsOptions {
  /** A `Memberlist` from `@hearsay/membership`, started or not. */
  readonly memberlist: WatchedMemberlist
  /** The `KvStore` that this memberlist replicates. */
  readonly store: WatchedStore
  /**
   * Whether to record in each local instance's entry which member runs it. Without this mark, other members infer the
   * member from names and addresses. Disable it for rings in etcd or Consul, whose readers may be in other clusters, or
   * to write only what dskit would. Default true.
   */
  readonly writesMarks?: boolean | undefined
  /** Receives warnings; `false` disables them. Default: process warnings, unless `system` is given. */
  readonly logger?: RingLogger | false | undefined
  /** Clocks and timers. Default: those of Node.js. */
  readonly system?: (Pick<RingSystem, 'now' | 'arm'> & { wallNow(): number }) | undefined
  /** @internal Set by `createNode`, whose store may be unreplicated on purpose. */
  readonly isPartOfNode?: boolean | undefined
}

/** The result of {@link watchDeaths}: a value for the `deaths` option of any number of rings. */
export interface MemberDeathWatch extends DeathWatch {
  /** Returns the name of the member that runs an instance, or the instance's id if that member is unknown. */
  memberOf(instance: InstanceView): string
  /** @internal Returns the name of the hearsay member that is known to run an instance. */
  hearsayMemberOf(instance: InstanceView): string | undefined
  /** Stops watching. Call it after closing the rings. */
  close(): void
  /** @internal Closes without a write, because the member is stopping. */
  stop(): void
}

const checks: Checks<WatchDeathsOptions> = {
  memberlist: required(
    mustWithoutValue('a Memberlist', (value) => hasMethods(value, 'members', 'member', 'on', 'off')),
  ),
  store: required(mustWithoutValue('a KvStore', (value) => hasMethods(value, 'keys', 'get', 'update', 'on', 'off'))),
  writesMarks: flag,
  isPartOfNode: internal(flag),
  logger: loggerWith('warn'),
  system: checkedLater,
}

const isLive = ({ status }: Member): boolean => status === 'alive' || status === 'suspect'

const eventOfStatus = { alive: 'join', suspect: 'suspect', dead: 'fail', left: 'leave' } as const

/**
 * Memberlists that `watchDeaths` is watching. A second watch would flag the first one's instances as left over from a
 * dead process.
 */
const watched = new WeakSet<object>()

const silencesByStore = processWide('ring.silences', () => new WeakMap<object, MemberSilences>())

/** Returns the silences of a store's cluster, so that a ring without `deaths` can date paused heartbeats too. */
export const silencesFor = (store: RingStore): MemberSilences | undefined => silencesByStore.get(store)

/** Only with a timeout of this many probe intervals is a crashed member suspected within a heartbeat period. */
const MIN_PROBES_PER_TIMEOUT = 60

const needsHeartbeats = (member: MemberEvent['member']): boolean => !advertises(member, 'impliesHeartbeats')

/**
 * Follows a memberlist, so that rings skip an instance as soon as its member is declared dead or leaves. Create one
 * watch for each memberlist, and pass it to every ring as `deaths`. Throws {@link RingError} OPTION_INVALID.
 */
export function watchDeaths(options: WatchDeathsOptions): MemberDeathWatch {
  assertOptions(options, checks, invalidOptions())
  const { memberlist, store, writesMarks = true } = options
  if (watched.has(memberlist))
    throw new RingError(
      'OPTION_INVALID',
      `memberlist: ${memberlist.name} is already watched. Call watchDeaths() once, and pass its result to every ring as deaths. Or create one MemberRings instead.`,
    )
  const system = (options.system ?? nodeSystem) as RingSystem
  const logger = ringLoggerOf(options)
  const dead = new DeadMembers(system)
  // Hashed again only after an event of the local member, since every change of a ring needs it.
  let ownMark: number | undefined
  const own = new OwnInstances(store, system, () => {
    const self = writesMarks && ownMark === undefined ? memberlist.member(memberlist.name) : undefined
    if (self) ownMark = markOfMember(self)
    return ownMark
  })
  const probe = memberlist.probeMembers?.bind(memberlist)
  const late = probe && new LateHeartbeats(memberlist.name, dead, probe, system)
  const merges = new RingMerges({
    name: memberlist.name,
    system,
    warnOfMerge: (message, fields) => logger.warn(message, { ...fields, ...clustersMerged }),
  })
  // A memberlist attaches its delegates before its first event. Rings in external stores and a node's rings skip this
  // check.
  let shouldCheckStore = writesMarks && !options.isPartOfNode
  let isUnreplicated = false
  const readerWatchers = new Set<() => void>()
  const onMember = (event: MemberEvent): void => {
    if (shouldCheckStore) isUnreplicated = store.isAttached === false
    shouldCheckStore = false
    if (event.member.name === memberlist.name) ownMark = undefined
    merges.memberChanged(event)
    dead.memberChanged(event)
    late?.memberChanged(event)
    if (event.member.name === memberlist.name) own.resume()
    if ((event.type === 'join' || event.type === 'update') && needsHeartbeats(event.member))
      for (const watcher of readerWatchers) watcher()
  }
  const ringWatchers = new Set<(key: string) => void>()
  const onChange = ({ key, value, deleted }: StoreChange): void => {
    const ring = value instanceof RingDesc && !deleted ? value : undefined
    merges.storeChanged(key, ring)
    late?.storeChanged(key, ring)
    if (writesMarks) own.storeChanged(key, ring)
    if (!(value instanceof RingDesc)) return
    for (const watcher of ringWatchers) watcher(key)
  }
  // An instance whose member is unknown counts as dead, so the existing members and rings are replayed first.
  for (const member of memberlist.members()) onMember({ type: eventOfStatus[member.status], member })
  // Listing all keys would make the store keep them sorted from then on.
  for (const key of store.ringKeys?.() ?? store.keys())
    if (!store.entry?.(key)?.deleted) onChange({ key, value: store.get(key) })
  memberlist.on('member', onMember)
  store.on('change', onChange, ({ type }) => type.codecId === ringDesc.codecId)
  const stopSaving = saveDurableEntries(store)
  watched.add(memberlist)
  silencesByStore.set(store, dead)
  let isClosed = false
  const stop = (): void => {
    if (isClosed) return
    isClosed = true
    watched.delete(memberlist)
    silencesByStore.delete(store)
    memberlist.off('member', onMember)
    store.off('change', onChange)
    stopSaving()
    for (const part of [dead, own, merges, late]) part?.close()
  }
  return {
    get version() {
      return dead.version
    },
    isDead: (instance) => dead.isDead(instance),
    watch: (listener) => dead.watch(listener),
    marks: {
      isAlive: (mark) => dead.isAlive(mark),
      isHearsayMember: (id, address) => dead.isHearsayMember(id, address),
      claim: (key, id) => own.claim(key, id),
      cluster: {
        writesMarks,
        member: (name) => dead.member(name),
        isRunElsewhere: (id, address, memberMark) => dead.isRunByOther(memberlist.name, { id, address, memberMark }),
        sharesAddress: () => dead.sharesAddress(memberlist.name),
        allowsPause: (timeoutMs) =>
          timeoutMs >= MIN_PROBES_PER_TIMEOUT * (memberlist.probeIntervalMs ?? Number.NaN) &&
          !memberlist.members().some((each) => isLive(each) && needsHeartbeats(each)),
        watchReaders(listener) {
          readerWatchers.add(listener)
          return () => readerWatchers.delete(listener)
        },
        watch(key, listener) {
          const onRing = (changedKey: string): void => {
            if (changedKey === key) listener(true)
          }
          ringWatchers.add(onRing)
          const unwatchDeaths = dead.watch(() => listener(false))
          return () => {
            ringWatchers.delete(onRing)
            unwatchDeaths()
          }
        },
      },
    },
    assertReplicated() {
      if (isUnreplicated)
        throw new RingError(
          'OPTION_INVALID',
          'store: is not replicated, so this member would own every key of its rings. Call replicate(store, { memberlist }) before memberlist.start().',
        )
    },
    memberOf: (instance) => dead.memberOf(instance),
    hearsayMemberOf: (instance) => dead.hearsayMemberOf(instance),
    stop,
    close() {
      // The member stays alive, so the entries of closed rings would stay healthy for as long as they name it.
      if (!isClosed) own.flush()
      stop()
    },
  }
}
