/** The clocks, timers, random numbers and name lookups of a member. */

import { randomFillSync } from 'node:crypto'
import { hostname, networkInterfaces } from 'node:os'
import type { System } from '@hearsay/runtime'
import { hasMethods, hexDigits, listInterfaces, nodeClock } from '@hearsay/runtime/internal'
import { nameResolver, type Resolver } from '../dns/system.ts'

/** The process facilities that a member depends on. Simulations supply their own implementation. */
export interface NodeSystem extends System {
  readonly resolver: Resolver
  /**
   * IP addresses of this host, so that a member listening on all interfaces does not join itself. Default: only
   * loopback.
   */
  readonly hostAddresses?: () => readonly string[]
  /** @internal Routable addresses on the loopback interface, which other hosts may have too. */
  readonly loopbackAliases?: () => readonly string[]
}

/** Random numbers generated per call to the system. One call per number would take six times as long. */
const POOLED_NUMBERS = 1024

/** Returns a cryptographic generator of uniform numbers in [0, 1), with a resolution of 2^-53. */
function randomNumbers(): () => number {
  const words = new Uint32Array(2 * POOLED_NUMBERS)
  let left = 0
  return () => {
    if (left === 0) {
      randomFillSync(words)
      left = words.length
    }
    const low = words[--left]! >>> 6
    const high = words[--left]! >>> 5
    return (high * 2 ** 26 + low) / 2 ** 53
  }
}

/**
 * Returns the real clocks, timers, random source and DNS resolver. Its timers keep the process alive, as sockets do.
 */
export function nodeSystem(): NodeSystem {
  // While the interfaces cannot be listed, the last list counts. An empty one would mean that the address is gone.
  let interfaces: ReturnType<typeof networkInterfaces> = {}
  const addresses = () => {
    interfaces = listInterfaces(networkInterfaces, interfaces)
    return Object.values(interfaces).flatMap((each) => each ?? [])
  }
  return {
    ...nodeClock,
    random: randomNumbers(),
    resolver: nameResolver(),
    hostAddresses: () => addresses().map(({ address }) => address),
    loopbackAliases: () =>
      addresses().flatMap(({ address, internal }) =>
        internal && !/^(127\.|::1$|fe80:)/.test(address) ? [address] : [],
      ),
  }
}

/** Returns a name in dskit's scheme, which no later process has. `system` has not been validated yet. */
export const defaultName = (system: Pick<System, 'random'> | undefined): string =>
  `${hostname()}-${hexDigits(hasMethods(system, 'random') ? system! : nodeSystem(), 8)}`
