/** Checks of the invariants that the stateful classes state beside their fields, by recounting what they track. */
import { deepStrictEqual as equal, ok } from 'node:assert'
import { MAX_COMPARED_PEERS } from '@hearsay/runtime/internal'
import { fieldsOf } from '../../../tests/kit/private-fields.ts'
import { MAX_DISAGREEMENTS } from '../src/anti-entropy/anti-entropy.ts'
import { MAX_UNAPPLIED_KEYS } from '../src/anti-entropy/unapplied-pairs.ts'
import { MAX_ACK_TIMEOUT_MS } from '../src/connections/ack-timeout.ts'
import { FIRST_SYNC_ID } from '../src/connections/messages.ts'
import { MAX_IN_FLIGHT_BYTES, MAX_QUEUED_BYTES } from '../src/connections/peer-link.ts'
import { BURST_EXCHANGES } from '../src/dskit/type-filter.ts'
import { MAX_WAITING_CHANGE_BYTES } from '../src/gossip/backlog.ts'
import { decodePair, encodePair, LENGTH_BYTES } from '../src/replica/codec.ts'
import { MAX_DECODED_KEYS } from '../src/replica/decoded-states.ts'
import { BUCKETS, bucketOf, digestOf, placeOf } from '../src/replica/digests.ts'
import { type Entry, pairOf } from '../src/replica/entry.ts'
import { reserveOf } from '../src/replica/reserves.ts'
import { MAX_UNDECLARED_BYTES } from '../src/replica/unmerged-pairs.ts'
import { MAX_MISSING_MEMBERS } from '../src/sync/departures.ts'
import { MAX_FRAGMENT_BYTES, MAX_WRITES_MESSAGE_BYTES } from '../src/sync/messages.ts'
import { MAX_CONFIRMED_KEYS, MAX_WAITING_COMPARISONS } from '../src/sync/sync.ts'
import { MAX_LOGGED_BYTES, MAX_TRACKED_MEMBERS } from '../src/sync/write-log.ts'
import { MAX_RECENT_BYTES } from '../src/tree/recent-changes.ts'
import { addDigests } from '../src/values/common.ts'

// biome-ignore lint/suspicious/noExplicitAny: private fields have no types outside their class
type Untyped = any
type Items = Iterable<Untyped>
type Check = (fields: Untyped, self: Untyped) => void

const fields = (object: object): Untyped => fieldsOf(object)
const list = (items: Items): Untyped[] => [...items]
const sum = (items: Items, sizeOf: (item: Untyped) => number): number =>
  list(items).reduce((total, item) => total + sizeOf(item), 0)
const sameSet = (actual: Items, expected: Items): void => equal(list(actual).sort(), list(expected).sort())
const subset = (items: Items, set: { has(item: Untyped): boolean }): void =>
  equal(
    list(items).filter((item) => !set.has(item)),
    [],
  )
const disjoint = (items: Items, set: { has(item: Untyped): boolean }): void =>
  equal(
    list(items).filter((item) => set.has(item)),
    [],
  )
const ascending = (items: Untyped[]): void => ok(items.every((item, index) => index === 0 || items[index - 1] < item))
const neverDescending = (items: number[]): void =>
  equal(
    items,
    items.toSorted((a, b) => a - b),
  )
const distinct = (items: Untyped[]): void => equal(list(new Set(items)), items)
const payloadBytes = ({ payload }: Untyped): number => payload.length

/** The items of a `Fifo`, oldest first. */
function itemsOf(fifo: Untyped): Untyped[] {
  const items = Array.from({ length: fifo?.length ?? 0 }, () => fifo.shift())
  for (const item of items) fifo.push(item)
  return items
}

const trueBytes = (entry: Entry): number =>
  LENGTH_BYTES + encodePair(pairOf(entry, entry.type.encode(entry.state))).length

