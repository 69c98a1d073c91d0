/** Asks other members to relay a connection to one target, and takes the first that reaches it. */
import { hasSessions, isHello } from '../../wire/handshake.ts'
import type { Hop, Hops, RelayContext } from './hops.ts'

/** Members that one search asks to relay. Those that turn out not to support relaying do not count. */
export const MAX_RELAY_CANDIDATES = 8
/** After each such time without a result, the number of candidates in flight doubles. */
const WIDEN_MS = 200
/** A search without a result ends after this time. */
const SEARCH_MS = 3000

/** A relay has reached the target, which has agreed to the connection. */
export interface Found {
  readonly hop: Hop
  readonly hello: Uint8Array
  readonly ownHello: Uint8Array
}

interface SearchOptions extends RelayContext {
  readonly hops: Hops
  readonly target: string
  /** Best first, and not empty. The search removes those that it asks. */
  readonly candidates: string[]
  /** How many of them it may ask. */
  readonly limit: number
  newHello(): Uint8Array
  /** Called once, later, unless the search is cancelled. */
  done(found: Found | undefined): void
}

export class RelaySearch {
  readonly #options: SearchOptions
  /** Cancels each request in flight, by candidate. */
  readonly #inFlight = new Map<string, () => void>()
  readonly #disarmTimeout: () => void
  #disarmWiden: (() => void) | undefined
  #remaining: number

  constructor(options: SearchOptions) {
    this.#options = options
    this.#remaining = options.limit
    this.#disarmTimeout = options.system.arm(SEARCH_MS, () => this.#finish(undefined))
    this.#widen(1)
  }

  cancel(): void {
    this.#disarmTimeout()
    this.#disarmWiden?.()
    for (const cancel of this.#inFlight.values()) cancel()
    this.#inFlight.clear()
  }

  #widen(count: number): void {
    for (let asked = 0; asked < count; asked++) if (!this.#askNext()) return
    this.#disarmWiden = this.#options.system.arm(WIDEN_MS, () => this.#widen(2 * count)) // mutant: widen-search
  }

  #askNext(): boolean {
    const { hops, candidates, target, newHello } = this.#options
    const relay = this.#remaining > 0 ? candidates.shift() : undefined
    if (relay === undefined) return false
    this.#remaining--
    const cancelDial = hops.dial(relay, (hop) => {
      if (hop === undefined) return this.#failed(relay)
      const ownHello = newHello()
      this.#inFlight.set(relay, () => hop.destroy())
      hop.handler = {
        onFrame: (frame) => {
          if (frame.kind !== 'accept' || !isHello(frame.hello) || !hasSessions(frame.hello))
            return hop.reject('relay-malformed')
          this.#inFlight.delete(relay)
          this.#finish({ hop, hello: frame.hello, ownHello })
        },
        onClose: () => this.#failed(relay),
      }
      hop.send({ kind: 'connect', member: target, hello: ownHello })
    })
    this.#inFlight.set(relay, cancelDial)
    return true
  }

  #failed(relay: string): void {
    if (!this.#inFlight.delete(relay)) return
    if (this.#options.hops.hasDeclined(relay)) this.#remaining++
    if (!this.#askNext() && this.#inFlight.size === 0) this.#finish(undefined)
  }

  #finish(found: Found | undefined): void {
    this.cancel()
    this.#options.done(found)
  }
}
