/** Internal API shared by the hearsay packages. It may change in any version. */

export type * from './activity.ts'
export * from './arguments.ts'
export * from './async-context.ts'
export * from './async-stack.ts'
export * from './callbacks.ts'
export {
  Cancellation,
  cancellable,
  droppable,
  droppableFailure,
  droppableIf,
  NOT_NEEDED,
  unlessAborted,
  whenAborted,
} from './cancellation.ts'
export * from './certificate-trust.ts'
export { asNode } from './composed-member.ts'
export * from './copies.ts'
export * from './deferred.ts'
export { type DeadlineInput, Driver, type StateMachine } from './driver.ts'
export { Fifo, ListenerList, MAX_WAITING_EVENTS } from './events.ts'
export * from './heap.ts'
export * from './identifiers.ts'
export * from './incarnations.ts'
export * from './interfaces.ts'
export * from './invariant.ts'
export { loggerOf, warnOfCallback } from './logger.ts'
export * from './member-names.ts'
export * from './member-parts.ts'
export { nearest } from './nearest.ts'
export type { NodeInternals } from './node-internals.ts'
export { loggerOfNode } from './node-internals.ts'
export * from './option-checks.ts'
export { given, noSuchOption, OptionProblems, shortened, shown } from './options.ts'
export { OrderedMap } from './ordered-map.ts'
export { MAX_CLOCK_DIFFERENCE_MS, MAX_COMPARED_PEERS, OwnClock } from './own-clock.ts'
export * from './permissions.ts'
export * from './printable.ts'
export { LOG_PERIOD_MS, MAX_LOGGED_SUBJECTS, REPEAT_WARNING_MS } from './process-warnings.ts'
export * from './request-definition.ts'
export * from './shared-warnings.ts'
export * from './standard-schema.ts'
export * from './stream-definition.ts'
export type { Timers } from './system.ts'
export { backgroundClock, nodeClock } from './system.ts'
export * from './system-option.ts'
export * from './thenable.ts'
export * from './thrown.ts'
export * from './timers.ts'
export * from './turn-budget.ts'
export { networkProblemCodes } from './warning-codes.ts'
