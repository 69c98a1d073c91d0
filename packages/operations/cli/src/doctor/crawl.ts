/**
 * Queries the seeds, and then every member that a response lists. Requests carry no member name or state, so they
 * change nothing.
 */
import {
  DEFAULT_TIMEOUT_MS,
  hostOf,
  isListedAsRunning,
  type MemberFacts,
  type MemberView,
  type Silence,
  stableName,
} from '@hearsay/admin/internal'
import { type FetchOptions, fetchStateAt, seedAddresses } from '@hearsay/discovery/internal'
import { asUnixMs } from '@hearsay/kv'
import { type InstanceDesc, PartitionRingDesc, partitionRingDesc, RingDesc, ringDesc } from '@hearsay/ring'
import { decodeMoveReport } from '@hearsay/ring/internal'
import { Keyring, type PushPull } from '@hearsay/wire'
import type { Connection } from '../connection.ts'
import { ringSettings } from '../ring-settings.ts'
import { wallNow } from '../system.ts'
import { entriesOf, membersIn, partitionRingsIn, ringsIn } from './member-state.ts'

/** Maximum number of addresses that one run of `doctor` queries. @limit */
const MAX_ASKED_ADDRESSES = 5000
/** Maximum number of requests in flight. Each one holds a member's full state in memory. */
const MAX_CONCURRENT_REQUESTS = 32
/**
 * The maximum date, passed to merges as the current time so that entries with future timestamps are kept, as in dskit.
 */
const END_OF_TIME = asUnixMs(8.64e15)

/** The combined responses of all members. */
export interface Crawl {
  readonly views: readonly MemberView[]
  readonly silences: readonly Silence[]
  readonly unaskedCount: number
  /** The rings by key, each merged from the copies of all members. */
  readonly rings: ReadonlyMap<string, RingDesc>
  readonly partitionRings: ReadonlyMap<string, PartitionRingDesc>
  readonly unreadableRings: ReadonlyMap<string, string>
  /** The connection options, including the transport that was detected. */
  readonly options: FetchOptions
}

/** A signal that never aborts. Commands end with the process, and each request has its own timeout. */
const never = new AbortController().signal

export async function crawl(connection: Connection): Promise<Crawl> {
  const crawler = new Crawler(connection)
  await crawler.run()
  return crawler
}

/** Calls `work` for all items, with a bounded number in flight. */
export async function forEachConcurrently<Item>(
  items: readonly Item[],
  work: (item: Item) => Promise<void>,
): Promise<void> {
  const waiting = items.values()
  const worker = async (): Promise<void> => {
    for (const item of waiting) await work(item)
  }
  await Promise.all(Array.from({ length: MAX_CONCURRENT_REQUESTS }, worker))
}

/** Why an address is queried: it is a seed, a listed member, or the host of an instance that has no member. */
type Lead = 'seed' | 'member' | 'instance'

class Crawler implements Crawl {
  views: MemberView[] = []
  readonly silences: Silence[] = []
  unaskedCount = 0
  readonly rings = new Map<string, RingDesc>()
  readonly partitionRings = new Map<string, PartitionRingDesc>()
  readonly unreadableRings = new Map<string, string>()
  options: FetchOptions
  readonly #connection: Connection
  readonly #queried = new Set<string>()
  /**
   * The members that are listed at each address, except those that have left. Names lack their random suffix, which a
   * restart changes.
   */
  readonly #listed = new Map<string, Set<string>>()

  constructor(connection: Connection) {
    const { encryptionKeys: _, ...options } = connection.options
    this.#connection = connection
    this.options = {
      ...options,
      encryption: { keyring: new Keyring(connection.config.keys.all), verifyIncoming: true, verifyOutgoing: true },
    }
  }

