/** The code under test, as an object whose functions the planted bugs can replace. */
import { decodeDataRange, encodePooledData } from '@hearsay/encoding/plain-data'
import type { StreamHandler } from '@hearsay/transport'
import { decodePacket, openPacket, StreamReader, type StreamReaderOptions, type StreamResult } from '@hearsay/wire'

/** A stream under test. */
export interface StreamSubject {
  push(chunk: Uint8Array): void
  end(): void
  next(): StreamResult
}

/** The functions that read network input. */
export interface Subject {
  readonly openPacket: typeof openPacket
  readonly decodePacket: typeof decodePacket
  readonly openStream: (options: StreamReaderOptions) => StreamSubject
  /** Wraps the handler that reads a connection between two members. */
  readonly streamHandler: (handler: StreamHandler) => StreamHandler
  readonly encodeValue: typeof encodePooledData
  readonly decodeValue: typeof decodeDataRange
}

/** The production implementations. */
export const real: Subject = {
  openPacket,
  decodePacket,
  openStream: (options) => new StreamReader(options),
  streamHandler: (handler) => handler,
  encodeValue: encodePooledData,
  decodeValue: decodeDataRange,
}
