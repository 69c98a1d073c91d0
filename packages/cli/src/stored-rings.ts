/** Rings that the `kvstore` blocks of a configuration place in etcd or Consul. */
import type { Survey } from '@hearsay/admin/internal'
import type { Config } from '@hearsay/config'
import { readMultiSwitch } from '@hearsay/config/internal'
import type { PartitionRingDesc, RingDesc } from '@hearsay/ring'
import { type KvstoreSettings, readRings } from '@hearsay/ring-stores'
import { CommandError, exitCodes } from './errors.ts'
import { printable } from './output.ts'

/** The rings that were read from etcd and Consul, by key. */
export interface Stored {
  /** Whether the configuration selects etcd or Consul for any ring. */
  readonly isConfigured: boolean
  readonly rings: ReadonlyMap<string, RingDesc>
  readonly partitionRings: ReadonlyMap<string, PartitionRingDesc>
  /** Why a key could not be read. */
  readonly failures: ReadonlyMap<string, string>
  /** Set if the runtime configuration cannot be read, so that the servers may use another store of `multi`. */
  readonly assumedPrimary: Survey['assumedPrimary']
  /**
   * Returns a key's `kvstore` block, with `multi` resolved to its primary store, or `undefined` if the key is in
   * memberlist.
   */
  blockOf(key: string): Block | undefined
}

/** A resolved `kvstore` block. If `isMulti` is set, the ring may also be mirrored to memberlist. */
type Block = KvstoreSettings & { readonly isMulti: boolean }

/** Reads each configured store once. A failure of a store is part of the result. */
export function readStored(config: Config): Promise<Stored> {
  const { primary, assumedPrimary } = readPrimary(config)
  return readBlocks(
    (config.kvstores ?? []).map((block) => withPrimary(block, primary)),
    assumedPrimary,
  )
}

/**
 * Like {@link readStored}, but reads the secondary store of `multi`. Resolves with `undefined` if the primary store is
 * known.
 */
export async function readSwitched(config: Config): Promise<Stored | undefined> {
  const { assumedPrimary } = readPrimary(config)
  if (!assumedPrimary) return undefined
  const blocks = (config.kvstores ?? []).map((block) => withPrimary(block, block.multi?.secondary))
  const stores = [...new Set(blocks.filter(({ isMulti }) => isMulti).map(({ store }) => store))]
  return readBlocks(blocks, { ...assumedPrimary, stores })
}

async function readBlocks(blocks: readonly Block[], assumedPrimary: Stored['assumedPrimary']): Promise<Stored> {
  const isRemote = ({ store, problems }: Block): boolean => store !== 'memberlist' || problems.length > 0
  const blockOf = (key: string): Block | undefined => {
    const block = blocks.find(
      ({ keys, coversPrefix, prefix }) => keys.includes(key) || (coversPrefix && key.startsWith(prefix)),
    )
    return block && isRemote(block) ? block : undefined
  }
  const stored = {
    rings: new Map<string, RingDesc>(),
    partitionRings: new Map<string, PartitionRingDesc>(),
    failures: new Map<string, string>(),
  }
  async function read(block: Block): Promise<void> {
    const own = <Value>(values: ReadonlyMap<string, Value>): [string, Value][] =>
      [...values].filter(([key]) => blockOf(key) === block)
    try {
      const { rings, partitionRings, invalid } = await readRings(block)
      for (const [key, ring] of own(rings)) stored.rings.set(key, ring)
      for (const [key, ring] of own(partitionRings)) stored.partitionRings.set(key, ring)
      // Report decoding errors only for known ring keys, because Loki stores other values under the same prefix.
      for (const [key, error] of own(invalid))
        if (block.keys.includes(key) || key === `${block.prefix}ring`)
          stored.failures.set(key, describeStoreError(error))
    } catch (error) {
      // An earlier block may place some of these keys in another store, which has not failed.
      const keys = (block.keys.length > 0 ? block.keys : [`${block.prefix}ring`]).filter(
        (key) => blockOf(key) === block,
      )
      if (keys.length === 0 && block.coversPrefix) keys.push(`${block.prefix}*`)
      for (const key of keys) stored.failures.set(key, describeStoreError(error))
    }
  }
  await Promise.all(blocks.filter(isRemote).map(read))
  return { ...stored, isConfigured: blocks.some(isRemote), assumedPrimary, blockOf }
}

export function describeStoreError(error: unknown): string {
  const { code, message } = error as Error & { readonly code?: string }
  return code === undefined ? message : `${message} (${code})`
}

/** Throws a {@link CommandError} if the rings may have been read from a store that the servers no longer use. */
export function assertPrimaryKnown({ assumedPrimary }: Stored): void {
  if (!assumedPrimary) return
  const { reason, remedy } = assumedPrimary
  const message = `cannot read the runtime configuration, which selects the primary store: ${reason}. ${remedy}`
  throw new CommandError(printable(message), exitCodes.usage)
}

/** Determines the primary store of `multi`, which the runtime configuration of the servers can override. */
function readPrimary({ kvstores = [], runtimeConfigFiles = [] }: Config): {
  readonly primary?: string | undefined
  readonly assumedPrimary?: Survey['assumedPrimary']
} {
  const stores = [...new Set(kvstores.flatMap(({ multi }) => multi?.primary ?? []))]
  if (stores.length === 0) return {}
  try {
    return { primary: readMultiSwitch(runtimeConfigFiles).primary }
  } catch (error) {
    const remedy =
      'Run this command on a server, or save the configuration to a file whose runtime_config.file names a valid local copy, and pass that as --config'
    return { assumedPrimary: { stores, reason: (error as Error).message, remedy } }
  }
}

function withPrimary({ multi, ...block }: KvstoreSettings, primary: string | undefined): Block {
  if (!multi) return { ...block, isMulti: false }
  return { ...block, store: primary === multi.secondary ? multi.secondary : multi.primary, isMulti: true }
}
