/** Finds the `kvstore` blocks in flags and in a file, where Mimir, Loki and Tempo have them. */
import type { KvstoreSettings } from '@hearsay/ring-stores'
import type { Environment, Given } from './flags/flag.ts'
import type { Values } from './flags/flags.ts'
import { list } from './flags/kinds.ts'
import { type BlockSetting, type BlockTexts, blockSettings, DEFAULT_CONSUL, keyOf, readBlock } from './kvstore-block.ts'
import { ringBlocks, valueAt } from './mimir.ts'
import type { ClusterSetting } from './setting-scopes.ts'
import type { Value } from './yaml-value.ts'

const USUAL_PREFIX = 'collectors/'
const LOKI_INGESTER = 'ingester.lifecycler.ring'

/** The settings that name the runtime configuration files, in decreasing order of precedence. */
const runtimeSettings: readonly ClusterSetting[] = ['runtime_config.file', 'limits_config.per_tenant_override_config']

/** The YAML paths and default keys of the partition rings, which `ringBlocks` does not list. */
const partitionBlocks = [['ingester.partition_ring', 'collectors/ingester-partitions']] as const

/** The flag prefix of each block whose prefix cannot be derived from its YAML path. */
const flagPrefixes: Readonly<Record<string, string>> = {
  'common.ring': 'common.storage.ring',
  'compactor.sharding_ring': 'compactor.ring',
  'compactor.compactor_ring': 'compactor.ring',
  'query_scheduler.scheduler_ring': 'query-scheduler.ring',
  'pattern_ingester.lifecycler.ring': 'pattern-ingester',
}

export interface KvstoreSources {
  readonly root: Value
  /** Whether the file is a `/config` page, which also lists the blocks that nobody configured. */
  readonly isPage: boolean
  readonly argv: readonly string[]
  readonly values: Values
  readonly given: Given
  readonly environment: Environment
}

export interface Kvstores {
  /** The `kvstore` blocks, in decreasing order of precedence. */
  readonly blocks: readonly KvstoreSettings[]
  readonly runtimeConfigFiles: readonly string[]
  /** Flags and YAML paths that were read for etcd, Consul or `multi`, and so have an effect. */
  readonly used: readonly string[]
  /** Settings and variables for etcd, Consul or `multi` that have no effect, unless they also appear in `used`. */
  readonly ignored: readonly string[]
}

/**
 * Collects the `kvstore` blocks that name a store explicitly. dskit's default, Consul on localhost, is never contacted
 * implicitly.
 */
