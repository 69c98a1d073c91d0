/** The clocks, timers, random numbers and name lookups of a member. */

import { randomFillSync } from 'node:crypto'
import { lookup, Resolver as NameServers } from 'node:dns/promises'
import { readFile } from 'node:fs/promises'
import { networkInterfaces } from 'node:os'
import { nodeClock } from '@hearsay/runtime'
import { listInterfaces, permissionRemedy, untraced } from '@hearsay/runtime/internal'
import type { System } from './driver.ts'
import { addressesInHosts, fullNames, hostsFile } from './names.ts'

/** The process facilities that a member depends on. Simulations supply their own implementation. */
export interface NodeSystem extends System {
  /** Unix time in milliseconds. Used for the initial incarnation and the probe order. */
  wallNow(): number
  /** Returns a uniformly distributed number in [0, 1). */
  random(): number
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

/** The sources used to resolve names. */
export interface NameSources {
  /** DNS servers. Default: those of the system. */
  readonly servers?: readonly string[]
  /** Path of the resolver configuration. Default `/etc/resolv.conf`. */
  readonly resolvConf?: string
  /** Path of the hosts file. Default: that of the system. */
  readonly hosts?: string
}

/** Timeout for the first attempt of a DNS query, in milliseconds. The second attempt may take twice as long. */
const QUERY_TIMEOUT_MS = 2000
const QUERY_TRIES = 2

/** Returns whether a query timed out or was cancelled, in which case further queries are pointless. */
const isSilent = (error: unknown): boolean => ['ETIMEOUT', 'ECANCELLED'].includes((error as { code: string }).code)

const lookUpAll = (host: string) => untraced(() => lookup(host, { all: true }))

/** Returns false if the Node.js permission model denies reading the file. */
const mayRead = (path: string): boolean => process.permission?.has('fs.read', path) ?? true

/**
 * Resolves names through the hosts file and DNS. `dns.lookup` is the last resort: it consults further sources, but it
 * cannot be cancelled, and an unresponsive name server makes it block all lookups in the process.
 */
export function nameResolver({
  servers,
  resolvConf = '/etc/resolv.conf',
  hosts = hostsFile(process),
}: NameSources = {}): Resolver {
  const inFlight = new Set<NameServers>()
  let cancelCount = 0
  const read = (path: string): Promise<string> => readFile(path, 'utf8').catch(() => '')

  /**
   * Queries each fully qualified candidate until one resolves. The system's DNS configuration is reread each time,
   * since it may change.
   */
  async function query<T>(
    name: string,
    before: number,
    ask: (from: NameServers, fullName: string) => Promise<T>,
  ): Promise<T> {
    const from = new NameServers({ timeout: QUERY_TIMEOUT_MS, tries: QUERY_TRIES })
    if (servers) from.setServers(servers)
    inFlight.add(from)
    try {
      let failure: unknown
      for (const fullName of fullNames(await read(resolvConf), name)) {
        if (cancelCount > before) throw Object.assign(new Error('the lookup was aborted'), { code: 'ECANCELLED' })
        try {
          return await ask(from, fullName)
        } catch (error) {
          failure = error
          if (isSilent(error)) break
        }
      }
      if (failure instanceof Error && !isSilent(failure) && !mayRead(resolvConf))
        failure.message += `; search domains were not tried: ${permissionRemedy(`--allow-fs-read=${resolvConf}`)}`
      throw failure
    } finally {
      inFlight.delete(from)
    }
  }

  return {
    async addresses(host) {
      const before = cancelCount
      const known = addressesInHosts(await read(hosts), host)
      if (known.length > 0) return known
      if (host === 'localhost') return ['127.0.0.1', '::1']
      // `dns.lookup` still honours the files that this process is not permitted to read.
      if (!servers && !(mayRead(hosts) && mayRead(resolvConf)))
        return (await lookUpAll(host)).map(({ address }) => address)
      const ask = async (from: NameServers, name: string): Promise<string[]> => {
        const answers = await Promise.allSettled([from.resolve4(name), from.resolve6(name)])
        const addresses = answers.flatMap((answer) => (answer.status === 'fulfilled' ? answer.value : []))
        if (addresses.length > 0) return addresses
        const failures = answers.flatMap((answer) => (answer.status === 'rejected' ? [answer.reason] : []))
        throw failures.find(isSilent) ?? failures[0]
      }
      try {
        return await query(host, before, ask)
      } catch (error) {
        if (isSilent(error)) throw error
        const found = await lookUpAll(host).catch(() => [])
        if (found.length === 0) throw error
        return found.map(({ address }) => address)
      }
    },
    services: async (name) =>
      (await query(name, cancelCount, (from, fullName) => from.resolveSrv(fullName))).map(({ name: host, port }) => ({
        host,
        port,
      })),
    cancel() {
      for (const each of inFlight) each.cancel()
      cancelCount++
    },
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

/** Resolves DNS names. Both lookup methods reject if the name does not exist. */
export interface Resolver {
  /** IPv4 and IPv6 addresses of a host. */
  addresses(host: string): Promise<readonly string[]>
  /** Targets of an SRV record. */
  services(name: string): Promise<readonly { readonly host: string; readonly port: number }[]>
  /** Cancels all lookups in flight, which then reject. Called when the member closes. */
  cancel?(): void
}
