/** Internal API shared by the hearsay packages. It may change in any version. */

export * from './async/async-context.ts'
export * from './async/async-stack.ts'
export * from './async/callbacks.ts'
export {
  Cancellation,
  cancellable,
  droppable,
  droppableFailure,
  droppableIf,
  NOT_NEEDED,
  unlessAborted,
  whenAborted,
} from './async/cancellation.ts'
export * from './async/deferred.ts'
export { Fifo, ListenerList, MAX_WAITING_EVENTS } from './async/events.ts'
export * from './async/thenable.ts'
export * from './async/thrown.ts'
export * from './collections/heap.ts'
export { OrderedMap } from './collections/ordered-map.ts'
export * from './host/certificate-trust.ts'
export * from './host/copies.ts'
export * from './host/disposable-bytes.ts'
export type { Duplex } from './host/duplex.ts'
export * from './host/interfaces.ts'
export * from './host/permissions.ts'
export { loggerOf, warnOfCallback } from './logging/logger.ts'
export * from './logging/printable.ts'
export { REPEAT_WARNING_MS } from './logging/process-warnings.ts'
export * from './logging/shared-warnings.ts'
export { networkProblemCodes } from './logging/warning-codes.ts'
export { type DeadlineInput, Driver, type StateMachine } from './machines/driver.ts'
export * from './machines/identifiers.ts'
export * from './machines/invariant.ts'
export type * from './member/activity.ts'
export * from './member/capabilities.ts'
export { asNode } from './member/composed-member.ts'
export * from './member/incarnations.ts'
export * from './member/member-names.ts'
export * from './member/member-parts.ts'
export type { NodeInternals } from './member/node-internals.ts'
export { loggerOfNode } from './member/node-internals.ts'
export { MAX_CLOCK_DIFFERENCE_MS, MAX_COMPARED_PEERS, OwnClock } from './member/own-clock.ts'
export * from './member/request-definition.ts'
export * from './member/stream-definition.ts'
export type { Timers } from './time/system.ts'
export { backgroundClock, nodeClock } from './time/system.ts'
export * from './time/system-option.ts'
export * from './time/timers.ts'
export * from './time/turn-budget.ts'
export { type ArgumentChecks, argumentChecks, idProblem, isIteration } from './validation/arguments.ts'
export { nearest } from './validation/nearest.ts'
export * from './validation/option-checks.ts'
export { given, noSuchOption, OptionProblems, shortened, shown } from './validation/options.ts'
export * from './validation/standard-schema.ts'
