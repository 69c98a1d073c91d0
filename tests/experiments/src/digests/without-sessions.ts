/** Makes a node's handshakes those of a release without sessions. */
import { Memberlist } from '@hearsay/membership'

/** Offset of the feature flags in a hello, and the only flag that such a release has. */
const FEATURES_AT = 25
const CARRIES_PACKETS = 1

const older = (hello: Uint8Array): Uint8Array =>
  hello.map((byte, at) => (at === FEATURES_AT ? byte & CARRIES_PACKETS : byte))

/** The shorter hello of a relay stream has no such flags. The release neither offers nor accepts one. */
const isOfRelay = (hello: Uint8Array): boolean => hello.length <= FEATURES_AT

/** Applies to the node that `create` constructs synchronously, because a node does not expose its memberlist. */
export function withoutSessions<Created>(create: () => Created): Created {
  const { acceptConnections, connect } = Memberlist.prototype
  Memberlist.prototype.acceptConnections = function (this: Memberlist, handler) {
    this.connect = (name, hello, options) =>
      isOfRelay(hello) ? Promise.resolve(undefined) : connect.call(this, name, older(hello), options)
    acceptConnections.call(this, {
      ...handler,
      answer(...request) {
        const hello = handler.answer(...request)
        return hello && !isOfRelay(hello) ? older(hello) : undefined
      },
    })
  }
  try {
    return create()
  } finally {
    Memberlist.prototype.acceptConnections = acceptConnections
  }
}
