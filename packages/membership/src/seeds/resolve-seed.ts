/** Parses seeds and resolves them to addresses. */

import { isIPv6 } from 'node:net'
import type { OptionProblem } from '@hearsay/runtime'
import { messageOf, textProperty } from '@hearsay/runtime/internal'
import { formatAddress, parseAddress } from '@hearsay/wire'
import { isUnanswered } from '../dns/search.ts'
import type { Resolver } from '../dns/system.ts'
import { closed } from '../errors.ts'
import type { Admission } from '../options/admission.ts'

/** Wraps a resolver so that concurrent lookups of the same name share one query. */
export class SharedLookups implements Resolver {
  readonly #resolver: Resolver
  // Invariant: a name has at most one lookup in flight, and none starts after `cancel`.
  readonly #inFlight = new Map<string, Promise<unknown>>()
  #isCancelled = false

  constructor(resolver: Resolver) {
    this.#resolver = resolver
  }

  addresses(host: string): Promise<readonly string[]> {
    return this.#once(`host ${host}`, () => this.#resolver.addresses(host))
  }

  services(name: string): ReturnType<Resolver['services']> {
    return this.#once(`service ${name}`, () => this.#resolver.services(name))
  }

  /** Cancels the lookups in flight and rejects all later ones. */
  cancel(): void {
    this.#isCancelled = true
    this.#resolver.cancel?.()
  }

