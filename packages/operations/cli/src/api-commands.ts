/**
 * Commands that use a daemon's HTTP API: `events`, `kv`, `ring` and `lookup`. Each returns its
 * output.
 */

import type {
  InstanceJson,
  KeyJson,
  LookupJson,
  PartitionRingJson,
  PartitionRingSummaryJson,
  ReplicaJson,
  RingJson,
  RingSummaryJson,
  TimelineJson,
} from '@hearsay/admin/internal'
import { describeMoves, partitionTokensText, reasons } from '@hearsay/admin/internal/client'
import type { MoveStatus } from '@hearsay/ring'
import { type Client, keyPath, RefusedError } from './client.ts'
import { codecIds } from './codec-ids.ts'
import { CommandError, exitCodes } from './errors.ts'
import {
  type Colour,
  type Column,
  colourOfState,
  formatTable,
  jsonLine,
  painted,
  prettyJson,
  printable,
  type View,
} from './output.ts'

/** The member filter and the output of `hearsay events`. */
interface EventQuery {
  readonly member: string | undefined
  readonly view: View
  readonly write: (text: string) => void
}

/** Prints the events that the daemon has buffered. Resolves with the ID of the last one. */
export async function pastEvents(client: Client, query: EventQuery): Promise<string | undefined> {
  const { events } = await client.json<{ events: readonly TimelineJson[] }>('/api/v1/overview')
  for (const event of events) writeEvent(event, query)
  const { member, view } = query
  if (member !== undefined && !events.some((event) => event.member.name === member))
    view.warn(`the daemon has no past events of ${member}; hearsay members lists the names`)
  return events.at(-1)?.id
}

/** Prints the events that follow `lastId`, until `signal` aborts. */
export async function followEvents(
  client: Client,
  query: EventQuery,
  signal: AbortSignal,
  lastId: string | undefined,
): Promise<void> {
  for await (const { event, data } of client.events('/api/v1/events', signal, lastId))
    if (event === 'lost') query.view.warn('some events are missing, because the daemon no longer has them')
    else writeEvent(JSON.parse(data) as TimelineJson, query)
}

const eventColours: Readonly<Record<string, Colour>> = {
  join: 'green',
  alive: 'green',
  suspect: 'yellow',
  conflict: 'yellow',
  fail: 'red',
  leave: 'gray',
  reap: 'gray',
}

function writeEvent(event: TimelineJson, { member: wanted, view, write }: EventQuery): void {
  const { at, type, member } = event
  if (wanted !== undefined && member.name !== wanted) return
  if (view.json) return write(jsonLine(event))
  const word = printable(type).padEnd(8)
  const why = reasons(event).join(', ')
  const parts = [
    printable(at),
    view.colour ? painted(word, eventColours[type]) : word,
    printable(member.name),
    printable(why),
  ]
  write(`${parts.filter((part) => part !== '').join('  ')}\n`)
}

export const keyColumns: readonly Column<KeyJson>[] = [
  { title: 'KEY', cell: ({ key }) => key },
  { title: 'CODEC', cell: ({ codec }) => codec },
  { title: 'VERSION', cell: ({ version }) => version, right: true },
  { title: 'SIZE', cell: ({ size }) => size, right: true },
  { title: 'DELETED', cell: ({ deleted }) => (deleted ? 'yes' : 'no') },
]

export async function kvList(client: Client, view: View): Promise<string> {
  const answer = await client.json<{ keys: readonly KeyJson[] }>('/api/v1/kv')
  return view.json ? jsonLine(answer) : formatTable(answer.keys, keyColumns)
}

/** Returns a value as indented JSON, or on one line with `--json`. */
export async function kvGet(client: Client, key: string, view: View): Promise<string> {
  const response = await client.request(keyPath(key))
  const value = client.parse<unknown>(response)
  // The stored form of a cleared register would pass for the plain value {}.
  if (response.headers['hearsay-codec'] === codecIds.register && Object.keys(Object(value)).length === 0)
    throw new CommandError(`${printable(JSON.stringify(key))} has no value`, exitCodes.notFound)
  return view.json ? jsonLine(value) : `${prettyJson(value)}\n`
}

export async function kvDelete(client: Client, key: string, view: View): Promise<string> {
  await client.json(keyPath(key), { method: 'DELETE' })
  return view.json ? jsonLine({ key, deleted: true }) : `${printable(key)}: deleted\n`
}

