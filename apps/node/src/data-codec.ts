/** Message bodies use the value codec of the store, so that both accept the same data. */
import { decodeValue, KvError, type PlainValue } from '@hearsay/kv'
import { encodeValueAt } from '@hearsay/kv/internal'
import { MessagingError } from '@hearsay/messaging'
import type { DataCodec } from '@hearsay/messaging/internal'

export const dataCodec: DataCodec = {
  encode(value, what) {
    try {
      return encodeValueAt(value as PlainValue, what)
    } catch (cause) {
      throw cause instanceof KvError ? new MessagingError('INVALID_ARGUMENT', cause.message, { cause }) : cause
    }
  },
  decode: (bytes) => decodeValue(bytes),
}
