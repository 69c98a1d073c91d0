/** Reads the state of a cluster without joining it. */
import { createSocket } from 'node:dgram'
import { isIPv6 } from 'node:net'
import { asUnixMs, KvStore } from '@hearsay/kv'
import { type Member, type MemberStatus, nodeSystem, resolveSeed } from '@hearsay/membership'
import { partitionRingDesc, propagationDelayTracker, RingView, replicaDesc, ringDesc } from '@hearsay/ring'
import { nodeClock, OptionProblems, unlessAborted, whenAborted } from '@hearsay/runtime'
import { type Checks, checkedLater, checkOptions, withTimeout } from '@hearsay/runtime/internal'
import { decodeMessage, type SharedState } from '@hearsay/serf'
import {
  defaultPort,
  type TlsOptions,
  type Transport,
  TransportError,
  tcpTransport,
  udpTcpTransport,
} from '@hearsay/transport'
import {
  type Drop,
  type Encryption,
  encodePacket,
  encodeStreamMessage,
  formatAddress,
  labelHeader,
  type NodeState,
  Part,
  type PushPull,
  StreamReader,
  type StreamResult,
  sealPacket,
} from '@hearsay/wire'
import { NodeError, throwIfInvalid } from './errors.ts'
import type { SeedStatus } from './node.ts'
import { checkEncryptionKeys, encryptionOf, type NodeOptions, type TransportSource } from './options.ts'

/** `udp`: packets by UDP and streams by TCP, as memberlist. `tcp`: everything by TCP, as dskit. */
type Framing = 'udp' | 'tcp'

/** What the members of a cluster have to agree on with us, so that they answer. */
export interface ObserveOptions extends Pick<NodeOptions, 'label' | 'encryptionKeys'> {
  /** As in `createNode`: `udp` for memberlist, `tcp` for Mimir, Loki and Tempo, or a memory network. Default: found out by a ping. */
  readonly transport?: Framing | TransportSource | undefined
  /** TLS as the members have it, which implies `tcp`. Default none. */
  readonly tls?: TlsOptions | undefined
  /** For each address of a seed. Default 5000. */
  readonly timeoutMs?: number | undefined
  /** Ends the wait when it aborts. */
  readonly signal?: AbortSignal | undefined
}

const checks: Checks<ObserveOptions> = {
  label: (problems, value, path) =>
    problems.require(new TextEncoder().encode(String(value)).length <= 255, path, 'must be at most 255 bytes'),
  encryptionKeys: checkEncryptionKeys,
  transport: checkedLater,
  tls: checkedLater,
  timeoutMs: checkedLater,
  signal: checkedLater,
}

/**
 * Returns the members, the store and the rings as the first seed that answers knows them. Seeds are written as in `join`.
 *
 * This does not join the cluster, and its members do not remember us. The seed may count a connection and log it at the level debug; a
 * wrong label, key or `transport` is an error in its log.
 *
 * Rejects with a `NodeError`: `CONFIG_INVALID`; `NOT_OBSERVED` when no seed answers, with the reasons in `seeds`; `ABORTED`.
 */
export async function observe(seeds: readonly string[], options: ObserveOptions = {}): Promise<Observation> {
  const problems = new OptionProblems()
  checkOptions(problems, options, checks)
  const isList = Array.isArray(seeds) && seeds.every((seed) => typeof seed === 'string')
  if (problems.require(isList, 'seeds', "must be a list of strings, such as ['10.0.0.1:7946']"))
    problems.require(seeds.length > 0, 'seeds', 'must name at least one member')
  throwIfInvalid(problems.all)
  const signal = options.signal ?? new AbortController().signal
  const failed: SeedStatus[] = []
  for (const seed of seeds) {
    const found = await observeSeed(seed, options, signal)
    if (signal.aborted) throw new NodeError('ABORTED', 'the observation was aborted', { cause: signal.reason })
    if (found instanceof Observation) return found
    failed.push({ seed, outcome: 'failed', reason: found })
  }
  throw new NodeError('NOT_OBSERVED', failed.map(({ reason }) => reason).join('; '), { seeds: failed })
}

/** Tries each address of a seed. Returns the reason of the last failure when none answers. */
async function observeSeed(seed: string, options: ObserveOptions, signal: AbortSignal): Promise<Observation | string> {
  const { resolver } = nodeSystem()
  const forget = whenAborted(signal, () => resolver.cancel?.())
  const { addresses, reason = '' } = await resolveSeed(seed, defaultPort, resolver).finally(forget)
  let failure = reason
  for (const address of addresses) {
    if (signal.aborted) break
    const answer = await withTimeout(nodeClock, options.timeoutMs ?? 5000, signal, (timeout) =>
      askAddress(address, options, timeout),
    )
    if (answer.ok) return Observation.of({ seed, address, transport: answer.transport }, answer.state)
    failure = `${address} ${answer.reason}`
  }
  return failure
}

