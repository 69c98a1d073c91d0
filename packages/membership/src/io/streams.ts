/**
 * The streams of a member. Each carries one request and at most one reply. Outbound streams have positive IDs, inbound
 * ones negative IDs.
 */
import { invariant, messageOf, sumOf, textProperty } from '@hearsay/runtime/internal'
import type { StreamHandler, TransportError, TransportStream } from '@hearsay/transport'
import {
  type Ack,
  type Compression,
  type Drop,
  type ErrorReply,
  labelHeader,
  type Ping,
  type StreamMessage,
  StreamReader,
  type StreamResult,
  type StreamRole,
} from '@hearsay/wire'
import { isFrameTooLarge } from '@hearsay/wire/internal'
import type { MemberlistSettings } from '../options/options.ts'
import type { Effect, ExchangeId, Input } from '../types/inputs-effects.ts'
import {
  MAX_INBOUND_PUSH_PULLS,
  MAX_RECEIVED_STATES,
  MAX_UNFINISHED_REQUEST_BYTES,
  PUSH_PULL_GRACE_MS,
} from '../types/tuning.ts'
import type { Refusal } from './large-packets.ts'
import type { LinkHints } from './link-hints.ts'
import type { Counters } from './metrics.ts'
import { isKeyMismatch, isUndecided, replyRefusal, streamRefusal } from './mismatches.ts'
import type { Arrival, ReadingTurns } from './reading-turns.ts'
import { BUSY_SEED_TIMEOUT_MS, SeedAnswers } from './seed-answers.ts'
import { PROGRESS_NOTICE, StateTransfer, StateTransfers } from './state-transfers.ts'
import { LARGE_TRANSFER_BYTES, TransferTimeout } from './transfer-timeout.ts'

export type EffectOf<Kind extends Effect['kind']> = Extract<Effect, { readonly kind: Kind }>

/** The member settings that the network layer uses. */
export type NetworkSettings = Pick<
  MemberlistSettings,
  | 'transport'
  | 'system'
  | 'logger'
  | 'admission'
  | 'label'
  | 'labelMode'
  | 'encryption'
  | 'compression'
  | 'streamCompression'
  | 'maxDecompressedBytes'
> & { readonly tuning: Pick<MemberlistSettings['tuning'], 'streamTimeoutMs'> }

/** An inbound ping that requests a persistent stream. */
export interface Opening {
  readonly ping: Ping
  readonly stream: TransportStream
  /** Bytes received after the ping. */
  readonly rest: Uint8Array
  /** The peer's cluster label. */
  readonly label: string
}

/** Size of an application state from which a reply is encoded in an event-loop turn of its own. */
const DEFERRED_STATE_BYTES = 4 * 1024 * 1024

/**
 * Maximum total size of the messages that wait to be compressed. Further ones are sent uncompressed, because their
 * streams would time out.
 */
const MAX_COMPRESSING_BYTES = 256 * 1024 * 1024

/** How one stream message is encoded. */
export interface EncodingOptions {
  /** The label of the request, for a reply. */
  readonly label?: string | undefined
  readonly compression: Compression
  readonly peerReadsSnappy?: boolean | undefined
}

/** The parts of the network layer that streams share with packets. */
export interface StreamNetwork {
  /** Returns why this member has not joined, or 0 if it has. */
  unjoined(): number
  readonly settings: NetworkSettings
  readonly counters: Counters
  readonly turns: ReadingTurns
  readonly links: LinkHints | undefined
  readonly moves: (() => string) | undefined
  input(input: Input): void
  received(sizeBytes: number): void
  refused(refusal: Refusal, peer: string): void
  sendNotice(to: string, notice: Uint8Array): void
  encodeStreamMessage(message: Ping | Ack | ErrorReply, label?: string): Uint8Array
  encodeInSteps(message: StreamMessage, peer: string, options: EncodingOptions): Generator<void, Uint8Array>
  isOwn(message: StreamMessage): boolean
  compareClocks(message: StreamMessage, peer: string): void
}

