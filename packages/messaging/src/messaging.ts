/** `Messaging`: messages and requests between the members of a cluster. It runs the connections of one member. */
import { concatBytes } from '@hearsay/encoding'
import { Driver, whenAborted } from '@hearsay/runtime'
import type { TransportStream } from '@hearsay/transport'
import { BatchReader, BatchSealer } from './batches.ts'
import { Connections } from './connections.ts'
import { MessagingError } from './errors.ts'
import { type Frame, MAX_BODY_BYTES, withOwnBody } from './frames.ts'
import { GatheredMessages } from './gathered-messages.ts'
import { carriesPackets, Handshake, isHello, runOf } from './handshake.ts'
import { HeldFrames } from './held-frames.ts'
import type { ConnectionsEffect, ConnectionsInput, NotOpened } from './inputs-effects.ts'
import { Counters, type MessagingMetrics } from './metrics.ts'
import type { Call, MemberConnection, MessagingHost, MessagingOptions } from './options.ts'
import { type CarrierConnections, PacketCarrier } from './packet-carrier.ts'
import { ReceivedMessages } from './received-messages.ts'
import {
  abortedBy,
  type Body,
  demandName,
  type RequestHandler,
  type RequestOptions,
  Requests,
  sendError,
  tooLong,
} from './requests.ts'
import { type MessagingSystem, nodeSystem } from './system.ts'

/** Unfinished batches of all connections together. Beyond that, the connection with the largest one is closed. */
export const MAX_UNFINISHED_BYTES = 256 * 1024 * 1024

/** A finished connection is broken off when the other side does not finish it, too. */
const FINISH_MS = 10_000

interface Open {
  readonly member: string
  readonly stream: TransportStream
  readonly sealer: BatchSealer
  readonly reader: BatchReader
  /** Of the reader, as counted in the sum of all. */
  heldBytes: number
}

type EffectOf<Kind> = Extract<ConnectionsEffect<Call>, { readonly kind: Kind }>

export class Messaging {
  readonly #host: MessagingHost
  readonly #options: MessagingOptions
  readonly #system: MessagingSystem
  readonly #machine = new Connections<Call>()
  readonly #driver: Driver<ConnectionsInput<Call>, ConnectionsEffect<Call>>
  readonly #requests: Requests
  readonly #open = new Map<number, Open>()
  /** Streams that are finished here, and how to cancel their timers. */
  readonly #finishing = new Map<TransportStream, () => void>()
  readonly #handshake: Handshake
  /** `undefined`: the packets of membership need no connections. */
  readonly #packets: PacketCarrier | undefined
  #lastConnection = 0
  #heldBytes = 0
  #held: HeldFrames | undefined
  /** What is sent meanwhile waits for its turn. */
  #isPerforming = false
  #closed: MessagingError | undefined
  readonly #gathered = new GatheredMessages()
  #isFlushAsked = false
  readonly #whenTaken = new Set<() => void>()
  readonly #counters = new Counters()

