/**
 * A local Socket.IO server as a cluster participant: it joins the other servers, and dispatches their messages to its
 * namespaces.
 */
import type { RequestContext } from '@hearsay/node'
import { ThrottledLogger } from '@hearsay/runtime'
import { codeOf, guarded, loggerOf, loggerOfNode, nodeClock, stackOf } from '@hearsay/runtime/internal'
import type { BroadcastOptions, ClusterMessage } from 'socket.io-adapter'
import { decode, type Message, type Target } from './codec.ts'
import type { Link } from './link.ts'
import { LossDetector } from './loss-detector.ts'
import type { AdapterOptions } from './options.ts'
import { type Header, Outbox } from './outbox.ts'
import { type Encoding, Payload } from './payload.ts'
import { Recovery } from './recovery/recovery.ts'
import { type Reply, replyTo } from './replies.ts'
import { NO_RESULT } from './slots.ts'
import type { SocketIoServer } from './socket-io-types.ts'

/** The interface through which a server dispatches messages to a namespace. */
export interface Receiver {
  /** Sends an event to the matching clients of this server. */
  deliver(payload: Payload, options: BroadcastOptions, offset: string | undefined): void
  receive(message: ClusterMessage): void
  answer(question: ClusterMessage, reply: Reply): void
  /** Forces the clients that connected at or before a wall-clock time to reconnect, without state recovery. */
  reconnectClients(connectedBy: number): void
}

/** The decoding state of one message body. */
interface Reading {
  readonly context: RequestContext
  /** The body's header. A ping, and a question to a single server, have none. */
  readonly header: Header | undefined
  /** The sequence number of the next broadcast. */
  next: number
}

export class ClusterServer {
  readonly link: Link
  readonly outbox: Outbox
  /** Resolves when this server and the other servers have discovered each other. Never rejects. */
  readonly ready: Promise<void>
  readonly number: number
  /** The recovery state, present only with `connectionStateRecovery`. */
  readonly recovery: Recovery | undefined
  readonly #io: SocketIoServer
  readonly #warnings: ThrottledLogger
  readonly #reconnectsOnGap: boolean
  readonly #namespaces = new Map<string, Receiver>()
  readonly #losses = new LossDetector(this, (member, agoMs) => this.#onLoss(member, agoMs))
  readonly #stopWatching: () => void
  #isReady = false
  #isClosed = false

