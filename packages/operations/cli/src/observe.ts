/** `hearsay observe SEED…`: prints the state of one member of any cluster, without joining the cluster. */

import {
  counted,
  keysJson,
  membersJson,
  type PartitionRingJson,
  partitionRingJson,
  type RingJson,
  ringViewJson,
} from '@hearsay/admin/internal'
import type { Config } from '@hearsay/config'
import {
  type NodeError,
  type Observation,
  observe,
  partitionRingDesc,
  RingView,
  ringDesc,
  type ValueType,
} from '@hearsay/node'
import { PartitionRingView } from '@hearsay/ring'
import { silencesOf } from '@hearsay/ring/internal'
import { keyColumns, partitionTable, ringTable } from './api-commands.ts'
import type { Connection } from './connection.ts'
import { CommandError, exitCodes } from './errors.ts'
import { membersTable } from './members.ts'
import { metaText } from './meta-text.ts'
import { formatTable, jsonLine, printable, type View } from './output.ts'
import { evaluateRings } from './ring-settings.ts'
import { assertPrimaryKnown, readStored, type Stored } from './stored-rings.ts'
import { wallNow } from './system.ts'

/** The state of one member, and the rings in the configured stores. */
interface Observed {
  /** The member's state, or `undefined` if only a store was read. */
  readonly seen: Observation | undefined
  /** The reason why no seed responded. Set only if seeds are optional, because no ring uses memberlist. */
  readonly seedError: string | undefined
  readonly stored: Stored
  readonly rings: readonly (RingJson & { readonly store?: string })[]
  readonly partitionRings: readonly (PartitionRingJson & { readonly store?: string })[]
}

/** Converts an observation to JSON in the HTTP API's format. Keys include their values. */
function observationJson({ seen, seedError, stored, rings, partitionRings }: Observed): object {
  const storeErrors =
    stored.failures.size > 0 ? [...stored.failures].map(([key, reason]) => ({ key, reason })) : undefined
  if (!seen) return { members: [], keys: [], rings, partitionRings, storeErrors, seedError }
  const { seed, address, transport, kv } = seen
  const events = recentEvents(seen)
  const keys = keysJson(seen).keys.map((key) => {
    const type = kv.entry(key.key)?.type
    return type ? { ...key, value: type.toJson(kv.get(key.key) ?? type.empty()) } : key
  })
  return { seed, address, transport, ...membersJson(seen.members()), keys, rings, partitionRings, events, storeErrors }
}

/** Formats an observation as tables. */
function observationText(observed: Observed, colour: boolean): string {
  const { seen, seedError, stored, rings, partitionRings } = observed
  const parts = [
    ...(seen ? [membersText(seen, colour), ...application(seen)] : []),
    ...rings.map((ring) => `ring ${titleOf(ring)}\n${ringTable(ring, colour)}`),
    ...partitionRings.map((ring) => `partition ring ${titleOf(ring)}\n${partitionTable(ring, colour)}`),
    ...failureLines(stored).map((line) => `${line}\n`),
  ]
  if (parts.length === 0) parts.push('the configured store has no rings\n')
  if (seedError) parts.push(`members and rings in memberlist, if any, are not shown: ${printable(seedError)}\n`)
  return parts.join('\n')
}

const titleOf = ({ key, store }: { readonly key: string; readonly store?: string }): string =>
  `${printable(key)}${store ? ` in ${store}` : ''}`

function membersText(seen: Observation, colour: boolean): string {
  const { members } = membersJson(seen.members())
  return `${seen.address} knows ${counted(members.length, 'member')}\n${membersTable(members, colour, metaText)}`
}

const failureLines = ({ failures }: Stored): readonly string[] =>
  [...failures].map(([key, reason]) => printable(`${key} cannot be read: ${reason}`))

