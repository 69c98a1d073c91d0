/** Why received bytes were rejected. Invalid input never throws; it is counted by reason. */
export type DropReason =
  | 'empty' // no bytes, or none inside a wrapper
  | 'truncated' // shorter than its length fields declare
  | 'malformed' // a value of the wrong type or out of range
  | 'unknown-type' // a type byte that is unknown, or not allowed here
  | 'label-malformed'
  | 'label-mismatch'
  | 'checksum-mismatch'
  | 'decrypt-failed' // no installed key decrypts it
  | 'not-encrypted' // plaintext, although encryption is required
  | 'encrypted' // encrypted, but no key is installed
  | 'compression' // unknown algorithm, or a corrupt compressed body
  | 'too-large' // a declared or actual size that exceeds its limit
  | 'too-many-messages' // the packet exceeds the message limit; the remaining messages are dropped
  | 'too-deep' // wrappers nested beyond the limit
  | 'compound-truncated' // a compound message is truncated; its complete parts were delivered

export interface Drop {
  readonly reason: DropReason
  /** Best-known offset of the problem in the decoder's input. */
  readonly offset: number
  readonly detail: string
}
