/** The settings that decide how changes spread, read with the daemon's own parser. */
import { parseConfig } from '@hearsay/config'
import type { MemberOptions } from './messages.ts'

export interface Settings {
  readonly replication: 'direct' | 'gossip'
  readonly gossipIntervalMs: number
  readonly gossipNodes: number
  readonly pushPullIntervalMs: number
}

export const settingFlags = [
  'memberlist.replication',
  'memberlist.gossip-interval',
  'memberlist.gossip-nodes',
  'memberlist.pullpush-interval',
] as const

/** Slow enough to watch each round. */
const tourDefaults = ['-memberlist.gossip-interval=2s', '-memberlist.gossip-nodes=1', '-memberlist.pullpush-interval=0']
const interactiveDefaults = ['-memberlist.pullpush-interval=10s']

/** Reads the settings from the parsed command line. Throws if a value is invalid. */
export function readSettings(flags: Readonly<Record<string, unknown>>, isTour: boolean): Settings {
  const given = settingFlags.flatMap((name) => (flags[name] === undefined ? [] : `-${name}=${flags[name]}`))
  // With direct replication, the other settings would have no visible effect.
  const replication = `-memberlist.replication=${isTour || given.length > 0 ? 'gossip' : 'direct'}`
  const request = parseConfig([replication, ...(isTour ? tourDefaults : interactiveDefaults), ...given])
  if (request.kind !== 'run') {
    const problems = request.kind === 'invalid' ? request.problems : []
    throw new Error(problems.map(({ flag, message }) => `${flag}: ${message}`).join('\n'))
  }
  const { values } = request.config
  return {
    replication: values['memberlist.replication'] ?? 'direct',
    gossipIntervalMs: values['memberlist.gossip-interval'],
    gossipNodes: values['memberlist.gossip-nodes'],
    pushPullIntervalMs: values['memberlist.pullpush-interval'],
  }
}

/** Adds the settings to the options of a member. */
export function withSettings(
  { tuning, ring }: Pick<MemberOptions, 'tuning' | 'ring'>,
  { replication, gossipIntervalMs, gossipNodes, pushPullIntervalMs }: Settings,
): Omit<MemberOptions, 'name' | 'join'> {
  const gossip = { intervalMs: gossipIntervalMs, nodes: gossipNodes }
  return { replication, ring, tuning: { ...tuning, gossip, pushPull: { intervalMs: pushPullIntervalMs } } }
}