/** By class name. */
export const checks: Readonly<Record<string, Check>> = {
  KvStore({ closing, writing }) {
    ok(!closing.signal.aborted || writing.signal.aborted)
  },
  Replica({ pendingChanges, entries, types }, { notifyAt }) {
    ok(pendingChanges.size === 0 || notifyAt !== undefined)
    for (const { type } of entries.byKey.values()) ok(types.has(type.codecId))
  },
  EntryTable(table, { purgeAt }) {
    const { byKey, unencoded, reserved, deletedKeys } = table
    const entries: Entry[] = list(byKey.values())
    equal(
      table.totalBytes,
      sum(entries, ({ sentBytes }) => sentBytes),
    )
    for (const entry of entries) {
      if (entry.sentBytes === 0) continue
      const sizes = `${entry.key} of ${entry.type.codecId} counts ${entry.sentBytes} of ${trueBytes(entry)} bytes`
      ok(unencoded.has(entry.key) ? entry.sentBytes >= trueBytes(entry) : entry.sentBytes === trueBytes(entry), sizes)
    }
    for (const reserve of ['rings', 'published']) {
      const keys = entries.filter(({ key, type }) => reserveOf(key, type.codecId) === reserve).map(({ key }) => key)
      sameSet(reserved[reserve], keys)
    }
    const [due, evictable] = [fields(table.due).byKey, fields(table.evictable).byKey]
    for (const keys of [unencoded, table.tombstones, due, evictable, table.purgeableKeys]) subset(keys.keys(), byKey)
    disjoint(due.keys(), evictable)
    for (const key of evictable.keys()) ok(byKey.get(key).isExpired)
    for (const { key, expiresAt } of entries) ok(expiresAt === undefined || due.has(key) || evictable.has(key))
    ok(table.purgeableKeys.size === 0 || purgeAt !== undefined)
    sameSet(
      deletedKeys,
      entries.filter(({ deleted, deletedAt }) => deleted || deletedAt > 0).map(({ key }) => key),
    )

    const { sums, pending } = fields(table.digests)
    const recounted = new Map(list(sums.keys()).map((codecId) => [codecId, new Float64Array(BUCKETS)]))
    for (const { key, type, digest } of entries.filter(({ pendingIndex }) => pendingIndex < 0)) {
      const [buckets, bucket] = [recounted.get(type.codecId)!, bucketOf(placeOf(key))]
      buckets[bucket] = addDigests(buckets[bucket]!, digest!)
    }
    equal(sums, recounted)
    equal(pending.length, entries.filter(({ pendingIndex }) => pendingIndex >= 0).length)
  },
  BucketDigests({ pending }) {
    for (const [index, { pendingIndex }] of pending.entries()) equal(pendingIndex, index)
  },
  DueKeys({ heap, byKey }) {
    equal(heap.size, byKey.size)
  },
  KeyIndex({ byKey, includes, sorted, unvisited }) {
    const included = new Set(list(byKey.keys()).filter((key) => includes(byKey.get(key))))
    if (unvisited) subset(sorted.find(''), included)
    else if (sorted) sameSet(sorted.find(''), included)
  },
  PrefixIndex({ chunks }) {
    ok(chunks.every(({ length }: string[]) => length > 0 && length < 256))
    ascending(chunks.flat())
  },
  DecodedStates({ recent, readKeys, readOrder }) {
    equal(itemsOf(readOrder), list(readKeys))
    ok(readKeys.size <= MAX_DECODED_KEYS && recent.length <= 128)
  },
  PendingChanges({ keys, notes }) {
    equal(itemsOf(keys), list(notes.keys()))
  },
  DeletionLog({ buckets, size, maxSize, filter, horizonMs, latestMs }, log) {
    equal(log.encode().length, log.sizeBytes)
    ok(size <= maxSize && size <= filter.length)
    for (const [index, { bytes, length, digest }] of buckets) {
      const records = Array.from({ length: length / 26 }, (_, at) => bytes.subarray(26 * at, 26 * (at + 1)))
      ok(length > 0 && (digest === undefined || digest === digestOf(bytes.subarray(0, length))))
      ascending(records.map((record) => record.readBigUInt64BE(0)))
      for (const record of records) {
        const [place, atMs] = [record.readUInt32BE(8), record.readUIntBE(20, 6)]
        ok(record[0] === index && atMs > horizonMs && atMs <= latestMs)
        ok(filter[(place >>> 3) % filter.length] & (1 << (place & 7)))
      }
    }
  },
  Deletions({ deletedAt, trimAtSize }) {
    ok(deletedAt.size < trimAtSize && trimAtSize <= 65_536)
  },
  UndeclaredPairs({ byKey, bytes }) {
    equal(
      bytes,
      sum(byKey.values(), ({ key, codecId, value }) => 2 * (key.length + codecId.length) + value.length + 128),
    )
    ok(bytes <= MAX_UNDECLARED_BYTES)
  },
  SnapshotPairs({ hints }, { useAt }) {
    equal(useAt !== undefined, hints.size > 0)
    for (const [key, pairs] of hints) ok(pairs.length > 0 && pairs.every((pair: Untyped) => pair.key === key))
  },
  StoreClock({ latestMs, times, now }) {
    ok(now === undefined || latestMs >= times.orderNow)
  },
  KvMachine({ staleData, applyLogAt }) {
    ok(staleData.pending.size === 0 || applyLogAt !== undefined)
  },
  LocalWriter({ name, nameSinceSetBack, setBackCount }) {
    equal(nameSinceSetBack === name, setBackCount === 0)
  },
  Entry({ isPacked, pair, visible, deleted, state, sizeBytes, fallback }, entry) {
    ok(isPacked ? pair !== undefined && visible === undefined && !deleted : state !== undefined)
    if (pair !== undefined) equal([sizeBytes, fallback], [decodePair(entry.pair)!.value.length, undefined])
  },
  Restorer({ replica, unmerged, usedHints, abridged, unchecked, takenAtMs, earliestPeerStartMs }) {
    const { now, retentionMs, types } = replica
    if (takenAtMs === Number.NEGATIVE_INFINITY) equal(unmerged.all.length + usedHints.size + abridged.size, 0)
    for (const { codecId } of unmerged.hints) ok(types.get(codecId)?.logs !== 'parts')
    for (const { until } of [...usedHints.values(), ...abridged.values()]) ok(until <= now + retentionMs)
    ok(unchecked === undefined || earliestPeerStartMs + retentionMs >= unchecked.atMs)
  },
  ForeignEntries({ replica, origins, edited, renewal, phase, lossCount, mayBeFromDisk }) {
    subset(origins.keys(), replica.entries.byKey)
    subset(edited, origins)
    ok(phase === 'remembered' ? lossCount > 0 : renewal === undefined && edited.size === 0)
    ok(phase !== 'current' || !mayBeFromDisk)
  },
  EntryOrigins({ own, local, hasLocalInstance, hasForeignOwners }) {
    subset(local, own)
    ok(hasLocalInstance || (local.size === 0 && hasForeignOwners === undefined))
  },

  PairQueue({ turns, byKey, held, size, bytes, maxBytes }) {
    const waiting = list(byKey.values()).flatMap(itemsOf)
    equal(size, byKey.size + waiting.length)
    const keys = itemsOf(turns).map(({ pair }) => pair.key)
    // Between merges, the only pairs that are dequeued and not released are the held ones.
    sameSet([...keys, ...held], byKey.keys())
    const queuedBytes = sum(
      [...itemsOf(turns), ...waiting],
      ({ pair, message }) => (message ?? pair.value).length + 2 * pair.key.length + 64,
    )
    ok(held.size === 0 ? bytes === queuedBytes : bytes > queuedBytes)
    ok(bytes <= maxBytes)
  },
  Receiver({
    states,
    stateBytes,
    pairs,
    recent,
    recentOrder,
    queuedChanges,
    awaited,
    arrivals,
    isScheduled,
    isClosed,
  }) {
    equal(
      stateBytes,
      sum(itemsOf(states), ({ sizeBytes }) => sizeBytes),
    )
    equal(itemsOf(recentOrder), list(recent))
    ok(recent.size <= 4096 && queuedChanges.size <= pairs.size)
    if (isClosed) return
    const waitingCount = pairs.size + states.length
    equal(
      sum([...itemsOf(awaited), arrivals], (group) => group.waitingCount),
      waitingCount,
    )
    ok(waitingCount === 0 || isScheduled)
  },
  WatcherIndex({ all, byLength }) {
    const groups = list(byLength.values()).flatMap((byName) => list(byName.values()))
    ok([...byLength.values(), ...groups].every(({ size }) => size > 0))
    equal(
      all.size,
      sum(groups, ({ size }) => size),
    )
  },
  Subscribers({ filters, listeners }) {
    subset(filters.keys(), new Set(listeners.listeners('change')))
  },
  MessageHistory({ sent, received, maxBytes }) {
    for (const { messages, bytes } of [sent, received]) {
      equal(
        bytes,
        sum(messages, ({ sizeBytes }) => sizeBytes),
      )
      ok(bytes <= maxBytes)
      ascending(messages.map(({ id }: Untyped) => id))
    }
  },
  DskitServers({ options, known }) {
    ok(known.size === 0 || options.machine.foreignEntries.isShared)
  },
  EncodeAhead({ steps, disarm, isClosed }) {
    ok(steps === undefined || (disarm === undefined && !isClosed))
  },
  PeerClocks({ peers }) {
    ok(peers.size <= MAX_COMPARED_PEERS)
    neverDescending(list(peers.values()).map(({ at }) => at))
  },
  Counters(counters) {
    const { casSuccesses, casAttempts, broadcasts, outcomes } = counters
    const counts = [
      ...Object.values(counters).filter((each) => typeof each === 'number'),
      ...Object.values(broadcasts),
      ...Object.values<Map<string, number>>(outcomes).flatMap((byOutcome) => list(byOutcome.values())),
    ]
    ok(counts.every((count) => Number.isInteger(count) && count >= 0))
    ok(casSuccesses <= casAttempts)
  },
  Histogram({ buckets, count }) {
    neverDescending([0, ...buckets, count])
  },
  RequestTimes({ histograms }) {
    distinct(list(histograms).map(({ operation, statusCode }) => `${operation} ${statusCode}`))
    for (const { histogram } of histograms) ok(histogram.counts.count > 0)
  },

  Backlog({ byName, bytes, newBytes, generation }) {
    const waiting = list(fields(byName).entries.values()).map(({ value }) => value)
    const sizeOf = ({ item }: Untyped): number => item.payload.length
    const isNew = (each: Untyped): boolean => each.item.class === 'local' && each.generation === generation
    equal([bytes, newBytes], [sum(waiting, sizeOf), sum(waiting.filter(isNew), sizeOf)])
    ok(bytes <= MAX_WAITING_CHANGE_BYTES || waiting.length === 1)
  },
  SentChanges({ queued, queuedBytes, gossipedBytes, backlog, whenFlushed }, sent) {
    const { byName, bytes } = fields(backlog)
    const gossipedCount = queued.local + queued.relayed - byName.size
    ok(queued.local >= 0 && queued.relayed >= 0 && gossipedCount >= 0)
    ok(gossipedCount === 0 ? gossipedBytes === 0 && queuedBytes === bytes : gossipedBytes <= queuedBytes - bytes)
    ok(byName.size === 0 || sent.isSaturated)
    ok(whenFlushed.length === 0 || queued.local > 0)
  },
  FullStateFallback({ members, disarm }) {
    distinct(members)
    ok(members.length === 0 || disarm !== undefined)
  },
  TypeFilter({ exchangesLeft, disarmBurst, host, disarmPeriodic }) {
    ok(exchangesLeft >= 0 && exchangesLeft <= (disarmBurst ? BURST_EXCHANGES : 0))
    ok(host === undefined || disarmPeriodic !== undefined)
  },

  DirectReplicator({ behind, links, repairs, isClosed }) {
    if (!isClosed) for (const member of behind) ok(links.find(member))
    ok(!isClosed || fields(repairs).repairs.size === 0)
  },
  Dissemination({ outgoing, lastOutgoing, batchedCount, inFlight, cancelFlush }) {
    equal(lastOutgoing, new Map(outgoing.map((each: Untyped) => [each.key, each])))
    ascending([...inFlight, batchedCount])
    ok(outgoing.length === 0 || cancelFlush !== undefined)
  },
  PeerLinks({ links, busy, overlay, unsupportedCount, isClosed }) {
    if (isClosed) return
    const all = list(links.values())
    subset(links.keys(), overlay)
    subset(overlay.peerNames(), links)
    const names = (some: Items): string[] => list(some).map(({ member }) => member)
    sameSet(names(busy), names(all.filter(({ isBusy }) => isBusy)))
    equal(unsupportedCount, all.filter(({ status }) => status === 'unsupported').length)
  },
  PeerLink({ queue, queuedBytes, inFlight, inFlightBytes }) {
    const sizeOf = ({ delivery }: Untyped): number => delivery.payload.length + 256
    equal([queuedBytes, inFlightBytes], [sum(itemsOf(queue), sizeOf), sum(inFlight, sizeOf)])
    ok(queuedBytes <= MAX_QUEUED_BYTES || queue.length === 1)
    ok(queue.length === 0 || inFlightBytes >= MAX_IN_FLIGHT_BYTES)
  },
  Overlay({ members, peers, self }) {
    ascending(members.map((name: string) => `${name < self ? 1 : 0}${name}`))
    ascending([-1, ...peers, members.length])
  },
  AntiEntropy({ names, disagreements, round, nextAt, attempts, postponed, requests }) {
    const members = new Set(names)
    subset(disagreements.keys(), members)
    ok(members.size === 0 || round !== undefined || nextAt !== undefined)
    ok(Math.max(attempts.size, postponed.size) <= MAX_DISAGREEMENTS && requests.size <= 4096)
  },
  RecentChanges({ indexed, unindexed, byDigest, bytes }) {
    equal(
      bytes,
      sum([...itemsOf(indexed), ...itemsOf(unindexed)], ({ sizeBytes }) => sizeBytes),
    )
    ok(bytes <= MAX_RECENT_BYTES)
    subset(byDigest.values(), new Set(itemsOf(indexed)))
    for (const [digest, { change }] of byDigest) equal(digest, digestOf(change.payload))
  },
  UnappliedPairs({ rejections, wanted, unanswered, expired }) {
    subset([...wanted.keys(), ...unanswered], rejections)
    disjoint(unanswered, wanted)
    ok(Math.max(rejections.size, expired.size) <= MAX_UNAPPLIED_KEYS)
  },
  Departures({ failed }) {
    ok(failed.size <= MAX_MISSING_MEMBERS)
    neverDescending(list(failed.values()).map(({ atMs }) => atMs))
  },
  WriteLog({ writes, start, bytes, count, latest, confirmed, progress }) {
    const kept = writes.slice(start)
    equal(bytes, sum(kept, payloadBytes) + 192 * kept.length + 32 * sum(kept, ({ names }) => names.length))
    ok(bytes <= MAX_LOGGED_BYTES && kept.length <= count && 2 * start <= writes.length)
    ok([...latest.values(), ...list(progress.values()).map((each) => each.count)].every((number) => number <= count))
    subset(confirmed, latest)
    ok(progress.size <= MAX_TRACKED_MEMBERS)
  },
  Propagations({ waits, disarm }) {
    ok(waits.size === 0 || disarm !== undefined)
  },
  Sync({ confirmations, waitingCount }) {
    ok(confirmations.size <= MAX_CONFIRMED_KEYS && list(confirmations.values()).every(({ disarm }) => disarm))
    ok(waitingCount >= 0 && waitingCount <= MAX_WAITING_COMPARISONS)
  },
  AckTimeout({ peakRttMs }) {
    ok(peakRttMs >= 0 && peakRttMs <= MAX_ACK_TIMEOUT_MS / 2)
  },
  BroadcastTree({ lastReceipt }) {
    ok(lastReceipt >= 0 && lastReceipt < FIRST_SYNC_ID)
  },
  Alarm({ at, disarm }) {
    ok(at === Number.POSITIVE_INFINITY || disarm !== undefined)
  },
  Channel({ sentCount, store, received, isAnswering }) {
    ok(sentCount <= store.count())
    ok(received === undefined || isAnswering)
  },
  Fragments({ parts, sizeBytes }) {
    if (parts === undefined) return
    equal(sizeBytes, parts.length * MAX_FRAGMENT_BYTES)
    ok(sizeBytes <= MAX_WRITES_MESSAGE_BYTES && list(parts).every(({ length }) => length <= MAX_FRAGMENT_BYTES))
  },

  ExpectedMembers({ isHearsayByPeer, hasHadPeer, probed, memberlist }) {
    ok(!isHearsayByPeer.has(memberlist.name) && (hasHadPeer || isHearsayByPeer.size === 0))
    ok(probed.size <= MAX_MISSING_MEMBERS)
  },
  PublishedState({ node, store, own, goneSince, isSweeping, repairing, streams, closing, stopWatchingClock }) {
    ok(goneSince.size === 0 || isSweeping)
    if (closing.signal.aborted) return equal(streams.all.size, 0)
    ok(own.size === 0 || stopWatchingClock !== undefined)
    for (const key of own.keys()) ok(repairing.has(key) || store.get(key)?.get(node.name)?.boot === node.bootId)
  },
  MultiClient({ primary, options, switching, mirrorWrites, mirrorWriteErrors }) {
    ok(Object.hasOwn(options.stores, primary) && !switching.signal.aborted)
    ok(mirrorWriteErrors <= mirrorWrites)
  },

  ChunkedMap({ size, index, root, shift, slotCount }) {
    const slotsIn = (node: Untyped, bits: number, first: number): number[] => {
      const items = list(node.items.entries()).filter(([, item]) => item !== undefined)
      for (const time of ['earliestExpiryMs', 'oldestTombstoneMs'])
        equal(node[time], Math.min(...items.map(([, item]) => item[time] ?? Number.POSITIVE_INFINITY)))
      return items.flatMap(([place, item]) =>
        bits === 0 ? first + place : slotsIn(item, bits - 5, first + (place << bits)),
      )
    }
    const slots = slotsIn(root, shift, 0)
    equal(size, slots.length)
    ok(slots.every((slot) => slot < slotCount && index.slots.get(index.names[slot]) === slot))
    ok(slotCount <= 64 || size >= slotCount / 2)
  },
  SortedSlots({ keys, slots }) {
    sameSet(slots, keys.keys())
    ascending(list(slots).map((slot) => keys[slot]))
  },
  PartMap({ parts, visibleCount, tombstoneCount, itemCount, earliestWriteMs, latestWriteMs, ...times }) {
    const all = list(parts.entries()).map(([, part]) => part)
    const least = (name: string): number => Math.min(...all.map((part) => part[name]))
    equal(
      [parts.size, visibleCount, tombstoneCount, itemCount],
      [
        all.length,
        all.filter(({ isVisible }) => isVisible).length,
        sum(all, (part) => part.tombstoneCount),
        sum(all, (part) => part.itemCount),
      ],
    )
    equal([times.oldestTombstoneMs, times.earliestExpiryMs], [least('oldestTombstoneMs'), least('earliestExpiryMs')])
    ok(earliestWriteMs <= least('earliestWriteMs') && all.every((part) => part.latestWriteMs <= latestWriteMs))
  },
  CountTable({ live, tombstones, sum: total }) {
    const rows = list(live.entries())
    equal(total, BigInt(sum(rows, ([, { count }]) => count.added - count.subtracted)))
    for (const [name] of rows) equal(tombstones.get(name), undefined)
  },
}

