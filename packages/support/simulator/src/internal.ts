/** Internals for the other packages of hearsay, and for tests. They may change with every release. */

export { FaultCounts, faultLabels } from './faults/counts.ts'
export { Acquaintances } from './faults/forecast.ts'
export { tellSeeds } from './faults/injection.ts'
export { fairKinds, faultKinds, healedAt } from './faults/plan.ts'
export { allLaws, determinism } from './laws/all.ts'
export { detectionBoundMs, MAX_VIOLATIONS, reunionBoundMs } from './laws/checker.ts'
export { isUp } from './node.ts'
