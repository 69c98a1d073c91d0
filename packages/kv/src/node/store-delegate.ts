/** Attaches a store to a memberlist whose user messages it may share with the application. */
import type { KvDelegate, KvPeers } from '../contract/delegate.ts'
import { isStorePair } from './shared-channel.ts'

/**
 * Wraps a store's delegate to add the direct connections in `peers`. If `isShared` is true, the application also sends
 * user messages, and the store ignores every message that is not a key-value pair.
 */
export function storeDelegate(
  delegate: Required<KvDelegate>,
  peers: KvPeers,
  isShared: boolean,
  isGossipOnly = false,
): Required<KvDelegate> {
  return {
    ...delegate,
    attach: (host) => delegate.attach({ ...host, peers, isGossipOnly }),
    onMessage: (payload, source) => {
      if (!isShared || isStorePair(payload)) delegate.onMessage(payload, source)
    },
  }
}