  #once<T>(key: string, ask: () => Promise<T>): Promise<T> {
    const known = this.#inFlight.get(key) as Promise<T> | undefined
    if (known) return known
    if (this.#isCancelled) return Promise.reject(closed())
    const asked = (async () => ask())().finally(() => this.#inFlight.delete(key))
    this.#inFlight.set(key, asked)
    return asked
  }
}

/** A parsed seed. */
export interface Seed {
  readonly kind: 'plain' | 'dns' | 'dnssrv' | 'dnssrvnoa'
  readonly host: string
  /** The port, which may be `undefined` only for SRV seeds, whose records supply one. */
  readonly port: number | undefined
}

/** A seed that failed to parse. `reason` describes the syntax error. */
export interface BadSeed {
  readonly reason: string
}

/** The result of a lookup. */
export interface ResolvedSeed {
  readonly text: string
  /** The resolved addresses, as `ip:port`. */
  readonly addresses: readonly string[]
  /** Why the lookup returned no addresses, if so. */
  readonly reason: string | undefined
}

const SEVERAL_SEEDS = "a seed cannot contain a comma; list each seed separately, as in ['a:7946', 'b:7946']"

const isInvalidHost = (host: string): boolean =>
  host.includes(':') ? !isIPv6(host) : !/^[\p{L}\p{M}\p{N}._-]+$/u.test(host)

const kinds = ['dns', 'dnssrv', 'dnssrvnoa'] as const

/**
 * Parses a seed: `host`, `host:port`, `name/host:port`, `dns+host:port`, `dnssrv+name[:port]` or
 * `dnssrvnoa+name[:port]`.
 */
export function parseSeed(text: string, defaultPort: number): Seed | BadSeed {
  const bad = (reason: string): BadSeed => ({ reason: `${text}: ${text.includes(',') ? SEVERAL_SEEDS : reason}` })
  const plus = text.indexOf('+')
  if (plus >= 0) {
    const kind = kinds.find((candidate) => candidate === text.slice(0, plus))
    if (!kind) return bad(`unknown lookup prefix ${text.slice(0, plus)}+; use dns+, dnssrv+ or dnssrvnoa+`)
    const { host, port, problem } = splitPort(text.slice(plus + 1))
    if (problem) return bad(problem)
    if (host === '') return bad('a name is missing')
    if (isInvalidHost(host)) return bad(`${JSON.stringify(host)} is not a valid name`)
    if (kind === 'dns' && port === undefined) return bad('dns+ needs a port, as in dns+members.internal:7946')
    return { kind, host, port }
  }
  const slash = text.indexOf('/')
  if (slash === 0) return bad('the member name before the / is empty')
  const { host, port, problem } = splitPort(text.slice(slash + 1))
  if (problem) return bad(problem)
  if (host === '') return bad('a host is missing')
  if (isInvalidHost(host)) return bad(`${JSON.stringify(host)} is not a valid host; use HOST:PORT`)
  return { kind: 'plain', host, port: port ?? defaultPort }
}

/**
 * Validates the syntax of a seed without resolving it. Returns a message that begins with `text`, or `undefined` if the
 * seed is valid.
 */
export function seedProblem(text: string): string | undefined {
  const seed = parseSeed(text, 0)
  return 'reason' in seed ? seed.reason : undefined
}

/** Reports each seed that cannot be parsed. */
export const invalidSeeds = (path: string, seeds: readonly string[]): readonly OptionProblem[] =>
  seeds
    .flatMap((seed) => seedProblem(seed) ?? [])
    .map((message) => ({ path, message: `has an invalid seed: ${message}` }))

/** Reports the first seed that a member may not join. Invalid seeds are left to {@link resolveSeed}. */
export function refusedSeeds(admission: Admission, path: string, seeds: readonly string[]): readonly OptionProblem[] {
  const problemsOf = (text: string): readonly OptionProblem[] => {
    const seed = parseSeed(text, 0)
    return 'reason' in seed ? [] : admission.hostProblems(path, text, seed.host)
  }
  return seeds.flatMap(problemsOf).slice(0, 1)
}

/** Resolves a seed to addresses. Never rejects: a failure is reported in `reason`. */
export async function resolveSeed(text: string, defaultPort: number, resolver: Resolver): Promise<ResolvedSeed> {
  const seed = parseSeed(text, defaultPort)
  if ('reason' in seed) return { text, addresses: [], reason: seed.reason }
  const notFound = (why: string): ResolvedSeed => ({
    text,
    addresses: [],
    reason: `${text}: the name ${seed.host} ${why}`,
  })
  try {
    const addresses = await lookUp(seed, resolver)
    if (addresses.length > 0) return { text, addresses, reason: undefined }
    return notFound('has no address; check the name, or whether the service has members yet')
  } catch (error) {
    const code = textProperty(error, 'code')
    const why = typeof code === 'string' ? code : messageOf(error)
    return notFound(`cannot be resolved (${why}); check the name and the DNS server`)
  }
}

async function lookUp(seed: Seed, resolver: Resolver): Promise<string[]> {
  if (seed.kind === 'plain' || seed.kind === 'dns')
    return withPort(await hostAddresses(seed.host, resolver), seed.port!)
  const services = await resolver.services(seed.host)
  const found = await Promise.allSettled(
    services.map(async ({ host, port }) => withPort(await targetAddresses(host, resolver), seed.port ?? port)),
  )
  // An SRV target that fails to resolve does not affect the others.
  const addresses = found.flatMap((target) => (target.status === 'fulfilled' ? target.value : []))
  const failure = found.find((target) => target.status === 'rejected')
  if (addresses.length === 0 && failure) throw failure.reason
  return [...new Set(addresses)]
}

/** Resolves an SRV target. Some zones have an IP address there, or a name that needs a search domain. */
async function targetAddresses(target: string, resolver: Resolver): Promise<readonly string[]> {
  const relative = target.replace(/\.$/, '')
  if (literal(relative, 1) !== undefined) return [relative]
  try {
    return await resolver.addresses(target)
  } catch (error) {
    if (relative === target || isUnanswered(error)) throw error
    return resolver.addresses(relative)
  }
}

async function hostAddresses(host: string, resolver: Resolver): Promise<readonly string[]> {
  return literal(host, 1) === undefined ? await resolver.addresses(host) : [host]
}

const withPort = (hosts: readonly string[], port: number): string[] => [
  ...new Set(hosts.flatMap((host) => literal(host, port) ?? [])),
]

/** `ip:port` in canonical form, if the host is an IP literal. */
function literal(host: string, port: number): string | undefined {
  const bare = host.replace(/^\[|\]$/g, '')
  const parsed = parseAddress(bare.includes(':') ? `[${bare}]:${port}` : `${bare}:${port}`)
  return parsed && formatAddress(parsed.ip, parsed.port)
}

/** Splits the port off at the last colon. An unbracketed IPv6 address has several colons and no port. */
function splitPort(text: string): { host: string; port: number | undefined; problem?: string } {
  const bracket = text.lastIndexOf(']')
  const colon = text.lastIndexOf(':')
  const hasPort = text.startsWith('[') ? colon > bracket : colon >= 0 && text.indexOf(':') === colon
  const host = (hasPort ? text.slice(0, colon) : text).replace(/^\[(.*)\]$/, '$1')
  if (!hasPort) return { host, port: undefined }
  const digits = text.slice(colon + 1)
  const port = Number(digits)
  if (!/^\d+$/.test(digits) || port > 65_535)
    return {
      host,
      port: undefined,
      problem: `the port must be a number from 0 to 65535, not ${digits === '' ? 'empty' : digits}`,
    }
  return { host, port }
}
