/** What `hearsay forget` is asked to do, and its error for a blocked move. */
import { CommandError, exitCodes } from '../errors.ts'

export interface ForgetRequest {
  readonly ring: string
  readonly instance: string
  /** Whether to remove the instance even if it is healthy or its member is alive. */
  readonly force: boolean
  /** With `handover`, whether to go on although too few instances are running to restore every write. */
  readonly acceptLoss: boolean
}

/** Adds the command's flag to the message of MOVE_BLOCKED, which names the library's option. */
export const moveBlocked = (message: string): CommandError =>
  new CommandError(`${message}. For this command, pass --accept-loss`, exitCodes.conflict)