/** Formats the application state: the store's keys, Serf events, or just the size of an unknown format. */
function application(seen: Observation): readonly string[] {
  const { keys } = keysJson(seen)
  const events = recentEvents(seen) ?? []
  // Omit the version column. Versions are local to a store, so the observer's differ from the member's.
  const columns = keyColumns.filter(({ title }) => title !== 'VERSION')
  if (keys.length > 0) return [formatTable(keys, columns)]
  if (events.length > 0)
    return [
      formatTable(events, [
        { title: 'EVENT', cell: ({ name }) => name },
        { title: 'TIME', cell: ({ time }) => time, right: true },
        { title: 'PAYLOAD', cell: ({ payload }) => payload },
      ]),
    ]
  const sizeBytes = seen.serf ? 0 : seen.userState.length
  return sizeBytes > 0 ? [`and ${sizeBytes} bytes of application state, such as Alertmanager silences\n`] : []
}

/** Returns the user events of a Serf cluster, oldest first, or `undefined` for other clusters. */
const recentEvents = ({ serf }: Observation) =>
  serf?.events.flatMap(({ time, events }) =>
    events.map(({ name, payload }) => ({ name, time, payload: new TextDecoder().decode(payload) })),
  )

/** Returns all values of one type. A value read from etcd or Consul replaces the gossiped copy with the same key. */
function valuesOf<State>(
  seen: Observation | undefined,
  type: ValueType<State>,
  stored: ReadonlyMap<string, State>,
): [string, State][] {
  const gossiped = (seen?.kv.entries() ?? []).flatMap(({ key, codecId }): [string, State][] => {
    const value = codecId === type.codecId && !stored.has(key) ? seen?.kv.get(key, type) : undefined
    return value ? [[key, value]] : []
  })
  return [...gossiped, ...stored]
}

/** Returns all rings, with health evaluated as in `doctor`. */
function ringsOf(seen: Observation | undefined, stored: Stored, config: Config): Observed['rings'] {
  const members = seen?.members() ?? []
  const state = {
    rings: new Map(valuesOf(seen, ringDesc, stored.rings)),
    storedRings: stored.rings,
    partitionRings: new Map(valuesOf(seen, partitionRingDesc, stored.partitionRings)),
    members,
    liveMembers: members.filter(({ status }) => status === 'alive'),
    nowMs: wallNow(),
  }
  const silences = silencesOf(members)
  return evaluateRings(state, config).map(({ key, reading }) => {
    const store = stored.rings.has(key) ? stored.blockOf(key)?.store : undefined
    // Unlike the evaluated view, this one also lists the instances in excluded zones.
    const view = new RingView(state.rings.get(key)!, state.nowMs, { ...reading, silences })
    return { ...ringViewJson(key, view), ...(store && { store }) }
  })
}

const partitionRingsOf = (seen: Observation | undefined, stored: Stored): Observed['partitionRings'] =>
  valuesOf(seen, partitionRingDesc, stored.partitionRings).map(([key, ring]) => {
    const store = stored.partitionRings.has(key) ? stored.blockOf(key)?.store : undefined
    return { ...partitionRingJson(key, new PartitionRingView(ring)), ...(store && { store }) }
  })

/**
 * Queries the seeds in order until one responds, and reads the configured stores. Rejects with a {@link CommandError}.
 */
export async function observeCommand(
  { seeds, areSeedsOptional, config, options }: Connection,
  view: View,
): Promise<string> {
  let seedError: string | undefined
  const fail = (error: NodeError): undefined => {
    seedError = error.message
    if (areSeedsOptional && error.code !== 'CONFIG_INVALID') return undefined
    throw new CommandError(
      printable(error.message),
      error.code === 'CONFIG_INVALID' ? exitCodes.usage : exitCodes.failed,
    )
  }
  const observing = Promise.resolve(seeds.length > 0 ? observe(seeds, options).catch(fail) : undefined)
  const gossiped = observing.then((seen) => seen && new Map(valuesOf(seen, ringDesc, new Map())))
  const [seen, stored] = await Promise.all([observing, readStored(config, gossiped)])
  assertPrimaryKnown(stored)
  if (!seen && !stored.isConfigured)
    throw new CommandError('specify a member to query: hearsay observe HOST:PORT', exitCodes.usage)
  if (!seen && stored.rings.size + stored.partitionRings.size === 0 && stored.failures.size > 0)
    throw new CommandError(failureLines(stored).join('; '))
  const rings = ringsOf(seen, stored, config)
  const observed = { seen, seedError, stored, rings, partitionRings: partitionRingsOf(seen, stored) }
  return view.json ? jsonLine(observationJson(observed)) : observationText(observed, view.colour)
}
