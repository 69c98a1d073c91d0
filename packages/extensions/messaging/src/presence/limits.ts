/** The limits of presence. They apply to local calls and to what other members send. */
import { MessagingError } from '../errors.ts'

/** Maximum length of a presence name, in UTF-8 bytes. @limit */
export const MAX_PRESENCE_NAME_BYTES = 255
/** Maximum length of the key of a presence entry, in UTF-8 bytes. @limit */
export const MAX_PRESENCE_KEY_BYTES = 255
/** The largest `meta` of a presence entry, encoded as MessagePack. @limit */
export const MAX_PRESENCE_META_BYTES = 4096
/** Presence entries that one member can track, under all names together. @limit */
export const MAX_PRESENCE_ENTRIES = 250_000
/** Total size of the names, keys and `meta` of the presence entries that one member tracks. @limit */
export const MAX_PRESENCE_BYTES = 32 * 1024 * 1024
/** Maximum number of changes in one presence update. This bounds the time for which an update blocks the event loop. */
export const MAX_PRESENCE_UPDATE_CHANGES = 1024

export const isTextWithin = (text: unknown, maxBytes: number): text is string =>
  typeof text === 'string' && text !== '' && Buffer.byteLength(text) <= maxBytes

/** The size of an entry, as counted against {@link MAX_PRESENCE_BYTES}. */
export const entryBytes = (name: string, key: string, meta: Uint8Array): number =>
  Buffer.byteLength(name) + Buffer.byteLength(key) + meta.length

export const limitError = (message: string): MessagingError => new MessagingError('PRESENCE_LIMIT', message)
