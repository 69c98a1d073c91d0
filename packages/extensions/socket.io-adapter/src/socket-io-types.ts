/**
 * The parts of Socket.IO that this package uses. Socket.IO's own types omit some of them, and differ between versions.
 */
import type { EncodedPacket } from './codec.ts'
import type { Engine } from './cork.ts'

export interface SocketIoServer {
  readonly encoder: { encode(packet: object): EncodedPacket }
  /** The server options. Older versions set them after the first namespace is created. */
  readonly opts?: {
    readonly parser?: unknown
    readonly connectionStateRecovery?: { readonly maxDisconnectionDuration: number }
  }
  /** The Engine.IO server, which is set once the server listens. */
  readonly engine?: Engine
}

export interface ServerSocket {
  readonly id: string
  readonly handshake: { readonly issued: number; readonly sessionStore?: unknown }
  readonly rooms: ReadonlySet<string>
  readonly data: unknown
  /** Callbacks for acknowledgements, by packet id. */
  readonly acks: Map<number, unknown>
  readonly conn: { close(): void }
  packet(packet: object): void
}

export interface SocketIoNamespace {
  readonly name: string
  readonly server: SocketIoServer
  readonly sockets: ReadonlyMap<string, ServerSocket>
  use(middleware: (socket: unknown, next: () => void) => void): unknown
  /** Calls the listeners of `serverSideEmit`. */
  _onServerSideEmit(args: unknown[]): void
}