/** Writes the value of a key and then each change on a line, until `signal` aborts. */
export async function kvWatch(
  client: Client,
  key: string,
  write: (text: string) => void,
  signal: AbortSignal,
): Promise<void> {
  for await (const { data } of client.events(`${keyPath(key)}/watch`, signal)) write(`${data}\n`)
}

/** The list of rings. A daemon of release 0.3 reports no partition rings. */
interface RingList {
  readonly rings: readonly RingSummaryJson[]
  readonly partitionRings?: readonly PartitionRingSummaryJson[]
}

export async function ringList(client: Client, view: View): Promise<string> {
  const answer = await client.json<RingList>('/api/v1/rings')
  if (view.json) return jsonLine(answer)
  const rings = formatTable(answer.rings, [
    { title: 'RING', cell: ({ key }) => key },
    { title: 'INSTANCES', cell: ({ instances }) => instances, right: true },
    { title: 'TOKENS', cell: ({ tokens }) => tokens, right: true },
    { title: 'ZONES', cell: ({ zones }) => zones.filter((zone) => zone !== '').join(' ') || '-' },
  ])
  if (!answer.partitionRings?.length) return rings
  const partitionRings = formatTable(answer.partitionRings, [
    { title: 'PARTITION RING', cell: ({ key }) => key },
    { title: 'PARTITIONS', cell: ({ partitions }) => partitions, right: true },
    { title: 'ACTIVE', cell: ({ states }) => states.Active ?? 0, right: true },
    { title: 'OWNERS', cell: ({ owners }) => owners, right: true },
  ])
  return answer.rings.length === 0 ? partitionRings : `${rings}\n${partitionRings}`
}

export async function ringShow(client: Client, key: string, view: View): Promise<string> {
  const answer = await client.json<RingJson | PartitionRingJson>(`/api/v1/rings/${encodeURIComponent(key)}`)
  if (view.json) return jsonLine(answer)
  if ('partitions' in answer) return partitionTable(answer, view.colour)
  const moves = answer.handover ? `${printable(describeMoves(completed(answer.handover)).join(' '))}\n` : ''
  return ringTable(answer, view.colour) + moves
}

const replicaColumns: readonly Column<ReplicaJson>[] = [
  { title: 'INSTANCE', cell: ({ id }) => id },
  { title: 'ADDRESS', cell: ({ addr }) => addr },
  { title: 'ZONE', cell: ({ zone }) => zone || '-' },
  { title: 'STATE', cell: ({ state }) => state, colourOf: colourOfState },
]

/** Formats the instances of a ring as a table. */
export function ringTable(ring: RingJson, colour: boolean): string {
  // Show per-zone shares, because the tokens of different zones may be adjacent, which gives one zone nearly the whole
  // ring.
  const hasZones = ring.instances.some(({ zone }) => zone !== '')
  const [title, share] = hasZones ? (['OF ITS ZONE', 'zoneOwnership'] as const) : (['OWNERSHIP', 'ownership'] as const)
  const columns: readonly Column<InstanceJson>[] = [
    ...replicaColumns,
    { title: 'HEALTHY', cell: ({ healthy }) => (healthy ? 'yes' : 'no'), colourOf: redIfNo },
    { title: 'HEARTBEAT', cell: ({ timestamp }) => heartbeat(timestamp) },
    { title: 'TOKENS', cell: ({ tokens }) => tokens.length, right: true },
    { title, cell: (instance) => percent(instance[share]), right: true },
  ]
  const timeoutMs = ring.assumedHeartbeatTimeoutMs
  const assumed = timeoutMs
    ? `assumed: a heartbeat timeout of ${timeoutMs / 1000}s or more, since heartbeats are slow and none is configured\n`
    : ''
  const remembered = new Set(ring.remembered)
  if (remembered.size === 0) return formatTable(ring.instances, columns, colour) + assumed
  const copy: Column<InstanceJson> = { title: 'COPY', cell: ({ id }) => (remembered.has(id) ? 'old' : 'current') }
  const legend = 'old: no server has confirmed this entry since the daemon lost contact with them'
  return `${formatTable(ring.instances, [...columns, copy], colour)}${legend}\n${assumed}`
}

/** Formats the partitions of a partition ring as a table. */
export const partitionTable = ({ partitions }: PartitionRingJson, colour: boolean): string =>
  formatTable(
    partitions,
    [
      { title: 'PARTITION', cell: ({ id }) => id, right: true },
      { title: 'STATE', cell: ({ state }) => state, colourOf: colourOfState },
      { title: 'OWNERS', cell: ({ owners }) => owners.join(' ') || '-' },
      { title: 'TOKENS', cell: partitionTokensText, right: true },
      { title: 'RECEIVES', cell: ({ ownership }) => (ownership > 0 ? percent(ownership) : '-'), right: true },
      { title: 'LOCKED', cell: ({ locked }) => (locked ? 'yes' : 'no') },
    ],
    colour,
  )