export function readKvstores(sources: KvstoreSources): Kvstores {
  const { root, values, environment } = sources
  const { store, prefix, ...connection } = ownFlags(sources)
  const blocks: KvstoreSettings[] = []
  const used: string[] = []
  const ignored: string[] = []
  // A `/config` page shows dskit's default store for unconfigured blocks. Assume that this store exists only if the
  // ingesters use it.
  const hasUnusedDefaults =
    sources.isPage && !['ingester.ring', LOKI_INGESTER].some((path) => isDefaultStore(fileTexts(root, path)))
  const textsAt = (path: string): BlockTexts => {
    const inFile = fileTexts(root, path)
    const inFlags = flagTexts(sources.argv, flagPrefixes[path] ?? path.replaceAll('_', '-'))
    // dskit adds the endpoints of flags to those of the file.
    if (inFile['etcd.endpoints']?.text && inFlags['etcd.endpoints'])
      ignored.push(`${inFile['etcd.endpoints'].place} (replaced by ${inFlags['etcd.endpoints'].place})`)
    const isDisabled =
      sources.isPage && textOf(valueAt(root, `${path.split('.', 1)[0]}.enabled`))?.toLowerCase() === 'false'
    const isUnused =
      (isDisabled && inFile.store?.text === 'memberlist') || (hasUnusedDefaults && isDefaultStore(inFile))
    return isUnused && Object.keys(inFlags).length === 0 ? {} : { ...inFile, ...inFlags }
  }
  const add = (
    path: string,
    texts: BlockTexts,
    usualPrefix: string,
    keysUnder: (prefix: string) => string[],
    coversPrefix: boolean,
  ): void => {
    const all = { ...texts, ...connection }
    const prefix = all.prefix?.text ?? usualPrefix
    const block = readBlock(all, { prefix, keys: keysUnder(prefix), coversPrefix }, environment)
    if (block) blocks.push(block.settings)
    if (block?.settings.store === 'memberlist') return
    used.push(...(block?.used ?? []))
    ignored.push(...(block?.ignored ?? []), ...unknownKeys(root, path))
    // Report connection settings in a block without a store. The servers may use them with their default store, Consul.
    if (!all.store?.text)
      for (const [setting, { text, place }] of Object.entries(texts))
        if (text && setting.includes('.')) ignored.push(place)
  }

  // Loki's rings inherit the store of its common block. If that has none and memberlist is unused, they use the
  // ingesters' store.
  const common = textsAt('common.ring')
  const lokiIngester = fileTexts(root, LOKI_INGESTER)
  const shared = common.store || values['memberlist.join'].length > 0 ? common : lokiIngester
  if (store) {
    const own = { ...common, ...lokiIngester, ...fileTexts(root, 'ring'), store, ...(prefix && { prefix }) }
    add('ring', own, USUAL_PREFIX, () => (values['ring.key'] ? [values['ring.key']] : []), true)
  }
  for (const [path, usualKey] of [...ringBlocks, ...partitionBlocks]) {
    const texts = textsAt(path)
    const nameAt = usualKey.lastIndexOf('/') + 1
    const usualPrefix = shared.store ? USUAL_PREFIX : usualKey.slice(0, nameAt)
    if (Object.keys(texts).length > 0)
      add(path, { ...shared, ...texts }, usualPrefix, (prefix) => [prefix + usualKey.slice(nameAt)], false)
    else ignored.push(...unknownKeys(root, path))
  }
  add(shared === common ? 'common.ring' : LOKI_INGESTER, shared, USUAL_PREFIX, () => [], true)

  const hasMulti = blocks.some(({ multi }) => multi)
  const files =
    values['runtime-config.file'] || runtimeSettings.map((path) => textOf(valueAt(root, path))).find(Boolean)
  const reading = list.read((hasMulti && files) || '')
  if (hasMulti) used.push('runtime_config.file', sources.given.get('runtime-config.file') ?? '')
  if (hasMulti) ignored.push(...keysAt(root, 'runtime_config'))
  return { blocks: merged(blocks), runtimeConfigFiles: 'value' in reading ? reading.value : [], used, ignored }
}

const isDefaultStore = ({ store, 'consul.hostname': host }: BlockTexts): boolean =>
  store?.text === 'consul' && (host?.text ?? DEFAULT_CONSUL) === DEFAULT_CONSUL

/** Whether all blocks select etcd or Consul. The servers then never start to gossip, and ignore their seeds. */
export const avoidsGossip = (blocks: readonly KvstoreSettings[] = []): boolean =>
  blocks.length > 0 &&
  blocks.every(({ store, multi }) =>
    (multi ? [multi.primary, multi.secondary] : [store]).every((each) => each === 'etcd' || each === 'consul'),
  )

/** Merges adjacent blocks with identical store settings, so that they share connections. */
function merged(blocks: readonly KvstoreSettings[]): readonly KvstoreSettings[] {
  // The identity string contains secrets, so it must only be compared, never shown.
  const identity = ({ keys: _keys, place: _place, coversPrefix: _covers, ...rest }: KvstoreSettings): string =>
    JSON.stringify(rest, (_, value) => (typeof value === 'function' ? value() : value))
  const result: KvstoreSettings[] = []
  for (const block of blocks) {
    const last = result.at(-1)
    if (!last || identity(last) !== identity(block)) result.push(block)
    else
      result[result.length - 1] = {
        ...last,
        keys: [...new Set([...last.keys, ...block.keys])],
        coversPrefix: last.coversPrefix || block.coversPrefix,
      }
  }
  return result
}

