/** Fetches the cluster state from a seed without joining the cluster. */
import { nodeSystem } from '@hearsay/membership'
import { resolveSeed } from '@hearsay/membership/internal'
import { nodeClock, unlessAborted, whenAborted, withTimeout } from '@hearsay/runtime/internal'
import { type TlsOptions, type Transport, TransportError, tcpTransport, udpTcpTransport } from '@hearsay/transport'
import { defaultPort } from '@hearsay/transport/internal'
import {
  type Drop,
  type Encryption,
  encodePacket,
  encodeStreamMessage,
  labelHeader,
  Part,
  type PushPull,
  StreamReader,
  type StreamResult,
  sealPacket,
} from '@hearsay/wire'
import { answersUdp } from './system.ts'

/** `udp` sends packets over UDP and streams over TCP, like memberlist. `tcp` sends everything over TCP, like dskit. */
export type Framing = 'udp' | 'tcp'

interface TransportSource {
  transport(): Transport
}

/** Options of a state fetch. The label, encryption and transport must match those of the cluster. */
export interface FetchOptions {
  readonly label?: string | undefined
  readonly encryption: Encryption
  /** The transport that the member uses. Default: detected by a ping. */
  readonly transport?: Framing | TransportSource | undefined
  readonly tls?: TlsOptions | undefined
  /** Timeout for each address of the seed. Default 5000. */
  readonly timeoutMs?: number | undefined
  /** Encoded KV pairs for the member to merge. Default: none, which makes the fetch read-only. */
  readonly userState?: Uint8Array | undefined
}

/** The state of a member, and where it came from. */
export interface FetchedState {
  readonly address: string
  readonly transport: Framing | 'other'
  readonly state: PushPull
}

/** Tries each address of a seed in turn. Returns the reason for the last failure if none responds. */
export async function fetchState(
  seed: string,
  options: FetchOptions,
  signal: AbortSignal,
): Promise<FetchedState | string> {
  const { addresses, reason = '' } = await seedAddresses(seed, signal)
  let failure = reason
  for (const address of addresses) {
    if (signal.aborted) break
    const answer = await fetchStateAt(address, options, signal)
    if (answer.ok) return { address, transport: answer.transport, state: answer.state }
    failure = `${address} ${answer.reason}`
  }
  return failure
}

/** Resolves a seed to its addresses, or to the reason why it has none. */
export function seedAddresses(seed: string, signal: AbortSignal): ReturnType<typeof resolveSeed> {
  const { resolver } = nodeSystem()
  const forget = whenAborted(signal, () => resolver.cancel?.())
  return resolveSeed(seed, defaultPort, resolver).finally(forget)
}

/** Fetches the state of the member at one `ip:port`. */
export const fetchStateAt = (address: string, options: FetchOptions, signal: AbortSignal): Promise<Answer> =>
  withTimeout(nodeClock, options.timeoutMs ?? 5000, signal, (timeout) => fetchFromAddress(address, options, timeout))

/** The result of a state request to one address. */
type Answer =
  | { readonly ok: true; readonly transport: FetchedState['transport']; readonly state: PushPull }
  /**
   * `reason` is a sentence without its subject. `isSilent` means that the member closed the connection without
   * replying, as members do when they cannot decode a request.
   */
  | {
      readonly ok: false
      readonly reason: string
      readonly isSilent: boolean
      /** Whether the peer accepted the connection but returned no state. */
      readonly isRefusal?: boolean
    }

const failed = (reason: string, isSilent = false): Answer => ({ ok: false, reason, isSilent })

/** The parameters of a state request to one address. */
interface StateRequest {
  readonly address: string
  readonly label: string
  readonly encryption: Encryption
  readonly userState: Uint8Array
  /** Aborts when the request times out. */
  readonly signal: AbortSignal
}

/** Requests the state over each transport that the member may be using. */
async function fetchFromAddress(address: string, options: FetchOptions, signal: AbortSignal): Promise<Answer> {
  const { label = '', transport, tls, userState = new Uint8Array(0) } = options
  const { keyring, verifyOutgoing } = options.encryption
  // Unencrypted responses are accepted too, because the cluster may be migrating to encryption.
  const stateRequest = {
    address,
    label,
    encryption: { ...options.encryption, verifyIncoming: false, verifyOutgoing: keyring.size > 0 && verifyOutgoing },
    userState,
    signal,
  }
  const transports = transport ? [transport] : tls ? ['tcp' as const] : await detectFramings(stateRequest)
  let result = failed('')
  for (const each of transports) {
    const answer = await fetchOver(each, tls, stateRequest)
    if (answer.ok) return answer
    // Prefer a specific failure reason to a connection that was closed without a reply.
    if (result.ok || result.reason === '' || !answer.isSilent) result = answer
  }
  return result
}

