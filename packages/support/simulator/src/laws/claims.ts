/** Extracts the alive, suspect and dead messages from an input, whether it is a packet or a push/pull. */
import type { Member } from '@hearsay/membership'
import type { Deadline, Input } from '@hearsay/membership/internal'
import { formatAddress, type PacketMessage, type Part, type PushPull, type StreamMessage } from '@hearsay/wire'
import { Interest } from './interest.ts'
import type { Probes } from './probes.ts'

/**
 * An alive, suspect or dead message about a member. Push/pull entries are converted to the messages that a merge
 * derives from them.
 */
export interface Claim {
  readonly type: 'alive' | 'suspect' | 'dead'
  readonly node: string
  readonly incarnation: number
  /** The member that originated the message. For `alive`, the member itself. */
  readonly from: string
  /** The announced `ip:port`. Only for `alive`. */
  readonly address: string | undefined
  readonly meta: Uint8Array | undefined
}

const none: readonly Claim[] = []
const noMeta = new Uint8Array(0)

/** Returns the alive, suspect and dead messages in an input to the member `self`, in order. */
export function claimsOf(input: Input, self: string): readonly Claim[] {
  switch (input.kind) {
    case 'packet': {
      let claims: Claim[] | undefined
      for (const message of input.messages) {
        const claim = ofMessage(message)
        if (!claim) continue
        claims ??= []
        claims.push(claim)
      }
      return claims ?? none
    }
    case 'stream-request':
    case 'stream-reply':
      return input.message.type === 'push-pull' ? ofState(input.message, self) : none
    default:
      return none
  }
}

/** Whether a request only queries the peer's member list: a push/pull with no members and no application state. */
export const isInquiry = (message: StreamMessage): boolean =>
  message.type === 'push-pull' &&
  message.userState.length === 0 &&
  message.nodes[Symbol.iterator]().next().done === true

/** Whether an input is a push/pull that lists a member as suspect or dead at an address other than its current one. */
export function accusesElsewhere(input: Input, member: Member): boolean {
  if ((input.kind !== 'stream-request' && input.kind !== 'stream-reply') || input.message.type !== 'push-pull')
    return false
  return Array.from(input.message.nodes).some(
    ({ name, state, address, port }) =>
      name === member.name && (state === 1 || state === 2) && endpointOf(address, port) !== member.address,
  )
}

function ofMessage(message: PacketMessage): Claim | undefined {
  if (message.type === 'alive') {
    const { node, incarnation, address, port, meta } = message
    return { type: 'alive', node, incarnation, from: node, address: endpointOf(address, port), meta: meta ?? noMeta }
  }
  if (message.type !== 'suspect' && message.type !== 'dead') return undefined
  const { type, node, incarnation, from } = message
  return { type, node, incarnation, from, address: undefined, meta: undefined }
}

function ofState(state: PushPull, self: string): Claim[] {
  return Array.from(state.nodes).flatMap(({ name: node, state: number, ...rest }) => {
    const { incarnation } = rest
    if (number === 0) return [ofMessage({ type: 'alive', node, ...rest })!]
    // A member that the remote state lists as dead is only suspected, with the local member as the accuser.
    if (number === 1 || number === 2) return [ofMessage({ type: 'suspect', node, incarnation, from: self })!]
    return number === 3 ? [ofMessage({ type: 'dead', node, incarnation, from: node })!] : []
  })
}

const endpointOf = (address: Uint8Array | null, port: number): string | undefined =>
  address === null ? undefined : formatAddress(address, port)

/* Classification of inputs and effects into {@link Interest} bits. Most change no record. */

/** Timers that change no member record. */
const routine: ReadonlySet<string> = new Set([
  'gossip',
  'probe-tick',
  'probe-direct',
  'suspect-probe',
  'relay',
  'push-pull',
  'rejoin',
])
/** Effect kinds that do not indicate a state change. */
export const isQuiet: ReadonlySet<string> = new Set([
  'send-packet',
  'open-stream',
  'ignored',
  'ping-complete',
  'name-in-use',
  'reach',
  'clusters-merged',
  'declared-dead',
])
/** The {@link Interest} bits of received messages other than alive, suspect and dead. */
export const heard: Readonly<Record<string, number>> = {
  ack: Interest.answers,
  nack: Interest.answers,
  'indirect-ping': Interest.relays,
}

/** Returns the {@link Interest} bits of a sent packet. Most packets are a single ping or ack. */
export function ofPacket(parts: readonly Part[]): number {
  const type = parts.length === 1 ? parts[0]!.message.type : undefined
  return type === 'ping' || type === 'ack' ? Interest.packets : Interest.packets | Interest.news
}

/** Whether the input is a packet or a routine timer. */
export const isRoutine = (input: Input, due: Deadline | undefined): boolean =>
  input.kind === 'packet' || (input.kind === 'deadline' && (due === undefined || routine.has(due.reason)))

/** Whether the messages are all acks or nacks that match no pending ping. */
export function isUnasked(
  messages: readonly PacketMessage[],
  { probes, stopped }: { readonly probes: Probes; readonly stopped: boolean },
): boolean {
  for (const message of messages)
    if ((message.type !== 'ack' && message.type !== 'nack') || probes.awaits(message.seqNo)) return false
  return !stopped
}
