/** Operations: the instance states that serve a lookup, and those that extend its replica set. */
import { shown } from '@hearsay/runtime/internal'
import { invalidCall } from '../arguments.ts'

/**
 * The purpose of a lookup, as a 32-bit mask. Bit s (0-15) is set if an instance in state s can serve the operation. Bit
 * 16 + s is set if such an instance extends the replica set by one more instance.
 */
export type Operation = number

/** dskit's operations, by their names in the HTTP API. */
export const operations = {
  /** ACTIVE instances serve. An instance in any other state extends the replica set. */
  write: 0x001e0001,
  /** ACTIVE instances serve, and the replica set is never extended. Suits zone-by-zone rolling restarts. */
  'write-no-extend': 0x00000001,
  /** ACTIVE, PENDING and LEAVING instances serve. PENDING, JOINING and LEFT instances extend the replica set. */
  read: 0x001c0007,
  /** Instances in any state serve. */
  reporting: 0x0000ffff,
} as const satisfies Record<string, Operation>

/** The operation for assigning work: it selects ACTIVE instances with a recent heartbeat and skips all others. */
export const takesWork: Operation = operations['write-no-extend']

/** The name of a predefined operation. */
export type OperationName = keyof typeof operations

/**
 * Creates an operation from the states that can serve it and a predicate for which of the states 0 to 4 extend the
 * replica set.
 */
export function makeOperation(
  healthyStates: readonly number[],
  extendsOn: (state: number) => boolean = () => false,
): Operation {
  let mask = 0
  for (const state of healthyStates) mask |= 1 << state
  for (let state = 0; state <= 4; state++) if (extendsOn(state)) mask |= 1 << (16 + state)
  return mask >>> 0
}

/** The names of the predefined operations, for messages. */
const OPERATION_NAMES: string = Object.keys(operations).join(', ')

/** Resolves the `op` option of a call. Throws OPTION_INVALID. */
export function operationOf(call: string, op: OperationName | Operation): Operation {
  const operation = typeof op === 'string' ? operations[op] : op
  if (typeof operation !== 'number')
    throw invalidCall(call, `does not know the op ${shown(op)}: use one of ${OPERATION_NAMES}`)
  return operation
}

/** Resolves the names that `Ring.replicas` takes. As a mask, a name would select no instance. */
function maskOf(operation: Operation): Operation {
  if (typeof operation === 'number') return operation
  const named = operations[operation as OperationName]
  if (named === undefined)
    throw invalidCall(
      'A ring lookup',
      `does not know the operation ${shown(operation)}: use operations.read or another of ${OPERATION_NAMES}`,
    )
  return named
}

/** Whether an instance in this state can serve; never in a state beyond 15. */
export function servesIn(operation: Operation, state: number): boolean {
  return state >= 0 && state < 16 && ((maskOf(operation) >>> state) & 1) === 1
}

/** Whether an instance in this state extends the replica set. */
export function extendsIn(operation: Operation, state: number): boolean {
  return state >= 0 && state < 16 && ((maskOf(operation) >>> (16 + state)) & 1) === 1
}
