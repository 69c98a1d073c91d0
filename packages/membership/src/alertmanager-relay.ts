/**
 * Forwards Alertmanager gossip. An Alertmanager sends each update to only a few members and relies on them to forward
 * it, so a member that does not forward causes missed silences and duplicate notifications. Alertmanager's merges are
 * idempotent, so payloads need not be decoded.
 */
import { createHash } from 'node:crypto'
import type { Delegate, DelegateHost } from './delegates.ts'

/** Maximum size of a forwarded Alertmanager message. Its sender delivers a larger one to every member on a stream. */
export const MAX_FORWARDED_BYTES = 700
/**
 * Maximum number of Alertmanager messages remembered as forwarded. An older one that arrives again is forwarded again.
 */
export const MAX_FORWARDED_HASHES = 16_384

/**
 * Every message begins with the key of its state: protobuf field 1, with a length. Alertmanagers log any other payload.
 */
const FIRST_BYTE = 0x0a

export function alertmanagerRelay(): Delegate {
  /** Hashes of the forwarded messages, oldest first. */
  const seen = new Set<string>()
  let host: DelegateHost | undefined
  return {
    attach(attached) {
      host = attached
    },
    onMessage(payload) {
      if (payload.length > MAX_FORWARDED_BYTES || payload[0] !== FIRST_BYTE) return
      const key = createHash('sha256').update(payload).digest('base64')
      if (seen.has(key)) return
      seen.add(key)
      if (seen.size > MAX_FORWARDED_HASHES) seen.delete(seen.values().next().value!)
      host?.broadcast({ key, names: [], version: 0, class: 'user', payload: Uint8Array.from(payload) })
    },
  }
}
