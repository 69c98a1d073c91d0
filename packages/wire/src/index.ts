export { CidrList, canonicalIp, formatAddress, parseAddress } from './address.ts'
export { BodyOpener, BodySealer } from './body-sequence.ts'
export type { Compression } from './compression.ts'
export * from './drop.ts'
export { type Encryption, type EncryptionVersion, Keyring, KeyringError, type KeyringErrorCode } from './encryption.ts'
export type { EncryptionKeys } from './key-text.ts'
export { type LabelMode, labelHeader } from './label.ts'
export type { MemberTags } from './member-tags.ts'
export type {
  Ack,
  Alive,
  Dead,
  ErrorReply,
  IndirectPing,
  KnownNames,
  MessageDraft,
  Nack,
  NodeState,
  NodeStates,
  PacketMessage,
  Ping,
  PushPull,
  StreamMessage,
  Suspect,
  User,
} from './messages.ts'
export {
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
export { type PacketForm, packetForm } from './recognition.ts'
export type { Bytes, Versions } from './schema.ts'
export {
  encodeStreamMessage,
  type StreamLimits,
  type StreamOptions,
  StreamReader,
  type StreamReaderOptions,
  type StreamResult,
  type StreamRole,
} from './stream.ts'
