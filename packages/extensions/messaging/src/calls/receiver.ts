/** Delivers incoming frames to the application, and applies backpressure when it cannot keep up. */
import { deferred } from '@hearsay/runtime/internal'
import type { MessagingSystem } from '../system.ts'
import type { Counters } from '../telemetry/metrics.ts'
import { Flow, type GapFrame, type ReceivedFrame } from '../wire/frames.ts'
import { ReceivedMessages } from '../wire/received-messages.ts'
import type { Callbacks } from './callbacks.ts'
import type { ConnectionsDriver } from './connections-driver.ts'
import type { Handlers } from './handlers.ts'
import { Inbox, isCall, MUTUAL_PAUSE_BYTES } from './inbox.ts'
import type { StalledConsumer } from './options.ts'

/** The origin of a frame: a session, or the local member. */
export interface Source {
  readonly member: string
  /** The remote address of the last connection that delivered a frame. */
  address: string
  /** Identifies the process of another member. */
  readonly sender?: object
}

export interface ReceiverHost<S extends Source> {
  readonly name: string
  readonly callbacks: Callbacks
  readonly handlers: Handlers<S>
  readonly counters: Counters
  readonly system: MessagingSystem
  readonly driver: Pick<ConnectionsDriver, 'input'>
  /** Whether any member is applying backpressure to this one. */
  isPaused(): boolean
  /** Whether a request is answered without the application, and so need not wait for its start. */
  isInternal(frame: ReceivedFrame): boolean
  /** Whether this process started after the one that had an incarnation. */
  isSuccessorOf(incarnation: number): boolean
}

export class Receiver<S extends Source> {
  readonly #host: ReceiverHost<S>
  readonly #inbox: Inbox<Source>
  readonly #self: Source
  /** Resolves when paused local senders may continue. */
  #localPause: { readonly promise: Promise<void>; readonly resolve: () => void } | undefined
  #reads = 0
  #isHeld = false
  #isClosed = false

  constructor(host: ReceiverHost<S>) {
    this.#host = host
    this.#self = { member: host.name, address: '' }
    this.#inbox = new Inbox({
      system: host.system,
      deliver: (source, frame) => (!this.#isHeld || source === this.#self) && this.#deliver(source, frame),
      progress: (frame) => this.#progress(frame),
      stalled: (frame) => host.callbacks.call('onStalled', { handler: handlerOf(frame) }),
      setFlow: (member, flow) => this.#setFlow(member, flow),
      // A local sender may be the consumer itself, so it always gets the higher limit that prevents deadlock.
      isPaused: (member) => member === host.name || host.isPaused(),
    })
  }

  /** Whether no frame is queued for the application. */
  get isEmpty(): boolean {
    return this.#inbox.isEmpty
  }

  /** Returns a function that reports whether any of the currently queued frames is still queued. */
  markWaiting(): () => boolean {
    return this.#inbox.markWaiting()
  }

  /** The readers and handlers that have consumed nothing for a long time. */
  stalled(): StalledConsumer[] {
    const names = new Set(this.#inbox.stalled().map(handlerOf))
    return Array.from(names, (handler) => ({ handler }))
  }

  /** Buffers the frames for the application, including requests, until `release()`. */
  hold(): void {
    this.#isHeld = true
  }

  release(): void {
    this.#isHeld = false
    this.resume()
  }

  /** Retries delivery, because the application may have free capacity again. */
  resume(): void {
    this.#inbox.drain()
  }

  /** Records that the application has read a message, and resumes delivery. */
  read(): void {
    this.#reads++
    this.resume()
  }

  /**
   * Delivers or queues a frame. Requests bypass queued messages, because the message consumer may be awaiting a request
   * of its own.
   */
  receive(source: S, frame: ReceivedFrame): void {
    if (isCall(frame) && (!this.#isHeld || this.#host.isInternal(frame))) this.#deliver(source, frame)
    else if (!this.#inbox.add(source, frame)) {
      this.#host.counters.drop('inbox-full')
      this.#host.callbacks.call('onGap', source.member)
    }
  }

  /** Whether the local member may send another message to itself. */
  get acceptsLocal(): boolean {
    return this.#inbox.flowOf(this.#host.name) !== Flow.stalled && this.#inbox.sizeBytes < 2 * MUTUAL_PAUSE_BYTES
  }

  /** Accepts a message from the local member. Returns a promise if the sender must wait before sending the next one. */
  receiveLocal(frame: ReceivedFrame, address: string | undefined): Promise<void> | undefined {
    this.#self.address = address ?? this.#self.address
    this.#inbox.add(this.#self, frame)
    return this.#localPause?.promise
  }

  /** Drops or aborts the requests of a session whose caller no longer awaits the answers. */
  lost(source: S): void {
    this.#inbox.dropRequests(source)
    this.#host.handlers.lost(source)
  }

  /** Delivers the acknowledged messages to readers, and stops calling handlers. */
  close(): void {
    this.#isClosed = true
    this.#localPause?.resolve()
    for (const { source, frame } of this.#inbox.close())
      if (frame.kind === 'messages' && !this.#isHeld) this.#deliver(source, frame)
      else this.#host.counters.drop('closed')
    this.#host.handlers.close()
  }

  #deliver(source: Source, frame: ReceivedFrame): boolean {
    const { callbacks, handlers } = this.#host
    const { member, address } = source
    if (frame.kind === 'messages') {
      if (!this.#isClosed && callbacks.call('acceptsMessages') === false) return false
      callbacks.call('onMessages', new ReceivedMessages(member, address, frame))
    } else if (frame.kind === 'request') {
      if (frame.id === 0) return handlers.notify(member, frame, source.sender)
      handlers.answer(source as S, frame)
    } else if (frame.kind === 'cancel') handlers.cancel(source as S, frame.id)
    else if (frame.kind === 'gap' && !this.#isForPredecessor(frame)) callbacks.call('onGap', member)
    return true
  }

  #isForPredecessor({ incarnation }: GapFrame): boolean {
    return incarnation !== undefined && this.#host.isSuccessorOf(incarnation)
  }

  #progress(frame: ReceivedFrame): number {
    // Reports constant progress while delivery is held during start-up, so that the application is not considered
    // stalled.
    if (this.#isHeld) return this.#host.system.now()
    return frame.kind === 'request' ? this.#host.handlers.finishedCount(frame.name) : this.#reads
  }

  #setFlow(member: string, flow: Flow): void {
    const { name, driver } = this.#host
    if (member !== name) return driver.input({ kind: 'flow', member, flow })
    this.#localPause?.resolve()
    this.#localPause = flow === Flow.paused ? deferred() : undefined
  }
}

const handlerOf = (frame: ReceivedFrame): string | undefined => (frame.kind === 'request' ? frame.name : undefined)
