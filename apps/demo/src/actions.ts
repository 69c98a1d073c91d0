/** What a visitor can do to the cluster, and the validation of the page's requests. */
import type { Settings } from './settings.ts'

export type Action =
  | { readonly do: 'kill' | 'stop' | 'restart' | 'stall'; readonly member: string }
  | { readonly do: 'add' | 'split' | 'heal' | 'accept-loss' | 'play' | 'stop-playing' }
  | { readonly do: 'write'; readonly member: string; readonly key: string; readonly value: string }
  /** If `settings` differ from the cluster's, all members restart with them first. */
  | { readonly do: 'change-ring'; readonly member: string; readonly settings?: Settings }

/** The action is invalid, or impossible in the cluster's current state. The message is for the visitor. */
export class Refusal extends Error {}

/** Maximum length of a key or a value that the visitor writes. */
export const MAX_TEXT_LENGTH = 40
/** Shortest interval that the page accepts. Shorter ones would only load the machine. */
const MIN_INTERVAL_MS = 50
/** Longest interval that the page accepts. */
const MAX_INTERVAL_MS = 600_000
/** Largest number of gossip nodes that the page accepts. */
const MAX_GOSSIP_NODES = 25

type Fields = Readonly<Record<string, unknown>>

/** Returns the action in a request's JSON body. Throws a {@link Refusal} if it is invalid. */
export function parseAction(body: unknown): Action {
  const fields: Fields = Object(body)
  const text = (name: string): string => {
    const value = fields[name]
    if (typeof value === 'string' && value !== '' && value.length <= MAX_TEXT_LENGTH && !/\p{Cs}/u.test(value))
      return value
    throw new Refusal(`the ${name} must be a text of 1 to ${MAX_TEXT_LENGTH} characters`)
  }
  switch (fields.do) {
    case 'add':
    case 'split':
    case 'heal':
    case 'accept-loss':
    case 'play':
    case 'stop-playing':
      return { do: fields.do }
    case 'kill':
    case 'stop':
    case 'restart':
    case 'stall':
      return { do: fields.do, member: text('member') }
    case 'write':
      return { do: fields.do, member: text('member'), key: text('key'), value: text('value') }
    case 'change-ring':
      return { do: fields.do, member: text('member'), settings: parseSettings(Object(fields.settings)) }
    default:
      throw new Refusal('"do" must name an action, such as "kill"')
  }
}

function parseSettings({ replication, gossipIntervalMs, gossipNodes, pushPullIntervalMs }: Fields): Settings {
  if (replication !== 'direct' && replication !== 'gossip') throw new Refusal('replication must be direct or gossip')
  return {
    replication,
    gossipIntervalMs: zeroOrBetween('the gossip interval', gossipIntervalMs, MIN_INTERVAL_MS, MAX_INTERVAL_MS),
    gossipNodes: zeroOrBetween('the number of gossip nodes', gossipNodes, 1, MAX_GOSSIP_NODES),
    pushPullIntervalMs: zeroOrBetween('the push/pull interval', pushPullIntervalMs, MIN_INTERVAL_MS, MAX_INTERVAL_MS),
  }
}

function zeroOrBetween(name: string, value: unknown, min: number, max: number): number {
  if (typeof value === 'number' && Number.isInteger(value) && (value === 0 || (value >= min && value <= max)))
    return value
  throw new Refusal(`${name} must be an integer from ${min} to ${max}, or 0 for off`)
}
