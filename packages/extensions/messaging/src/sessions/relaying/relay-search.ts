/** Searches for a relay to one target by sending requests to candidate members, and uses the first that reaches it. */
import { isHello } from '../../wire/handshake.ts'
import type { Hop, Hops, RelayContext } from './hops.ts'

/**
 * Maximum number of relay candidates that one search tries. Candidates that do not support relaying are not counted.
 */
export const MAX_RELAY_CANDIDATES = 32
/** Interval at which the number of candidates in flight doubles while there is no result. */
const WIDEN_MS = 200
/** A search without a result ends after this time. */
const SEARCH_MS = 3000

/** The result of a successful search: a relay has reached the target, and the target has accepted the connection. */
export interface Found {
  readonly hop: Hop
  readonly hello: Uint8Array
  readonly ownHello: Uint8Array
}

interface SearchOptions extends RelayContext {
  readonly hops: Hops
  readonly target: string
  /** The candidate relays, best first. Must not be empty. The search removes each one that it tries. */
  readonly candidates: string[]
  /** The maximum number of candidates to try. */
  readonly limit: number
  /** Whether both hops must be shown to carry large packets. */
  readonly testsPath: boolean
  newHello(): Uint8Array
  /** Called once, asynchronously, unless the search is cancelled. */
  done(found: Found | undefined): void
}

export class RelaySearch {
  readonly #options: SearchOptions
  /** The cancel function of each request in flight, by candidate. */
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
    for (let asked = 0; asked < count; asked++) if (!this.#tryNext()) return
    this.#disarmWiden = this.#options.system.arm(WIDEN_MS, () => this.#widen(2 * count))
  }

  #tryNext(): boolean {
    const { hops, candidates, testsPath } = this.#options
    const relay = this.#remaining > 0 ? candidates.shift() : undefined
    if (relay === undefined) return false
    this.#remaining--
    const cancelDial = hops.dial(relay, (hop) => {
      if (hop === undefined) return this.#failed(relay)
      this.#inFlight.set(relay, () => hop.destroy())
      if (testsPath) hop.test((outcome) => (outcome === 'passed' ? this.#request(relay, hop) : this.#failed(relay)))
      else this.#request(relay, hop)
    })
    this.#inFlight.set(relay, cancelDial)
    return true
  }

  #request(relay: string, hop: Hop): void {
    const { target, newHello } = this.#options
    const ownHello = newHello()
    hop.handler = {
      onFrame: (frame) => {
        if (frame.kind !== 'accept' || !isHello(frame.hello)) return hop.reject('relay-malformed')
        this.#inFlight.delete(relay)
        this.#finish({ hop, hello: frame.hello, ownHello })
      },
      onClose: () => this.#failed(relay),
    }
    hop.send({ kind: 'connect', member: target, hello: ownHello })
  }

  #failed(relay: string): void {
    if (!this.#inFlight.delete(relay)) return
    if (this.#options.hops.hasDeclined(relay)) this.#remaining++
    // Two candidates replace one that failed, so that a search for a crashed member ends after few round trips.
    else this.#tryNext()
    if (!this.#tryNext() && this.#inFlight.size === 0) this.#finish(undefined)
  }

  #finish(found: Found | undefined): void {
    this.cancel()
    this.#options.done(found)
  }
}
