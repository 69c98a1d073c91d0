/** The hosts of one simulated network. */
import { Host, type World } from '@hearsay/simulator'
import type { MemoryNetwork, MemoryNetworkOptions } from '@hearsay/transport'

/** The address of the host with a number from 1 to 255. */
export const hostAddress = (number: number): string => `10.0.0.${number}:7946`

interface LinkFault {
  readonly isRejected?: boolean | undefined
  readonly isOneWay?: boolean | undefined
}

/**
 * A process's random numbers depend on its address, and on how many processes its host has run. A test that changes
 * either gets a different run from the same seed.
 */
export class Hosts {
  readonly network: MemoryNetwork
  readonly #world: World
  readonly #byAddress = new Map<string, Host>()
  readonly #byName = new Map<string, Host>()
  #lastNumber = 0

  constructor(world: World, options?: MemoryNetworkOptions) {
    this.#world = world
    this.network = world.network(options)
  }

  /** The latest host of each address. */
  get all(): Host[] {
    return [...this.#byAddress.values()]
  }

  /** Creates a host with an empty disk. Default addresses count up from 10.0.0.1, regardless of explicit ones. */
  add(address = hostAddress(++this.#lastNumber)): Host {
    const host = new Host(this.#world, this.network, address)
    this.#byAddress.set(address, host)
    return host
  }

  /** Returns the host with an address, creating it on first use. */
  at(address: string): Host {
    return this.#byAddress.get(address) ?? this.add(address)
  }

  /** Returns the host of a member, creating it on first use. */
  named(name: string): Host {
    return this.#byName.get(name) ?? this.move(name)
  }

  /** Gives a member a new host, at the next address. */
  move(name: string): Host {
    const host = this.add()
    this.#byName.set(name, host)
    return host
  }

  /** Drops or rejects the traffic from one host to another and, unless `isOneWay`, in the other direction. */
  breakLink(from: Host, to: Host, { isRejected, isOneWay }: LinkFault): void {
    if (isRejected) from.reject(to.address)
    else this.network.cut(from.address, to.address)
    if (!isOneWay) this.breakLink(to, from, { isRejected, isOneWay: true })
  }
}
