/** The key-value store of a node. */
import { type KvDelegate, type KvPeers, KvStore } from '@hearsay/kv'
import { isStorePair } from '@hearsay/kv/internal'
import type { Memberlist } from '@hearsay/membership'
import { MAX_BURST_BYTES } from '@hearsay/membership/internal'
import type { Messaging } from '@hearsay/messaging'
import { partitionRingDesc, propagationDelayTracker, replicaDesc, ringDesc } from '@hearsay/ring'
import { nodeClock, ThrottledLogger } from '@hearsay/runtime'
import { pick } from '@hearsay/runtime/internal'
import { MAX_FRAME_BYTES } from '@hearsay/wire'
import { type Settings, withUnixTime } from './options.ts'

/** Left for the members in an encrypted state, of which each has about 150 bytes. */
const MEMBERS_BYTES = 1024 * 1024

/** `packetBytes`: what a packet holds. `maySend` says whether values of a codec are sent to others. */
export function createStore(
  settings: Settings,
  bootId: string,
  packetBytes: number,
  maySend: (codecId: string) => boolean,
): KvStore {
  const { name, logger, values = [] } = settings
  return new KvStore({
    types: [
      ...[ringDesc, partitionRingDesc, replicaDesc],
      ...(settings.propagationDelayTracker ? [propagationDelayTracker] : []),
      ...values,
    ],
    // Members refuse larger messages on encrypted streams. Each member has an entry in the same message.
    ...(settings.encryptionKeys?.length ? { maxStateBytes: MAX_FRAME_BYTES - MEMBERS_BYTES } : {}),
    // A counter counts by writer, so that a restarted node needs another one.
    writer: `${name}/${bootId}`,
    maySend,
    system: withUnixTime(settings),
    logger,
    // So each round of gossip is full, and a new change waits for no other.
    maxGossipedBytes: Math.max(packetBytes, MAX_BURST_BYTES),
    ...pick(
      settings,
      'leftIngestersTimeoutMs',
      'obsoleteEntriesTimeoutMs',
      'notifyIntervalMs',
      'inboxPairsPerKey',
      'watchPrefixBufferSize',
      'messageHistoryBytes',
    ),
  })
}

/** The connections of messaging, as the store uses them. The store itself selects its peers. */
export function storePeers(memberlist: Memberlist, messaging: Messaging, { logger, system }: Settings): KvPeers {
  const log = new ThrottledLogger(system ?? nodeClock, logger)
  return {
    names: () =>
      memberlist
        .members()
        .filter(({ isSelf, status }) => !isSelf && (status === 'alive' || status === 'suspect'))
        .map(({ name }) => name),
    send: (member, payload) => messaging.sendToStore(member, payload),
    onUnreachable: (member, reason) =>
      log.warn(member, 'a member is alive, but cannot be connected, so that changes of the store reach it late', {
        code: 'HEARSAY_STREAMS_BLOCKED',
        member,
        reason,
        advice: `let TCP through to ${memberlist.member(member)?.address}, and from there to ${memberlist.address}`,
      }),
  }
}

/**
 * The store as a delegate. `isShared`: the application sends messages, too, and what is no pair is one of them. `peers`: the stores that can be told
 * things directly.
 */
export function storeDelegate(delegate: Required<KvDelegate>, peers: KvPeers, isShared: boolean): Required<KvDelegate> {
  return {
    ...delegate,
    attach: (host) => delegate.attach({ ...host, peers }),
    onMessage: (payload, source) => {
      if (!isShared || isStorePair(payload)) delegate.onMessage(payload, source)
    },
  }
}
