/**
 * Runs one case: members with real stores write in turns, and the arrival of each change at each member is timed.
 * Push/pulls carry no state of the store and anti-entropy is dropped, so that only connections and gossip deliver.
 */
import * as today from '@hearsay/kv'
import { faithful } from '@hearsay/membership'
import { Cluster, type FormOptions, type SimNode, type SimProcess } from '@hearsay/simulator'
import { importReleased, RELEASES } from '../../../kit/releases.ts'
import { StoreConnections } from '../store-connections/connections.ts'
import type { DisseminationCase, Program } from './case.ts'
import { LinkFaults } from './link-faults.ts'

/** The exports of a `@hearsay/kv` version that the simulation uses. */
type KvModule = Pick<typeof today, 'KvStore' | 'register'>
/** The versions that a case runs. Releases need git history, so they are loaded only if it has them. */
type Modules = Partial<Record<Program, KvModule>>

/** Delay between membership convergence and the first write. */
const SETTLE_MS = 2000
/** Latency assigned to a change that has not arrived within this time, and would have had to wait for anti-entropy. */
export const HORIZON_MS = 5000
const FORMING_LIMIT_MS = 300_000
/** Cluster size from which members start already joined, because simulating the joins would take most of the run. */
const FORMED_FROM = 100
/** The first byte of a message with changes. */
const PAIRS_KIND = 1
/**
 * The first bytes of the messages of anti-entropy. They are acknowledged and dropped, so that no comparison hides a
 * loss.
 */
const ANTI_ENTROPY_KINDS: ReadonlySet<number | undefined> = new Set([3, 4, 5, 6])

export interface Measurement {
  /** For each change, the time until the last member had it. */
  readonly lastMs: readonly number[]
  /** For each change and each other member, the time until it had the change. */
  readonly arrivalMs: readonly number[]
  /** Messages sent on connections since the first write. */
  readonly messageCount: number
  /** Changes that members queued for gossip. */
  readonly gossipedCount: number
  readonly mostConnections: number
}

interface Member extends SimProcess {
  readonly hasConnections: boolean
  readonly program: Program
  readonly kv: KvModule
  readonly store: today.KvStore
  readonly arrivedAt: Map<string, number>
  /** Join time. The member must receive every change that is written afterwards. */
  joinedAt: number
}

/** Measures one case. In `gossip` mode no member has connections, and everything else is unchanged. */
export async function measure(each: DisseminationCase, mode: 'connections' | 'gossip'): Promise<Measurement> {
  const modules: Modules = { today, go: today }
  for (const release of RELEASES)
    if (each.programs.includes(release)) modules[release] = await importReleased<KvModule>(release, 'kv')
  const run = new Run(each, mode, modules)
  await run.form()
  return run.write()
}

class Run {
  readonly #case: DisseminationCase
  readonly #hasConnections: boolean
  readonly #modules: Modules
  readonly #cluster: Cluster
  readonly #connections: StoreConnections
  readonly #members = new Map<string, Member>()
  readonly #faults: LinkFaults
  readonly #doomed = new Set<SimNode>()
  #gossipedCount = 0
  /** Number of messages that stores have sent, excluding anti-entropy. */
  #messageCount = 0

