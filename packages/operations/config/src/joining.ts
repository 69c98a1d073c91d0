/** Gives the settings for joining the meaning that they have in Mimir, Loki and Tempo. */
import { isIPv6 } from 'node:net'
import { isFromFile } from './flags/flags.ts'
import { avoidsGossip } from './kvstore.ts'
import type { Config } from './resolved-config.ts'

/** The port that dskit dials for a seed without one, whichever port it listens on. */
const DSKIT_SEED_PORT = 7946

const SEED_FLAGS = ['memberlist.join', 'memberlist.rejoin-seed-nodes'] as const

/**
 * Adapts a configuration that has a server's file or flags: applies dskit's seed port, and does not abort for seeds
 * that the servers never use. The port must not depend on which one responds, because a host may run two clusters.
 */
export function withServerJoining(config: Config): Config {
  if (config.profile !== 'mimir') return config
  const values = { ...config.values }
  // Only hearsay has port ranges, so seeds that are passed along with one refer to that range.
  const usesRange =
    config.given.has('memberlist.bind-port-range') &&
    !SEED_FLAGS.some((name) => isFromFile(config, name) && values[name].some(lacksPort))
  if (!usesRange && !dialsDskitPort(config))
    for (const name of SEED_FLAGS) values[name] = values[name].map((seed) => withPort(seed))
  const ignored = [...config.ignored]
  const areSeedsUnused = isFromFile(config, 'memberlist.join') && avoidsGossip(config.kvstores)
  for (const name of ['memberlist.abort-if-join-fails', 'memberlist.abort-if-fast-join-fails'] as const) {
    if (!areSeedsUnused || !values[name] || !isFromFile(config, name)) continue
    values[name] = false
    ignored.push(`${config.given.get(name)} (no ring uses memberlist)`)
  }
  return { ...config, values, ignored }
}

/** Whether the node dials dskit's port for a seed without one. */
export const dialsDskitPort = ({ values, given }: Config): boolean =>
  !given.has('memberlist.bind-port-range') && [0, DSKIT_SEED_PORT].includes(values['memberlist.bind-port'])

const lacksPort = (seed: string): boolean => withPort(seed) !== seed

export function withPort(seed: string, port = DSKIT_SEED_PORT): string {
  const hostAt = seed.indexOf('/') + 1
  const host = seed.slice(hostAt)
  if (isIPv6(host)) return `${seed.slice(0, hostAt)}[${host}]:${port}`
  return /\+|:\d+$/.test(seed) ? seed : `${seed}:${port}`
}
