/** Rings that the `kvstore` blocks of a configuration place in etcd or Consul. */
import type { Survey } from '@hearsay/admin/internal'
import type { Config } from '@hearsay/config'
import { readMultiSwitch } from '@hearsay/config/internal'
import type { PartitionRingDesc, RingDesc } from '@hearsay/ring'
import { type KvstoreSettings, readRings } from '@hearsay/ring-stores'
import { entriesOf } from './doctor/member-state.ts'
import { CommandError, exitCodes } from './errors.ts'
import { printable } from './output.ts'
import { wallNow } from './system.ts'

/**
 * Maximum heartbeat lag between the two stores of `multi` while mirroring is active. It equals dskit's default
 * heartbeat period.
 */
const MAX_MIRROR_LAG_MS = 15_000

type Rings = ReadonlyMap<string, RingDesc>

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

/**
 * Reads each configured store once. A failure of a store is part of the result. If the runtime configuration cannot be
 * read, heartbeats select the store of `multi`. `gossiping` yields the rings in memberlist, if a member responds.
 */
export async function readStored(config: Config, gossiping: Promise<Rings | undefined>): Promise<Stored> {
  const { kvstores = [] } = config
  const nowMs = wallNow()
  const { primary, reason, isOptional } = readPrimary(config)
  const blocks = kvstores.map((block) => withPrimary(block, primary === block.multi?.secondary))
  const others = kvstores.map((block) => withPrimary(block, primary !== block.multi?.secondary))
  const [configured, switched, gossiped] = await Promise.all([
    readBlocks(blocks, reason),
    reason === undefined ? undefined : readBlocks(others, reason),
    gossiping,
  ])
  if (!switched) return configured

  const rings = ringsInUse(configured, gossiped)
  // Ignore keys that could not be read, so that a working mirror does not hide an outage of the configured store.
  const copies = [...ringsInUse(switched, gossiped)].filter(([key]) => !configured.failures.has(key))
  // Servers that have switched stores leave an outdated copy behind.
  if (copies.some(([key, copy]) => newestMs(copy) > newestMs(rings.get(key)) + MAX_MIRROR_LAG_MS)) return switched

  // An optional file may be absent on the servers too, but only their heartbeats can show that.
  const isCompared = switched.failures.size === 0 && (gossiped || !multiStores(others).includes('memberlist'))
  const isWritten = [...rings].some(
    ([key, ring]) =>
      (configured.blockOf(key) ?? switched.blockOf(key))?.isMulti && newestMs(ring) > nowMs - MAX_MIRROR_LAG_MS,
  )
  const isConfirmed = (isCompared || isWritten) && !copies.some(([key, copy]) => hasNewerEntry(copy, rings.get(key)))
  return isOptional && isConfirmed ? { ...configured, assumedPrimary: undefined } : configured
}

/** Returns all rings by key, each from the store that is configured for it. */
export const ringsInUse = (stored: Stored, gossiped: Rings = new Map()): Rings =>
  new Map([...[...gossiped].filter(([key]) => stored.blockOf(key) === undefined), ...stored.rings])

const newestMs = (ring: RingDesc | undefined): number =>
  [...(ring ? entriesOf(ring).values() : [])].reduce((ms, { heartbeatAtMs }) => Math.max(ms, heartbeatAtMs), 0)

/** Whether an instance of `ring` has a later heartbeat in `copy`, as it has while the servers switch one by one. */
function hasNewerEntry(copy: RingDesc, ring: RingDesc | undefined): boolean {
  const entries = entriesOf(copy)
  return [...(ring ? entriesOf(ring) : [])].some(
    ([id, { heartbeatAtMs }]) => (entries.get(id)?.heartbeatAtMs ?? 0) > heartbeatAtMs + MAX_MIRROR_LAG_MS,
  )
}

const multiStores = (blocks: readonly Block[]): readonly string[] => [
  ...new Set(blocks.filter(({ isMulti }) => isMulti).map(({ store }) => store)),
]

/** Reads the rings in the stores of `blocks`. `reason` is the error from reading the runtime configuration, if any. */
async function readBlocks(blocks: readonly Block[], reason: string | undefined): Promise<Stored> {
  const remedy =
    'Run this command on a server, or save the configuration to a file whose runtime_config.file names a valid local copy, and pass that as --config'
  const assumedPrimary = reason === undefined ? undefined : { stores: multiStores(blocks), reason, remedy }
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
  /** Why a runtime file cannot be read. */
  readonly reason?: string | undefined
  /** Whether only optional files are missing. */
  readonly isOptional?: boolean
} {
  if (!kvstores.some(({ multi }) => multi)) return {}
  try {
    const absent: string[] = []
    const { primary } = readMultiSwitch(runtimeConfigFiles, (problem) => absent.push(problem))
    return { primary, reason: absent[0], isOptional: true }
  } catch (error) {
    return { reason: (error as Error).message }
  }
}

function withPrimary({ multi, ...block }: KvstoreSettings, isSwitched: boolean): Block {
  if (!multi) return { ...block, isMulti: false }
  return { ...block, store: isSwitched ? multi.secondary : multi.primary, isMulti: true }
}