interface Incoming {
  readonly stream: TransportStream
  /** The cluster label of the request. Set once the request has been read. */
  label?: string
  /**
   * When this member began waiting for the peer to finish its request or read the reply. `undefined` while the request
   * is processed.
   */
  waitsSinceMs: number | undefined
  /** Whether the request is a push/pull with an empty member list, as observers send. */
  isObserver?: boolean
  /** Whether the request is a push/pull with a timestamp, which only hearsay members send. */
  isOfHearsay?: boolean
  /** Bytes buffered for the incomplete request. */
  heldBytes: number
  timeout: TransferTimeout
  readonly transfer: StateTransfer
  /** The handler for the data after the request, if the stream is persistent. */
  next?: StreamHandler
}

/** Manages a member's open inbound and outbound streams. */
export class Streams {
  readonly transfers = new StateTransfers()
  readonly answers = new SeedAnswers()
  /**
   * Called for each ping that requests a persistent stream. Returns the handler for the rest of the stream, the text
   * of an error reply, or `undefined` to answer it as an ordinary ping.
   */
  takeOver: ((opening: Opening) => StreamHandler | string | undefined) | undefined
  readonly #network: StreamNetwork
  readonly #settings: NetworkSettings
  readonly #counters: Counters
  readonly #incoming = new Map<ExchangeId, Incoming>()
  readonly #outgoing = new Map<ExchangeId, AbortController>()
  // Invariant: `#joins` is a subset of the open transfers.
  /** The outgoing push/pulls that belong to a join. */
  readonly #joins = new Set<StateTransfer>()
  /** The addresses of the dials in flight. */
  readonly #dials = new Map<ExchangeId, string>()
  /** The inbound push/pulls that have been admitted. */
  readonly #pushPulls = new Set<Incoming>()
  #nextIncoming = -1
  #heldBytes = 0
  #compressingBytes = 0
  #stopped = false

  constructor(network: StreamNetwork) {
    this.#network = network
    this.#settings = network.settings
    this.#counters = network.counters
  }

