/**
 * Hops: the streams between a relay and the two members that it connects. Each relayed connection uses two dedicated
 * hops.
 */
import type { TransportStream } from '@hearsay/transport'
import type { MessagingSystem } from '../../system.ts'
import type { Counters } from '../../telemetry/metrics.ts'
import { BatchReader, BatchSealer } from '../../wire/batches.ts'
import { isHopHello, newHopHello } from '../../wire/handshake.ts'
import { encodeRelayFrame, MAX_RELAY_DATA_BYTES, type RelayFrame, readRelayFrame } from '../../wire/relay-frames.ts'
import { liveMember, type MemberConnection, type MessagingHost, sealingOf } from '../host.ts'

/** Memory for the partially received batch of one hop. */
export const MAX_UNFINISHED_HOP_BYTES = 2 * MAX_RELAY_DATA_BYTES + 1024
/** While a dial to a member is younger than this, further requests for a stream to that member wait for its result. */
const SHARED_DIAL_MS = 2000
/** Retry delay for a member that declined a hop, such as a Go program. */
const DECLINED_MS = 60_000
/** Time for an echo to return. It allows TCP several retransmissions. */
const ECHO_TIMEOUT_MS = 3000

/** The dependencies shared by the relaying components. */
export interface RelayContext {
  readonly host: MessagingHost
  readonly system: MessagingSystem
  readonly counters: Counters
}

export interface HopHandler {
  onFrame(frame: RelayFrame): void
  /** Called when the peer has finished sending. By default, the hop is destroyed. */
  onEnd?(): void
  /** Called exactly once, as the last callback. `error` is set unless both sides had finished sending. */
  onClose(error?: Error): void
}

export class Hop {
  /** The member at the other end. */
  readonly member: string
  /** The current handler, which is replaced when the handshake completes. */
  handler: HopHandler | undefined
  readonly #stream: TransportStream
  readonly #sealer: BatchSealer
  readonly #counters: Counters
  readonly #system: MessagingSystem
  #isDestroyed = false

  constructor(context: RelayContext, connection: MemberConnection, isDialler: boolean, closed: () => void) {
    const { host, system, counters } = context
    const sealing = sealingOf(host, connection, isDialler)
    const reader = new BatchReader(sealing)
    this.member = connection.member
    this.#stream = connection.stream
    this.#sealer = new BatchSealer(sealing)
    this.#counters = counters
    this.#system = system
    this.#stream.receive({
      onData: (chunk) => {
        if (this.#isDestroyed) return
        const problem = reader.read(chunk, this.#onBatch)
        if (problem) this.reject(problem)
        else if (reader.heldBytes > MAX_UNFINISHED_HOP_BYTES) this.reject('batch-too-large')
      },
      onEnd: () => (this.handler?.onEnd ? this.handler.onEnd() : this.destroy()),
      onClose: (error) => {
        this.#isDestroyed = true
        closed()
        this.handler?.onClose(error)
      },
    })
  }

  send(frame: RelayFrame): void {
    if (!this.#isDestroyed) this.#stream.write(this.#sealer.seal(encodeRelayFrame(frame)))
  }

  /**
   * Tests whether a newly dialled hop carries large packets, and destroys it if not. Calls `done` once, which must then
   * replace the handler.
   */
  test(done: (outcome: 'passed' | 'timed-out' | 'closed') => void): void {
    const settle: typeof done = (outcome) => {
      disarm()
      this.handler = undefined
      if (outcome !== 'passed') this.destroy()
      done(outcome)
    }
    const disarm = this.#system.arm(ECHO_TIMEOUT_MS, () => settle('timed-out'))
    this.handler = {
      onFrame: ({ kind }) => (kind === 'echo' ? settle('passed') : this.reject('relay-malformed')),
      onClose: () => settle('closed'),
    }
    this.send({ kind: 'echo' })
  }

  end(): void {
    this.#stream.end()
  }

  destroy(): void {
    this.#isDestroyed = true
    this.#stream.destroy()
  }

  /** Destroys the hop, and counts the reason. */
  reject(reason: string): void {
    if (!this.#isDestroyed) this.#counters.drop(reason)
    this.destroy()
  }

  readonly #onBatch = (bytes: Uint8Array): void => {
    if (this.#isDestroyed) return
    const frame = readRelayFrame(bytes)
    if (frame) this.handler?.onFrame(frame)
    else this.reject('relay-malformed')
  }
}

interface HopRequest {
  readonly member: string
  /** The result callback, or `undefined` once the request is cancelled. */
  done: ((hop: Hop | undefined) => void) | undefined
}

/** The open hops of one member. */
export class Hops {
  readonly #context: RelayContext
  readonly #open = new Set<Hop>()
  /** The latest dial in flight to each member, and the requests that wait for its result. */
  readonly #dials = new Map<string, { readonly startedAtMs: number; readonly waiting: Set<HopRequest> }>()
  /** When each member that declined a hop may be dialled again. Only live members have entries. */
  readonly #declinedUntilMs = new Map<string, number>()
  #isClosed = false

  constructor(context: RelayContext) {
    this.#context = context
  }

  /** Whether the member is known not to take part in relaying. */
  hasDeclined(member: string): boolean {
    return (this.#declinedUntilMs.get(member) ?? Number.NEGATIVE_INFINITY) > this.#context.system.now()
  }

  /**
   * Opens a hop (a direct stream used for relaying), and calls `done` later with the result. Returns a function that
   * cancels the request. Requests wait for a recent dial to the same member and fail with it, so that a dead or paused
   * member is dialled only once.
   */
  dial(member: string, done: (hop: Hop | undefined) => void): () => void {
    const request: HopRequest = { member, done }
    const now = this.#context.system.now()
    const latest = this.#dials.get(member)
    const waiting = latest?.waiting ?? new Set()
    if (latest && now - latest.startedAtMs < SHARED_DIAL_MS) waiting.add(request)
    else {
      const dial = { startedAtMs: now, waiting }
      this.#dials.set(member, dial)
      void this.#connect(request).then((isOpen) => {
        if (this.#dials.get(member) !== dial) return
        this.#dials.delete(member)
        for (const next of waiting)
          if (isOpen) void this.#connect(next)
          else next.done?.(undefined)
      })
    }
    return () => {
      request.done = undefined
      waiting.delete(request)
    }
  }

  /** Takes over a stream whose handshake is complete. */
  add(connection: MemberConnection, isDialler: boolean): Hop {
    const hop: Hop = new Hop(this.#context, connection, isDialler, () => this.#open.delete(hop))
    this.#open.add(hop)
    return hop
  }

  /** Clears the retry delay of a member that has joined, because it may now be another program. */
  joined(member: string): void {
    this.#declinedUntilMs.delete(member)
  }

  gone(member: string): void {
    this.#declinedUntilMs.delete(member)
    for (const hop of this.#open) if (hop.member === member) hop.destroy()
  }

  close(): void {
    this.#isClosed = true
    for (const hop of this.#open) hop.destroy()
  }

  async #connect(request: HopRequest): Promise<boolean> {
    const { host, system } = this.#context
    const connection = await host.dialMember(request.member, newHopHello()).catch(() => null)
    const isOpen = connection ? isHopHello(connection.hello) : false
    if (connection === undefined && liveMember(host, request.member))
      this.#declinedUntilMs.set(request.member, system.now() + DECLINED_MS)
    if (connection && isOpen && request.done && !this.#isClosed) request.done(this.add(connection, true))
    else {
      connection?.stream.destroy()
      request.done?.(undefined)
    }
    return isOpen
  }
}
