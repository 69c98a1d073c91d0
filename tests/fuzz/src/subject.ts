/** What is tested, as a value: planted faults are other values. */
import { decodeDataRange, encodePooledData } from '@hearsay/encoding/plain-data'
import type { StreamHandler } from '@hearsay/transport'
import { decodePacket, openPacket, StreamReader, type StreamReaderOptions, type StreamResult } from '@hearsay/wire'

/** A stream under test. */
export interface StreamSubject {
  push(chunk: Uint8Array): void
  end(): void
  next(): StreamResult
}

/** Everything that reads the network. */
export interface Subject {
  readonly openPacket: typeof openPacket
  readonly decodePacket: typeof decodePacket
  readonly openStream: (options: StreamReaderOptions) => StreamSubject
  /** Stands between a connection of two members and its reader. */
  readonly streamHandler: (handler: StreamHandler) => StreamHandler
  readonly encodeValue: typeof encodePooledData
  readonly decodeValue: typeof decodeDataRange
}

/** The real ones. */
export const real: Subject = {
  openPacket,
  decodePacket,
  openStream: (options) => new StreamReader(options),
  streamHandler: (handler) => handler,
  encodeValue: encodePooledData,
  decodeValue: decodeDataRange,
}
