/** gRPC's message framing: a compression flag, a length of four bytes, and the message. */
import { EtcdError } from './errors.ts'
import { AttemptFailure } from './failures.ts'

/** Maximum size of one response from etcd. @limit */
const MAX_RESPONSE_BYTES = 32 * 1024 * 1024
const HEADER_BYTES = 5

export function frame(message: Uint8Array): Buffer {
  const header = Buffer.alloc(HEADER_BYTES)
  header.writeUInt32BE(message.length, 1)
  return Buffer.concat([header, message])
}

/** Splits a stream into messages. The announced length is checked before memory is allocated for the message. */
export async function* messagesOf(chunks: AsyncIterable<Buffer>): AsyncGenerator<Uint8Array, void> {
  const header = Buffer.alloc(HEADER_BYTES)
  let target: Buffer = header
  let filled = 0
  for await (const chunk of chunks) {
    // A message may be empty, and is then complete without another byte.
    for (let offset = 0; offset < chunk.length || filled === target.length;) {
      const copied = chunk.copy(target, filled, offset)
      offset += copied
      filled += copied
      if (filled < target.length) break
      if (target !== header) yield target
      target = target === header ? Buffer.allocUnsafe(lengthOf(header)) : header
      filled = 0
    }
  }
  if (filled > 0 || target !== header) throw new AttemptFailure('indeterminate', 'the response is truncated')
}

function lengthOf(header: Buffer): number {
  if (header[0] !== 0) throw new AttemptFailure('indeterminate', 'the response is not uncompressed gRPC')
  const length = header.readUInt32BE(1)
  if (length <= MAX_RESPONSE_BYTES) return length
  throw new EtcdError(
    'TOO_LARGE',
    `the response from etcd is too large: ${length} bytes, and the limit is ${MAX_RESPONSE_BYTES}. Use a longer prefix.`,
  )
}