  constructor(host: MessagingHost, options: MessagingOptions = {}) {
    this.#host = host
    this.#options = options
    this.#system = options.system ?? nodeSystem
    this.#driver = new Driver<ConnectionsInput<Call>, ConnectionsEffect<Call>>(
      this.#machine,
      {
        perform: (effect) => {
          this.#isPerforming = true
          try {
            this.#perform(effect)
          } finally {
            this.#isPerforming = false
          }
        },
      },
      this.#system,
    )
    this.#requests = new Requests({
      name: host.name,
      system: this.#system,
      send: (member, frame, failed) => this.#hand(member, frame, { resolve: nothing, reject: failed }),
      cancel: (member, id) => this.#input({ kind: 'cancel', member, id }),
      answer: (connection, frame) => this.#input({ kind: 'answer', connection, frame }),
      handlerFailed: (failure) => this.#guard(() => this.#options.onHandlerFailed?.(failure)),
      counters: this.#counters,
    })
    this.#packets = this.#carryPackets()
    this.#handshake = new Handshake({ carriesPackets: this.#packets !== undefined })
    host.on?.('member', ({ type, member: { name } }) => {
      if (type === 'fail' || type === 'leave') this.memberGone(name)
      else if (type === 'join') this.memberJoined(name)
    })
    host.acceptConnections({
      answer: (_member, hello) => (this.#closed || !isHello(hello) ? undefined : this.#handshake.newHello()),
      opened: (connection) => this.#opened(connection),
    })
  }

  /** Sends a message. Resolves when the other member has taken it. In order for each member. */
  send(member: string, body: Body, signal?: AbortSignal): Promise<void> {
    const joined = signal ? undefined : this.join(member, body)
    if (joined) return joined
    const call = new MessageCall()
    this.post(member, body, call, signal)
    return call.promise
  }

  /** The same without a promise of its own. */
  post(member: string, { format, bytes }: Body, call: Call, signal?: AbortSignal): void {
    this.#counters.messagesSent++
    const mayShare = call.promise && !signal && !this.#closed && !this.#isPerforming && this.isConnected(member)
    if (mayShare) {
      this.#handOver()
      if (this.#gathered.begin(member, format, bytes, call)) return this.#flushSoon()
    }
    this.#post(member, { kind: 'message', format, body: bytes }, call, signal)
  }

  /**
   * Sends a message together with the last one, if that was for the same member and has not gone on yet. Returns the promise of its call;
   * `undefined`: nothing was sent.
   */
  join(member: string, { format, bytes }: Body): Promise<void> | undefined {
    const call = this.#gathered.add(member, format, bytes)
    if (call === undefined) return undefined
    this.#counters.messagesSent++
    return call.promise
  }

  /** Calls the handler of this name at another member, or here, and waits for no answer. In order with {@link send}. */
  async notify(member: string, name: string, body: Body, signal?: AbortSignal): Promise<void> {
    demandName(name)
    this.#counters.requestsSent++
    if (member === this.#host.name && !this.#closed) return this.#requests.notifyHere(name, body)
    return this.#send(member, { kind: 'request', id: 0, name, format: body.format, body: body.bytes }, signal)
  }

  /** Sends bytes to the store of another member. */
  sendToStore(member: string, bytes: Uint8Array): Promise<void> {
    return this.#send(member, { kind: 'store', body: bytes }, undefined)
  }

  /** Asks the handler of this name at another member, or here. */
  request(member: string, name: string, body: Body, options?: RequestOptions): Promise<Body> {
    if (this.#closed) return Promise.reject(this.#closed)
    const problem = tooLarge(body.bytes)
    if (problem) return Promise.reject(problem)
    this.#counters.requestsSent++
    return this.#requests.ask(member, name, body, options)
  }

  /** Answers requests of a name. Returns a function that ends it. */
  handle(name: string, handler: RequestHandler): () => void {
    return this.#requests.handle(name, handler)
  }

  /** Messages and requests of others wait from now on, until the application has added its listeners and handlers. */
  hold(): void {
    this.#held ??= new HeldFrames()
  }

  /** The application is ready. */
  release(): void {
    const held = this.#held?.all() ?? []
    this.#held = undefined
    for (const received of held) {
      this.#receive(received)
      const { connection, member } = received
      if (!this.#open.has(connection)) this.#requests.lost(connection, [], sendError(member, 'connection-lost', ''))
    }
  }

  /** Membership found that a member died or left. Whoever waits for it is told. */
  memberGone(member: string): void {
    this.#packets?.forget(member)
    this.#input({ kind: 'gone', member })
  }

  /** A member has joined, perhaps with another version of its program. */
  memberJoined(member: string): void {
    this.#packets?.forget(member)
    this.#input({ kind: 'restarted', member })
  }

  /** Counts a message that the application cannot read. */
  refuse(reason: string): void {
    this.#counters.drop(reason)
  }

  get isClosed(): boolean {
    return this.#closed !== undefined
  }

  /** Whether a connection to a member is open. */
  isConnected(member: string): boolean {
    return this.#machine.isConnected(member)
  }

  /** Members with an open connection. */
  connected(): readonly string[] {
    return this.#machine.connected()
  }

  /** Resolves when everything that was sent is taken and every request answered, or the signal aborts. */
  async idle(signal: AbortSignal): Promise<void> {
    while (!signal.aborted && !this.#closed && !this.#isIdle)
      await new Promise<void>((resolve) => {
        const done = (): void => {
          this.#whenTaken.delete(done)
          stopListening()
          disarm()
          resolve()
        }
        const disarm = this.#system.arm(IDLE_CHECK_MS, done)
        const stopListening = whenAborted(signal, done)
        this.#whenTaken.add(done)
      })
  }

  get #isIdle(): boolean {
    return this.#gathered.isEmpty && this.#machine.isAllTaken && this.#requests.isIdle
  }

  metrics(): MessagingMetrics {
    return this.#counters.all(this.#machine.openCount)
  }

  /** Ends every connection. What waits is rejected with CLOSED. */
  close(): void {
    if (this.#closed) return
    this.#handOver()
    this.#closed = new MessagingError('CLOSED', 'this member was closed')
    this.#packets?.close()
    // In its turn: whoever sent something before is told, too.
    this.#driver.input({ kind: 'shut-down' })
  }

  #carryPackets(): PacketCarrier | undefined {
    const endpoint = this.#host.carryPackets?.({
      send: (member, to, packet, lane) => this.#packets?.send(member, to, packet, lane) ?? false,
    })
    if (endpoint === undefined) return undefined
    const system = this.#system
    const connections: CarrierConnections = {
      name: this.#host.name,
      system,
      counters: this.#counters,
      fallbackReason: (member, to, sizeBytes) => this.#machine.packetFallback(member, to, sizeBytes, system.now()),
      write: (member, packet, call) => this.#input({ kind: 'packet', member, packet, call }),
      open: (member) => this.#input({ kind: 'open', member }),
    }
    return new PacketCarrier(connections, endpoint)
  }

  #input(input: ConnectionsInput<Call>): void {
    if (this.#closed) return
    this.#handOver() // mutant: gathered-first
    this.#driver.input(input)
  }

  /** Messages that were gathered come before everything else. */
  #handOver(): void {
    if (this.#gathered.isEmpty) return
    const { member, frame, call } = this.#gathered.take()
    this.#hand(member, frame, call)
  }

  /** Writes what waits when the current turn is over. */
  #flushSoon(): void {
    if (this.#isFlushAsked) return
    this.#isFlushAsked = true
    this.#system.afterIo(() => {
      this.#handOver()
      this.#isFlushAsked = false
      this.#input({ kind: 'flush' })
    })
  }

  #send(member: string, frame: Frame & { readonly body: Uint8Array }, signal: AbortSignal | undefined): Promise<void> {
    const isMessage = frame.kind !== 'store'
    return new Promise((resolve, reject) => this.#post(member, frame, { isMessage, resolve, reject }, signal))
  }

  #post(member: string, frame: Frame & { readonly body: Uint8Array }, call: Call, signal?: AbortSignal): void {
    const problem = this.#closed ?? tooLarge(frame.body) ?? (signal?.aborted ? abortedBy(signal) : undefined)
    if (problem) return this.#fail(call, problem)
    if (!signal) return this.#hand(member, frame, call)
    const stopListening = whenAborted(signal, () => this.#fail(call, abortedBy(signal)))
    // The frame goes on after an abort, and the call has ended.
    this.#hand(member, frame, {
      resolve: () => {
        stopListening()
        if (!signal.aborted) call.resolve()
      },
      reject: (error) => {
        stopListening()
        if (!signal.aborted) this.#fail(call, error)
      },
    })
  }

  #fail(call: Call, error: MessagingError): void {
    if (call.isMessage) this.#counters.fail(error.code, call.count)
    call.reject(error)
  }

  #hand(member: string, frame: Frame, call: Call): void {
    this.#input({ kind: 'send', member, frame: this.#isPerforming ? withOwnBody(frame) : frame, call })
  }

  #perform(effect: ConnectionsEffect<Call>): void {
    switch (effect.kind) {
      case 'connect':
        return void this.#connect(effect)
      case 'flush-soon':
        return this.#flushSoon()
      case 'write':
        return this.#write(effect)
      case 'close':
        return this.#end(effect)
      case 'frames':
        return this.#receive(effect)
      case 'packets':
        return this.#receivePackets(effect)
      case 'taken':
        for (const call of effect.calls) call.resolve()
        for (const resolve of this.#whenTaken) resolve()
        return
      case 'not-taken': {
        const error = this.#closed ?? sendError(effect.member, effect.problem, effect.detail)
        for (const call of effect.calls) this.#fail(call, error)
        return
      }
      case 'lost': {
        const { connection, member, asked, isGone } = effect
        const error = this.#closed ?? sendError(member, isGone ? 'gone' : 'connection-lost', '')
        return this.#requests.lost(connection, asked, error)
      }
      case 'connected':
        return this.#guard(() => this.#options.onConnected?.(effect.member, effect.isConnected))
      case 'shut-down':
        this.#requests.close(this.#closed!)
        for (const stream of this.#finishing.keys()) stream.destroy()
        return this.#driver.stop()
      case 'ignored':
        return this.#counters.drop(effect.reason, effect.count)
    }
  }

  async #connect({ member, attempt }: EffectOf<'connect'>): Promise<void> {
    const notOpened = (problem: NotOpened, detail: string): void =>
      this.#input({ kind: 'not-opened', member, attempt, problem, detail })
    try {
      const connection = await this.#host.connect(member, this.#handshake.newHello())
      if (connection && isHello(connection.hello)) return this.#opened(connection, attempt)
      connection?.stream.destroy()
      this.#packets?.unsupported(member)
      notOpened('memberlist-only', '')
    } catch (error) {
      const { code, message } = Object(error) as NodeJS.ErrnoException
      notOpened(code === 'UNKNOWN_MEMBER' ? 'unknown-member' : 'unreachable', message)
    }
  }

  /** `attempt`: it was begun here. */
  #opened(connection: MemberConnection, attempt?: number): void {
    const { member, address, hello, ownHello, label = this.#host.label, stream } = connection
    if (this.#closed) return stream.destroy()
    const id = ++this.#lastConnection
    const isDialler = attempt !== undefined
    const { encryption } = this.#host
    const hellos = isDialler ? [ownHello, hello] : [hello, ownHello]
    const sealing = { label, encryption, connection: concatBytes(hellos), isDialler }
    const open: Open = {
      member,
      stream,
      sealer: new BatchSealer(sealing),
      reader: new BatchReader(sealing),
      heldBytes: 0,
    }
    this.#open.set(id, open)
    const run = runOf(hello)
    const packetAddress = this.#packets && carriesPackets(hello) ? address : undefined
    this.#input({ kind: 'opened', connection: id, member, run, attempt, packetAddress })
    const take = (bytes: Uint8Array): void => this.#input({ kind: 'batch', connection: id, bytes })
    stream.receive({
      onData: (chunk) => {
        if (this.#open.get(id) !== open) return
        this.#counters.bytesReceived += chunk.length
        const problem = open.reader.read(chunk, take)
        // What was read may have ended the connection.
        if (this.#open.get(id) !== open) return
        this.#heldBytes += open.reader.heldBytes - open.heldBytes
        open.heldBytes = open.reader.heldBytes
        if (problem) this.#breakOff(id, problem)
        else if (this.#heldBytes > MAX_UNFINISHED_BYTES) this.#breakOffLargest()
      },
      onEnd: () => {
        this.#lost(id)
        this.#finish(stream)
      },
      onClose: () => {
        this.#lost(id)
        this.#finishing.get(stream)?.()
        this.#finishing.delete(stream)
      },
    })
  }

  #lost(id: number): void {
    const open = this.#forget(id)
    if (!open) return
    if (open.heldBytes > 0) this.#counters.drop('batch-unfinished')
    this.#input({ kind: 'closed', connection: id })
  }

  #forget(id: number): Open | undefined {
    const open = this.#open.get(id)
    this.#heldBytes -= open?.heldBytes ?? 0
    this.#open.delete(id)
    return open
  }

  #breakOff(id: number, reason: string): void {
    this.#counters.drop(reason)
    const { stream } = this.#open.get(id)!
    this.#lost(id)
    stream.destroy()
  }

  #breakOffLargest(): void {
    const [first, ...others] = this.#open
    const [id] = others.reduce((most, next) => (next[1].heldBytes > most[1].heldBytes ? next : most), first!)
    this.#breakOff(id, 'too-many-unfinished-bytes')
  }

  #write({ connection, batches }: EffectOf<'write'>): void {
    const open = this.#open.get(connection)
    if (!open) return
    for (const frames of batches) {
      const batch = open.sealer.seal(frames)
      this.#counters.bytesSent += batch.length
      open.stream.write(batch)
    }
  }

  #end({ connection, reason }: EffectOf<'close'>): void {
    const stream = this.#forget(connection)?.stream
    if (!stream) return
    if (reason === 'idle') return this.#finish(stream)
    if (!this.#closed) this.#counters.drop(`connection-${reason}`)
    stream.destroy()
  }

  #finish(stream: TransportStream): void {
    if (this.#finishing.has(stream)) return
    const disarm = this.#system.arm(FINISH_MS, () => stream.destroy())
    this.#finishing.set(stream, disarm)
    stream.end()
  }

  #receive(received: Omit<EffectOf<'frames'>, 'kind'>): void {
    const { connection, member } = received
    const frames = this.#held ? this.#held.add(received) : received.frames
    if (frames === undefined) return this.#breakOff(connection, 'too-many-held-bytes')
    const from = this.#open.get(connection)?.stream.remote ?? ''
    for (const frame of frames)
      if (this.#closed) return
      else if (frame.kind === 'messages') {
        this.#counters.messagesReceived += frame.count
        this.#guard(() => this.#options.onMessages?.(new ReceivedMessages(member, from, frame)))
      } else if (frame.kind === 'store') this.#guard(() => this.#options.onStore?.(frame.body, member))
      else {
        if (frame.kind === 'request') this.#counters.requestsReceived++
        this.#requests.received(connection, member, frame)
      }
  }

  #receivePackets({ from, packets, wantsAck }: EffectOf<'packets'>): void {
    for (const packet of packets) if (!this.#closed) this.#packets?.receive(from, packet)
    // The end of a slow turn would be too late. The answer to a ping is ahead of this input, and takes the acknowledgement along.
    if (wantsAck) this.#input({ kind: 'flush' })
  }

  /** What the application does wrong must not end the connection. */
  #guard(call: () => void): void {
    try {
      call()
    } catch (error) {
      this.#counters.drop('listener-failed')
      this.#options.onFault?.(error)
    }
  }
}

/** How often {@link Messaging.idle} looks again. */
const IDLE_CHECK_MS = 50

const nothing = (): void => {}

/** A message on its way, for a caller who awaits it. */
class MessageCall implements Call {
  readonly isMessage = true
  resolve!: () => void
  reject!: (error: MessagingError) => void
  readonly promise = new Promise<void>((resolve, reject) => {
    this.resolve = resolve
    this.reject = reject
  })
}

const tooLarge = (bytes: Uint8Array): MessagingError | undefined =>
  bytes.length > MAX_BODY_BYTES ? new MessagingError('TOO_LARGE', tooLong(bytes)) : undefined
