/** The connection of a stream that a member opens to itself. */
import type { StreamHandler, TransportStream } from '@hearsay/transport'
import type { MessagingSystem } from '../system.ts'

/** Returns two connected ends. They deliver in a later turn, so that a large transfer does not block the event loop. */
export function localPair(system: MessagingSystem): [TransportStream, TransportStream] {
  const handlers: StreamHandler[] = []
  let isClosed = false
  const close = (): void => {
    if (isClosed) return
    isClosed = true
    system.afterIo(() => handlers.forEach((handler) => void handler.onClose()))
  }
  const endAt = (side: number): TransportStream => ({
    remote: '',
    receive(handler) {
      handlers[side] = handler
    },
    write: (bytes) => void (isClosed || system.afterIo(() => handlers[1 - side]!.onData(bytes))),
    end: close,
    destroy: close,
  })
  return [endAt(0), endAt(1)]
}
