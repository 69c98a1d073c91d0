/** Gives the settings for joining the meaning that they have in Mimir, Loki and Tempo. */
import { isIPv6 } from 'node:net'
import type { Config } from './config.ts'
import { isFromFile } from './flags/flags.ts'
import { avoidsGossip } from './kvstore.ts'
import type { Origin } from './mimir.ts'

/** The port that dskit dials for a seed without one, whichever port it listens on. */
const DSKIT_SEED_PORT = 7946

/** Returns the configuration with dskit's seed port, and without aborting for seeds that the servers never use. */
export function withServerJoining(config: Config, origin: Origin): Config {
  if (config.profile !== 'mimir' || (origin === 'own' && config.given.has('config.file'))) return config
  const values = { ...config.values }
  const ignored = [...config.ignored]
  for (const name of ['memberlist.join', 'memberlist.rejoin-seed-nodes'] as const) values[name] = seedsOf(config, name)
  const areSeedsUnused = isFromFile(config, 'memberlist.join') && avoidsGossip(config.kvstores)
  for (const name of ['memberlist.abort-if-join-fails', 'memberlist.abort-if-fast-join-fails'] as const) {
    if (!areSeedsUnused || !values[name] || !isFromFile(config, name)) continue
    values[name] = false
    ignored.push(`${config.given.get(name)} (no ring uses memberlist)`)
  }
  return { ...config, values, ignored }
}

function seedsOf(config: Config, name: 'memberlist.join' | 'memberlist.rejoin-seed-nodes'): readonly string[] {
  const { values, given } = config
  const hasRange = given.has('memberlist.bind-port-range')
  // The node already dials dskit's port in these cases.
  if (!hasRange && [0, DSKIT_SEED_PORT].includes(values['memberlist.bind-port'])) return values[name]
  // The seeds may also listen on this member's port, unless the file names them and the port was chosen elsewhere.
  const triesOwnPort = hasRange || !isFromFile(config, name) || isFromFile(config, 'memberlist.bind-port')
  return [...new Set(values[name].flatMap((seed) => (triesOwnPort ? [withPort(seed), seed] : withPort(seed))))]
}

function withPort(seed: string): string {
  const hostAt = seed.indexOf('/') + 1
  const host = seed.slice(hostAt)
  if (isIPv6(host)) return `${seed.slice(0, hostAt)}[${host}]:${DSKIT_SEED_PORT}`
  return /\+|:\d+$/.test(seed) ? seed : `${seed}:${DSKIT_SEED_PORT}`
}
