/** The order and timing of the DNS queries of one lookup. */

import type { Timers } from '@hearsay/runtime/internal'
import { pause, textProperty, unlessAborted } from '@hearsay/runtime/internal'

/** How long a candidate name is queried alone. The rest then start together, so that their timeouts overlap. */
const NAME_HEAD_START_MS = 500
/** The searches of all routes start at even intervals within this time. */
const ROUTES_START_MS = 4000
/** Time left to the other routes once a name server has answered without records. A firewall may silence them. */
const OTHER_ROUTES_MS = 500
/** Delay before an unanswered query is sent again. */
const RETRANSMIT_MS = 2000

/** Returns an error in the form of those of `node:dns`. */
export const dnsError = (code: string): Error => Object.assign(new Error(`the DNS lookup failed: ${code}`), { code })

const hasCode =
  (...codes: unknown[]) =>
  (error: unknown): boolean =>
    codes.includes(textProperty(error, 'code'))
const isTimeout = hasCode('ETIMEOUT')
const isUnknownName = hasCode('ENOTFOUND')
/** Returns whether a name server reported that there are no such records. */
const isNotFound = hasCode('ENOTFOUND', 'ENODATA')
/** Returns whether an error is a name server's response, as opposed to a timeout or a failure of the network. */
const isResponse = hasCode('ENOTFOUND', 'ENODATA', 'ESERVFAIL', 'EREFUSED', 'ENOTIMP', 'EFORMERR', 'EBADRESP')
/** Returns whether a query timed out or was cancelled. */
export const isUnanswered: (error: unknown) => boolean = hasCode('ETIMEOUT', 'ECANCELLED')

/** Sends one query to one name server, over one protocol. */
export type Route<Type, Found> = (fullName: string, type: Type) => Promise<readonly Found[]>

export interface Lookup<Type, Found> {
  /** The candidate names, in order of precedence. */
  readonly names: readonly string[]
  readonly types: readonly Type[]
  readonly routes: readonly Route<Type, Found>[]
  /** A route that searches last. Failed queries are not passed on to it, because a firewall may silence it. */
  readonly lastRoute?: Route<Type, Found> | undefined
  /** Timeout of each query. */
  readonly timeoutMs: number
  readonly timers: Timers
  /** Ends all waits. The caller aborts it once the lookup has settled. */
  readonly signal: AbortSignal
}

/**
 * Returns the records of the first candidate name that has any. Each route searches the whole list, and the first to
 * find records wins. So a dead server costs only its head start, and a later one that lacks the name cannot overrule
 * an earlier, slow one. Once a route has answered without records, the later ones have {@link OTHER_ROUTES_MS} to find
 * some.
 */
export function findRecords<Type, Found>(lookup: Lookup<Type, Found>): Promise<readonly Found[]> {
  const { routes, lastRoute, timers, signal } = lookup
  const searches = [...routes.map((_, index) => routes.slice(index)), ...(lastRoute ? [[lastRoute]] : [])]
  async function from(index: number): Promise<readonly Found[]> {
    const own = searchNames({ ...lookup, routes: searches[index]! })
    if (index === searches.length - 1) return own
    const isFinal = own.then(() => true, isUnknownName)
    if (await Promise.race([isFinal, pause(timers, ROUTES_START_MS / searches.length, signal)])) return own
    const later = from(index + 1)
    const cutOff = own.catch(async (error) => {
      if (!isResponse(error)) return later
      await pause(timers, OTHER_ROUTES_MS, signal)
      throw error
    })
    return Promise.any([own, Promise.race([later, cutOff])]).catch(({ errors }: AggregateError) => {
      throw errors.find(isNotFound) ?? errors[0]
    })
  }
  return unlessAborted(from(0), signal)
}

/** As in Go, no failure ends the search, and a name counts only once all earlier ones have failed. */
async function searchNames<Type, Found>(lookup: Lookup<Type, Found>): Promise<readonly Found[]> {
  const { names, types, timers, signal } = lookup
  const started: Promise<PromiseSettledResult<readonly Found[]>[]>[] = []
  const start = (name: string, index: number) =>
    (started[index] ??= Promise.allSettled(types.map((type) => query(lookup, name, type))))
  void pause(timers, NAME_HEAD_START_MS, signal).then(() => names.map(start))
  const failures: unknown[] = []
  for (const [index, name] of names.entries()) {
    const answers = await start(name, index)
    const found = answers.flatMap((answer) => (answer.status === 'fulfilled' ? answer.value : []))
    if (found.length > 0) return found
    failures.unshift(...answers.map((answer) => (answer.status === 'rejected' ? answer.reason : dnsError('ENODATA'))))
  }
  throw failures.find(isTimeout) ?? failures[0]
}

/** After an error such as SERVFAIL, a query passes on to the next route. As in Go, each is tried twice. */
function query<Type, Found>(
  { routes, timeoutMs, timers, signal }: Lookup<Type, Found>,
  name: string,
  type: Type,
): Promise<readonly Found[]> {
  async function ask(): Promise<readonly Found[]> {
    let failure: unknown
    for (const route of [...routes, ...routes]) {
      signal.throwIfAborted()
      try {
        return await route(name, type)
      } catch (error) {
        if (isNotFound(error) || isUnanswered(error)) throw error
        failure ??= error
      }
    }
    throw failure
  }
  const first = ask()
  const second = Promise.race([first, pause(timers, RETRANSMIT_MS, signal)]).then((found) => found ?? ask())
  const timeout = pause(timers, timeoutMs, signal).then(() => Promise.reject(dnsError('ETIMEOUT')))
  return Promise.race([first, second, timeout])
}
