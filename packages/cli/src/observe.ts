/** `hearsay observe SEED…`: what one member of any cluster knows, without becoming one. */

import { keysJson, membersJson, ringViewJson } from '@hearsay/admin'
import { type Config, type Environment, nodeOptions, parseConfig } from '@hearsay/config'
import { parseDuration } from '@hearsay/config/internal'
import {
  type Logger,
  type NodeError,
  type Observation,
  type ObserveOptions,
  observe,
  partitionRingDesc,
} from '@hearsay/node'
import { keyColumns, membersTable, ringTable } from './api-commands.ts'
import { CommandError, exitCodes } from './errors.ts'
import { colourOfState, formatTable, jsonLine, printable, type View } from './output.ts'

/** Members, keys and rings in the API's own forms; keys with their values. */
function observationJson(seen: Observation): object {
  const { seed, address, transport, kv } = seen
  const events = recentEvents(seen)
  const keys = keysJson(seen).keys.map((key) => {
    const type = kv.entry(key.key)?.type
    return type ? { ...key, value: type.toJson(kv.get(key.key) ?? type.empty()) } : key
  })
  return { seed, address, transport, ...membersJson(seen.members()), keys, rings: rings(seen), events }
}

/** The same as tables. */
function observationText(seen: Observation, colour: boolean): string {
  const { members } = membersJson(seen.members())
  const count = `${members.length} member${members.length === 1 ? '' : 's'}`
  return [
    `${seen.address} knows ${count}\n${membersTable(members, colour)}`,
    ...application(seen),
    ...rings(seen).map((ring) => `ring ${printable(ring.key)}\n${ringTable(ring, colour)}`),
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

const rings = (seen: Observation) =>
  seen.rings().flatMap((key) => {
    const view = seen.ring(key)
    return view ? [ringViewJson(key, view)] : []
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

/** Options as commander gives them. */
export interface ObserveFlags {
  readonly label?: string
  readonly key?: readonly string[]
  readonly keyFile?: string
  readonly profile?: string
  readonly transport?: string
  readonly config?: string
  readonly timeout: string
}

/** The flags of hearsayd with the same meaning: the configuration of a member is enough to observe its cluster. */
const sameAs = {
  label: 'memberlist.cluster-label',
  key: 'memberlist.encryption-key',
  keyFile: 'memberlist.encryption-key-file',
  profile: 'profile',
  transport: 'memberlist.transport',
  config: 'config.file',
} as const

const silent: Logger = { debug() {}, info() {}, warn() {}, error() {} }

/** Asks the seeds, or those of the configuration, in turn. Rejects with a {@link CommandError}. */
export async function observeCommand(
  seeds: readonly string[],
  flags: ObserveFlags,
  view: View,
  environment: Environment = {},
): Promise<string> {
  const timeoutMs = parseDuration(flags.timeout)
  if (!timeoutMs || timeoutMs < 0)
    throw new CommandError(`--timeout: ${JSON.stringify(flags.timeout)} is not a duration such as 10s`, exitCodes.usage)
  const config = configured(flags, environment)
  const asked = seeds.length > 0 ? seeds : config.values['memberlist.join']
  if (asked.length === 0) throw new CommandError('name a member to ask: hearsay observe HOST:PORT', exitCodes.usage)
  const seen = await observe(asked, { ...observeOptions(config), timeoutMs }).catch((error: NodeError) => {
    throw new CommandError(
      printable(error.message),
      error.code === 'CONFIG_INVALID' ? exitCodes.usage : exitCodes.failed,
    )
  })
  return view.json ? jsonLine(observationJson(seen)) : observationText(seen, view.colour)
}

function configured(flags: ObserveFlags, environment: Environment): Config {
  // A variable in a file is always replaced by its value.
  const expand = flags.config === undefined ? [] : ['-config.expand-env=true']
  const given = Object.entries(sameAs).flatMap(([name, flag]) =>
    [flags[name as keyof typeof sameAs] ?? []].flat().map((value) => `-${flag}=${value}`),
  )
  // A file with TLS is most often one of Mimir, Loki or Tempo. Of the profile, nothing but the transport matters here.
  const request = parseConfig([...given, ...expand], environment, 'mimir')
  if (request.kind === 'run') return request.config
  const problems = request.kind === 'invalid' ? request.problems : []
  const named = (flag: string): string => {
    const own = Object.entries(sameAs).find(([, same]) => `-${same}` === flag)?.[0]
    return own ? `--${own.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}` : flag
  }
  throw new CommandError(problems.map(({ flag, message }) => `${named(flag)}: ${message}`).join('; '), exitCodes.usage)
}

function observeOptions(config: Config): ObserveOptions {
  const { label, encryptionKeys, tls } = nodeOptions(config, silent)
  const isSaid = config.given.has('memberlist.transport') || config.given.has('profile')
  return { label, encryptionKeys, tls, transport: isSaid ? config.values['memberlist.transport'] : undefined }
}
