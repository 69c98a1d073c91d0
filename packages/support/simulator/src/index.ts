export { Cluster } from './cluster.ts'
export type { ClusterOptions, FormOptions, NodeOptions } from './cluster-options.ts'
export type { Envelope } from './codec.ts'
export * from './errors.ts'
export { Forecast } from './faults/forecast.ts'
export { apply } from './faults/injection.ts'
export {
  type Fault,
  type FaultKind,
  type FaultPlan,
  type LastingFault,
  type Members,
  type MomentaryFault,
  type PlanOptions,
  randomPlan,
} from './faults/plan.ts'
export * from './faults/shrink.ts'
export type { DiskFault, OpenFlags, SimDisk, SimFile, SimStats } from './hosts/disk.ts'
export { Host, type HostProcess, type HostSystem, type ProcessResources, type SimIdentity } from './hosts/host.ts'
export { LoadBalancer } from './hosts/load-balancer.ts'
export { Laws } from './laws/all.ts'
export { Beliefs, type Setting, type Touched, type View } from './laws/beliefs.ts'
export type { About, Checker, CheckerFactory, Violation } from './laws/checker.ts'
export type { Claim } from './laws/claims.ts'
export {
  type DelayModel,
  type Ends,
  fixed,
  type LinkFaults,
  type LinkOptions,
  logNormal,
  uniform,
} from './links.ts'
export { Network, NetworkCounts, type NetworkOptions } from './network.ts'
export type { LifecycleStep } from './node.ts'
export { type NodeState, type RestartOptions, SimNode } from './node.ts'
export type { Observer, PacketFate, StreamFate } from './observer.ts'
export type { NodeHooks, ProcessSystem, SimProcess } from './process.ts'
export { Trace } from './trace.ts'
export { type Task, World } from './world.ts'