function textOf(value: Value): string | undefined {
  if (value.kind === 'list')
    return value
      .items()
      .flatMap((item) => (item.kind === 'scalar' ? [item.text] : []))
      .join()
  return value.kind === 'scalar' ? value.text : undefined
}

/** Converts the name of a store to lower case. */
const canonical = (setting: BlockSetting, text: string): string =>
  setting === 'store' || setting === 'multi.primary' || setting === 'multi.secondary' ? text.toLowerCase() : text

function fileTexts(root: Value, path: string): BlockTexts {
  const block = valueAt(root, `${path}.kvstore`)
  const texts: BlockTexts = {}
  for (const setting of blockSettings) {
    const value = valueAt(block, keyOf(setting))
    if (value.kind === 'nothing') continue
    const items = value.kind === 'list' ? value.items() : [value]
    const isMalformed = items.some(({ kind }) => kind === 'block' || kind === 'list')
    texts[setting] = {
      text: canonical(setting, textOf(value) ?? '{}'),
      place: `${path}.kvstore.${keyOf(setting)}`,
      isMalformed,
    }
  }
  return texts
}

/** The paths of the keys in a block. */
function keysAt(root: Value, path: string): readonly string[] {
  const block = valueAt(root, path)
  return block.kind === 'block' ? block.entries().map(({ key }) => `${path}.${key}`) : []
}

/** Returns the paths of the unrecognized keys in a `kvstore` block, such as `etcd.max_retries` or a misspelled key. */
function unknownKeys(root: Value, path: string): readonly string[] {
  const block = `${path}.kvstore`
  const known = blockSettings.map((setting) => `${block}.${keyOf(setting)}`)
  const unknownAt = (at: string): readonly string[] => {
    if (known.includes(at)) return []
    const { kind } = valueAt(root, at)
    const isSection = known.some((each) => each.startsWith(`${at}.`))
    return isSection && (kind === 'block' || kind === 'nothing') ? keysAt(root, at).flatMap(unknownAt) : [at]
  }
  return unknownAt(block)
}

/**
 * Reads a component's `kvstore` flags, such as `-ingester.ring.consul.hostname`, which are not in hearsayd's flag
 * table.
 */
function flagTexts(argv: readonly string[], prefix: string): BlockTexts {
  const texts: BlockTexts = {}
  for (const [index, argument] of argv.entries()) {
    const [, name, attached] = /^--?([^=]+)(?:=([\s\S]*))?$/.exec(argument) ?? []
    const setting = blockSettings.find((each) => name === `${prefix}.${each}`)
    if (!setting) continue
    const isBoolean = /(enabled|reads|verify)$/.test(setting)
    const text = attached ?? (isBoolean ? 'true' : (argv[index + 1] ?? ''))
    const earlier = setting === 'etcd.endpoints' && texts[setting] ? `${texts[setting].text},` : ''
    texts[setting] = { text: canonical(setting, earlier + text), place: `-${name}` }
  }
  return texts
}

/** Reads hearsayd's own `kvstore` flags. All except `store` and `prefix` apply to every block. */
function ownFlags({ values, given }: KvstoreSources): BlockTexts {
  const texts: BlockTexts = {}
  for (const setting of blockSettings) {
    const name = setting.includes('.') ? setting : `ring.${setting}`
    const place = given.get(name)
    if (place !== undefined) texts[setting] = { text: canonical(setting, String(values[name as keyof Values])), place }
  }
  return texts
}

/**
 * Returns a line that describes a block's rings and store, or why the block is unusable. Returns `''` for memberlist.
 */
export function kvstoreNote({
  place,
  problems,
  store,
  keys,
  coversPrefix,
  prefix,
  consul,
  etcd,
}: KvstoreSettings): string {
  if (problems.length > 0) return `${place}: cannot be used: ${problems.join('; ')}\n`
  if (store === 'memberlist') return ''
  const addresses = [consul?.address ?? [], etcd?.endpoints ?? []].flat().join(', ')
  return `${place}: ${[...keys, ...(coversPrefix ? [`${prefix}*`] : [])].join(', ')} in ${store} at ${addresses}\n`
}
