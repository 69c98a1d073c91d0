/**
 * The frames that a member and a relay exchange on a hop, the stream between them. Each batch of a hop holds one frame.
 */

import { decodeText, encodeText } from '@hearsay/encoding'
import { concatBytes } from '@hearsay/encoding/internal'
import { MAX_HELLO_BYTES } from '@hearsay/wire/internal'
import { BATCH_HEADER_BYTES, uint32, writeUint32 } from './frames.ts'

/** Maximum payload of one data frame on a relayed connection. */
export const MAX_RELAY_DATA_BYTES = 64 * 1024
/** Bytes in flight in each direction of a relayed connection. A relay closes a connection that exceeds it. */
export const MAX_RELAY_WINDOW_BYTES = 256 * 1024
/**
 * Bytes charged to the flow-control window per data frame in addition to its content, so that tiny frames cannot
 * exhaust a relay's memory.
 */
const DATA_OVERHEAD_BYTES = 256
/** Padding of an echo frame. It fills at least one packet, even on a network with jumbo frames. */
const ECHO_BYTES = 10_000

const Kind = { connect: 1, incoming: 2, accept: 3, confirm: 4, data: 5, credit: 6, echo: 7, 'black-hole': 8 } as const

export type RelayFrame =
  /**
   * `connect` requests a relayed connection to the target `member`. `incoming` offers the target a connection from the
   * origin `member`.
   */
  | { readonly kind: 'connect' | 'incoming'; readonly member: string; readonly hello: Uint8Array }
  /** The target's side of the end-to-end handshake. */
  | { readonly kind: 'accept'; readonly hello: Uint8Array }
  /** Confirms that the origin has chosen this relay. Only then is the connection passed to the target's session. */
  | { readonly kind: 'confirm' }
  | { readonly kind: 'data'; readonly bytes: Uint8Array }
  /** Returns flow-control credit for this many bytes of the window. */
  | { readonly kind: 'credit'; readonly sizeBytes: number }
  /** A padded frame that the acceptor of a hop returns, to show that large packets pass in both directions. */
  | { readonly kind: 'echo' }
  /** Notifies the acceptor of a hop that the link between the two members appears to drop large packets. */
  | { readonly kind: 'black-hole' }

/** Returns the bytes that a data frame consumes from the flow-control window. */
export const windowBytesOf = (data: Uint8Array): number => data.length + DATA_OVERHEAD_BYTES

/** Encodes a frame after space reserved for the batch header, as `BatchSealer` expects. */
export function encodeRelayFrame(frame: RelayFrame): Uint8Array {
  const head = new Uint8Array(BATCH_HEADER_BYTES + 1).fill(Kind[frame.kind], BATCH_HEADER_BYTES)
  return concatBytes([head, ...contentOf(frame)]).subarray(BATCH_HEADER_BYTES)
}

function contentOf(frame: RelayFrame): readonly Uint8Array[] {
  if (frame.kind === 'confirm' || frame.kind === 'black-hole') return []
  if (frame.kind === 'echo') return [new Uint8Array(ECHO_BYTES)]
  if (frame.kind === 'data') return [frame.bytes]
  if (frame.kind === 'accept') return [frame.hello]
  if (frame.kind !== 'credit') return [Uint8Array.of(frame.hello.length), frame.hello, encodeText(frame.member)]
  const count = new Uint8Array(4)
  writeUint32(count, 0, frame.sizeBytes)
  return [count]
}

/** Decodes a relay frame. Returns `undefined` if it is malformed. Never throws. */
export function readRelayFrame(bytes: Uint8Array): RelayFrame | undefined {
  const content = bytes.subarray(1)
  switch (bytes[0]) {
    case Kind.connect:
    case Kind.incoming: {
      const helloBytes = content[0] ?? 0
      const name = content.subarray(1 + helloBytes)
      if (helloBytes > MAX_HELLO_BYTES || name.length === 0) return undefined
      const hello = new Uint8Array(content.subarray(1, 1 + helloBytes))
      return { kind: bytes[0] === Kind.connect ? 'connect' : 'incoming', member: decodeText(name), hello }
    }
    case Kind.accept:
      return content.length > MAX_HELLO_BYTES ? undefined : { kind: 'accept', hello: new Uint8Array(content) }
    case Kind.confirm:
      return { kind: 'confirm' }
    case Kind.data:
      return content.length > MAX_RELAY_DATA_BYTES ? undefined : { kind: 'data', bytes: content }
    case Kind.credit:
      return content.length === 4 ? { kind: 'credit', sizeBytes: uint32(content, 0) } : undefined
    case Kind.echo:
      return content.length === ECHO_BYTES ? { kind: 'echo' } : undefined
    case Kind['black-hole']:
      return { kind: 'black-hole' }
    default:
      return undefined
  }
}
