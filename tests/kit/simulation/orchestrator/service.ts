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

  constructor(platform: Platform, controller: Controller, options: ServiceOptions = {}) {
    const { publishNotReadyAddresses = false, lagMs = 0 } = options
    const { world } = platform
    const name = `${controller.name}.default.svc.cluster.local`
    const isListed = (pod: Pod): boolean => publishNotReadyAddresses || (pod.isReady && !pod.isTerminating)
    let latest = ''
    this.seed = `dns+${name}:${PORT}`
    platform.watch(() => {
      const ips = controller.pods.flatMap((pod) => (pod.host && isListed(pod) ? [pod.host.address.split(':')[0]!] : []))
      if (String(ips) === latest) return
      latest = String(ips)
      // A Service without endpoints has no record.
      world.schedule(lagMs, () => void (ips.length > 0 ? world.names.set(name, ips) : world.names.delete(name)))
    })
  }
}