  /** @internal */
  assertInvariants(): void {
    const incoming = [...this.#incoming.values()]
    invariant(this.#heldBytes === sumOf(incoming, ({ heldBytes }) => heldBytes), '#heldBytes matches the open streams')
    for (const each of this.#pushPulls) invariant(incoming.includes(each), 'only open streams hold a push/pull slot')
  }

  /** Whether a large state is arriving for a join. */
  get isReceivingState(): boolean {
    return [...this.#joins].some((transfer) => transfer.isReceivingLargeState(this.#settings.system.now()))
  }

  /** Whether a join is transferring a large state to or from an address. */
  isTransferringState(address: string): boolean {
    return [...this.#joins].some(({ peer, isLarge }) => peer === address && isLarge)
  }

  /** Whether an address has accepted the connection of a join that is still in flight. */
  isJoining(address: string): boolean {
    return [...this.#joins].some(({ peer }) => peer === address)
  }

  /** Returns since when the oldest connection of a join to an address has lacked a reply, or infinity. */
  unansweredSinceMs(address: string): number {
    const unanswered = [...this.#joins].filter(({ peer, receivedBytes }) => peer === address && receivedBytes === 0)
    return Math.min(...unanswered.map(({ startedAtMs }) => startedAtMs))
  }

  /** Whether an address is being dialled, and has accepted no connection of a join. */
  isDialling(address: string): boolean {
    return [...this.#dials.values()].includes(address) && !this.isJoining(address)
  }

  /** Dials, sends the request, and reads the reply if one is expected. */
  open(effect: EffectOf<'open-stream'>): void {
    const abort = new AbortController()
    this.#outgoing.set(effect.exchange, abort)
    this.#counters.messagesOut.add(`stream-${effect.message.type}`)
    if (effect.message.type === 'push-pull') this.#counters.pushPullsInitiated++
    const dial = this.#settings.transport.dial(effect.to, { timeoutMs: effect.timeoutMs, signal: abort.signal })
    const endDial = (): boolean => this.#dials.delete(effect.exchange)
    this.#dials.set(effect.exchange, effect.to)
    dial.then(endDial, endDial)
    dial.then(
      (stream) => this.#runExchange(effect, stream, abort.signal),
      (error: unknown) => {
        const code = textProperty(error, 'code')
        const answers = this.#answersFor(effect)
        if (isCertificateRejected(error)) answers?.mismatched(effect.to, { of: 'certificate', reason: error.message })
        else answers?.forget(effect.to)
        this.#fail(effect, false, messageOf(error), {
          isRefused: code === 'DIAL_REFUSED',
          isRejected: code === 'TLS_FAILED',
        })
      },
    )
  }

  /** Sends the reply to an inbound request, if there is one, and closes the stream. */
  close(effect: EffectOf<'close-stream'>): void {
    const { reply } = effect
    // A large state has just taken long to build. A timer lets probes be answered before it is copied and encrypted.
    if (reply?.type === 'push-pull' && reply.userState.length >= DEFERRED_STATE_BYTES)
      this.#settings.system.arm(1, () => this.#stopped || this.#closeNow(effect))
    else this.#closeNow(effect)
  }

  #closeNow({ exchange, reply }: EffectOf<'close-stream'>): void {
    const incoming = this.#incoming.get(exchange)
    if (!incoming) return
    if (!reply) return incoming.stream.end()
    this.#counters.messagesOut.add(`stream-${reply.type}`)
    if (reply.type === 'push-pull') this.#counters.pushPullsServed++
    incoming.timeout.cancel()
    incoming.timeout = this.#limit(incoming.stream)
    const { links, moves } = this.#network
    const message =
      incoming.isObserver && reply.type === 'push-pull'
        ? { ...reply, brokenLinks: links?.brokenLinks() ?? [], moves: moves?.() ?? '' }
        : reply
    const options = {
      label: incoming.label,
      compression: this.#settings.compression,
      peerReadsSnappy: incoming.isOfHearsay,
    }
    const isOpen = (): boolean => this.#incoming.has(exchange)
    this.#encode(message, incoming.stream.remote, options, isOpen, (bytes) => {
      incoming.waitsSinceMs = this.#settings.system.now()
      incoming.timeout.sent(bytes.length)
      incoming.transfer.sent(bytes.length, incoming.waitsSinceMs)
      incoming.transfer.onProgress = () => incoming.timeout.progressed()
      incoming.stream.write(bytes)
      incoming.stream.end()
    })
  }

  /** Calls `send` at once for a small message. A large one takes several turns, and is dropped if its stream closes. */
  #encode(
    message: StreamMessage,
    peer: string,
    options: EncodingOptions,
    isOpen: () => boolean,
    send: (bytes: Uint8Array) => void,
  ): void {
    const sizeBytes = bodyBytes(message)
    const compression = this.#compressingBytes + sizeBytes > MAX_COMPRESSING_BYTES ? 'none' : options.compression
    const steps = this.#network.encodeInSteps(message, peer, { ...options, compression })
    const first = steps.next()
    if (first.done) return send(first.value)
    this.#compressingBytes += sizeBytes
    this.#network.turns.repeat(sizeBytes, () => {
      const step = isOpen() && !this.#stopped ? steps.next() : undefined
      if (step && !step.done) return false
      this.#compressingBytes -= sizeBytes
      if (step) send(step.value)
      return true
    })
  }

