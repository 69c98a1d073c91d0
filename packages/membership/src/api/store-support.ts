/** What `replicate` and `MemberRings` need from a memberlist, since their packages do not depend on this one. */
import type { ProblemLogger } from '@hearsay/runtime'
import { MAX_FRAME_BYTES } from '@hearsay/wire/internal'
import { MAX_BURST_BYTES } from '../dissemination/outbox.ts'
import type { MemberlistSettings } from '../options/options.ts'

/** Space reserved for the member list in an encrypted push/pull state. Each member takes about 150 bytes. */
const MEMBERS_BYTES = 1024 * 1024

export interface StoreSupport {
  readonly system: MemberlistSettings['system']
  /** Whether the application has set the `system` option. */
  readonly hasInjectedSystem: boolean
  /** Whether the member has a default name, which no later process has. */
  readonly hasRandomName: boolean
  readonly logger: ProblemLogger | undefined
  /** About what one gossip round can send. With a longer queue, a new change would wait behind a backlog. */
  readonly maxGossipedBytes: number
  /** Set if streams are encrypted, because members then reject a larger push/pull. */
  readonly maxStateBytes: number | undefined
  /** Whether the transport is dskit's, so that Go programs can share the store. */
  readonly isDskitTransport: boolean
  /** Whether the transport is that of a memory network. */
  readonly isInProcess: boolean
  /** What identifies the member's cluster. */
  readonly member: Pick<MemberlistSettings, 'label' | 'labelMode' | 'encryption' | 'isPartOfNode'>
}

export const storeSupport = ({
  system,
  hasInjectedSystem,
  hasRandomName,
  logger,
  transport,
  encryption,
  label,
  labelMode,
  isPartOfNode,
}: MemberlistSettings): StoreSupport => ({
  system,
  hasInjectedSystem,
  hasRandomName,
  logger,
  maxGossipedBytes: Math.max(transport.packetBudgetBytes, MAX_BURST_BYTES),
  maxStateBytes: encryption.keyring.size > 0 ? MAX_FRAME_BYTES - MEMBERS_BYTES : undefined,
  isDskitTransport: transport.carriedPackets !== undefined,
  isInProcess: transport.isInProcess === true,
  member: { label, labelMode, encryption, isPartOfNode },
})