/** What a member answers. */
type Answer =
  | { readonly ok: true; readonly transport: Observation['transport']; readonly state: PushPull }
  /** The reason is a sentence without its subject. `isSilent`: the member hung up, as those do that cannot read our question. */
  | { readonly ok: false; readonly reason: string; readonly isSilent: boolean }

const failed = (reason: string, isSilent = false): Answer => ({ ok: false, reason, isSilent })

/** What is sent to an address, and how. */
interface Question {
  readonly address: string
  readonly label: string
  readonly encryption: Encryption
  /** Aborts when the time is over. */
  readonly signal: AbortSignal
}

/** Tries each transport that the member may have. */
async function askAddress(address: string, options: ObserveOptions, signal: AbortSignal): Promise<Answer> {
  const { label = '', transport, tls } = options
  // Answers that are not encrypted are read as well: a cluster may be on its way to encryption.
  const question = { address, label, encryption: { ...encryptionOf(options), verifyIncoming: false }, signal }
  const transports = transport ? [transport] : tls ? ['tcp' as const] : await detectFramings(question)
  let result = failed('')
  for (const each of transports) {
    const answer = await askOver(each, tls, question)
    if (answer.ok) return answer
    // A reason from the member itself is better than that it hung up.
    if (result.ok || result.reason === '' || !answer.isSilent) result = answer
  }
  return result
}

async function askOver(
  source: Framing | TransportSource,
  tls: TlsOptions | undefined,
  question: Question,
): Promise<Answer> {
  // A transport has to listen before it dials. On loopback no other host can reach it.
  const hidden = { bindAddress: '127.0.0.1', bindPort: 0 }
  const onSockets = () =>
    source === 'udp' ? udpTcpTransport(hidden) : tcpTransport({ ...hidden, ...(tls && { tls }) })
  const transport = typeof source === 'object' ? source.transport() : onSockets()
  try {
    await transport.listen({ onPacket: () => {}, onStream: (stream) => stream.destroy(), onDrop: () => {} })
    const result = await requestState(transport, question)
    return answerOf(result, question, typeof source === 'string' ? source : 'other')
  } catch (error) {
    if (question.signal.aborted) return failed('did not answer in time')
    if (error instanceof TransportError) return failed(error.message.replace(`${question.address} `, ''))
    throw error
  } finally {
    await transport.close()
  }
}

/** A day. The signal ends the dial before that. */
const DIAL_TIMEOUT_MS = 86_400_000

/** A push/pull in which we name no member: the other side answers with its state, and has nothing to remember of us. */
async function requestState(transport: Transport, question: Question): Promise<StreamResult> {
  const { address, label, encryption, signal } = question
  const stream = await transport.dial(address, { timeoutMs: DIAL_TIMEOUT_MS, signal })
  const reader = new StreamReader({ role: 'initiator', label, labelMode: 'strict', encryption })
  const request: PushPull = { type: 'push-pull', join: false, nodes: [], userState: new Uint8Array(0) }
  const answer = (): Promise<StreamResult> =>
    new Promise((resolve) => {
      const read = (): void => {
        const result = reader.next()
        if (result.kind !== 'need-more') resolve(result)
      }
      const onData = (chunk: Uint8Array): void => {
        reader.push(chunk)
        read()
      }
      const onEnd = (): void => {
        reader.end()
        read()
      }
      stream.receive({ onData, onEnd, onClose: onEnd })
      stream.write(labelHeader(label))
      stream.write(encodeStreamMessage(request, { compression: 'none', label, encryption }))
    })
  return unlessAborted(answer(), signal).finally(() => stream.destroy())
}

function answerOf(result: StreamResult, { encryption }: Question, transport: Observation['transport']): Answer {
  if (result.kind === 'failed')
    return failed(refusals[result.drop.reason] ?? unknownAnswer, result.drop.reason === 'empty')
  if (result.kind !== 'message') return failed(unknownAnswer)
  const { message } = result
  if (message.type === 'push-pull') return { ok: true, transport, state: message }
  if (message.type !== 'error') return failed(unknownAnswer)
  if (encryption.keyring.size > 0 && /encrypt/i.test(message.error))
    return failed('does not encrypt: leave the key out')
  return failed(`refuses: ${message.error}`)
}

const unknownAnswer = 'answers as no member of memberlist does: is something else listening there?'

/** What an unreadable answer means. */
const refusals: Partial<Readonly<Record<Drop['reason'], string>>> = {
  empty: 'hung up without an answer, as members of another cluster label do',
  encrypted: 'encrypts, and no key was given',
  'decrypt-failed': 'has another encryption key, or another cluster label',
  truncated: 'hung up in the middle of its answer',
  'too-large': 'has a larger state than is read here',
}

