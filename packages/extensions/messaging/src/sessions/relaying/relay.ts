/** The relay role: connects two live members that cannot reach each other, and forwards their frames. */
import { MAX_RELAY_WINDOW_BYTES, windowBytesOf } from '../../wire/relay-frames.ts'
import { liveMember } from '../host.ts'
import { IDLE_MS, STALL_MS } from '../liveness.ts'
import type { Hop, Hops, RelayContext } from './hops.ts'

/** Connections that a member relays for others, including those that it is still opening. @limit */
export const MAX_RELAYED_CONNECTIONS = 256
/** Connections that a member relays at the request of any one member. @limit */
export const MAX_RELAYED_CONNECTIONS_PER_MEMBER = 64
/**
 * Idle timeout of a relayed connection at the relay. It is long enough that healthy endpoints would have closed the
 * connection first.
 */
const ABANDONED_MS = IDLE_MS + 2 * STALL_MS

export class Relay {
  readonly #context: RelayContext
  readonly #hops: Hops
  /** The close function of each relayed connection, keyed by the stream from its origin. */
  readonly #connections = new Map<Hop, () => void>()

  constructor(context: RelayContext, hops: Hops) {
    this.#context = context
    this.#hops = hops
  }

  get count(): number {
    return this.#connections.size
  }

  /**
   * Connects the member at the other end of `origin` with `target`. A refusal closes the hop. With `testsPath`, the hop
   * to the target must carry large packets.
   */
  connect(origin: Hop, target: string, hello: Uint8Array, testsPath: boolean): void {
    const refusal = this.#refusal(origin.member, target)
    if (refusal) return origin.reject(refusal)
    const offer = (hop: Hop | undefined): void => {
      if (hop === undefined) return origin.reject('relay-target-unreachable')
      hop.send({ kind: 'incoming', member: origin.member, hello })
      stop = this.#forward(origin, hop)
    }
    let stop = this.#hops.dial(target, (hop) => {
      if (hop === undefined || !testsPath) return offer(hop)
      stop = () => hop.destroy()
      hop.test((outcome) => offer(outcome === 'passed' ? hop : undefined))
    })
    this.#connections.set(origin, () => stop())
    origin.handler = { onFrame: () => origin.reject('relay-malformed'), onClose: () => this.#release(origin) }
  }

  close(): void {
    for (const origin of this.#connections.keys()) this.#release(origin)
  }

  #refusal(origin: string, target: string): string | undefined {
    const { host } = this.#context
    if (origin === target || !liveMember(host, origin) || !liveMember(host, target)) return 'relay-unknown-member'
    if (this.#hops.hasDeclined(target)) return 'relay-target-unreachable'
    const ofOrigin = Array.from(this.#connections.keys()).filter(({ member }) => member === origin).length
    const isFull = this.count >= MAX_RELAYED_CONNECTIONS || ofOrigin >= MAX_RELAYED_CONNECTIONS_PER_MEMBER
    return isFull ? 'relay-full' : undefined
  }

  /** Forwards frames in both directions. Returns a function that cancels the idle timeout. */
  #forward(origin: Hop, target: Hop): () => void {
    const { system, counters } = this.#context
    const sides = [origin, target].map((hop) => ({ hop, inFlightBytes: 0 }))
    let phase: 'offered' | 'accepted' | 'open' = 'offered'
    let wasUsed = false
    let openCount = sides.length
    for (const [index, from] of sides.entries()) {
      const to = sides[1 - index]!
      from.hop.handler = {
        onFrame: (frame) => {
          wasUsed = true
          if (frame.kind === 'accept' && phase === 'offered' && from.hop === target) phase = 'accepted'
          else if (frame.kind === 'confirm' && phase === 'accepted' && from.hop === origin) phase = 'open'
          else if (frame.kind === 'data' && phase === 'open') {
            from.inFlightBytes += windowBytesOf(frame.bytes)
            if (from.inFlightBytes > MAX_RELAY_WINDOW_BYTES) return from.hop.reject('relay-window-exceeded')
            counters.bytesRelayed += frame.bytes.length
          } else if (frame.kind === 'credit' && frame.sizeBytes > 0 && frame.sizeBytes <= to.inFlightBytes)
            to.inFlightBytes -= frame.sizeBytes
          else return from.hop.reject('relay-malformed')
          to.hop.send(frame)
        },
        onEnd: () => to.hop.end(),
        onClose: (error) => {
          if (error) to.hop.destroy()
          if (--openCount === 0) this.#release(origin)
        },
      }
    }
    const check = (): void => {
      if (wasUsed) disarm = system.arm(ABANDONED_MS, check)
      else for (const { hop } of sides) hop.destroy()
      wasUsed = false
    }
    let disarm = system.arm(ABANDONED_MS, check)
    return () => disarm()
  }

  #release(origin: Hop): void {
    this.#connections.get(origin)?.()
    this.#connections.delete(origin)
  }
}