  async run(): Promise<void> {
    const seeds = await Promise.all(this.#connection.seeds.map((seed) => seedAddresses(seed, never)))
    for (const { text, reason } of seeds)
      if (reason !== undefined)
        this.silences.push({ address: text, reason: `has no address (${reason})`, isSeed: true, isRefusal: false })
    await this.#queryAll(
      seeds.flatMap(({ addresses }) => addresses),
      'seed',
    )
    for (let count = 0; count < this.#queried.size;) {
      count = this.#queried.size
      await this.#queryAll([...this.#listed.keys()], 'member')
      if (count === this.#queried.size) await this.#queryAll(this.#hostsWithoutMember(), 'instance')
    }
    // Drop views from seeds that advertise another address. Each was queried again at its advertised address.
    if (this.views.some(({ isIdentified }) => isIdentified))
      this.views = this.views.filter(({ isIdentified }) => isIdentified)
    this.views.sort((left, right) => (left.name < right.name ? -1 : 1))
    this.silences.sort((left, right) => (left.address < right.address ? -1 : 1))
  }

  #queryAll(addresses: readonly string[], lead: Lead): Promise<void> {
    const fresh = [...new Set(addresses)].filter((address) => !this.#queried.has(address))
    const chosen = fresh.slice(0, MAX_ASKED_ADDRESSES - this.#queried.size)
    if (lead === 'member') this.unaskedCount = fresh.length - chosen.length
    for (const address of chosen) this.#queried.add(address)
    return forEachConcurrently(chosen, (address) => this.#query(address, lead))
  }

  async #query(address: string, lead: Lead): Promise<void> {
    const first = await fetchStateAt(address, this.options, never)
    const mayLackLabel = !first.ok && first.isRefusal === true && Boolean(this.options.label)
    const second = mayLackLabel ? await fetchStateAt(address, { ...this.options, label: '' }, never) : first
    const answer = second.ok ? second : first
    const fail = (reason: string, isRefusal: boolean): void => {
      if (lead !== 'instance') this.silences.push({ address, reason, isSeed: lead === 'seed', isRefusal })
    }
    if (!answer.ok) return fail(answer.reason, answer.isRefusal ?? false)
    const members = membersIn(answer.state)
    if (lead !== 'seed' && !this.#belongs(address, members, answer.state, lead))
      return fail('belongs to a member of another cluster', true)
    if (this.options.transport === undefined && answer.transport !== 'other')
      this.options = { ...this.options, transport: answer.transport }
    this.#add(address, members, answer.state, !first.ok)
  }

  /**
   * Whether a response comes from this cluster. Another cluster may have reused a dead member's address, and must be
   * excluded.
   */
  #belongs(address: string, members: readonly MemberFacts[], state: PushPull, lead: Lead): boolean {
    if (
      members.some(
        (member) => isListedAsRunning(member) && this.#listed.get(member.address)?.has(stableName(member.name)),
      )
    )
      return true
    if (lead === 'member') return false
    // After a long partition, the other side no longer lists our members. Recognize it by a ring instance that is stale
    // in our copy.
    return [...(ringsIn(state, this.rings) ?? [])].some(([key, ring]) =>
      this.#staleInstances(key).some(({ id, addr, registeredTimestamp }) => {
        const theirs = typeof ring === 'string' ? undefined : ring.get(id)
        return (
          hostOf(addr) === hostOf(address) &&
          theirs?.addr === addr &&
          theirs.registeredTimestamp === registeredTimestamp
        )
      }),
    )
  }

  #add(address: string, members: readonly MemberFacts[], state: PushPull, lacksLabel: boolean): void {
    const here = members.filter((member) => member.address === address && member.status === 'alive')
    for (const { name, address: listed, status } of members)
      if (status !== 'left') this.#listed.getOrInsertComputed(listed, () => new Set()).add(stableName(name))
    const name = here[0]?.name ?? address
    const rings = ringsIn(state, this.rings)
    const entries = [...(rings ?? [])].flatMap(([key, ring]) => {
      if (typeof ring === 'string') {
        this.unreadableRings.set(key, `${name}: ${ring}`)
        return []
      }
      this.rings.set(key, ringDesc.merge(this.rings.get(key) ?? RingDesc.empty, ring, END_OF_TIME).state)
      return [[key, entriesOf(ring)] as const]
    })
    for (const [key, ring] of partitionRingsIn(state)) {
      const known = this.partitionRings.get(key) ?? PartitionRingDesc.empty
      if (typeof ring === 'string') this.unreadableRings.set(key, `${name}: ${ring}`)
      else this.partitionRings.set(key, partitionRingDesc.merge(known, ring, END_OF_TIME).state)
    }
    this.views.push({
      name,
      address,
      isIdentified: here.length > 0,
      lacksLabel,
      members,
      brokenLinks: state.brokenLinks,
      moves: decodeMoveReport(state.moves ?? ''),
      rings: rings && new Map(entries),
    })
  }

  /**
   * Returns addresses at which the other side of a partition may respond. Members reap each other within a minute or
   * two of a partition, after which only stale instances point to the other side. If all members gossip on the same
   * port, the hosts of those instances are queried on that port.
   */
  #hostsWithoutMember(): readonly string[] {
    const [port, otherPort] = new Set([...this.#listed.keys()].map((address) => address.slice(hostOf(address).length)))
    if (port === undefined || otherPort !== undefined) return []
    const hosts = [...this.rings.keys()].flatMap((key) => this.#staleInstances(key)).map(({ addr }) => hostOf(addr))
    return hosts.filter((host) => /^([\d.]{7,15}|\[[\da-f:.]{2,45}\])$/i.test(host)).map((host) => host + port)
  }

  #staleInstances(key: string): readonly StaleInstance[] {
    const { config, overrides } = this.#connection
    const oldestMs = wallNow() - (ringSettings(config, key, overrides).heartbeatTimeoutMs ?? DEFAULT_TIMEOUT_MS)
    const stale: StaleInstance[] = []
    this.rings.get(key)?.forEach((id, { addr, timestamp, registeredTimestamp, isTombstone }) => {
      if (!isTombstone && Number(timestamp) * 1000 < oldestMs) stale.push({ id, addr, registeredTimestamp })
    })
    return stale
  }
}

type StaleInstance = Pick<InstanceDesc, 'id' | 'addr' | 'registeredTimestamp'>
