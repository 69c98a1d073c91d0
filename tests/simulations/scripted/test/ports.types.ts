// Goal: packages that do not import each other agree on the interfaces between them.
// Method: `npm run typecheck` compiles this file. A cast or an optional member would otherwise hide a rename.

import type { AdminNode, AdminNodeMetrics, MessagingCounters } from '@hearsay/admin/src/admin-node.ts'
import type { KvStore } from '@hearsay/kv'
import type { StoreConnections, StoreMessaging } from '@hearsay/kv/src/member/messaging-port.ts'
import type { KvDelegate, KvHost, KvPeers } from '@hearsay/kv/src/types/delegate.ts'
import type { Delegate, DelegateHost, Memberlist } from '@hearsay/membership'
import type { Messaging } from '@hearsay/messaging'
import type { MessagingHost } from '@hearsay/messaging/src/sessions/host.ts'
import type { HearsayNode } from '@hearsay/node'
import type { MemberRingsOptions, RingStore } from '@hearsay/ring'
import type { MultiRingStore } from '@hearsay/ring-stores'

/** Compiles if `Provider` is assignable to `Port`, and also declares each of its optional members. */
declare function provides<Port, Provider extends Port>(
  ...missing: keyof Port extends keyof Provider ? [] : [Exclude<keyof Port, keyof Provider>]
): void

provides<StoreMessaging, Messaging>()
provides<StoreConnections['clocks'], ReturnType<Messaging['connectStore']>['clocks']>()
provides<KvPeers, ReturnType<Messaging['connectStore']>['peers']>()
// `replicate` adds the omitted members.
provides<Omit<KvHost, 'peers' | 'isGossipOnly'>, DelegateHost>()
// Membership must know every hook of the store, except those that `replicate` calls itself.
type StoreHook = Exclude<keyof KvDelegate, 'onPeerMessage' | 'peersChanged'>
provides<Partial<Record<StoreHook, unknown>>, Delegate>()

provides<MessagingHost, Memberlist>()

provides<MemberRingsOptions['memberlist'], Memberlist>()
provides<NonNullable<MemberRingsOptions['messaging']>, Messaging>()
provides<Omit<MemberRingsOptions['store'], 'ringKeys'>, KvStore>()
provides<Omit<RingStore, 'shutdown' | 'files'>, MultiRingStore>()

type NodeMetrics = ReturnType<HearsayNode['metrics']>
provides<AdminNode, HearsayNode>()
provides<AdminNodeMetrics, NodeMetrics>()
provides<MessagingCounters, NonNullable<NodeMetrics['messaging']>>()
