/** Queries the seeds before a member starts, to learn whether a server has its name or address. */
import { type Logger, type Member, observe } from '@hearsay/node'
import { runsHearsay, stableName } from '@hearsay/runtime/internal'
import { optionsOf, warnIgnored } from './config.ts'
import { isFromFile, type Values } from './flags/flags.ts'
import { dialsDskitPort, withPort } from './joining.ts'
import { isFlagOfMimir } from './mimir.ts'
import type { Config } from './resolved-config.ts'
import { hostName } from './system.ts'

/** Timeout for each seed. The daemon's start waits for it. */
const SEED_TIMEOUT_MS = 3000

async function membersAt(seeds: readonly string[], config: Config, signal?: AbortSignal): Promise<readonly Member[]> {
  const { label, encryptionKeys, tls } = optionsOf(config)
  const transport = config.values['memberlist.transport']
  const options = { label, encryptionKeys, tls, transport, timeoutMs: SEED_TIMEOUT_MS, signal }
  const answers = await Promise.allSettled(seeds.map((seed) => observe([seed], options)))
  return answers.flatMap((answer) => (answer.status === 'fulfilled' ? answer.value.members() : []))
}

/**
 * Returns the configuration without a name or an advertised address that a Go member uses. The seeds are queried
 * without joining, because the servers notice a conflict as soon as it is announced.
 */
export async function withOwnIdentity(config: Config, log: Logger, signal?: AbortSignal): Promise<Config> {
  const { values, given, profile, isServerFile, ignored } = config
  if (values['memberlist.join'].length === 0 || (profile !== 'mimir' && !isServerFile)) return config
  const hasServerFlags = ignored.some((setting) => setting.startsWith('-') && isFlagOfMimir(setting.slice(1)))
  const mayBeCopied = (name: keyof Values): boolean => isFromFile(config, name) || (hasServerFlags && given.has(name))
  const checksName =
    mayBeCopied(nameFlagOf(config)) &&
    (values['memberlist.nodename'] !== '' || !values['memberlist.randomize-node-name'])
  const checksAddress = mayBeCopied('memberlist.advertise-addr') && values['memberlist.advertise-addr'] !== ''
  if (!checksName && !checksAddress) return config

  const port = dialsDskitPort(config) ? undefined : values['memberlist.bind-port']
  const seeds = values['memberlist.join'].map((seed) => withPort(seed, port))
  const members = await membersAt(seeds, config, signal)
  if (signal?.aborted) return config
  const named = checksName ? withFreeName(config, members, log) : config
  return checksAddress ? withFreeAddress(named, members, log) : named
}

const nameFlagOf = ({ values }: Config): keyof Values =>
  values['memberlist.nodename'] ? 'memberlist.nodename' : 'memberlist.randomize-node-name'

/** Excludes hearsay members. They resolve conflicts themselves, and a match may be an earlier run of this member. */
const isServer = ({ incarnation }: Member): boolean => !runsHearsay(incarnation)

function withFreeAddress(config: Config, members: readonly Member[], log: Logger): Config {
  const { advertiseAddress: ip, advertisePort: port = config.values['memberlist.bind-port'] } = optionsOf(config)
  const holder = members.find(
    (member) =>
      isServer(member) && member.status === 'alive' && [`${ip}:${port}`, `[${ip}]:${port}`].includes(member.address),
  )
  if (!holder) return config
  const names = ['memberlist.advertise-addr', 'memberlist.advertise-port']
  const places = names.flatMap((name) => config.given.get(name) ?? [])
  warnIgnored({ ...config, ignored: [...places, `(the address of the server ${holder.name})`] }, log)
  const given = new Map([...config.given].filter(([name]) => !names.includes(name)))
  return { ...config, given, values: { ...config.values, 'memberlist.advertise-addr': '' } }
}

/**
 * A server that is down will need its name again, so a name is also replaced if a dead member has it, or if a server's
 * file fixes it and no seed responds.
 */
function withFreeName(config: Config, members: readonly Member[], log: Logger): Config {
  const { values, isServerFile } = config
  const isFixed = !values['memberlist.randomize-node-name']
  const name = isFixed ? optionsOf(config).name : values['memberlist.nodename']
  // Ring instances are matched to members without the random suffix, so a different suffix is not enough.
  const holder = members.find(
    (member) => isServer(member) && (member.name === name || stableName(member.name) === name),
  )
  const isUnconfirmed = members.length === 0 && isServerFile && isFixed && isFromFile(config, nameFlagOf(config))
  if (!holder && !isUnconfirmed) return config

  const reason = holder ? `belongs to the server at ${holder.address}` : 'may belong to a server, and no seed answered'
  const prefix = `hearsay-${hostName()}`
  log.warn(
    `the configured member name ${reason}, so this member takes another one; set -memberlist.nodename to choose it`,
    {
      file: values['config.file'],
      name,
      newNamePrefix: prefix,
      code: 'HEARSAY_NAME_REPLACED',
    },
  )
  return { ...config, values: { ...values, 'memberlist.nodename': prefix, 'memberlist.randomize-node-name': true } }
}
