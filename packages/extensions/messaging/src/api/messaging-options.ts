/** The arguments of `new Messaging`, and their validation. */
import type { Memberlist } from '@hearsay/membership'
import type { System } from '@hearsay/runtime'
import { assertOptions, type Checks, checkedLater, hasMethods, internal, objectWith } from '@hearsay/runtime/internal'
import { invalidArgument } from '../errors.ts'

/** Options of `new Messaging`. */
export interface MessagingOptions {
  /** The clocks and timers. Default: those of the memberlist. */
  readonly system?: Omit<System, 'random'> | undefined
  /** @internal Set by `createNode`. */
  readonly node?: NodeRole | undefined
}

/** The settings that only a node has. */
export interface NodeRole {
  /**
   * Returns an error if receivers would misinterpret the payload as another kind of message. On a connection, messages
   * have their own frame type.
   */
  payloadError(payload: Uint8Array, isOnConnection: boolean): Error | undefined
  unknownEvent(message: string): Error
}

const checks: Checks<MessagingOptions> = {
  system: objectWith('now', 'wallNow', 'arm', 'afterIo'),
  node: internal(checkedLater),
}

export function assertValidArguments(memberlist: Memberlist, options: MessagingOptions): void {
  if (!hasMethods(memberlist, 'storeSupport'))
    throw invalidArgument('the first argument must be a Memberlist. Call new Messaging(memberlist).')
  if (memberlist.parts.messaging) throw invalidArgument('the memberlist already has a Messaging. Share that one.')
  assertOptions(options, checks, (message) =>
    invalidArgument(`${message}. To receive messages and gaps, call messaging.on() or messaging.messages().`),
  )
}