  /** Accepts an inbound stream and reads its request. */
  accept(stream: TransportStream): void {
    const exchange = this.#nextIncoming--
    const incoming: Incoming = {
      stream,
      waitsSinceMs: this.#settings.system.now(),
      heldBytes: 0,
      timeout: this.#limit(stream),
      transfer: new StateTransfer(stream.remote, true, this.#settings.system.now()),
    }
    // The kind of a compressed or encrypted request is unknown until it is complete.
    this.transfers.open.add(incoming.transfer)
    this.#incoming.set(exchange, incoming)
    const reader = streamReader(this.#settings, 'acceptor')
    let answered = false
    let waits = false
    /** A rejection that is not counted yet, because the bytes that show its cause have not arrived. */
    let uncounted: Drop | undefined
    const countRejection = (): void => {
      if (!uncounted || isUndecided(uncounted, reader)) return
      this.#network.refused(streamRefusal(uncounted, reader), stream.remote)
      uncounted = undefined
    }
    const arrival: Arrival = {
      get sizeBytes() {
        return reader.heldBytes
      },
      read: () => {
        waits = false
        // A socket reports that it has closed in a later turn, so a request can still be queued after `stop`.
        if (!this.#stopped) read()
        waits = reader.isExpanding && !this.#stopped && this.#incoming.has(exchange)
      },
      get hasMoreSteps() {
        return waits
      },
    }
    const readInTurn = (): void => {
      if (answered) return
      if (!waits) {
        waits = true
        this.#network.turns.take(arrival)
      }
      if (!waits) return
      this.#hold(incoming, reader.heldBytes)
      this.#boundMemory()
    }
    const read = (): void => {
      const result = reader.step()
      this.#hold(incoming, result.kind === 'need-more' ? reader.heldBytes : 0)
      if (result.kind === 'need-more') {
        // A push/pull counts towards the limit from its first byte. Otherwise the number of incomplete ones would be
        // unbounded.
        if (reader.isPushPullUnderWay && !this.#admitPushPull(incoming)) answered = true
        return this.#boundMemory()
      }
      answered = true
      incoming.label = reader.label
      if (result.kind === 'message') return this.#request(exchange, incoming, result.message, reader)
      uncounted = result.drop
      countRejection()
      if (result.reply !== undefined)
        stream.write(this.#network.encodeStreamMessage({ type: 'error', error: result.reply }, reader.label))
      stream.end()
    }
    stream.receive({
      onData: (chunk) => {
        this.#network.received(chunk.length)
        if (incoming.next) return incoming.next.onData(chunk)
        if (uncounted) reader.push(chunk)
        countRejection()
        // Data after the request is ignored unless the stream is persistent.
        if (answered) return
        incoming.timeout.received(chunk.length)
        incoming.transfer.received(chunk.length, this.#settings.system.now())
        reader.push(chunk)
        readInTurn()
      },
      onEnd: () => {
        this.#network.received(0)
        if (incoming.next) return incoming.next.onEnd()
        reader.end()
        readInTurn()
      },
      onClose: (error) => {
        reader.end()
        countRejection()
        this.#network.turns.forget(arrival)
        this.#closed(exchange, incoming)
        incoming.next?.onClose(error)
      },
    })
  }

  stop(): void {
    this.#stopped = true
    for (const abort of this.#outgoing.values()) abort.abort()
    this.#outgoing.clear()
    for (const { stream, timeout } of this.#incoming.values()) {
      timeout.cancel()
      stream.destroy()
    }
  }

  /** Starts the timeout for one phase of a stream: reading the request, or writing the reply. */
  #limit(stream: TransportStream): TransferTimeout {
    return new TransferTimeout(this.#settings.system, this.#settings.tuning.streamTimeoutMs, () => stream.destroy())
  }

  #request(exchange: ExchangeId, incoming: Incoming, message: StreamMessage, { rest, label }: StreamReader): void {
    this.#counters.messagesIn.add(`stream-${message.type}`)
    if (message.type === 'ping' && (message.connection || message.stream)) {
      const next = this.takeOver?.({ ping: message, stream: incoming.stream, rest, label })
      if (typeof next === 'string')
        return this.close({ kind: 'close-stream', exchange, reply: { type: 'error', error: next } })
      if (next) {
        incoming.next = next
        return this.#closed(exchange, incoming)
      }
    }
    if (this.#network.isOwn(message)) return this.close({ kind: 'close-stream', exchange, reply: emptyState })
    if (message.type === 'push-pull' && !this.#admitPushPull(incoming)) return
    incoming.waitsSinceMs = undefined
    incoming.isObserver = message.type === 'push-pull' && message.nodes.length === 0
    incoming.isOfHearsay = message.type === 'push-pull' && message.clock !== undefined
    if (message.type !== 'push-pull' || incoming.isObserver) this.transfers.open.delete(incoming.transfer)
    this.#network.compareClocks(message, incoming.stream.remote)
    this.#network.input({ kind: 'stream-request', exchange, from: incoming.stream.remote, message })
  }

  /**
   * Admits an inbound push/pull, evicting a stalled one at the limit. If none can be evicted, closes the stream and
   * returns false.
   */
  #admitPushPull(incoming: Incoming): boolean {
    if (this.#pushPulls.has(incoming)) return true
    if (this.#pushPulls.size >= MAX_INBOUND_PUSH_PULLS) {
      this.#counters.drops.add('too-many-push-pulls')
      const stalled = this.#stalledPushPull()
      if (!stalled) {
        incoming.stream.end()
        return false
      }
      this.#evict(stalled)
    }
    this.#pushPulls.add(incoming)
    return true
  }

  /**
   * Returns the push/pull with the least progress among those that have waited on their peer beyond the grace period.
   */
  #stalledPushPull(): Incoming | undefined {
    const latestMs = this.#settings.system.now() - PUSH_PULL_GRACE_MS
    // A push/pull whose reply has been written is nearly complete, so it is evicted last.
    const progress = ({ heldBytes }: Incoming): number => heldBytes || Number.POSITIVE_INFINITY
    return [...this.#incoming.values()]
      .filter((each) => this.#pushPulls.has(each) && each.waitsSinceMs !== undefined && each.waitsSinceMs <= latestMs)
      .reduce<Incoming | undefined>(
        (least, next) => (least && progress(least) <= progress(next) ? least : next),
        undefined,
      )
  }

  /** Evicts a stream to free capacity for others. */
  #evict(incoming: Incoming): void {
    this.#release(incoming)
    incoming.stream.destroy()
  }

  #hold(incoming: Incoming, heldBytes: number): void {
    this.#heldBytes += heldBytes - incoming.heldBytes
    incoming.heldBytes = heldBytes
  }

  /**
   * Enforces the memory limit for all incomplete requests together by closing the largest. Each stream also has its own
   * limit.
   */
  #boundMemory(): void {
    if (this.#heldBytes <= MAX_UNFINISHED_REQUEST_BYTES) return
    this.#counters.drops.add('too-many-unfinished-bytes')
    const [first, ...others] = this.#incoming.values()
    this.#evict(others.reduce((most, next) => (next.heldBytes > most.heldBytes ? next : most), first!))
  }

  #closed(exchange: ExchangeId, incoming: Incoming): void {
    incoming.timeout.cancel()
    this.#release(incoming)
    this.#incoming.delete(exchange)
    this.transfers.open.delete(incoming.transfer)
  }

  /** Releases the stream's memory allowance and its push/pull slot. */
  #release(incoming: Incoming): void {
    this.#hold(incoming, 0)
    this.#pushPulls.delete(incoming)
  }

  #runExchange(effect: EffectOf<'open-stream'>, stream: TransportStream, signal: AbortSignal): void {
    const { system, label, compression } = this.#settings
    if (signal.aborted || this.#stopped) return stream.destroy()
    let settled = false
    const transfer = new StateTransfer(effect.to, false, system.now())
    if (effect.message.type === 'push-pull') this.transfers.open.add(transfer)
    const answers = this.#answersFor(effect)
    if (answers) this.#joins.add(transfer)
    const reader = streamReader(this.#settings, 'initiator')
    const isAwaited = answers?.mayBeBusy(effect.to) && this.#network.unjoined() > 0
    const graceMs = isAwaited ? Math.max(0, BUSY_SEED_TIMEOUT_MS - effect.timeoutMs) : 0
    const expire = (): void => {
      const timeoutMs = effect.timeoutMs + (transfer.receivedBytes === 0 ? graceMs : 0)
      if (transfer.receivedBytes < LARGE_TRANSFER_BYTES)
        fail(`${effect.to} did not answer within ${timeoutMs} ms`, false, () =>
          answers?.timedOut(effect.to, system.now()),
        )
      else
        fail(`${effect.to} answered, but its state stopped arriving or arrived too slowly; check the link to it`, true)
      stream.destroy()
    }
    const timeout = new TransferTimeout(system, effect.timeoutMs, expire, graceMs)
    const finish = (report: () => void): void => {
      if (settled) return
      settled = true
      timeout.cancel()
      this.#joins.delete(transfer)
      this.transfers.open.delete(transfer)
      if (effect.expectReply) stream.destroy()
      report()
    }
    const fail = (reason: string, isRejected = false, record = (): void => answers?.hungUp(effect.to)): void =>
      finish(() => {
        record()
        this.#fail(effect, true, reason, { isRejected })
      })
    const read = (): void => {
      const result = reader.step()
      if (!reader.isExpanding) return conclude(result)
      // The whole reply has arrived, so what happens to the stream no longer matters.
      timeout.cancel()
      reader.end()
      this.#network.turns.repeat(reader.heldBytes, () => {
        if (!settled) conclude(reader.step())
        return settled
      })
    }
    const conclude = (result: StreamResult): void => {
      if (result.kind === 'need-more') return
      if (result.kind === 'message') finish(() => this.#reply(effect, result.message))
      else if (!isUndecided(result.drop, reader)) {
        const refusal = replyRefusal(result.drop, reader)
        this.#network.refused(refusal, effect.to)
        // Deno can report the reset that follows a rejected certificate as a normal end.
        const tlsHint =
          stream.usesTls && transfer.receivedBytes === 0 ? ", or reject this member's TLS certificate" : ''
        const reason = unreadableAnswer(effect.to, refusal) + tlsHint
        if (isKeyMismatch(refusal)) fail(reason, true, () => answers?.mismatched(effect.to, { of: 'key', reason }))
        else fail(reason, transfer.receivedBytes > 0)
      }
    }
    signal.addEventListener('abort', () => finish(() => stream.destroy()), { once: true })
    stream.receive({
      onData: (chunk) => {
        this.#network.received(chunk.length)
        if (settled || !effect.expectReply || reader.isExpanding) return
        if (transfer.received(chunk.length, system.now())) {
          timeout.progressed()
          this.#network.sendNotice(effect.to, PROGRESS_NOTICE)
        }
        timeout.received(chunk.length)
        reader.push(chunk)
        read()
      },
      onEnd: () => {
        this.#network.received(0)
        if (settled || !effect.expectReply || reader.isExpanding) return
        reader.end()
        read()
        fail(`${effect.to} closed the stream without replying; it may use a different cluster label or version`)
      },
      onClose: (error) => {
        if (reader.isExpanding) return
        // With TLS 1.3, the verdict on this member's certificate follows the handshake.
        if (isCertificateRejected(error))
          fail(error.message, true, () => answers?.mismatched(effect.to, { of: 'certificate', reason: error.message }))
        else if (effect.expectReply && transfer.receivedBytes === 0 && isReset(error))
          fail(`${effect.to} ${meanings.empty}`)
        else if (effect.expectReply || error || transfer.sentBytes === 0)
          fail(`${effect.to} closed the stream${error ? `: ${error.message}` : ''}`)
        else finish(() => this.#done({ kind: 'stream-done', exchange: effect.exchange }))
      },
    })
    const send = (request: Uint8Array): void => {
      const header = labelHeader(label)
      // An oversized push/pull is still sent, since it shows the peer that this member exists. An oversized user
      // message would only be lost.
      if (!effect.expectReply && isFrameTooLarge(request))
        return finish(() => {
          stream.destroy()
          const reason = `the message is too large: ${request.length} bytes after encryption, which no member accepts`
          this.#fail(effect, true, reason, { isTooLarge: true })
        })
      transfer.sent(request.length, system.now())
      if (effect.message.type === 'push-pull') timeout.sent(request.length)
      if (header.length > 0) stream.write(header)
      stream.write(request)
      // No reply is read, so the stream's close confirms that the whole message was sent.
      if (!effect.expectReply) stream.end()
    }
    this.#encode(effect.message, effect.to, { compression }, () => !settled, send)
  }

  #reply(effect: EffectOf<'open-stream'>, message: StreamMessage): void {
    this.#counters.messagesIn.add(`stream-${message.type}`)
    if (this.#network.isOwn(message)) {
      this.#answersFor(effect)?.ledBack(effect.to)
      return this.#fail(effect, true, ledBack(effect.to), { reachedSelf: true })
    }
    this.#answersFor(effect)?.replied(effect.to, message, this.#settings.system.now())
    this.#network.compareClocks(message, effect.to)
    this.#done({ kind: 'stream-reply', exchange: effect.exchange, message })
  }

  /** Returns where to record the result of a stream, if it belongs to a join. */
  #answersFor({ message }: EffectOf<'open-stream'>): SeedAnswers | undefined {
    return message.type === 'push-pull' && message.join ? this.answers : undefined
  }

  #done(input: Extract<Input, { readonly kind: 'stream-reply' | 'stream-done' }>): void {
    this.#outgoing.delete(input.exchange)
    this.#network.input(input)
  }

  #fail(
    effect: EffectOf<'open-stream'>,
    contacted: boolean,
    reason: string,
    { isTooLarge = false, isRefused = false, isRejected = false, reachedSelf = false } = {},
  ): void {
    if (!this.#outgoing.delete(effect.exchange) || this.#stopped) return
    const { exchange, message } = effect
    if (message.type === 'push-pull') this.#counters.pushPullsFailed++
    this.#network.input({
      kind: 'stream-failed',
      exchange,
      contacted,
      reason,
      isTooLarge,
      isRefused,
      isRejected,
      reachedSelf,
    })
  }
}

/**
 * The reply to a request that has looped back to its sender. The process ID, which is added later, reveals the loop.
 */
const emptyState: StreamMessage = { type: 'push-pull', join: false, nodes: [], userState: new Uint8Array(0) }

const bodyBytes = (message: StreamMessage): number =>
  message.type === 'push-pull' ? message.userState.length : message.type === 'user' ? message.payload.length : 0

const ledBack = (address: string): string =>
  `${address} leads back to this member, as a load balancer may; start another member, ` +
  "or use a name that resolves to the members' own addresses"

/** Creates a reader for one stream message, using this member's label, encryption and limits. */
export function streamReader(settings: NetworkSettings, role: StreamRole): StreamReader {
  const { label, labelMode, encryption, maxDecompressedBytes } = settings
  const limits = { maxDecompressedBytes, maxNodeStates: MAX_RECEIVED_STATES }
  return new StreamReader({ role, label, labelMode, encryption, limits })
}

const NOT_MEMBERLIST =
  'did not reply with the memberlist protocol; another program may be listening there; check the port'

/** The most likely cause of an undecodable reply, by drop reason. */
const meanings: Readonly<Partial<Record<Refusal['reason'], string>>> = {
  // A member that rejects a request closes the connection without replying.
  empty:
    'closed the connection without replying; it may use a different cluster label, encryption keys or transport, have allowed networks that exclude this member, or be stopping',
  'not-encrypted': 'does not encrypt, but this member requires encryption; configure the same encryption keys on both',
  encrypted: 'encrypts, but this member has no key; configure the same encryption keys on both',
  'decrypt-failed': 'encrypts with a key that this member does not have; configure the same encryption keys on both',
  'label-mismatch': 'uses a different cluster label',
  'unknown-type': NOT_MEMBERLIST,
  unrecognized: NOT_MEMBERLIST,
}

/** Returns whether the peer closed the connection with data unread, as Go members do when they reject a request. */
export const isReset = (error: unknown): boolean => ['ECONNRESET', 'EPIPE'].includes(textProperty(error, 'code') ?? '')

const isCertificateRejected = (error: unknown): error is TransportError =>
  textProperty(error, 'code') === 'TLS_FAILED' && Object(error).isCertificateRejected === true

/** Describes an undecodable reply in one sentence that begins with the peer's address. */
export const unreadableAnswer = (peer: string, { reason, detail }: Refusal): string =>
  `${peer} ${meanings[reason] ?? `sent a reply that cannot be decoded: ${detail}`}`
