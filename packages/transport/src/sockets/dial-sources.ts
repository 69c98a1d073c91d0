/** Chooses the source address of a dial, so that peers with the same allowed networks accept it. */
import { isIPv4 } from 'node:net'
import { performance } from 'node:perf_hooks'
import { OrderedMap } from '@hearsay/runtime/internal'
import { hostIpTowards, isWildcard } from './advertised-address.ts'

/** Maximum number of peers whose route is remembered. The oldest is evicted first. */
const MAX_KNOWN_ROUTES = 8192

/** Lifetime of a remembered route. The `tcp` transport dials for every packet, so a lookup for each would be costly. */
const ROUTE_LIFETIME_MS = 30_000

const withoutZone = (ip: string): string => ip.split('%', 1)[0]!
const isLoopback = (ip: string): boolean => ip === '::1' || ip.startsWith('127.')

/**
 * A dial is bound only if the route's source address is not allowed. A bound socket takes a local port for itself,
 * whereas unbound sockets to different peers can share one.
 */
export class DialSources {
  readonly #allows: (ip: string) => boolean
  readonly #allowedIps: readonly string[]
  readonly #routes = new OrderedMap<string, { readonly source: Promise<string | undefined>; readonly at: number }>()

  constructor(boundIps: readonly string[], allows: (ip: string) => boolean) {
    this.#allows = (ip) => allows(withoutZone(ip))
    this.#allowedIps = boundIps.filter((ip) => this.isAllowedSource(ip))
  }

  /** Returns whether peers accept what is sent from a socket that is bound to `ip`, whatever the route. */
  isAllowedSource(ip: string): boolean {
    return !isWildcard(ip) && this.#allows(ip)
  }

  /** Resolves with the address to which a dial to `ip` must be bound, if any. */
  async towards(ip: string): Promise<string | undefined> {
    const own = this.#allowedIps.find((each) => isIPv4(each) === isIPv4(ip) && (isLoopback(ip) || !isLoopback(each)))
    // A seed outside the networks, such as a load balancer, may have no route back to the bound address.
    if (own === undefined || !this.#allows(ip)) return undefined
    const source = await this.#routeSource(ip)
    return source === undefined || this.#allows(source) ? undefined : own
  }

  #routeSource(ip: string): Promise<string | undefined> {
    const at = performance.now()
    const known = this.#routes.get(ip)
    if (known && at - known.at < ROUTE_LIFETIME_MS) return known.source
    this.#routes.delete(ip)
    if (this.#routes.size >= MAX_KNOWN_ROUTES) this.#routes.delete(this.#routes.oldest![0])
    const source = hostIpTowards(ip)
    this.#routes.set(ip, { source, at })
    return source
  }
}
