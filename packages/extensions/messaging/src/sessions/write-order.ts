/** The interface through which a session sends the store's earlier writes ahead of a call. */
import type { Frame, ReceivedFrame } from '../wire/frames.ts'

/** Whether a frame may reach a handler or a listener of the application. System requests have no name. */
export const isOfApplication = (frame: Frame | ReceivedFrame): boolean =>
  frame.kind === 'request' ? frame.name !== '' : frame.kind !== 'store'

/** Matches the type of this name in `@hearsay/kv`. */
export interface WriteOrder {
  /** The number of local writes so far. */
  count(): number
  /** Opens the channel to one process of a member. `wake` is called when it may have another message. */
  open(member: string, wake: () => void): WriteChannel
}

/** Its messages are store frames that precede the send queue, and are retransmitted until the process ends. */
export interface WriteChannel {
  /** The number of local writes that the process has merged or rejected by the time it reads the next frame. */
  readonly sentCount: number
  /** Whether {@link take} may have a message although no call waits. */
  readonly hasMessages: boolean
  /** Returns the next message, if one is ready. `isAwaited` says that a call waits for `sentCount` to grow. */
  take(isAwaited: boolean): Uint8Array | undefined
  /** Handles a borrowed store message. Returns false if it is of another kind. */
  receive(bytes: Uint8Array): boolean
  /** Frees the transfer to the process. The next call starts it again. */
  abandonSending(): void
  /** Frees a message that has arrived in part. */
  discardUnfinished(): void
  /** Called when the process has been replaced. */
  close(): void
}
