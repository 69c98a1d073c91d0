/** Bounds on bytes from outside. */
export { MAX_ARRAY_FORM_BYTES, MAX_MSGPACK_DEPTH } from '@hearsay/encoding/internal'

/** Parts in one compound message. */
export const MAX_COMPOUND_PARTS = 255
/** Messages and drops decoded from one packet. A datagram full of the smallest messages has half as many. */
export const MAX_PACKET_MESSAGES = 32_768
/** Size of one part of a compound message, whose length field has 16 bits. */
export const MAX_PART_BYTES = 65_535
/** Nesting depth of compound and compressed messages. */
export const MAX_WRAPPER_DEPTH = 8
/** Length of a cluster label. */
export const MAX_LABEL_BYTES = 255
/** Decompressed size of one packet or stream message. */
export const MAX_DECOMPRESSED_BYTES = 41_943_040
/** Largest message that is sent compressed. Grafana's memberlist fork rejects larger decompressed data. */
export const MAX_COMPRESSIBLE_BYTES = 22_020_096
/** Compressed data on a stream. More would always exceed the decompression limit. */
export const MAX_COMPRESSED_BYTES = 63 * 1024 * 1024
/** Size of the application state in a push/pull. */
export const MAX_USER_STATE_BYTES = 64 * 1024 * 1024
/** Member entries in a push/pull. */
export const MAX_NODE_STATES = 1_048_576
/** Push/pull entries with a non-canonical encoding, which take twenty times as long to decode. */
export const MAX_UNUSUAL_NODE_STATES = 16_384
/** Size of one push/pull entry. */
export const MAX_NODE_STATE_BYTES = 1_048_576
/** Size of a user message on a stream. */
export const MAX_STREAM_USER_BYTES = 20_971_520
/** Size of a ping, ack, error or header on a stream. */
export const MAX_SMALL_MESSAGE_BYTES = 1_048_576
/** Size of the hello that each side sends when opening a persistent stream. */
export const MAX_HELLO_BYTES = 64
/** Total bytes read from one stream. */
export const MAX_STREAM_BYTES = 192 * 1024 * 1024
/** Size of the encrypted body of one stream message. */
export const MAX_FRAME_BYTES = 20_971_520
/** Keys in one keyring. All of them may be tried on every message. */
export const MAX_KEYS = 64
