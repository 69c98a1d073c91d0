/** Size limits for untrusted input. */
export { MAX_ARRAY_FORM_BYTES, MAX_MSGPACK_DEPTH } from '@hearsay/encoding/internal'

/** Maximum number of parts in one compound message. */
export const MAX_COMPOUND_PARTS = 255
/**
 * Maximum number of messages and drops decoded from one packet. A datagram full of the smallest messages has half as
 * many.
 */
export const MAX_PACKET_MESSAGES = 32_768
/** Maximum size of one part of a compound message, whose length field has 16 bits. */
export const MAX_PART_BYTES = 65_535
/** Maximum nesting depth of compound and compressed messages. */
export const MAX_WRAPPER_DEPTH = 8
/** Maximum length of a cluster label. @limit */
export const MAX_LABEL_BYTES = 255
/** Maximum decompressed size of one packet or stream message. @limit */
export const MAX_DECOMPRESSED_BYTES = 41_943_040
/** Largest message that is sent compressed. Grafana's memberlist fork rejects larger decompressed data. */
export const MAX_COMPRESSIBLE_BYTES = 22_020_096
/** Maximum size of compressed data on a stream. Larger data would always exceed the decompression limit. */
export const MAX_COMPRESSED_BYTES = 63 * 1024 * 1024
/** Maximum size of the application state in a push/pull. */
export const MAX_USER_STATE_BYTES = 64 * 1024 * 1024
/** Maximum number of member entries in a push/pull. */
export const MAX_NODE_STATES = 1_048_576
/** Maximum number of push/pull entries with a non-canonical encoding, which take twenty times as long to decode. */
export const MAX_UNUSUAL_NODE_STATES = 16_384
/** Maximum size of one push/pull entry. */
export const MAX_NODE_STATE_BYTES = 1_048_576
/** Maximum size of a user message on a stream. @limit */
export const MAX_STREAM_USER_BYTES = 20_971_520
/** Maximum size of a ping, ack, error or header on a stream. */
export const MAX_SMALL_MESSAGE_BYTES = 1_048_576
/** Maximum size of the hello that each side sends when opening a persistent stream. */
export const MAX_HELLO_BYTES = 64
/** Maximum number of bytes read from one stream. */
export const MAX_STREAM_BYTES = 192 * 1024 * 1024
/** Maximum size of the encrypted body of one stream message. @limit */
export const MAX_FRAME_BYTES = 20_971_520
/** Maximum number of keys in one keyring. Every key may be tried on every message. @limit */
export const MAX_KEYS = 64
