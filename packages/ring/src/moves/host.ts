/** What the moves of a ring use of their member, and what their helpers use of the link. */
import type { ProblemLogger } from '@hearsay/runtime'
import type { InstanceView } from '../lookup/instance-view.ts'
import type { RingView } from '../lookup/ring-view.ts'
import type { RequestTime } from '../options/ask-instance.ts'
import type { RingSystem } from '../system.ts'
import type { Layout } from './layout.ts'
import type { Placement } from './placement.ts'
import type { InstanceCalls } from './protocol.ts'

/** What DNS has returned for a seed. A lookup that fails has no addresses. */
export interface SeedList {
  readonly seed: string
  readonly addresses: readonly string[]
  /** This member's address, if the list has it. */
  readonly own: string | undefined
  /** The addresses that have not joined this member's cluster. */
  readonly unjoined: readonly string[]
}

/** The parts of a member that a `RingLink` depends on. */
export interface MovesHost {
  readonly name: string
  readonly system: RingSystem
  readonly logger: Pick<ProblemLogger, 'warn'>
  /** Returns the ring's entries. */
  view(): RingView
  isDead(instance: InstanceView): boolean
  /** Returns the member that runs an instance, unless that is known to be dead. */
  memberOf(instance: InstanceView): string | undefined
  isLive(member: string): boolean
  /** Whether a live member has the address of an instance, or that of the member with this name that ran it. */
  isAddressInUse(instance: InstanceView, member: string): boolean
  /** Returns the names of the live hearsay members, oldest first. */
  members(): readonly string[]
  /** Whether the member that ran an instance has announced its leave. */
  hasLeft(instance: InstanceView): boolean
  /** Whether a member, or without a name every live hearsay member, can move several instances and skip items. */
  knowsCompanions(member?: string): boolean
  hasSeeds(): boolean
  /** Looks up the seeds that are lists from DNS. */
  lookUpLists(): Promise<readonly SeedList[]>
  /** Whether this member has seeds, is not one of them, and has never been in a cluster. */
  isUnjoined(): boolean
  /** Whether this member has just started, so that a running cluster may not have found it yet. */
  isNew(): boolean
  request(member: string, body: unknown, time: RequestTime): Promise<unknown>
  /** Calls `onChange` when the entries change, or a member dies. Returns a function that unsubscribes. */
  watch(onChange: () => void): () => void
  removeEntry(id: string): Promise<void>
}

/** The members of `RingLink` that its own parts use. It documents them. */
export interface KnownRing {
  readonly key: string
  readonly host: MovesHost
  readonly layout: Layout | undefined
  readonly placement: Placement | undefined
  routeTo(id: string): string | undefined
  hello(id: string, args: InstanceCalls['hello'][0]): Promise<InstanceCalls['hello'][1] | undefined>
  poll(ids: Iterable<string>): Promise<ReadonlyMap<string, InstanceCalls['hello'][1]>>
  refresh(): Promise<void>
}
