/** Errors thrown for invalid use of the simulator. */
import { brandError } from '@hearsay/runtime/internal'

/** Stable codes of {@link SimulatorError}. */
export type SimulatorErrorCode =
  /** A delay or time is not a number, or is out of range. Fix: correct the value. */
  | 'BAD_TIME'
  /** The world was run from inside one of its own events. Fix: run it only from outside an event. */
  | 'RUNNING'
  /**
   * A condition was not met within the time limit. Fix: raise the limit, or find out why the condition does not hold.
   */
  | 'TIMED_OUT'
  /** A test in `world.supervise` waits while time stands still. Fix: pass the awaited promise to `world.finish`. */
  | 'NOT_ADVANCING'
  /** An option is invalid; the message names it. Fix: correct the option. */
  | 'BAD_OPTION'
  /**
   * The operation is not allowed in the member's current state; see the message. Fix: change the order of the calls.
   */
  | 'BAD_STATE'

/** An invalid use of the simulator. Simulated faults never cause this error. */
export class SimulatorError extends Error {
  static {
    brandError(SimulatorError, 'SimulatorError')
  }

  override readonly name = 'SimulatorError'
  readonly code: SimulatorErrorCode

  constructor(code: SimulatorErrorCode, message: string) {
    super(message)
    this.code = code
  }
}
