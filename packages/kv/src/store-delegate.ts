/** Attaches a store to a memberlist whose user messages it may share with the application. */
import type { KvDelegate, KvPeers } from './delegate.ts'
import { isStorePair } from './shared-channel.ts'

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
