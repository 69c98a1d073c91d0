/** The options with which `observe`, `doctor` and `forget` reach a cluster without a daemon. */
import type { Config, Environment } from '@hearsay/config'
import { avoidsGossip, isUrl, optionsOf, parseDuration, parseSources } from '@hearsay/config/internal'
import type { ObserveOptions } from '@hearsay/node'
import { fetchConfigPage } from './config-page.ts'
import { CommandError, exitCodes } from './errors.ts'
import { printable } from './output.ts'
import { type RingFlags, type RingOverrides, ringOverrides } from './ring-settings.ts'

/** The connection options, as parsed by commander. */
export interface ConnectionFlags extends RingFlags {
  readonly label?: string
  readonly key?: readonly string[]
  readonly keyFile?: string
  readonly profile?: string
  readonly transport?: string
  readonly config?: string
  readonly timeout: string
}

/**
 * Maps each option to the equivalent hearsayd flag, so that a member's configuration is enough to observe its cluster.
 */
const sameAs = {
  label: 'memberlist.cluster-label',
  key: 'memberlist.encryption-key',
  keyFile: 'memberlist.encryption-key-file',
  profile: 'profile',
  transport: 'memberlist.transport',
  config: 'config.file',
} as const

export interface Connection {
  /** The seeds from the command line, or otherwise from the configuration. May be empty. */
  readonly seeds: readonly string[]
  /** Whether the seeds need not answer, because they come from a configuration in which no ring uses memberlist. */
  readonly areSeedsOptional: boolean
  readonly config: Config
  readonly overrides: RingOverrides
  readonly options: MemberOptions & { readonly timeoutMs: number }
}

type MemberOptions = Pick<ObserveOptions, 'label' | 'encryptionKeys' | 'tls' | 'transport'>

/** Rejects with a {@link CommandError} for invalid flags, or a configuration that is invalid or cannot be read. */
export async function connectionOf(
  seeds: readonly string[],
  flags: ConnectionFlags,
  environment: Environment = {},
): Promise<Connection> {
  const timeoutMs = parseDuration(flags.timeout)
  if (!timeoutMs || timeoutMs < 0)
    throw new CommandError(`--timeout: ${JSON.stringify(flags.timeout)} is not a duration such as 10s`, exitCodes.usage)
  const overrides = ringOverrides(flags)
  const page = flags.config && isUrl(flags.config) ? await fetchConfigPage(flags.config, timeoutMs) : undefined
  const config = configured(flags, environment, page)
  return {
    seeds: seeds.length > 0 ? seeds : config.values['memberlist.join'],
    areSeedsOptional: seeds.length === 0 && avoidsGossip(config.kvstores),
    config,
    overrides,
    options: { ...memberOptions(config), timeoutMs },
  }
}

function configured(flags: ConnectionFlags, environment: Environment, page: string | undefined): Config {
  // A `/config` page is already expanded, and must not read this machine's variables.
  const expand = page === undefined ? [] : ['-config.expand-env=false']
  const expands = flags.config === undefined ? false : 'infer'
  const given = Object.entries(sameAs).flatMap(([name, flag]) =>
    [flags[name as keyof typeof sameAs] ?? []].flat().map((value) => `-${flag}=${value}`),
  )
  // Default to the mimir profile, because a file with TLS usually belongs to Mimir, Loki or Tempo. Only its transport
  // matters here.
  const request = parseSources([...given, ...expand], 'mimir', { environment, expands, fileText: page })
  if (request.kind === 'run') return request.config
  const problems = request.kind === 'invalid' ? request.problems : []
  const named = (flag: string): string => {
    const own = Object.entries(sameAs).find(([, same]) => `-${same}` === flag)?.[0]
    return own ? `--${own.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}` : flag
  }
  throw new CommandError(
    printable(problems.map(({ flag, message }) => `${named(flag)}: ${message}`).join('; ')),
    exitCodes.usage,
  )
}

function memberOptions(config: Config): MemberOptions {
  const { label, encryptionKeys, tls } = optionsOf(config)
  const isSaid = config.given.has('memberlist.transport') || config.given.has('profile')
  return { label, encryptionKeys, tls, transport: isSaid ? config.values['memberlist.transport'] : undefined }
}
