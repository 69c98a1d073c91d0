/** Gives the settings for joining the meaning that they have in Mimir, Loki and Tempo. */
import { isIPv6 } from 'node:net'
import type { Config } from './config.ts'
import { isFromFile } from './flags/flags.ts'
import { avoidsGossip } from './kvstore.ts'
import type { Origin } from './mimir.ts'

/** The port that dskit dials for a seed without one, whichever port it listens on. */
const DSKIT_SEED_PORT = 7946

const SEED_FLAGS = ['memberlist.join', 'memberlist.rejoin-seed-nodes'] as const

/** Applies dskit's seed port to a server's file, and does not abort for seeds that the servers never use. */
export function withServerJoining(config: Config, origin: Origin): Config {
  if (config.profile !== 'mimir' || origin === 'own') return config
  const isPortImplied = SEED_FLAGS.some((name) => isFromFile(config, name) && config.values[name].some(lacksPort))
  const values = { ...(isPortImplied ? withDskitPort(config) : config).values }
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

/** Adds dskit's port to all seeds without one. Joining through two ports could merge two clusters. */
export function withDskitPort(config: Config): Config {
  if (dialsDskitPort(config)) return config
  const values = { ...config.values }
  for (const name of SEED_FLAGS) values[name] = values[name].map((seed) => withPort(seed))
  return { ...config, values }
}

export const lacksPort = (seed: string): boolean => withPort(seed) !== seed

export function withPort(seed: string, port = DSKIT_SEED_PORT): string {
  const hostAt = seed.indexOf('/') + 1
  const host = seed.slice(hostAt)
  if (isIPv6(host)) return `${seed.slice(0, hostAt)}[${host}]:${port}`
  return /\+|:\d+$/.test(seed) ? seed : `${seed}:${port}`
}
