/** Routes outgoing calls to the local inbox, the pending batch or a session, and rejects those that fail. */
import { asReceived } from '@hearsay/encoding/internal'
import { whenAborted } from '@hearsay/runtime/internal'
import type { MessagingError } from '../errors.ts'
import type { Call, RetainedCall } from '../sessions/call.ts'
import type { MessagingHost } from '../sessions/host.ts'
import type { ConnectionsEffect, SendProblem } from '../sessions/inputs-effects.ts'
import type { Counters } from '../telemetry/metrics.ts'
import type { Body } from '../wire/bodies.ts'
import { encodeFrame, type Frame, type MessagesFrame, type ReceivedFrame, withOwnBody } from '../wire/frames.ts'
import { abortedBy, departedError, sendError, tooLarge } from './call-errors.ts'
import type { ConnectionsDriver } from './connections-driver.ts'
import type { RequestBody } from './handlers.ts'
import type { LocalTurns } from './local-turns.ts'
import type { Broadcast } from './options.ts'
import type { Receiver } from './receiver.ts'
import type { RetainedCalls } from './retained-calls.ts'

interface SenderHost {
  readonly local: Pick<MessagingHost, 'name' | 'address' | 'member'>
  readonly machine: { isKnown(member: string): boolean; countBroadcast(): void }
  readonly receiver: Pick<Receiver<never>, 'acceptsLocal' | 'receiveLocal'>
  readonly drain: { readonly localError: MessagingError | undefined }
  readonly retained: Pick<RetainedCalls, 'watch'>
  readonly localTurns: LocalTurns
  readonly counters: Pick<Counters, 'fail' | 'messagesSent'>
}

export const isRetained = (call: Call): call is RetainedCall => (call as Partial<RetainedCall>).retained !== undefined

export class Sender {
  readonly #driver: ConnectionsDriver
  readonly #host: SenderHost

  constructor(driver: ConnectionsDriver, host: SenderHost) {
    this.#driver = driver
    this.#host = host
  }

