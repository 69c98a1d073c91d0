/** The membership interface that connections depend on. */
import { concatBytes } from '@hearsay/encoding/internal'
import type {
  ConnectionHandler,
  LinkMonitor,
  MemberConnection,
  PacketCarrier,
  PacketEndpoint,
} from '@hearsay/membership/internal'
import type { Encryption } from '@hearsay/wire'
import type { Sealing } from '../wire/batches.ts'

export type { MemberConnection, PacketEndpoint }

/** The member fields that messaging uses. */
export interface KnownMember {
  readonly name: string
  readonly address: string
  readonly status: string
  readonly incarnation?: number
}

/** The membership interface that messaging depends on. `Memberlist` from `@hearsay/membership` implements it. */
export interface MessagingHost {
  readonly name: string
  /** The local member's address, reported as the origin of messages that it sends to itself. */
  readonly address?: string
  readonly label: string
  readonly encryption: Encryption
  /** Opens a connection to a member. Resolves with `undefined` if the member supports only the memberlist protocol. */
  dialMember(member: string, hello: Uint8Array): Promise<MemberConnection | undefined>
  acceptMembers(handler: ConnectionHandler): void
  /** Looks up a member. Without this and {@link members}, the local member takes no part in relaying. */
  member?(name: string): KnownMember | undefined
  members?(): readonly KnownMember[]
  /** @internal Returns the members through which probes have recently crossed a broken link. */
  knownRelays?(): readonly string[]
  /** @internal Lets membership reach a member whose address has passed to a successor. */
  useConnections?(connections: {
    isConnected(member: string): boolean
    send(member: string, packet: Uint8Array): void
  }): void
  /** @internal Delivers a packet that a member has copied to its connection. */
  receivePacket?(member: string, packet: Uint8Array): void
  /** @internal Reports that the last connection to a member has closed. */
  disconnected?(member: string): void
  /** Subscribes to link probes. Without this method, a broken link is detected only when data is sent over it. */
  monitorLinks?(monitor: LinkMonitor): void
  /**
   * Offers packets to `carrier`, which returns false to leave a packet to the transport. Returns `undefined` if the
   * transport sends packets without connections.
   */
  carryPackets?(carrier: PacketCarrier): PacketEndpoint | undefined
  /**
   * Subscribes to membership events. Without it, the owner must call {@link MessagingCore.memberGone} and
   * {@link MessagingCore.memberJoined}.
   */
  on?(
    type: 'member',
    listener: (event: {
      readonly type: string
      readonly member: { readonly name: string; readonly incarnation?: number }
    }) => void,
  ): unknown
}

/** Looks up another member, and returns it only if it is alive or suspect. */
export function liveMember(host: MessagingHost, name: string): KnownMember | undefined {
  const member = name === host.name ? undefined : host.member?.(name)
  return member?.status === 'alive' || member?.status === 'suspect' ? member : undefined
}

/** Returns the encryption parameters for the batches of a connection. */
export function sealingOf(host: MessagingHost, connection: MemberConnection, isDialler: boolean): Sealing {
  const { hello, ownHello, label = host.label } = connection
  const hellos = isDialler ? [ownHello, hello] : [hello, ownHello]
  return { label, encryption: host.encryption, connection: concatBytes(hellos), isDialler }
}
