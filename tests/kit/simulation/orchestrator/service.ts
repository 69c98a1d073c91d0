/** A headless Service, whose DNS name follows the pods of a controller after a delay. */
import type { Controller } from './controller.ts'
import { type Platform, PORT } from './platform.ts'
import type { Pod } from './pod.ts'

export interface ServiceOptions {
  /** Lists every pod that has an address, even a terminating one. Otherwise it lists only ready pods. */
  readonly publishNotReadyAddresses?: boolean
  /** How long a change takes to reach DNS. CoreDNS caches for up to 30 s. */
  readonly lagMs?: number
}

export class HeadlessService {
  /** The value for the option `join`. */
  readonly seed: string
  /** What the name resolves to now, with the port. */
  addresses: readonly string[] = []
  /** When the name last began to resolve. */
  listedSinceMs = 0

  constructor(platform: Platform, controller: Controller, options: ServiceOptions = {}) {
    const { publishNotReadyAddresses = false, lagMs = 0 } = options
    const { world } = platform
    const name = `${controller.name}.default.svc.cluster.local`
    const isListed = (pod: Pod): boolean => publishNotReadyAddresses || (pod.isReady && !pod.isTerminating)
    let latest = ''
    this.seed = `dns+${name}:${PORT}`
    platform.watch(() => {
      const addresses = controller.pods.flatMap((pod) => (pod.host && isListed(pod) ? [pod.host.address] : []))
      const ips = addresses.map((address) => address.split(':')[0]!)
      if (String(ips) === latest) return
      latest = String(ips)
      world.schedule(lagMs, () => {
        if (this.addresses.length === 0) this.listedSinceMs = world.now
        this.addresses = addresses
        // A Service without endpoints has no record.
        if (ips.length > 0) world.names.set(name, ips)
        else world.names.delete(name)
      })
    })
  }
}