/** Classes without a check of their own, through which the others are reached. */
const containers = new Set(['StoreReplication', 'ClusterLink', 'StaleData', 'Counter', 'WriteTurns'])

/** The stateful objects that a class keeps in a collection, by class name. */
const collected: Readonly<Record<string, (fields: Untyped) => Items>> = {
  PeerLinks: ({ links }) => links.values(),
  EntryTable: ({ byKey }) => list(byKey.values()).flatMap((entry) => [entry, entry.state]),
  ForeignEntries: ({ origins }) => origins.values(),
  RequestTimes: ({ histograms }) => list(histograms).map(({ histogram }) => histogram),
  ChunkedMap: ({ index }) => [index.sorted],
}

const nameOf = ({ constructor: { name } }: object): string => (/^(LastWriterMap|OrSet)$/.test(name) ? 'PartMap' : name)

/** Checks an object and the stateful objects that it owns. Adds the names of the checked classes to `checked`. */
export function checkInvariants(root: object, checked = new Set<string>()): void {
  const found = new Set([root])
  for (const object of found) {
    const name = nameOf(object)
    const own = fields(object)
    try {
      checks[name]?.(own, object)
    } catch (error) {
      throw new Error(`${name}: ${(error as Error).message}`, { cause: error })
    }
    checked.add(name)
    const owned: unknown[] = Object.values(own)
    owned.push(...Object.getOwnPropertySymbols(object).map((symbol) => Reflect.get(object, symbol)))
    owned.push(...(collected[name]?.(own) ?? []))
    for (const each of owned)
      if (each instanceof Object && (Object.hasOwn(checks, nameOf(each)) || containers.has(nameOf(each))))
        found.add(each)
  }
}
