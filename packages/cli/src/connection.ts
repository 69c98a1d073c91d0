/** The options with which `observe`, `doctor` and `forget` reach a cluster without a daemon. */
import { type Config, type Environment, nodeOptions, parseConfig } from '@hearsay/config'
import { parseDuration } from '@hearsay/config/internal'
import type { Logger, ObserveOptions } from '@hearsay/node'
import { CommandError, exitCodes } from './errors.ts'

/** Options as commander gives them. */
export interface ConnectionFlags {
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

export interface Connection {
  /** Those of the command line, or else of the configuration. May be empty. */
  readonly seeds: readonly string[]
  readonly config: Config
  readonly options: MemberOptions & { readonly timeoutMs: number }
}

type MemberOptions = Pick<ObserveOptions, 'label' | 'encryptionKeys' | 'tls' | 'transport'>

/** Throws a {@link CommandError} for wrong flags or a wrong file. */
export function connectionOf(
  seeds: readonly string[],
  flags: ConnectionFlags,
  environment: Environment = {},
): Connection {
  const timeoutMs = parseDuration(flags.timeout)
  if (!timeoutMs || timeoutMs < 0)
    throw new CommandError(`--timeout: ${JSON.stringify(flags.timeout)} is not a duration such as 10s`, exitCodes.usage)
  const config = configured(flags, environment)
  return {
    seeds: seeds.length > 0 ? seeds : config.values['memberlist.join'],
    config,
    options: { ...memberOptions(config), timeoutMs },
  }
}

function configured(flags: ConnectionFlags, environment: Environment): Config {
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

function memberOptions(config: Config): MemberOptions {
  const { label, encryptionKeys, tls } = nodeOptions(config, silent)
  const isSaid = config.given.has('memberlist.transport') || config.given.has('profile')
  return { label, encryptionKeys, tls, transport: isSaid ? config.values['memberlist.transport'] : undefined }
}