async function fetchOver(
  source: Framing | TransportSource,
  tls: TlsOptions | undefined,
  stateRequest: StateRequest,
): Promise<Answer> {
  // A transport must listen before it can dial. Binding to loopback keeps other hosts from reaching it.
  const hidden = { bindAddress: '127.0.0.1', bindPort: 0 }
  const onSockets = () =>
    source === 'udp' ? udpTcpTransport(hidden) : tcpTransport({ ...hidden, ...(tls && { tls }) })
  const transport = typeof source === 'object' ? source.transport() : onSockets()
  try {
    await transport.listen({ onPacket: () => {}, onStream: (stream) => stream.destroy(), onDrop: () => {} })
    const result = await requestState(transport, stateRequest)
    const answer = answerOf(result, stateRequest, typeof source === 'string' ? source : 'other')
    return answer.ok ? answer : { ...answer, isRefusal: true }
  } catch (error) {
    if (stateRequest.signal.aborted) return failed('did not answer in time')
    if (error instanceof TransportError) return failed(error.message.replace(`${stateRequest.address} `, ''))
    throw error
  } finally {
    await transport.close()
  }
}

/** Dial timeout of one day, which disables it in effect: the abort signal ends the dial first. */
const DIAL_TIMEOUT_MS = 86_400_000

/**
 * Sends a push/pull with an empty member list, so that the peer replies with its state without recording a new member.
 */
async function requestState(transport: Transport, stateRequest: StateRequest): Promise<StreamResult> {
  const { address, label, encryption, userState, signal } = stateRequest
  const stream = await transport.dial(address, { timeoutMs: DIAL_TIMEOUT_MS, signal })
  const reader = new StreamReader({ role: 'initiator', label, labelMode: 'strict', encryption })
  const request: PushPull = { type: 'push-pull', join: false, nodes: [], userState }
  const answer = (): Promise<StreamResult> =>
    new Promise((resolve) => {
      const read = (): void => {
        const result = reader.step()
        if (reader.isExpanding && !signal.aborted) nodeClock.afterIo(read)
        if (result.kind === 'message') resolve(result)
        if (result.kind !== 'failed' || reader.isMemberlist === undefined) return
        const isForeign = !reader.isMemberlist && result.drop.reason !== 'empty'
        resolve(isForeign ? { ...result, drop: { ...result.drop, reason: 'unknown-type' } } : result)
      }
      const onData = (chunk: Uint8Array): void => {
        if (reader.isExpanding) return
        reader.push(chunk)
        read()
      }
      const onEnd = (): void => {
        if (reader.isExpanding) return
        reader.end()
        read()
      }
      stream.receive({ onData, onEnd, onClose: onEnd })
      stream.write(labelHeader(label))
      stream.write(encodeStreamMessage(request, { compression: 'none', label, encryption }))
    })
  return unlessAborted(answer(), signal).finally(() => stream.destroy())
}

function answerOf(result: StreamResult, { encryption }: StateRequest, transport: FetchedState['transport']): Answer {
  if (result.kind === 'failed')
    return failed(refusals[result.drop.reason] ?? unknownAnswer, result.drop.reason === 'empty')
  if (result.kind !== 'message') return failed(unknownAnswer)
  const { message } = result
  if (message.type === 'push-pull') return { ok: true, transport, state: message }
  if (message.type !== 'error') return failed(unknownAnswer)
  if (encryption.keyring.size > 0 && /encrypt/i.test(message.error)) return failed('does not encrypt: omit the key')
  return failed(`rejected the request: ${message.error}`)
}

const unknownAnswer = 'did not reply with the memberlist protocol: is another program listening there?'

/** Failure reasons for responses that cannot be decoded, by drop reason. */
const refusals: Partial<Readonly<Record<Drop['reason'], string>>> = {
  empty:
    'closed the connection without replying; it may use a different cluster label, or have allowed networks that exclude this host',
  encrypted: 'encrypts, but no key was given',
  'decrypt-failed': 'uses a different encryption key or a different cluster label',
  truncated: 'closed the connection in the middle of its reply',
  'too-large': 'sent a state that exceeds the size limit',
}

/** Timeout of the transport detection ping, long enough for an intercontinental round trip. */
const PING_TIMEOUT_MS = 1000

/**
 * Detects the transport with a UDP ping: a reply means UDP, and a closed port means TCP. On a timeout (a firewall may
 * drop UDP, or the label may differ), returns both, the more likely one first.
 */
async function detectFramings({ address, label, encryption, signal }: StateRequest): Promise<Framing[]> {
  // Any member acknowledges a ping without a target name, and replies to the sender if the ping has no source address.
  const ping = new Part({ type: 'ping', seqNo: 1, node: '', sourceAddress: null, sourcePort: 0, sourceNode: '' })
  const packet = sealPacket(encodePacket([ping], { compression: 'none', checksum: false }), { label, encryption })
  return withTimeout(nodeClock, PING_TIMEOUT_MS, signal, (timeout) => answersUdp(address, packet, timeout)).then(
    (isAnswered): Framing[] => [isAnswered ? 'udp' : 'tcp'],
    (): Framing[] => ['tcp', 'udp'],
  )
}
