/** Internals for the other packages of hearsay. They may change with every release. */

export { cidrProblem, isAddressText, mappedIp, parseIp } from './address.ts'
export { encryptionOverheadBytes, isFrameTooLarge, keyFingerprint } from './encryption.ts'
export { checkEncryptionKeys, encryptionOf } from './encryption-options.ts'
export { decodeKey, keyProblem } from './key-text.ts'
export { labelBytes, labelOverheadBytes } from './label.ts'
export {
  MAX_COMPOUND_PARTS,
  MAX_FRAME_BYTES,
  MAX_HELLO_BYTES,
  MAX_KEYS,
  MAX_LABEL_BYTES,
  MAX_PART_BYTES,
  MAX_STREAM_USER_BYTES,
} from './limits.ts'
export { decodeMemberTags, encodeMemberTags } from './member-tags.ts'
export { nameSize } from './messages.ts'
export { CHECKSUM_BYTES, COMPOUND_HEADER_BYTES, COMPOUND_PART_BYTES } from './packet.ts'
export { PackedStates } from './push-pull-entries.ts'
export { defaultVersions } from './schema.ts'
export { encodeStreamMessageInSteps } from './stream.ts'
