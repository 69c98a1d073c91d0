/**
 * Forwards Alertmanager gossip and push/pull state. An Alertmanager sends both to only a few members and relies on them
 * to pass it on, so a member that does not causes missed silences and duplicate notifications. Alertmanager's merges
 * are idempotent, so silences and notifications need not be decoded.
 */
import { createHash } from 'node:crypto'
import type { System } from '@hearsay/runtime'
import type { Delegate, DelegateHost } from '../io/delegates.ts'
import type { Memberlist } from './memberlist.ts'

/** Maximum size of a forwarded Alertmanager message. Its sender delivers a larger one to every member on a stream. */
export const MAX_FORWARDED_BYTES = 700
/**
 * Maximum number of Alertmanager messages remembered as forwarded. An older one that arrives again is forwarded again.
 */
export const MAX_FORWARDED_HASHES = 16_384
/** Maximum size of a forwarded Alertmanager state. A larger one spreads only between the Alertmanagers themselves. */
export const MAX_FORWARDED_STATE_BYTES = 4 * 1024 * 1024
/** Maximum number of parts in a forwarded Alertmanager state. It has two: the silences and the notification log. */
export const MAX_FORWARDED_PARTS = 8
/** Maximum number of Alertmanager states in flight, counted once per recipient. Further recipients are skipped. */
export const MAX_FORWARDED_STATES = 16

/** Time for which a message stays queued. Without recipients, it would otherwise wait for the next cluster. */
const QUEUED_MS = 10_000
/** Time after a pause in which the packets that waited in the socket are read. They are not forwarded. */
const DRAIN_MS = 500
/** Time after its arrival in which sending a state may begin. */
const FRESH_MS = 5000
/** Time after a pause in which no state is forwarded, because it may have waited in a socket throughout the pause. */
const AFTER_PAUSE_MS = 10_000
/** First character of the default name of a hearsay member among Alertmanagers. */
const HEARSAY_PREFIX = '~'

/**
 * Every message begins with the key of its state: protobuf field 1, with a length. Alertmanagers log any other payload.
 */
const FIRST_BYTE = 0x0a

/** Declared here, because the published declarations of `Memberlist` omit this internal member. */
interface Pauses {
  readonly resumedAtMs: number
}

export function alertmanagerRelay(memberlist?: Pauses, clock?: Pick<System, 'now'>): Delegate {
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
      const receivedAtMs = clock?.now() ?? 0
      const isObsolete =
        memberlist &&
        clock &&
        (() => clock.now() - receivedAtMs > QUEUED_MS || receivedAtMs < memberlist.resumedAtMs + DRAIN_MS)
      host?.broadcast({ key, names: [], version: 0, class: 'user', payload: Uint8Array.from(payload), isObsolete })
    },
  }
}

/**
 * Forwards the state of each push/pull to the Alertmanagers immediately. They repair lost gossip by a push/pull with
 * one random member, which would otherwise be wasted whenever that is a hearsay member.
 *
 * Nothing is stored or retried. The parts travel as user messages, so a hearsay member that receives them cannot
 * forward them as a state again.
 */
export function alertmanagerStateRelay(
  memberlist: Pick<Memberlist, 'ping' | 'send'> & Pauses,
  clock: Pick<System, 'now'>,
): Delegate {
  let host: DelegateHost | undefined
  let inFlight = 0

  async function forward(name: string, parts: readonly Uint8Array[], receivedAtMs: number): Promise<void> {
    inFlight++
    try {
      // Unlike a message, a ping names its recipient, so a replacement at the same address does not acknowledge it.
      await memberlist.ping(name)
      for (const part of parts) {
        if (clock.now() - receivedAtMs > FRESH_MS || receivedAtMs < memberlist.resumedAtMs + AFTER_PAUSE_MS) return
        await memberlist.send(name, part)
      }
    } catch {
      // The member is unreachable. A later push/pull brings a newer state.
    } finally {
      inFlight--
    }
  }

  return {
    attach(attached) {
      host = attached
    },
    mergeRemoteState(state, _join, { member: sender }) {
      if (!host || state.length > MAX_FORWARDED_STATE_BYTES) return
      const parts = splitState(state)
      if (!parts) return
      const names = host.memberNames().filter((name) => name !== sender && !name.startsWith(HEARSAY_PREFIX))
      // Hearsay members with custom names sort last, so the limit excludes them first.
      for (const name of names.sort().slice(0, MAX_FORWARDED_STATES - inFlight)) void forward(name, parts, clock.now())
    },
  }
}

/**
 * Returns copies of the parts of a state, or `undefined` if it is not an Alertmanager's. A state repeats protobuf field
 * 1, and each value has the format of a gossip message.
 */
function splitState(state: Uint8Array): Uint8Array[] | undefined {
  const parts: Uint8Array[] = []
  for (let offset = 0; offset < state.length;) {
    if (state[offset++] !== FIRST_BYTE || parts.length === MAX_FORWARDED_PARTS) return undefined
    let length = 0
    for (let shift = 0; ; shift += 7) {
      const byte = state[offset++]
      if (byte === undefined || 2 ** shift > MAX_FORWARDED_STATE_BYTES) return undefined
      length += (byte & 0x7f) << shift
      if (byte < 0x80) break
    }
    const part = state.subarray(offset, offset + length)
    if (part.length < length || part[0] !== FIRST_BYTE) return undefined
    parts.push(new Uint8Array(part))
    offset += length
  }
  return parts
}