/** Long enough for the other side of the world. */
const PING_TIMEOUT_MS = 1000

/**
 * Pings by UDP. A member that answers speaks UDP; where the system says that the port is closed, it speaks TCP. When neither happens, the more
 * likely one comes first: a firewall may drop UDP, or the member ignores our label.
 */
async function detectFramings({ address, label, encryption, signal }: Question): Promise<Framing[]> {
  const colon = address.lastIndexOf(':')
  const host = address.slice(0, colon).replace(/^\[|\]$/g, '')
  const port = Number(address.slice(colon + 1))
  const socket = createSocket(isIPv6(host) ? 'udp6' : 'udp4')
  // Without a name and an address, any member answers, and to where the ping came from.
  const ping = new Part({ type: 'ping', seqNo: 1, node: '', sourceAddress: null, sourcePort: 0, sourceNode: '' })
  const packet = sealPacket(encodePacket([ping], { compression: 'none', checksum: false }), { label, encryption })
  const detect = (): Promise<Framing[]> =>
    new Promise((resolve) => {
      socket.once('message', () => resolve(['udp']))
      socket.on('error', () => resolve(['tcp']))
      // Only a connected socket learns that a port is closed.
      socket.connect(port, host, () => socket.send(packet))
    })
  return withTimeout(nodeClock, PING_TIMEOUT_MS, signal, (timeout) => unlessAborted(detect(), timeout))
    .catch((): Framing[] => ['tcp', 'udp'])
    .finally(() => socket.close())
}

type Origin = Pick<Observation, 'seed' | 'address' | 'transport'>

/** What one member of a cluster knew at one moment. */
export class Observation {
  /** The seed that was asked, and the address at which it answered. */
  readonly seed: string
  readonly address: string
  /** The transport of the members. */
  readonly transport: 'udp' | 'tcp' | 'other'
  /** What the application adds to the state: the pairs of the store, or the state of Serf or an Alertmanager. May be empty. */
  readonly userState: Uint8Array
  /** The store as that member has it. It is closed: it can be read, and not changed. */
  readonly kv: KvStore
  readonly #members: readonly Member[]

  private constructor(
    { seed, address, transport }: Origin,
    members: readonly Member[],
    userState: Uint8Array,
    kv: KvStore,
  ) {
    this.seed = seed
    this.address = address
    this.transport = transport
    this.#members = members
    this.userState = userState
    this.kv = kv
  }

  /** Reads the state that a member sent. */
  static async of(origin: Origin, { nodes, userState }: PushPull): Promise<Observation> {
    // The state of Serf agents and Alertmanagers is none of a store, which would warn of it.
    const kv = new KvStore({
      types: [ringDesc, partitionRingDesc, replicaDesc, propagationDelayTracker],
      logger: false,
    })
    kv.on('fault', () => {})
    if (userState.length > 0)
      kv.delegate().mergeRemoteState(userState, false, { from: origin.address, channel: 'stream' })
    await kv.idle()
    kv.close()
    return new Observation(origin, Array.from(nodes, memberOf), userState.slice(), kv)
  }

  /** All members that it remembers, also dead ones and those that have left. */
  members(): readonly Member[] {
    return this.#members
  }

  /** The state of a Serf agent: recent user events, and members that have left. `undefined` for other programs. */
  get serf(): SharedState | undefined {
    const decoded = decodeMessage(this.userState)
    return decoded.ok && decoded.message.type === 'state' ? decoded.message : undefined
  }

  /** Keys of the hash rings in the store. */
  rings(): readonly string[] {
    return this.kv.entries().flatMap(({ key, codecId }) => (codecId === ringDesc.codecId ? [key] : []))
  }

  /** A ring by its key, with heartbeats judged by the clock of this machine. `undefined` when there is none. */
  ring(key: string): RingView | undefined {
    const ring = this.kv.entry(key)?.codecId === ringDesc.codecId ? this.kv.get(key, ringDesc) : undefined
    return ring && new RingView(ring, asUnixMs(Date.now()))
  }
}

/** By their numbers in messages. */
const statuses: readonly MemberStatus[] = ['alive', 'suspect', 'dead', 'left']

const memberOf = ({ name, address, port, meta, incarnation, state, versions }: NodeState): Member => ({
  name,
  address: formatAddress(address ?? new Uint8Array(0), port),
  meta: meta?.slice() ?? new Uint8Array(0),
  status: statuses[state] ?? 'dead',
  incarnation,
  versions,
  statusSinceMs: 0,
  rttMs: undefined,
  isSelf: false,
})
