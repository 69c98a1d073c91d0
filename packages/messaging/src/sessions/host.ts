/** What connections need of membership. */
import type { ConnectionHandler, MemberConnection, PacketCarrier, PacketEndpoint } from '@hearsay/membership'
import type { Encryption } from '@hearsay/wire'

export type { MemberConnection, PacketEndpoint }

/** The membership interface that messaging depends on. `Memberlist` from `@hearsay/membership` implements it. */
export interface MessagingHost {
  readonly name: string
  /** The local member's address, reported as the origin of messages that it sends to itself. */
  readonly address?: string
  readonly label: string
  readonly encryption: Encryption
  /** Opens a connection to a member. Resolves with `undefined` if the member supports only the memberlist protocol. */
  connect(member: string, hello: Uint8Array): Promise<MemberConnection | undefined>
  acceptConnections(handler: ConnectionHandler): void
  /**
   * Offers packets to `carrier`, which returns false to leave a packet to the transport. Returns `undefined` if the transport sends packets without
   * connections.
   */
  carryPackets?(carrier: PacketCarrier): PacketEndpoint | undefined
  /** Subscribes to membership events. Without it, the owner must call {@link Messaging.memberGone} and {@link Messaging.memberJoined}. */
  on?(
    type: 'member',
    listener: (event: {
      readonly type: string
      readonly member: { readonly name: string; readonly incarnation?: number }
    }) => void,
  ): unknown
}