  constructor(io: SocketIoServer, link: Link, options: AdapterOptions) {
    const { directory, slots } = link
    this.link = link
    this.#io = io
    this.#warnings = new ThrottledLogger(nodeClock, loggerOf<'warn'>(options.logger ?? loggerOfNode(link.node)))
    this.#reconnectsOnGap = options.reconnectClientsOnGap ?? true
    this.outbox = new Outbox(link.node, link.directory, this.#warnings)
    this.number = slots.take((body, context) => this.#receive(body, context))
    const durationMs = io.opts?.connectionStateRecovery?.maxDisconnectionDuration
    this.recovery = durationMs === undefined ? undefined : new Recovery(this, durationMs, options, this.#warnings)
    this.#stopWatching = directory.watch(() => this.outbox.refresh())
    this.ready = this.#start()
  }

  get isReady(): boolean {
    return this.#isReady
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  /** The encoding in which this server needs events. */
  get encoding(): Encoding {
    return this.#io.opts?.parser ? 'tagged' : 'json'
  }

  add(namespace: string, receiver: Receiver): void {
    if (!this.#isClosed) this.#namespaces.set(namespace, receiver)
  }

  /**
   * Removes a namespace. Removing the last one closes the server, which then stops receiving and being counted, but can
   * still send.
   */
  remove(namespace: string, receiver: Receiver): void {
    if (this.#namespaces.get(namespace) !== receiver) return
    this.#namespaces.delete(namespace)
    if (this.#namespaces.size > 0) return
    this.#isClosed = true
    // Sends held messages now, without waiting for start-up, because the node may be closed next.
    this.outbox.release()
    this.outbox.flush()
    this.#stopWatching()
    this.link.slots.free(this.number)
    this.#losses.stop()
    this.#report(this.link.directory.remove(this.number))
  }

  /**
   * Calls an application's acknowledgement callback and logs its errors, because Socket.IO has no caller to pass them
   * to.
   */
  callBack(call: () => unknown): void {
    guarded(call, (error) => this.callbackFailed(error))
  }

  callbackFailed(error: unknown): void {
    this.#warnings.warn('callback', 'a Socket.IO acknowledgement callback threw an error', {
      error: stackOf(error),
      code: 'HEARSAY_SOCKET_IO_CALLBACK_FAILED',
    })
  }

  async #start(): Promise<void> {
    // Older versions of Socket.IO set their options after they have created the first adapter.
    await undefined
    if (!this.#isClosed) {
      const { number, encoding: format, outbox, recovery } = this
      this.#report(this.link.directory.add({ number, id: outbox.id, format, recovers: recovery !== undefined }))
      await outbox.introduce()
      if (!this.#isClosed) await recovery?.copyFromPeer()
    }
    this.#isReady = true
    this.#losses.start()
    this.outbox.release()
  }

  #report(published: Promise<void>): void {
    published.catch((error: unknown) => {
      if (codeOf(error) !== 'STOPPED')
        this.#warnings.warn('publish', 'other Socket.IO servers cannot see this one', {
          code: 'HEARSAY_SOCKET_IO_UNSEEN',
          error,
        })
    })
  }

  /** @param agoMs Time since the last broadcast that may have been lost. */
  #onLoss(member: string, agoMs: number): void {
    const consequence = this.#reconnectsOnGap ? 'They are being forced to reconnect.' : 'They have not been notified.'
    const text = `Socket.IO messages from ${member} were lost, and clients of this server may have missed events. ${consequence}`
    this.#warnings.warn(`gap ${member}`, text, { code: 'HEARSAY_SOCKET_IO_GAP', member })
    this.recovery?.forgetEvents()
    if (!this.#reconnectsOnGap) return
    for (const receiver of [...this.#namespaces.values()]) receiver.reconnectClients(nodeClock.wallNow() - agoMs)
  }

  /** Processes the messages of a body in order. An exception does not stop the rest; the node logs the first error. */
  #receive(body: Uint8Array, context: RequestContext): Uint8Array {
    const messages = decode(body)
    const header = headerOf(messages[0])
    if (header) this.#losses.check(context.from, header)
    const reading: Reading = { context, header, next: header?.next ?? 0 }
    const errors: unknown[] = []
    for (const message of messages)
      try {
        if (message.kind === 'packet')
          this.#receiveEvent(
            message.target,
            Payload.decode(message.target.nsp, header?.encoding ?? 'json', message.packet),
            reading,
          )
        else this.#receiveValues(message.values, reading)
      } catch (error) {
        errors.push(error)
      }
    if (header) this.#losses.advance(context.from, header, reading.next)
    if (errors.length > 0) throw errors[0]
    return NO_RESULT
  }

  #receiveEvent(target: Target, payload: Payload, reading: Reading): void {
    const { header } = reading
    let offset: string | undefined
    if (!target.options.flags?.volatile) {
      const sequence = reading.next++
      if (header && this.recovery) {
        offset = this.recovery.record(header.sender, sequence, target, payload)
        // The event was already in the log copied from another server, and recovered clients have received it from
        // there.
        if (offset === undefined) return
      }
    }
    this.#namespaces.get(target.nsp)?.deliver(payload, target.options, offset)
  }

  /** Processes a values message, which consists of the sender's server number and the content. */
  #receiveValues([, content]: readonly unknown[], { context }: Reading): void {
    const message = Object(content)
    const { nsp, data } = message
    const requestId: string | undefined = data?.requestId
    if (message.recovery !== undefined) {
      const reply = requestId === undefined ? undefined : replyTo(this, context.from, requestId)
      if (this.recovery) this.recovery.receive(message.recovery, reply)
      else reply?.end()
    } else if (requestId === undefined) this.#namespaces.get(nsp)?.receive(message)
    else if (message.positions) this.#losses.report(replyTo(this, context.from, requestId))
    else this.#answer(message, replyTo(this, context.from, requestId))
  }

  #answer(question: ClusterMessage, reply: Reply): void {
    const receiver = this.#namespaces.get(question.nsp)
    if (!receiver) return reply.end()
    try {
      receiver.answer(question, reply)
    } catch (error) {
      reply.fail(error)
      throw error
    }
  }
}

function headerOf(first: Message | undefined): Header | undefined {
  const header = first?.kind === 'values' ? (Object(first.values[0]) as Header) : undefined
  return typeof header?.sender === 'string' && Number.isSafeInteger(header.next) ? header : undefined
}
