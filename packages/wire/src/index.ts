export { decodeName } from '@hearsay/encoding/internal'
export * from './address.ts'
export { BodyOpener, BodySealer } from './body-sequence.ts'
export type { Compression } from './compression.ts'
export * from './drop.ts'
export {
  ENCRYPTION_OVERHEAD_BYTES,
  type Encryption,
  type EncryptionVersion,
  encryptionOverheadBytes,
  isFrameTooLarge,
  KEY_LENGTHS_BYTES,
  Keyring,
  KeyringError,
  type KeyringErrorCode,
  keyFingerprint,
  openBody,
  sealBody,
} from './encryption.ts'
export * from './label.ts'
export * from './limits.ts'
export { decodeMemberTags, encodeMemberTags, type MemberTags } from './member-tags.ts'
export {
  type Ack,
  type Alive,
  type Dead,
  type ErrorReply,
  type IndirectPing,
  type KnownNames,
  type MessageDraft,
  MessageType,
  type Nack,
  type NodeState,
  type NodeStates,
  nameSize,
  type PacketMessage,
  type Ping,
  type PushPull,
  type StreamMessage,
  type Suspect,
  type User,
} from './messages.ts'
export {
  CHECKSUM_BYTES,
  COMPOUND_HEADER_BYTES,
  COMPOUND_PART_BYTES,
  type DecodedPacket,
  decodePacket,
  encodePacket,
  type Opened,
  type OpenOptions,
  openPacket,
  type PacketLimits,
  type PacketOptions,
  Part,
  type Seal,
  sealPacket,
} from './packet.ts'
export { PackedStates } from './push-pull-entries.ts'
export { type PacketForm, packetForm } from './recognition.ts'
export {
  type Bytes,
  decodeVersions,
  defaultVersions,
  putVersions,
  VERSIONS_BYTES,
  type Versions,
} from './schema.ts'
export * from './stream.ts'
export { NONCE_BYTES } from './system.ts'
