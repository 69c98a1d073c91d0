/** Reads the state of a cluster without joining it. */
import { type Framing, fetchState } from '@hearsay/discovery/internal'
import { asUnixMs, KvStore } from '@hearsay/kv'
import type { Member } from '@hearsay/membership'
import { memberOf, statuses } from '@hearsay/membership/internal'
import { partitionRingDesc, RingView, ringDesc } from '@hearsay/ring'
import { propagationDelayTracker, replicaDesc, silencesOf } from '@hearsay/ring/internal'
import {
  type Checks,
  cancellable,
  checkedLater,
  checkOptions,
  nodeClock,
  OptionProblems,
} from '@hearsay/runtime/internal'
import { decodeMessage, type SharedState } from '@hearsay/serf'
import type { TlsOptions } from '@hearsay/transport'
import type { PushPull } from '@hearsay/wire'
import { checkEncryptionKeys, encryptionOf } from '@hearsay/wire/internal'
import { NodeError, throwIfInvalid } from './errors.ts'
import type { SeedStatus } from './node.ts'
import type { NodeOptions, TransportSource } from './options.ts'

/** Options of {@link observe}. The label, encryption keys and TLS settings must match the cluster's. */
export interface ObserveOptions extends Pick<NodeOptions, 'label' | 'encryptionKeys'> {
  /**
   * As in `createNode`: `udp` for memberlist, `tcp` for Mimir, Loki and Tempo, or a memory network. Default: detected
   * with a ping.
   */
  readonly transport?: Framing | TransportSource | undefined
  /** TLS settings matching those of the members. Implies the `tcp` transport. Default none. */
  readonly tls?: TlsOptions | undefined
  /** Timeout for each seed address. Default 5000. */
  readonly timeoutMs?: number | undefined
  /** Aborts the call. */
  readonly signal?: AbortSignal | undefined
}

const checks: Checks<ObserveOptions> = {
  label: (problems, value, path) =>
    problems.require(new TextEncoder().encode(String(value)).length <= 255, path, 'must be at most 255 bytes'),
  encryptionKeys: checkEncryptionKeys,
  transport: checkedLater,
  tls: checkedLater,
  timeoutMs: checkedLater,
  signal: checkedLater,
}

/**
 * Fetches a snapshot of the members, the store and the rings from the first seed that responds. Seeds use the syntax of
 * the `join` option.
 *
 * This does not join the cluster, and no member keeps a record of the caller. The seed may count the connection and log
 * it at debug level. It logs an error if the label, key or `transport` is wrong.
 *
 * Rejects with a `NodeError`: `CONFIG_INVALID`, `ABORTED`, or `NOT_OBSERVED` if no seed responds, with the reasons in
 * `seeds`.
 */
export function observe(seeds: readonly string[], options: ObserveOptions = {}): Promise<Observation> {
  return cancellable(options?.signal, async () => {
    const problems = new OptionProblems()
    checkOptions(problems, options, checks)
    const isList = Array.isArray(seeds) && seeds.every((seed) => typeof seed === 'string')
    if (problems.require(isList, 'seeds', "must be a list of strings, such as ['10.0.0.1:7946']"))
      problems.require(seeds.length > 0, 'seeds', 'must contain at least one seed')
    throwIfInvalid(problems.all)
    const signal = options.signal ?? new AbortController().signal
    const failed: SeedStatus[] = []
    for (const seed of seeds) {
      const found = await fetchState(seed, { ...options, encryption: encryptionOf(options) }, signal)
      if (signal.aborted) throw new NodeError('ABORTED', 'the observation was aborted', { cause: signal.reason })
      if (typeof found !== 'string') return Observation.of({ ...found, seed }, found.state)
      failed.push({ seed, outcome: 'failed', reason: found })
    }
    throw new NodeError('NOT_OBSERVED', failed.map(({ reason }) => reason).join('; '), { seeds: failed })
  })
}

type Origin = Pick<Observation, 'seed' | 'address' | 'transport'>

/** A snapshot of one member's view of its cluster. */
export class Observation {
  /** The seed that responded. `address` is the address at which it was reached. */
  readonly seed: string
  readonly address: string
  /** The transport that the cluster uses. */
  readonly transport: 'udp' | 'tcp' | 'other'
  /** The raw application state: the store's key-value pairs, or the state of Serf or Alertmanager. May be empty. */
  readonly userState: Uint8Array
  /** A read-only copy of the member's store. */
  readonly kv: KvStore
  readonly #members: readonly Member[]

  private constructor(
    { seed, address, transport }: Origin,
    members: readonly Member[],
    userState: Uint8Array,
    kv: KvStore,
  ) {
    this.seed = seed
    this.address = address
    this.transport = transport
    this.#members = members
    this.userState = userState
    this.kv = kv
  }

  /** Decodes the state received from a member. */
  static async of(origin: Origin, { nodes, userState }: PushPull): Promise<Observation> {
    // Logging is off because the store would warn about Serf and Alertmanager state, which has another format.
    const kv = new KvStore({
      types: [ringDesc, partitionRingDesc, replicaDesc, propagationDelayTracker],
      logger: false,
    })
    if (userState.length > 0)
      kv.delegate().mergeRemoteState(userState, false, { from: origin.address, channel: 'stream' })
    await kv.idle()
    kv.close()
    const members = Array.from(nodes, (node) => ({
      ...memberOf(node, statuses[node.state] ?? 'dead'),
      statusSinceMs: 0,
    }))
    return new Observation(origin, members, userState.slice(), kv)
  }

  /** Returns all members known to the seed, including dead and departed ones. */
  members(): readonly Member[] {
    return this.#members
  }

  /** The state of a Serf agent: recent user events and departed members. `undefined` for other programs. */
  get serf(): SharedState | undefined {
    const decoded = decodeMessage(this.userState)
    return decoded.ok && decoded.message.type === 'state' ? decoded.message : undefined
  }

  /** Returns the keys of the hash rings in the store. */
  rings(): readonly string[] {
    return this.kv.ringKeys()
  }

  /**
   * Returns the ring stored under `key`, or `undefined` if there is none. Heartbeat ages are computed with the local
   * clock.
   */
  ring(key: string): RingView | undefined {
    const ring = this.kv.entry(key)?.codecId === ringDesc.codecId ? this.kv.get(key, ringDesc) : undefined
    return ring && new RingView(ring, asUnixMs(nodeClock.wallNow()), { key, silences: silencesOf(this.#members) })
  }
}