const percent = (share: number): string => `${(share * 100).toPrecision(3)}%`

const redIfNo = (cell: string): Colour | undefined => (cell === 'no' ? 'red' : undefined)

const heartbeat = (seconds: number): string =>
  seconds > 0 && seconds < 8.64e12 ? new Date(seconds * 1000).toISOString().replace('.000Z', 'Z') : '-'

/** Options of `hearsay lookup`. The daemon applies the defaults. */
export interface LookupOptions {
  readonly op?: string | undefined
  readonly rf?: string | undefined
  readonly zoneAware?: string | undefined
  readonly heartbeatTimeout?: string | undefined
  readonly shardSize?: string | undefined
  readonly token?: string | undefined
  readonly tenant?: string | undefined
  readonly labels?: string | undefined
  readonly hash?: string | undefined
}

/** Implements `hearsay lookup`: lists the replicas of a key and explains how they were selected. */
export async function lookup(
  client: Client,
  ring: string,
  key: string | undefined,
  { op, rf, zoneAware, heartbeatTimeout, shardSize, token, tenant, labels, hash }: LookupOptions,
  view: View,
): Promise<string> {
  const usage = (message: string) => new CommandError(`lookup: ${message}`, exitCodes.usage)
  if ([key, token, labels].filter((each) => each !== undefined).length !== 1)
    throw usage('specify exactly one of a key, --token and --labels')
  if ([tenant, hash].some((each) => (each === undefined) !== (labels === undefined)))
    throw usage(
      `--tenant, --labels and --hash must be used together, for example --hash loki --tenant fake --labels '{app="web"}'`,
    )
  const query = new URLSearchParams()
  const timeoutMs =
    heartbeatTimeout === undefined ? undefined : (await import('./ring-settings.ts')).timeoutMsOf(heartbeatTimeout)
  if (heartbeatTimeout !== undefined && timeoutMs === undefined)
    throw usage('--heartbeat-timeout must be a duration such as 10m')
  const timeoutS = timeoutMs && String(Number.isFinite(timeoutMs) ? Math.ceil(timeoutMs / 1000) : 0)
  const settings = { rf, 'zone-aware': zoneAware, 'heartbeat-timeout': timeoutS || undefined, 'shard-size': shardSize }
  for (const [name, value] of Object.entries({ key, token, tenant, labels, hash, op, ...settings }))
    if (value !== undefined) query.set(name, value)
  const path = `/api/v1/rings/${encodeURIComponent(ring)}/lookup?${query}`
  const answer = await client.json<LookupJson>(path).catch((error: unknown) => {
    // A key has an owner even without a quorum. With --op or --rf, the user asks about the quorum itself.
    if (!(error instanceof RefusedError && error.problem.withoutQuorum) || (op ?? rf) !== undefined) throw error
    return error.problem.withoutQuorum as LookupJson
  })
  if (view.json) return jsonLine(answer)
  const table = formatTable(answer.replicas, replicaColumns, view.colour)
  const errors = answer.maxErrors === 0 ? 'all replicas are required' : `${answer.maxErrors} of them may fail`
  const skipped = (answer.skipped ?? []).map(({ id, addr, reason }) =>
    printable(`skipped: ${id} at ${addr}, because ${reason}`),
  )
  const hashed = labels === undefined ? [] : [`tenant and labels hash to ${printable(answer.keyToken)}`]
  const assumed = (answer.assumed ?? []).map((setting) => `assumed: ${printable(setting)}`)
  const owner = answer.keyOwner === undefined ? [] : [`owner: ${printable(answer.keyOwner)}`]
  return `${table}${[...owner, ...skipped, ...hashed, `${errors}; ${printable(answer.why)}`, ...assumed].join('\n')}\n`
}

/** The actions of `hearsay keys`. */
export const keyActions = ['list', 'add', 'use', 'remove'] as const

/** Adds the parts of a status that a daemon of release 0.3 does not report. */
function completed(status: MoveStatus): MoveStatus {
  const { move, behind = [], copies = { count: 0, most: 0 } } = status
  return { ...status, behind, copies, ...(move && { move: { ...move, instances: move.instances ?? [move.instance] } }) }
}
