/**
 * Decides whether rejected data shows a member with another label or key. Other programs fail the same checks, and are
 * counted as `unrecognized`, which raises no warning.
 */
import type { ProblemFields } from '@hearsay/runtime'
import { type Drop, packetForm, type StreamReader } from '@hearsay/wire'
import type { Refusal } from './large-packets.ts'

/** Returns the refusal for a packet that could not be opened. `isFromMember` decides if the bytes leave doubt. */
export function packetRefusal(drop: Drop, packet: Uint8Array, isFromMember: () => boolean): Refusal {
  if (!mismatches[drop.reason]) return drop
  const form = packetForm(packet)
  if ((form === 'opaque' || form === 'other') && !isFromMember()) return unrecognized(drop)
  if (form === 'plaintext' || form === 'other') return drop
  // A random nonce sometimes resembles the start of a plaintext ping.
  return drop.reason === 'not-encrypted' ? { ...drop, reason: 'decrypt-failed', detail: 'no key decrypts it' } : drop
}

/** Returns the refusal for a stream that could not be read. */
export const streamRefusal = (drop: Drop, { isMemberlist }: StreamReader): Refusal =>
  mismatches[drop.reason] && isMemberlist !== true ? unrecognized(drop) : drop

/** Like {@link streamRefusal}. A greeting that starts with a newline also reads as a huge encrypted message. */
export const replyRefusal = (drop: Drop, reader: StreamReader): Refusal =>
  drop.reason === 'too-large' && reader.isMemberlist === false ? unrecognized(drop) : streamRefusal(drop, reader)

/** Returns whether {@link streamRefusal} depends on bytes that have not arrived. */
export const isUndecided = (drop: Drop, { isMemberlist }: StreamReader): boolean =>
  mismatches[drop.reason] !== undefined && isMemberlist === undefined

/** Returns whether the sender is a member with another key, or only one of the two has a key. */
export const isKeyMismatch = ({ reason }: Refusal): boolean =>
  reason === 'decrypt-failed' || reason === 'encrypted' || reason === 'not-encrypted'

const unrecognized = ({ reason, offset }: Drop): Refusal => ({
  reason: 'unrecognized',
  offset,
  detail: `not recognizable as memberlist traffic; from a member, it would count as ${reason}`,
})

/** Warnings for the drop reasons that indicate a configuration mismatch with a peer. */
export const mismatches: Partial<
  Readonly<Record<Refusal['reason'], readonly [what: string, code: ProblemFields['code']]>>
> = {
  'label-mismatch': [
    'a peer uses a different cluster label: if it belongs to this cluster, configure the same label on both',
    'HEARSAY_LABEL_MISMATCH',
  ],
  'decrypt-failed': [
    'a peer uses a different encryption key: configure the same keys on both',
    'HEARSAY_ENCRYPTION_KEY_MISMATCH',
  ],
  'not-encrypted': [
    'a peer does not encrypt, but this member requires encryption: configure the same keys and transport on both',
    'HEARSAY_PEER_NOT_ENCRYPTED',
  ],
  encrypted: [
    'a peer encrypts, but this member has no key: configure the same keys on both',
    'HEARSAY_ENCRYPTION_KEY_MISSING',
  ],
}
