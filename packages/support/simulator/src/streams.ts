/** Streams between simulated members. As in production, each carries one request and at most one reply. */

import { type Effect, type ExchangeId, hostOf, type Input } from '@hearsay/membership/internal'
import type { StreamMessage } from '@hearsay/wire'
import type { Codec } from './codec.ts'
import { Blockade } from './links.ts'
import type { InboundStream, Listener, Network, Port } from './network.ts'
import type { SimNode } from './node.ts'
import type { Observers, StreamFate } from './observer.ts'
import type { World } from './world.ts'

type Open = Extract<Effect, { readonly kind: 'open-stream' }>

/** Initial retransmission timeouts. Each retry doubles the timeout, as in TCP. */
const DIAL_RETRY_MS = 1000
const DATA_RETRY_MS = 200
/** The ephemeral port range of outgoing connections. */
const FIRST_EPHEMERAL_PORT = 32_768
const EPHEMERAL_PORTS = 28_232

export interface StreamGround {
  readonly world: World
  readonly network: Network
  readonly observers: Observers
  readonly codec: Codec
  /** How long an acceptor waits for the request. */
  readonly streamTimeoutMs: number
}

/** A process that opens streams. */
export interface Initiator extends Listener {
  /** The driver that receives the outcome of each stream. */
  readonly turn: { input(input: Input): void }
  /** Sets a timer. Returns a function that cancels it. */
  after(delayMs: number, callback: () => void): () => void
}

/** The streams that a process opened or accepted. */
export class Streams {
  readonly #ground: StreamGround
  readonly #life: Initiator
  readonly #outgoing = new Map<ExchangeId, Exchange>()
  readonly #incoming = new Map<ExchangeId, InboundStream>()
  #lastIncoming = 0

  constructor(ground: StreamGround, life: Initiator) {
    this.#ground = ground
    this.#life = life
  }

  open(effect: Open): void {
    const exchange = new Exchange(this.#ground, this.#life, effect, () => this.#outgoing.delete(effect.exchange))
    this.#outgoing.set(effect.exchange, exchange)
    exchange.dial()
  }

  /** Sends a reply, or closes the stream if there is none. */
  close(id: ExchangeId, reply: StreamMessage | undefined): void {
    const exchange = this.#incoming.get(id)
    this.#incoming.delete(id)
    exchange?.answer(reply)
  }

  /** Registers an inbound request and returns its local exchange ID. */
  accept(exchange: InboundStream): ExchangeId {
    const id = --this.#lastIncoming
    this.#incoming.set(id, exchange)
    return id
  }

  /** Closes all open streams, as the operating system does when a process ends. */
  stop(): void {
    for (const exchange of [...this.#outgoing.values()]) exchange.end()
    for (const exchange of this.#incoming.values()) exchange.reset()
    this.#incoming.clear()
  }
}

/** One stream, with both of its ends. */
export class Exchange implements InboundStream {
  readonly #ground: StreamGround
  readonly #initiator: Initiator
  readonly #effect: Open
  readonly #to: Port
  readonly #onOver: () => void
  readonly #reported = new Set<StreamFate>()
  #acceptor: Listener | undefined
  #acceptedAt = 0
  #disarm: () => void = () => {}
  #over = false

  constructor(ground: StreamGround, initiator: Initiator, effect: Open, onOver: () => void) {
    this.#ground = ground
    this.#initiator = initiator
    this.#effect = effect
    this.#to = ground.network.port(effect.to)
    this.#onOver = onOver
  }

  dial(): void {
    const { timeoutMs, to } = this.#effect
    this.#arm(() => this.#fail(false, `${to} did not answer within ${timeoutMs} ms.`))
    this.#sendToAcceptor(DIAL_RETRY_MS, () => this.#onConnectRequest())
  }

  /** Sends the acceptor's reply, or closes the stream if there is none. */
  answer(reply: StreamMessage | undefined): void {
    const read = reply && this.#ground.codec.stream(reply, 'initiator')
    this.#sendToInitiator(DATA_RETRY_MS, () => this.#replied(read?.()))
  }

  /** Resets the stream from the acceptor's side. */
  reset(): void {
    this.#sendToInitiator(DATA_RETRY_MS, () => this.#fail(true, `${this.#effect.to} closed the stream: it was reset`))
  }

  /** Handles the arrival of the connection request (SYN). */
  #onConnectRequest(): void {
    const acceptor = this.#to.life
    const refused =
      acceptor === undefined || this.#ground.network.isBlocked(this.#initiator.node, acceptor.node, Blockade.refuse)
    if (refused) {
      const reason = `${this.#effect.to} refused the connection`
      return this.#sendToInitiator(DIAL_RETRY_MS, () => this.#fail(false, reason, 'refused'))
    }
    // The operating system accepts connections even for a stalled process.
    this.#acceptor = acceptor
    this.#acceptedAt = this.#ground.world.now
    this.#sendToInitiator(DIAL_RETRY_MS, () => this.#connected())
  }

  #connected(): void {
    if (this.#over) return
    const { timeoutMs, to, message } = this.#effect
    this.#report('opened')
    this.#disarm()
    this.#arm(() => this.#fail(true, `${to} did not answer within ${timeoutMs} ms`))
    const read = this.#ground.codec.stream(message, 'acceptor')
    this.#sendToAcceptor(DATA_RETRY_MS, () => {
      const acceptor = this.#acceptor!
      acceptor.deliver(
        () => this.#requested(acceptor, read),
        () => this.reset(),
      )
    })
  }

  #requested(acceptor: Listener, read: () => StreamMessage): void {
    const { world, streamTimeoutMs } = this.#ground
    if (world.now - this.#acceptedAt > streamTimeoutMs) return this.reset()
    const from = `${hostOf(this.#initiator.port.endpoint)}:${FIRST_EPHEMERAL_PORT + (this.#effect.exchange % EPHEMERAL_PORTS)}`
    acceptor.accept(this, from, read())
  }

  #replied(message: StreamMessage | undefined): void {
    if (this.#over) return
    const { exchange, expectReply, to } = this.#effect
    if (expectReply && message === undefined)
      return this.#fail(
        true,
        `${to} closed the stream without replying; it may use a different cluster label or version`,
      )
    this.end()
    this.#report('answered')
    const { turn } = this.#initiator
    if (expectReply) turn.input({ kind: 'stream-reply', exchange, message: message! })
    else turn.input({ kind: 'stream-done', exchange })
  }

