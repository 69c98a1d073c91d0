/** Name lookups with the system's files and name servers. */

import { lookup, Resolver as NameServers } from 'node:dns/promises'
import { readFile } from 'node:fs/promises'
import { connect, isIP } from 'node:net'
import { hostname } from 'node:os'
import { nodeClock, permissionRemedy, unlessAborted, untraced, whenAborted } from '@hearsay/runtime/internal'
import {
  addressesInHosts,
  fullNames,
  hostsFile,
  nameServersIn,
  queryTimeoutMs,
  type ResolverVariables,
} from './files.ts'
import { dnsError, findRecords, isUnanswered, type Route } from './search.ts'
import { type AddressType, decodeAddresses, encodeQuery } from './tcp-messages.ts'

/** Resolves DNS names. Both lookup methods reject if the name does not exist. */
export interface Resolver {
  /** IPv4 and IPv6 addresses of a host. */
  addresses(host: string): Promise<readonly string[]>
  /** Targets of an SRV record. */
  services(name: string): Promise<readonly { readonly host: string; readonly port: number }[]>
  /** Cancels all lookups in flight, which then reject. Called when the member closes. */
  cancel?(): void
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

/**
 * Calls `dns.lookup`. `signal` ends only the wait for it. The calls are not queued, because one silent name would then
 * delay every other seed.
 */
async function lookUpAll(host: string, signal: AbortSignal): Promise<string[]> {
  const found = untraced(() => lookup(host, { all: true }))
  return (await unlessAborted(found, signal)).map(({ address }) => address)
}

/** Returns false if the Node.js permission model denies reading the file. */
const mayRead = (path: string): boolean => process.permission?.has('fs.read', path) ?? true

/** An unreadable file counts as empty. A lack of resources fails the lookup, which might find another host. */
const read = (path: string): Promise<string> =>
  readFile(path, 'utf8').catch((error) =>
    ['EMFILE', 'ENFILE', 'ENOMEM'].includes(error.code) ? Promise.reject(error) : '',
  )

function ownHostname(): string {
  try {
    return hostname()
  } catch {
    return ''
  }
}

/** Deno throws if it lacks the permission to read a variable. */
function resolverVariables(): ResolverVariables {
  try {
    return { LOCALDOMAIN: process.env.LOCALDOMAIN, RES_OPTIONS: process.env.RES_OPTIONS }
  } catch {
    return {}
  }
}

/** `node:dns` discards all of resolv.conf if it cannot parse a variable, such as an empty one, and asks 127.0.0.1. */
function systemServers(text: string, { LOCALDOMAIN, RES_OPTIONS }: ResolverVariables): readonly string[] {
  const listed = (LOCALDOMAIN ?? RES_OPTIONS) === undefined ? [] : nameServersIn(text)
  return listed.length > 0 ? listed : new NameServers().getServers()
}

/**
 * Returns a route to each of `servers`. Each query has its own client and one try, because a client shortens its
 * timeout after fast answers, and drops a late answer once it has sent the query again.
 */
function overUdp<Type, Found>(
  { servers, timeoutMs, signal }: { servers: readonly string[]; timeoutMs: number; signal: AbortSignal },
  ask: (client: NameServers, fullName: string, type: Type) => Promise<Found[]>,
): Route<Type, Found>[] {
  const options = { timeout: timeoutMs, maxTimeout: timeoutMs, tries: 1 }
  return (servers.length > 0 ? servers : [undefined]).map((server) => (fullName, type) => {
    const client = new NameServers(options)
    // `getServers` omits the interface of a link-local server, so only the system's own list can reach it.
    if (server && !/^\[?fe80:/.test(server)) client.setServers([server])
    return ask(client, fullName, type).finally(whenAborted(signal, () => client.cancel()))
  })
}

const overTcp =
  (server: string, signal: AbortSignal): Route<AddressType, string> =>
  async (name, type) => {
    const query = encodeQuery(name, type)
    const [, ip = server, port = 53] = (!isIP(server) && /^\[?(.*?)\]?:(\d+)$/.exec(server)) || []
    const socket = untraced(() => connect(Number(port), ip))
    whenAborted(signal, () => socket.destroy())
    socket.write(query)
    let input = Buffer.alloc(0)
    for await (const chunk of socket) {
      input = Buffer.concat([input, chunk])
      const addresses = decodeAddresses(input)
      if (addresses) return addresses
    }
    throw dnsError('EOF')
  }

/**
 * Resolves names through the hosts file and DNS. `dns.lookup` consults further sources, but is only the last resort:
 *
 * - It cannot be cancelled, and Node.js waits for it even in `process.exit()` and after an uncaught exception. With
 *   silent name servers and a pod's resolv.conf, glibc holds the process for 20 s (one server) to 56 s (three).
 * - glibc ends the search at a silent search domain, and does not try TCP if UDP is blocked. Go finds those seeds.
 *
 * `resolveSrv` and the other queries of `node:dns` can be cancelled, but apply no search domains and no hosts file.
 */
export function nameResolver({
  servers,
  resolvConf = '/etc/resolv.conf',
  hosts = hostsFile(process),
}: NameSources = {}): Resolver {
  const inFlight = new Set<() => void>()

  /** Runs a lookup with a signal that aborts when it ends or is cancelled. */
  function cancellable<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const ended = new AbortController()
    const end = (): void => {
      inFlight.delete(end)
      ended.abort(dnsError('ECANCELLED'))
    }
    inFlight.add(end)
    return work(ended.signal).finally(end)
  }

  /** The configuration is reread for each lookup, since it may change. */
  async function plan(name: string, signal: AbortSignal) {
    const text = await read(resolvConf)
    const variables = resolverVariables()
    return {
      names: fullNames(text, name, ownHostname(), variables),
      timeoutMs: queryTimeoutMs(text, variables),
      servers: servers ?? systemServers(text, variables),
      timers: nodeClock,
      signal,
    }
  }

  async function addresses(host: string, signal: AbortSignal): Promise<readonly string[]> {
    const known = addressesInHosts(await read(hosts), host)
    if (known.length > 0) return known
    if (/^localhost\.?$/.test(host)) return ['127.0.0.1', '::1']
    // `dns.lookup` still honours the files that this process is not permitted to read.
    if (!servers && !(mayRead(hosts) && mayRead(resolvConf))) return lookUpAll(host, signal)
    try {
      const planned = await plan(host, signal)
      const routes = overUdp(planned, (client, name, type: AddressType) =>
        type === 'A' ? client.resolve4(name) : client.resolve6(name),
      )
      // memberlist asks the first server over TCP, and so finds its seeds where UDP is blocked.
      const [first] = planned.servers
      return await findRecords({
        ...planned,
        types: ['A', 'AAAA'],
        routes,
        lastRoute: first ? overTcp(first, signal) : undefined,
      })
    } catch (error) {
      const found = servers || isUnanswered(error) ? [] : await lookUpAll(host, signal).catch(() => [])
      signal.throwIfAborted()
      if (found.length === 0) throw error
      return found
    }
  }

  async function services(name: string, signal: AbortSignal): ReturnType<Resolver['services']> {
    try {
      const planned = await plan(name, signal)
      const routes = overUdp(planned, (client, fullName) => client.resolveSrv(fullName))
      const records = await findRecords({ ...planned, types: ['SRV'], routes })
      // A target is fully qualified, but `node:dns` drops its dot. An empty one means that there is no service.
      return records.flatMap(({ name: target, port }) => (target ? { host: target.replace(/\.?$/, '.'), port } : []))
    } catch (error) {
      if (error instanceof Error && !isUnanswered(error) && !mayRead(resolvConf))
        error.message += `; search domains were not tried: ${permissionRemedy(`--allow-fs-read=${resolvConf}`)}`
      throw error
    }
  }

  return {
    addresses: (host) => cancellable((signal) => addresses(host, signal)),
    services: (name) => cancellable((signal) => services(name, signal)),
    cancel() {
      for (const end of inFlight) end()
    },
  }
}
