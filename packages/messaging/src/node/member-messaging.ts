/** The exported `Messaging`: the calls, and the hooks through which a composed member's store and rings use them. */
import type { Memberlist } from '@hearsay/membership'
import type { RequestOptions } from '../calls/call-types.ts'
import type { Answering, RequestHandler } from '../calls/handlers.ts'
import { Messaging as MessagingCalls } from '../calls/messaging.ts'
import type { Broadcast, MessagingOptions, StorePort } from '../calls/options.ts'
import { OutgoingCall } from '../calls/request-tracing.ts'
import type { RequestOptions as EncodedRequestOptions } from '../calls/requests.ts'
import { ClockMonitor } from '../clocks/clock-monitor.ts'
import type { MessagingHost } from '../sessions/host.ts'
import { type Body, decodeBody, encodeBody } from '../wire/bodies.ts'
import type { RingKey } from '../wire/frames.ts'
import { assertHost, invalidBroadcast, invalidCall, invalidSignal } from './call-arguments.ts'
import { afterMessages, deliverToListeners, isBehind } from './node-message.ts'
import { Replacements } from './replacements.ts'
import { Reports } from './reports.ts'
import { assertStillOwner, type RequestOwner, unlessSuspect, withRingKey } from './ring-requests.ts'
import { leaveSteps } from './shutdown.ts'
import { type StoreConnections, storeConnections } from './store-peers.ts'

/** Ordered, acknowledged messages and requests between cluster members, over one persistent connection per pair. */
export class Messaging extends MessagingCalls {
  readonly #host: MessagingHost
  readonly #hasOnStore: boolean
  #hasStore = false

  constructor(host: MessagingHost, options: MessagingOptions = {}) {
    assertHost(host)
    super(host, options)
    this.#host = host
    this.#hasOnStore = options.onStore !== undefined
  }

  override send(member: string, body: Body, signal?: AbortSignal): Promise<void> {
    const error = invalidCall(member, body, signal)
    return error ? Promise.reject(error) : super.send(member, body, signal)
  }

  override notify(member: string, name: string, body: Body, signal?: AbortSignal): Promise<void> {
    const error = invalidCall(member, body, signal)
    return error ? Promise.reject(error) : super.notify(member, name, body, signal)
  }

  override request(member: string, name: string, body: Body, options?: EncodedRequestOptions): Promise<Body> {
    const error = invalidCall(member, body, options?.signal)
    return error ? Promise.reject(error) : super.request(member, name, body, options)
  }

  override broadcast(body: Body, broadcast: Broadcast): void {
    const error = invalidBroadcast(body, broadcast)
    if (error) throw error
    super.broadcast(body, broadcast)
  }

  override idle(signal: AbortSignal): Promise<void> {
    const error = invalidSignal(signal)
    return error ? Promise.reject(error) : super.idle(signal)
  }

  /** Registers the handler for a request name. Returns a function that removes it. */
  override handle(name: string, handler: RequestHandler): () => void {
    if (typeof handler !== 'function') return super.handle(name, handler)
    const inOrder = afterMessages(this.#host as Memberlist, (body, context) => {
      assertStillOwner(this, context as Answering)
      return handler(body, context)
    })
    return super.handle(name, (body, context) => (this.#hasStore ? inOrder : handler)(body, context))
  }

  /** @internal Returns the reason why `replicate` cannot use this object with a memberlist, if there is one. */
  storeProblem(memberlist: unknown): string | undefined {
    if (memberlist !== this.#host) return 'messaging belongs to another memberlist. Pass new Messaging(memberlist).'
    if (this.#hasOnStore) return 'messaging has an onStore option. Remove it, because replicate() connects the store.'
    return this.isClosed ? 'messaging is closed. Close it only after the member has left.' : undefined
  }

  /** @internal Called by `replicate`, which has checked that the host is a `Memberlist`. */
  connectStore(receive: StorePort['receive'], isGossipOnly: boolean, writes?: StorePort['writes']): StoreConnections {
    const memberlist = this.#host as Memberlist
    const { system, logger } = memberlist.storeSupport()
    const parts = { memberlist, messaging: this, system, logger }
    const replacements = new Replacements(memberlist, this)
    const reports = new Reports(memberlist, system, logger)
    this.#hasStore = true
    this.attachStore({
      receive,
      isGossipOnly,
      writes,
      connected: (member) => replacements.connected(member),
      defaults: {
        ...reports.callbacks(),
        onMessages: (messages) => deliverToListeners(memberlist, this, messages),
        isBehind: () => isBehind(memberlist),
      },
    })
    memberlist.shutdown.add({ ...leaveSteps({ ...parts, reports }), closeMessaging: () => this.close() })
    return storeConnections({ ...parts, clocks: new ClockMonitor(parts), replacements })
  }

  /** @internal Called by `MemberRings`. */
  connectRings(ownsKey: (key: RingKey) => boolean): RequestOwner {
    this.ownsKey = ownsKey
    return unlessSuspect(this.#host, (...call) => this.#requestOwner(...call))
  }

  async #requestOwner(
    to: string,
    name: string,
    body: unknown,
    options: RequestOptions,
    key: RingKey,
  ): Promise<unknown> {
    const encoded = encodeBody(body)
    const outgoing = OutgoingCall.start(to, name, encoded, options.headers, this)
    try {
      const answer = decodeBody(await this.request(to, name, withRingKey(outgoing?.body ?? encoded, key), options))
      outgoing?.span?.end()
      return answer
    } catch (error) {
      outgoing?.span?.fail(error as Error)
      throw error
    }
  }
}