  #fail(contacted: boolean, reason: string, fate: StreamFate = 'failed'): void {
    if (this.#over) return
    this.end()
    this.#report(fate)
    this.#initiator.turn.input({ kind: 'stream-failed', exchange: this.#effect.exchange, contacted, reason })
  }

  end(): void {
    this.#over = true
    this.#disarm()
    this.#onOver()
  }

  #sendToAcceptor(retryMs: number, arrived: () => void): void {
    this.#carry(this.#initiator.node, () => (this.#acceptor ?? this.#to.life)?.node, retryMs, arrived)
  }

  /** Sends a segment to the initiator. `read` is called when the initiator reads it, which a stall delays. */
  #sendToInitiator(retryMs: number, read: () => void): void {
    const { world, network } = this.#ground
    const arrived = (): void => this.#initiator.deliver(read)
    const from = (this.#acceptor ?? this.#to.life)?.node
    // If no process is listening, the host itself responds.
    if (from === undefined) world.post(network.streamDelayMs(this.#initiator.node, undefined), arrived)
    else this.#carry(from, () => this.#initiator.node, retryMs, arrived)
  }

  /** Sends one segment, and retransmits it until it arrives or the stream ends. */
  #carry(from: SimNode, to: () => SimNode | undefined, firstRetryMs: number, arrived: () => void): void {
    const { world, network } = this.#ground
    let retryMs = firstRetryMs
    const attempt = (): void => world.post(network.streamDelayMs(from, to()), land)
    const land = (): void => {
      const obstacle = this.#obstacle(from, to(), firstRetryMs === DATA_RETRY_MS)
      if (obstacle === undefined) return arrived()
      this.#report(obstacle)
      if (this.#over) return
      world.post(retryMs, () => !this.#over && attempt())
      retryMs *= 2
    }
    attempt()
  }

  #obstacle(from: SimNode, to: SimNode | undefined, isData: boolean): 'cut' | 'stalled' | undefined {
    if (to === undefined) return undefined
    const { network } = this.#ground
    if (network.isCut(from, to)) return 'cut'
    return isData && network.isBlocked(from, to, Blockade.stall) ? 'stalled' : undefined
  }

  #arm(expired: () => void): void {
    this.#disarm = this.#initiator.after(this.#effect.timeoutMs, expired)
  }

  /** Counts a stream outcome and notifies the observers, once per kind of outcome. */
  #report(fate: StreamFate): void {
    if (this.#reported.has(fate)) return
    this.#reported.add(fate)
    const { counts } = this.#ground.network
    counts[countOf[fate]]++
    this.#ground.observers.stream(this.#initiator.node, this.#to.life?.node, fate, this.#ground.world.now)
  }
}

const countOf = {
  opened: 'streamsOpened',
  answered: 'streamsAnswered',
  refused: 'streamsRefused',
  failed: 'streamsFailed',
  cut: 'streamsCut',
  stalled: 'streamsStalled',
} as const