  /** Sends a message, or with a `name` a notification. */
  post(member: string, name: string | undefined, body: RequestBody, call: Call, signal?: AbortSignal): void {
    const problem = this.refusalFor(member) ?? tooLarge(body.bytes) ?? (signal?.aborted ? abortedBy(signal) : undefined)
    if (problem) return this.#fail(call, problem)
    const { format, bytes, headers } = body
    const frame: Frame =
      name === undefined
        ? { kind: 'message', format, body: bytes }
        : { kind: 'request', id: 0, name, format, body: bytes, headers }
    if (member === this.#host.local.name) return this.#postLocally(frame, call)
    if (signal) return this.queue(member, frame, this.#abortable(call, signal))
    const { promise } = call
    if (promise && !headers && !this.#driver.isPerforming) {
      const kind = name === undefined ? 'send' : isRetained(call) ? 'retained' : 'notify'
      const takesBytes = name !== undefined || this.#host.machine.isKnown(member)
      const send = (frames: MessagesFrame): void => {
        call.count = frames.count
        this.queue(member, frames, call)
      }
      if (this.#driver.batcher.begin({ kind, member, takesBytes, promise, send }, name, body))
        return this.#driver.flushSoon()
    }
    this.queue(member, frame, call)
  }

  /** Queues one encoded frame for all of the members. Throws if the message cannot be sent. */
  broadcast(body: Body, { members, promise, callFor }: Broadcast): void {
    const problem = this.#driver.closed ?? tooLarge(body.bytes)
    if (problem) throw problem
    this.#host.machine.countBroadcast()
    const send = ({ count, body: borrowed }: MessagesFrame, own: Uint8Array = new Uint8Array(borrowed)): void => {
      const frame = { kind: 'messages', count, body: own } as const
      this.#host.counters.messagesSent += count * members.length
      for (const member of members) {
        const call = Object.assign(callFor(member), { count })
        this.sendRetained(member, frame, call, 'broadcast')
      }
    }
    if (promise && !this.#driver.isPerforming) {
      const takesBytes = members.every((member) => this.#host.machine.isKnown(member))
      if (this.#driver.batcher.begin({ kind: 'broadcast', member: '', takesBytes, promise, send }, undefined, body))
        return this.#driver.flushSoon()
    }
    const bytes = encodeFrame({ kind: 'message', format: body.format, body: body.bytes })
    send({ kind: 'messages', count: 1, body: bytes }, bytes)
  }

  /** Queues a frame for another member. The caller may reuse its body afterwards. */
  queue(member: string, frame: Frame, call: Call): void {
    const kept = this.#driver.copyIfQueued(frame)
    if (isRetained(call)) return this.sendRetained(member, kept, call, 'notification')
    this.#driver.input({ kind: 'send', member, frame: kept, call, isRetained: false, isShared: false, isTopic: false })
  }

  /** Queues a frame that is kept while the member is unreachable. Its body must not be modified afterwards. */
  sendRetained(member: string, frame: Frame, call: RetainedCall, kind: 'notification' | 'broadcast' | 'topic'): void {
    if (this.#driver.closed) return
    // Sends the pending batch first, because it may also be a retained call and `watch` must see calls in send order.
    this.#driver.batcher.send()
    const watched = this.#host.retained.watch(member, call)
    const isShared = kind !== 'notification'
    const isTopic = kind === 'topic'
    this.#driver.input({ kind: 'send', member, frame, call: watched, isRetained: true, isShared, isTopic })
  }

  /** Returns the error with which any call to a member fails now, because this member is closed or leaving. */
  refusalFor(member: string): MessagingError | undefined {
    const { localError } = this.#host.drain
    return this.#driver.closed ?? (localError && member === this.#host.local.name ? localError : undefined)
  }

  /** Reports to the calls whose frames a member did not acknowledge. */
  failCalls({ calls, member, problem, detail }: Extract<ConnectionsEffect<Call>, { kind: 'not-taken' }>): void {
    let error: MessagingError | undefined
    for (const call of calls) {
      if (problem === 'retained' && isRetained(call)) {
        call.retained()
        continue
      }
      error ??= this.errorFor(member, problem, detail)
      this.#fail(call, error)
    }
  }

  /** Converts a send problem to an error, which is CLOSED once this member is closed. */
  errorFor(member: string, problem: SendProblem, detail: string): MessagingError {
    const status = problem === 'unknown-member' ? this.#host.local.member?.(member)?.status : undefined
    if (status === 'left' || status === 'dead') return this.#driver.closed ?? departedError(member, status)
    const make = (): MessagingError => sendError(member, problem, detail)
    const isOverload = problem === 'too-slow' || problem === 'stalled'
    return this.#driver.closed ?? (isOverload ? this.#driver.sharedError(`${problem} ${member}`, make) : make())
  }

  #postLocally(frame: Frame, call: Call): void {
    const { local, receiver, localTurns } = this.#host
    if (!receiver.acceptsLocal) return this.#fail(call, this.errorFor(local.name, 'too-slow', ''))
    const address = frame.kind === 'message' ? local.address : undefined
    const received: ReceivedFrame =
      frame.kind === 'request'
        ? withOwnBody({ ...frame, name: asReceived(frame.name) })
        : { kind: 'messages', count: 1, body: new Uint8Array(encodeFrame(frame)) }
    void (receiver.receiveLocal(received, address) ?? localTurns.next()).then(() => call.resolve())
  }

  /** Wraps a call so that an abort rejects it. The frame is still sent. */
  #abortable(call: Call, signal: AbortSignal): Call | RetainedCall {
    const stopListening = whenAborted(signal, () => this.#fail(call, abortedBy(signal)))
    const unlessAborted = (settle: () => void): void => {
      stopListening()
      if (!signal.aborted) settle()
    }
    return {
      resolve: () => unlessAborted(() => call.resolve()),
      reject: (error) => unlessAborted(() => this.#fail(call, error)),
      ...(isRetained(call) && { retained: () => unlessAborted(() => call.retained()) }),
    }
  }

  #fail(call: Call, error: MessagingError): void {
    if (call.isMessage) this.#host.counters.fail(error.code, call.count)
    call.reject(error)
  }
}