  constructor(each: DisseminationCase, mode: 'connections' | 'gossip', modules: Modules) {
    this.#case = each
    this.#hasConnections = mode === 'connections'
    this.#modules = modules
    this.#cluster = new Cluster({ seed: each.seed })
    this.#faults = new LinkFaults(each, this.#cluster)
    this.#connections = new StoreConnections({
      cluster: this.#cluster,
      faultOf: (from, to) => this.#faults.now(from, to),
      hasRelays: each.links?.isRelayed ?? true,
    })
  }

  /** Starts all members at once, with a single seed member. */
  async form(): Promise<void> {
    const { programs } = this.#case
    const cluster = this.#cluster
    if (programs.length >= FORMED_FROM) cluster.form(programs.length, this.#options('today'))
    else for (const program of programs) cluster.add(this.#options(program))
    const [seed, ...others] = cluster.nodes
    if (programs.length < FORMED_FROM) for (const node of others) node.join([seed!])
    while (cluster.nodes.some(({ machine }) => machine.memberCount() < programs.length)) {
      if (cluster.world.now > FORMING_LIMIT_MS) throw new Error('the cluster did not form')
      await this.#connections.advance(1000)
    }
    await this.#connections.advance(SETTLE_MS)
  }

  async write(): Promise<Measurement> {
    const { changeCount, intervalMs, joinCount, crashCount } = this.#case
    const { world } = this.#cluster
    const random = world.random('workload')
    const founders = [...this.#members.values()]
    const messagesBefore = this.#messageCount
    this.#faults.begin()
    for (let count = 0; count < joinCount; count++)
      world.schedule(random() * changeCount * intervalMs, () => this.#join(founders, count))
    const offset = Math.floor(random() * founders.length)
    const victims = founders.filter((_, index) => (index + offset) % founders.length < crashCount)
    for (const { node } of victims) world.schedule((random() * changeCount * intervalMs) / 2, () => this.#doom(node))
    // No other member can change how long a writer waits before it routes around a faulty link. 46ded5b waits two
    // seconds, and addca39 can wait as long where connections are relayed.
    const { links } = this.#case
    const mayWrite = ({ program }: Member): boolean =>
      links === undefined || (program !== '46ded5b' && !(program === 'addca39' && links.isRelayed))
    const writers = founders.filter((member) => mayWrite(member) && !victims.includes(member))
    const written: { readonly key: string; readonly at: number; readonly by: Member }[] = []
    for (let count = 0; count < changeCount; count++) {
      const [by, key] = [writers[Math.floor(random() * writers.length)]!, `key/${count}`]
      written.push({ key, at: world.now, by })
      void by.store.update(key, by.kv.register, (state) => state.set(count))
      await this.#connections.advance(intervalMs)
    }
    await this.#connections.advance(HORIZON_MS)
    const survivors = [...this.#members.values()].filter((member) => !victims.includes(member))
    const delays = written.map(({ key, at, by }) =>
      survivors
        .filter((member) => member !== by && member.joinedAt <= at)
        .map(({ arrivedAt }) => Math.min(HORIZON_MS, (arrivedAt.get(key) ?? Number.POSITIVE_INFINITY) - at)),
    )
    return {
      lastMs: delays.map((own) => Math.max(...own)),
      arrivalMs: delays.flat(),
      messageCount: this.#messageCount - messagesBefore,
      gossipedCount: this.#gossipedCount,
      mostConnections: this.#connections.mostOpen,
    }
  }

  #options(program: Program): FormOptions {
    const open = (process: SimProcess) => [this.#open(process, program)]
    return { delegates: open, ...(program === 'go' && { policy: faithful }) }
  }

  #open(process: SimProcess, program: Program): today.KvDelegate {
    const { node, system } = process
    const kv = this.#modules[program]!
    const wallNow = () => today.asUnixMs(system.wallNow())
    const store = new kv.KvStore({ system: { ...system, wallNow }, writer: node.name })
    const delegate = store.delegate()
    const hasConnections = this.#hasConnections && program !== 'go' && program !== '607bccd'
    const member: Member = {
      ...process,
      program,
      kv,
      store,
      hasConnections,
      arrivedAt: new Map(),
      joinedAt: 0,
    }
    this.#members.set(node.name, member)
    store.on('change', ({ key }) => member.arrivedAt.set(key, this.#cluster.world.now))
    return {
      ...delegate,
      localState: () => new Uint8Array(0),
      attach: (host) => {
        const broadcast = (item: today.QueuedBroadcast): void => {
          this.#gossipedCount++
          host.broadcast(item)
        }
        delegate.attach({ ...host, broadcast, ...(hasConnections && { peers: this.#connect(member, delegate) }) })
      },
    }
  }

  #connect(member: Member, delegate: Required<today.KvDelegate>): today.KvPeers {
    const { node, system, program } = member
    let isReceiving = false
    let isCrashing = false
    const peers = this.#connections.open(member, {
      peersChanged: delegate.peersChanged,
      onPeerMessage: (payload, from) => {
        isReceiving = true
        if (!ANTI_ENTROPY_KINDS.has(payload[0])) delegate.onPeerMessage(payload, from)
        isReceiving = false
      },
    })
    // 46ded5b is given only members that have connections. Later stores discover those themselves.
    const isOffered = (name: string): boolean => program !== '46ded5b' || this.#members.get(name)!.hasConnections
    return {
      ...peers,
      names: () => peers.names().filter(isOffered),
      send: (to, payload) => {
        if (isReceiving && payload[0] === PAIRS_KIND && this.#doomed.delete(node)) {
          isCrashing = true
          // Messaging writes the acknowledgement first.
          system.afterIo(() => node.crash())
        }
        if (isCrashing) return new Promise(() => {})
        if (!ANTI_ENTROPY_KINDS.has(payload[0])) this.#messageCount++
        return peers.send(to, payload)
      },
    }
  }

  /** Adds a member whose name sorts between those of the initial members. */
  #join(founders: readonly Member[], count: number): void {
    const random = this.#cluster.world.random('newcomer', count)
    const [neighbour, seed] = [0, 1].map(() => founders[Math.floor(random() * founders.length)]!.node)
    const node = this.#cluster.add({ ...this.#options('today'), name: `${neighbour!.name}-${count}` })
    this.#members.get(node.name)!.joinedAt = this.#cluster.world.now
    node.join([seed!])
  }

  /** The member crashes right after it has acknowledged a batch that it has to relay, or after fifty more writes. */
  #doom(node: SimNode): void {
    this.#doomed.add(node)
    this.#cluster.world.schedule(50 * this.#case.intervalMs, () => node.crash())
  }
}
