/** Finds out whether the ports of other members refuse connections. */
import type { Memberlist } from '@hearsay/membership'

/** How long the result of a dial is used. */
const DIAL_VALID_MS = 2000

/** @internal Kept out of the declarations, because this package does not depend on membership. */
export class Refusals {
  readonly #memberlist: Memberlist
  /** The latest dial of each address. One that is in flight has no result, and does not expire. */
  readonly #dials = new Map<string, { isRefused?: boolean; untilMs: number }>()

  constructor(memberlist: Memberlist) {
    this.#memberlist = memberlist
  }

  /** Whether all these addresses refuse. Returns `undefined` while they are being tried. */
  areAllRefusing(addresses: readonly string[]): boolean | undefined {
    const { system } = this.#memberlist.storeSupport()
    for (const [address, { untilMs }] of this.#dials) if (untilMs <= system.now()) this.#dials.delete(address)
    const refuses = (address: string): boolean | undefined =>
      this.#dials.getOrInsertComputed(address, () => {
        const dial = { untilMs: Number.POSITIVE_INFINITY }
        void this.#memberlist
          .refuses(address)
          .then((isRefused) => Object.assign(dial, { isRefused, untilMs: system.now() + DIAL_VALID_MS }))
        return dial
      }).isRefused
    // One member that accepts spares the others their dials.
    if (addresses.length > 0 && !refuses(addresses[0]!)) return refuses(addresses[0]!)
    const results = addresses.map(refuses)
    return results.includes(false) ? false : results.includes(undefined) ? undefined : true
  }

  /** Called when a process has started at an address. */
  forget(address: string): void {
    this.#dials.delete(address)
  }
}
