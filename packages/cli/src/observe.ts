/** `hearsay observe SEED…`: what one member of any cluster knows, without becoming one. */

import { keysJson, membersJson, type RingJson, ringViewJson } from '@hearsay/admin'
import type { Config } from '@hearsay/config'
import { type NodeError, type Observation, observe, partitionRingDesc, RingView, ringDesc } from '@hearsay/node'
import { keyColumns, membersTable, ringTable } from './api-commands.ts'
import type { Connection } from './connection.ts'
import { CommandError, exitCodes } from './errors.ts'
import { colourOfState, formatTable, jsonLine, printable, type View } from './output.ts'
import { ringSettings } from './ring-settings.ts'
import { wallNow } from './system.ts'

/** Members, keys and rings in the API's own forms; keys with their values. */
function observationJson(seen: Observation, rings: readonly RingJson[]): object {
  const { seed, address, transport, kv } = seen
  const events = recentEvents(seen)
  const keys = keysJson(seen).keys.map((key) => {
    const type = kv.entry(key.key)?.type
    return type ? { ...key, value: type.toJson(kv.get(key.key) ?? type.empty()) } : key
  })
  return { seed, address, transport, ...membersJson(seen.members()), keys, rings, events }
}

/** The same as tables. */
function observationText(seen: Observation, rings: readonly RingJson[], colour: boolean): string {
  const { members } = membersJson(seen.members())
  const count = `${members.length} member${members.length === 1 ? '' : 's'}`
  return [
    `${seen.address} knows ${count}\n${membersTable(members, colour)}`,
    ...application(seen),
    ...rings.map((ring) => `ring ${printable(ring.key)}\n${ringTable(ring, colour)}`),
    ...partitionRings(seen, colour),
  ].join('\n')
}

/** The application's data: keys of the store, events of Serf, or the size of anything else. */
function application(seen: Observation): readonly string[] {
  const { keys } = keysJson(seen)
  const events = recentEvents(seen) ?? []
  // Versions are local to a store, so those of the observer say nothing about the member.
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
  return sizeBytes > 0 ? [`and ${sizeBytes} bytes of an application's own, such as an Alertmanager's silences\n`] : []
}

/** User events of a Serf cluster, oldest first; `undefined` elsewhere. */
const recentEvents = ({ serf }: Observation) =>
  serf?.events.flatMap(({ time, events }) =>
    events.map(({ name, payload }) => ({ name, time, payload: new TextDecoder().decode(payload) })),
  )

/** Heartbeats are judged by the timeout that the configuration gives each ring. */
const ringsOf = (seen: Observation, config: Config): readonly RingJson[] =>
  seen.rings().flatMap((key) => {
    const ring = seen.kv.get(key, ringDesc)
    const { heartbeatTimeoutMs } = ringSettings(config, key)
    return ring ? [ringViewJson(key, new RingView(ring, wallNow(), { heartbeatTimeoutMs }))] : []
  })

/** Partitions with their owners, as Mimir and Tempo have them. */
const partitionRings = ({ kv }: Observation, colour: boolean): readonly string[] =>
  kv.entries().flatMap(({ key, codecId }) => {
    const ring = codecId === partitionRingDesc.codecId ? kv.get(key, partitionRingDesc) : undefined
    if (!ring) return []
    const { partitions, owners } = partitionRingDesc.toJson(ring)
    const ownersOf = (id: string) =>
      Object.entries(owners).flatMap(([name, { ownedPartition }]) => (String(ownedPartition) === id ? [name] : []))
    const table = formatTable(
      Object.entries(partitions),
      [
        { title: 'PARTITION', cell: ([id]) => id, right: true },
        { title: 'STATE', cell: ([, { state }]) => state, colourOf: colourOfState },
        { title: 'OWNERS', cell: ([id]) => ownersOf(id).join(' ') || '-' },
        { title: 'TOKENS', cell: ([, { tokens }]) => tokens.length, right: true },
      ],
      colour,
    )
    return [`partition ring ${printable(key)}\n${table}`]
  })

/** Asks the seeds, or those of the configuration, in turn. Rejects with a {@link CommandError}. */
export async function observeCommand({ seeds, config, options }: Connection, view: View): Promise<string> {
  if (seeds.length === 0) throw new CommandError('name a member to ask: hearsay observe HOST:PORT', exitCodes.usage)
  const seen = await observe(seeds, options).catch((error: NodeError) => {
    throw new CommandError(
      printable(error.message),
      error.code === 'CONFIG_INVALID' ? exitCodes.usage : exitCodes.failed,
    )
  })
  const rings = ringsOf(seen, config)
  return view.json ? jsonLine(observationJson(seen, rings)) : observationText(seen, rings, view.colour)
}
