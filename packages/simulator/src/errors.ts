/** Misuse of the simulator. */
import { brandError } from '@hearsay/runtime/internal'

/** What went wrong, for programs. */
export type SimulatorErrorCode =
  /** A delay or a time is not a number, or cannot be reached. Fix: correct it. */
  | 'BAD_TIME'
  /** The world was run from inside one of its own events. Fix: run it from outside. */
  | 'RUNNING'
  /** A condition did not become true in time. Fix: wait longer, or find out why. */
  | 'TIMED_OUT'
  /** An option makes no sense; the message says which. Fix: correct it. */
  | 'BAD_OPTION'
  /**
   * A member is in a state in which it cannot do what was asked; the message names it. Fix: change the order of the
   * calls.
   */
  | 'BAD_STATE'

/** Thrown for misuse only: whatever members do to each other is no exception. */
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
