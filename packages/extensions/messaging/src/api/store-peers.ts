/** Lets the key-value store replicate over the connections of messaging. */
import type { Memberlist } from '@hearsay/membership'
import { type ProblemLogger, ThrottledLogger } from '@hearsay/runtime'
import type { MessagingCore } from '../calls/core.ts'
import type { ClockMonitor } from '../clocks/clock-monitor.ts'
import { MessagingError } from '../errors.ts'
import type { Replacements } from '../gaps/replacements.ts'
import type { WriteChannel } from '../sessions/write-order.ts'
import type { MessagingSystem } from '../system.ts'

/** Matches `KvPeers` of `@hearsay/kv`, on which this package does not depend. */
interface StorePeers {
  names(): readonly string[]
  send(member: string, payload: Uint8Array): Promise<void>
  connectionId(member: string): number | undefined
  onUnreachable(member: string, reason: string): void
}

/** Matches the type of this name in `@hearsay/kv`. */
export interface StoreConnections {
  readonly peers: StorePeers
  readonly clocks: ClockMonitor
  isReplaced(member: string): boolean
  channelOf(member: string): WriteChannel | undefined
}

interface StoreConnectionParts extends Pick<StoreConnections, 'clocks'> {
  readonly memberlist: Memberlist
  readonly messaging: MessagingCore
  readonly system: MessagingSystem
  readonly logger: ProblemLogger | undefined
  readonly replacements: Replacements
}

/** The connections of messaging, as the store uses them. The store itself selects its peers. */
export function storeConnections(parts: StoreConnectionParts): StoreConnections {
  const { memberlist, messaging, system, logger, clocks, replacements } = parts
  const log = new ThrottledLogger(system, logger)
  const peers: StorePeers = {
    names: () => memberlist.peerNames(),
    // With NOT_SUPPORTED, a store that outlives its messaging falls back to gossip and push/pull.
    send: (member, payload) =>
      messaging.isClosed
        ? Promise.reject(new MessagingError('NOT_SUPPORTED', 'messaging is closed'))
        : messaging.sendToStore(member, payload),
    connectionId: (member) => messaging.connectionId(member),
    onUnreachable: (member, reason) =>
      log.warn(member, 'cannot connect to a live member, so store changes will reach it late', {
        code: 'HEARSAY_STREAMS_BLOCKED',
        member,
        reason,
        advice: `allow TCP traffic to ${memberlist.member(member)?.address}, and from there to ${memberlist.address}`,
      }),
  }
  return {
    peers,
    clocks,
    isReplaced: (member) => replacements.isReplaced(member),
    channelOf: (member) => messaging.writeChannel(member),
  }
}
