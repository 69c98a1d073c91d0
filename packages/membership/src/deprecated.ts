/** Released names that have moved or changed. Each is a declaration, because the build drops a tag on a re-export. */

import { OptionProblems } from '@hearsay/runtime'
import { NO_PEER } from './contract/members.ts'
import * as internal from './internal.ts'

/** @deprecated Import it from `@hearsay/membership/internal`. */
export const ACCUSATION_CEILING = internal.ACCUSATION_CEILING
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const Circle = internal.Circle
/** @deprecated Import it from `@hearsay/membership/internal`. */
export type Circle = internal.Circle
/** @deprecated Import it from `@hearsay/membership/internal`. */
export type Command = internal.Command
/** @deprecated Import it from `@hearsay/membership/internal`. */
export type Deadline = internal.Deadline
/** @deprecated Import it from `@hearsay/membership/internal`. */
export type DeadlineReason = internal.DeadlineReason
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const Delegates = internal.Delegates
/** @deprecated Import it from `@hearsay/membership/internal`. */
export type Delegates = internal.Delegates
/** @deprecated Import it from `@hearsay/membership/internal`. */
export type DrivenMachine = internal.DrivenMachine
/** @deprecated Import it from `@hearsay/membership/internal`. */
export type DriverOptions = internal.DriverOptions
/** @deprecated Import it from `@hearsay/membership/internal`. */
export type Effect = internal.Effect
/** @deprecated Import it from `@hearsay/membership/internal`. */
export type ExchangeId = internal.ExchangeId
/** @deprecated Import it from `@hearsay/membership/internal`. */
export type IgnoreReason = internal.IgnoreReason
/** @deprecated Import it from `@hearsay/membership/internal`. */
export type Input = internal.Input
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const JOIN_CONCURRENCY = internal.JOIN_CONCURRENCY
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const MAX_BURST_BYTES = internal.MAX_BURST_BYTES
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const MAX_INBOUND_PUSH_PULLS = internal.MAX_INBOUND_PUSH_PULLS
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const MAX_INCARNATION = internal.MAX_INCARNATION
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const MAX_JOIN_BATCH = internal.MAX_JOIN_BATCH
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const MAX_MEMBERS = internal.MAX_MEMBERS
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const MAX_QUEUED_BYTES = internal.MAX_QUEUED_BYTES
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const MAX_QUEUED_ITEMS = internal.MAX_QUEUED_ITEMS
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const MAX_RELAYS = internal.MAX_RELAYS
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const MAX_REMEMBERED_SEEDS = internal.MAX_REMEMBERED_SEEDS
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const MAX_SEED_ADDRESSES = internal.MAX_SEED_ADDRESSES
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const MAX_UNFINISHED_REQUEST_BYTES = internal.MAX_UNFINISHED_REQUEST_BYTES
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const MAX_WAITING_NOTICES = internal.MAX_WAITING_NOTICES
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const MAX_WAITING_NOTICE_BYTES = internal.MAX_WAITING_NOTICE_BYTES
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const MAX_WHOLE_ROUND = internal.MAX_WHOLE_ROUND
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const Machine = internal.Machine
/** @deprecated Import it from `@hearsay/membership/internal`. */
export type Machine = internal.Machine
/** @deprecated Import it from `@hearsay/membership/internal`. */
export type MachineHooks = internal.MachineHooks
/** @deprecated Import it from `@hearsay/membership/internal`. */
export type MachineOptions = internal.MachineOptions
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const MembershipDriver = internal.MembershipDriver
/** @deprecated Import it from `@hearsay/membership/internal`. */
export type MembershipDriver = internal.MembershipDriver
/** @deprecated Import it from `@hearsay/membership/internal`. */
export type MembershipHost = internal.MembershipHost
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const MergeDecisions = internal.MergeDecisions
/** @deprecated Import it from `@hearsay/membership/internal`. */
export type MergeDecisions = internal.MergeDecisions
/** @deprecated Import it from `@hearsay/membership/internal`. */
export type MergeDecisionsOptions = internal.MergeDecisionsOptions
/** @deprecated Import it from `@hearsay/membership/internal`. */
export type Outcome = internal.Outcome
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const PeerColumns = internal.PeerColumns
/** @deprecated Import it from `@hearsay/membership/internal`. */
export type PeerColumns = internal.PeerColumns
/** @deprecated Import it from `@hearsay/membership/internal`. */
export type PushPull = internal.PushPull
/** @deprecated Import it from `@hearsay/membership/internal`. */
export type RequestId = internal.RequestId
/** @deprecated Import it from `@hearsay/membership/internal`. */
export type Research = internal.Research
/** @deprecated Import it from `@hearsay/membership/internal`. */
export type SeedOutcome = internal.SeedOutcome
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const StateNumber = internal.StateNumber
/** @deprecated Import it from `@hearsay/membership/internal`. */
export type Verdict = internal.Verdict
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const checkTuning = internal.checkTuning
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const completePolicy = internal.completePolicy
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const delegateHost = internal.delegateHost
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const demandListener = internal.demandListener
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const hashEndpoint = internal.hashEndpoint
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const indices = internal.indices
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const isAlivePeer = internal.isAlivePeer
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const isLive = internal.isLive
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const isLivePeer = internal.isLivePeer
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const judge = internal.judge
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const mixed = internal.mixed
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const nameInUse = internal.nameInUse
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const noAnswer = internal.noAnswer
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const noResearch = internal.noResearch
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const snapshot = internal.snapshot
/** @deprecated Import it from `@hearsay/membership/internal`. */
export const startedAtMs = internal.startedAtMs
/** @deprecated Intended only for validating hearsay's own options. */
export const Problems = OptionProblems
/** @deprecated Intended only for validating hearsay's own options. */
export type Problems = OptionProblems
/** @deprecated Use {@link NO_PEER}. */
export const NOBODY = NO_PEER
/** @deprecated Use `DrivenMachine` of `@hearsay/membership/internal`. */
export type Driven = internal.DrivenMachine
/** @deprecated Use `DriverOptions` of `@hearsay/membership/internal`. */
export type TurnOptions = internal.DriverOptions
/** @deprecated Use `isAlivePeer` of `@hearsay/membership/internal`. */
export const isUndoubtedPeer = internal.isAlivePeer
/** @deprecated Use `MembershipDriver` of `@hearsay/membership/internal`. */
export const Turn = internal.MembershipDriver
/** @deprecated Use `MembershipDriver` of `@hearsay/membership/internal`. */
export type Turn = internal.MembershipDriver
/** @deprecated Use `MembershipHost` of `@hearsay/membership/internal`. */
export type Rim = internal.MembershipHost
/** @deprecated Use `MergeDecisions` of `@hearsay/membership/internal`. */
export const MergeDesk = internal.MergeDecisions
/** @deprecated Use `MergeDecisions` of `@hearsay/membership/internal`. */
export type MergeDesk = internal.MergeDecisions
/** @deprecated Use `MergeDecisionsOptions` of `@hearsay/membership/internal`. */
export type MergeDeskOptions = internal.MergeDecisionsOptions
