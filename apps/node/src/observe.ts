/** Reads the state of a cluster without joining it. */
import { type Framing, fetchState } from '@hearsay/discovery/internal'
import { asUnixMs, KvStore } from '@hearsay/kv'
import type { Member } from '@hearsay/membership'
import { checkEncryptionKeys, encryptionOf, memberOf, statuses } from '@hearsay/membership/internal'
import { partitionRingDesc, propagationDelayTracker, RingView, replicaDesc, ringDesc } from '@hearsay/ring'
import { nodeClock, OptionProblems } from '@hearsay/runtime'
import { type Checks, checkedLater, checkOptions } from '@hearsay/runtime/internal'
import { decodeMessage, type SharedState } from '@hearsay/serf'
import type { TlsOptions } from '@hearsay/transport'
import type { PushPull } from '@hearsay/wire'
import { NodeError, throwIfInvalid } from './errors.ts'
import type { SeedStatus } from './node.ts'
import type { NodeOptions, TransportSource } from './options.ts'

/** What the members of a cluster have to agree on with us, so that they answer. */
export interface ObserveOptions extends Pick<NodeOptions, 'label' | 'encryptionKeys'> {
  /** As in `createNode`: `udp` for memberlist, `tcp` for Mimir, Loki and Tempo, or a memory network. Default: found out by a ping. */
  readonly transport?: Framing | TransportSource | undefined
  /** TLS as the members have it, which implies `tcp`. Default none. */
  readonly tls?: TlsOptions | undefined
  /** For each address of a seed. Default 5000. */
  readonly timeoutMs?: number | undefined
  /** Ends the wait when it aborts. */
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
 * Returns the members, the store and the rings as the first seed that answers knows them. Seeds are written as in `join`.
 *
 * This does not join the cluster, and its members do not remember us. The seed may count a connection and log it at the level debug; a
 * wrong label, key or `transport` is an error in its log.
 *
 * Rejects with a `NodeError`: `CONFIG_INVALID`; `NOT_OBSERVED` when no seed answers, with the reasons in `seeds`; `ABORTED`.
 */
export async function observe(seeds: readonly string[], options: ObserveOptions = {}): Promise<Observation> {
  const problems = new OptionProblems()
  checkOptions(problems, options, checks)
  const isList = Array.isArray(seeds) && seeds.every((seed) => typeof seed === 'string')
  if (problems.require(isList, 'seeds', "must be a list of strings, such as ['10.0.0.1:7946']"))
    problems.require(seeds.length > 0, 'seeds', 'must name at least one member')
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
}

type Origin = Pick<Observation, 'seed' | 'address' | 'transport'>

/** What one member of a cluster knew at one moment. */
export class Observation {
  /** The seed that was asked, and the address at which it answered. */
  readonly seed: string
  readonly address: string
  /** The transport of the members. */
  readonly transport: 'udp' | 'tcp' | 'other'
  /** What the application adds to the state: the pairs of the store, or the state of Serf or an Alertmanager. May be empty. */
  readonly userState: Uint8Array
  /** The store as that member has it. It is closed: it can be read, and not changed. */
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

  /** Reads the state that a member sent. */
  static async of(origin: Origin, { nodes, userState }: PushPull): Promise<Observation> {
    // The state of Serf agents and Alertmanagers is none of a store, which would warn of it.
    const kv = new KvStore({
      types: [ringDesc, partitionRingDesc, replicaDesc, propagationDelayTracker],
      logger: false,
    })
    kv.on('fault', () => {})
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

  /** All members that it remembers, also dead ones and those that have left. */
  members(): readonly Member[] {
    return this.#members
  }

  /** The state of a Serf agent: recent user events, and members that have left. `undefined` for other programs. */
  get serf(): SharedState | undefined {
    const decoded = decodeMessage(this.userState)
    return decoded.ok && decoded.message.type === 'state' ? decoded.message : undefined
  }

  /** Keys of the hash rings in the store. */
  rings(): readonly string[] {
    return this.kv.entries().flatMap(({ key, codecId }) => (codecId === ringDesc.codecId ? [key] : []))
  }

  /** A ring by its key, with heartbeats judged by the clock of this machine. `undefined` when there is none. */
  ring(key: string): RingView | undefined {
    const ring = this.kv.entry(key)?.codecId === ringDesc.codecId ? this.kv.get(key, ringDesc) : undefined
    return ring && new RingView(ring, asUnixMs(nodeClock.wallNow()))
  }
}
