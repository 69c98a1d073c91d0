/** The clocks, timers, random numbers and name lookups of this package, all in one place. */
import { randomFillSync } from 'node:crypto'
import { lookup, Resolver as NameServers } from 'node:dns/promises'
import { readFile } from 'node:fs/promises'
import { networkInterfaces } from 'node:os'
import { nodeClock } from '@hearsay/runtime'
import { permissionRemedy, untraced } from '@hearsay/runtime/internal'
import type { Resolver } from '../seeds.ts'
import type { System } from './driver.ts'
import { addressesInHosts, fullNames } from './names.ts'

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
}

/** Random bits are fetched for so many numbers at once: one call for each would take six times as long. */
const POOLED_NUMBERS = 1024

/** Numbers from 0 to below 1 in steps of 2^-53, from a cryptographic generator. */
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

/** Keys for hashes of names, so that a peer cannot choose names that collide. */
export const secretKeys = (count: number): Int32Array => randomFillSync(new Int32Array(count))

/** Where names are looked up. */
export interface NameSources {
  /** Default: those of the system. */
  readonly servers?: readonly string[]
  /** Default `/etc/resolv.conf`. */
  readonly resolvConf?: string
  /** Default `/etc/hosts`. */
  readonly hosts?: string
}

/** How long the first try of a query may take, in milliseconds; the second may take twice as long. */
const QUERY_TIMEOUT_MS = 2000
const QUERY_TRIES = 2

/** Another query would not be answered either. */
const isSilent = (error: unknown): boolean => ['ETIMEOUT', 'ECANCELLED'].includes((error as { code: string }).code)

const lookUpAll = (host: string) => untraced(() => lookup(host, { all: true }))

/** False if the permission model of Node.js is enabled and hides the file. */
const mayRead = (path: string): boolean => process.permission?.has('fs.read', path) ?? true

/**
 * Looks names up in `/etc/hosts` and DNS. The system's own function comes last: it knows further sources, but it cannot be called off, and
 * while a name server is silent, it blocks the lookups of the whole process.
 */
export function nameResolver({
  servers,
  resolvConf = '/etc/resolv.conf',
  hosts = '/etc/hosts',
}: NameSources = {}): Resolver {
  const underWay = new Set<NameServers>()
  let cancelCount = 0
  const read = (path: string): Promise<string> => readFile(path, 'utf8').catch(() => '')

  /** Asks for each full name until one is there. The servers are read from the system's configuration each time, since it may change. */
  async function query<T>(
    name: string,
    before: number,
    ask: (from: NameServers, fullName: string) => Promise<T>,
  ): Promise<T> {
    const from = new NameServers({ timeout: QUERY_TIMEOUT_MS, tries: QUERY_TRIES })
    if (servers) from.setServers(servers)
    underWay.add(from)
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
      underWay.delete(from)
    }
  }

  return {
    async addresses(host) {
      const before = cancelCount
      const known = addressesInHosts(await read(hosts), host)
      if (known.length > 0) return known
      if (host === 'localhost') return ['127.0.0.1', '::1']
      // The system's function still applies the files that this process may not read.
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
      for (const each of underWay) each.cancel()
      cancelCount++
    },
  }
}

/**
 * Returns the real clocks, timers, random source and DNS resolver. Its timers keep the process alive, as sockets do.
 */
export function nodeSystem(): NodeSystem {
  return {
    ...nodeClock,
    random: randomNumbers(),
    resolver: nameResolver(),
    hostAddresses: () =>
      Object.values(networkInterfaces()).flatMap((addresses) => addresses?.map(({ address }) => address) ?? []),
  }
}
