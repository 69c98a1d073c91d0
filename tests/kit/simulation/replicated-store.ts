/** A replicated store with `handover` on whole nodes, and a ledger of its acknowledged writes. */
import { defineRequest, defineRing, type Handover, type NodeOptions, type RingSettings } from '@hearsay/node'
import { Cluster, type Member, upTo } from './cluster.ts'

export interface Item {
  readonly key: string
  readonly version: number
}

export const put = defineRequest<Item>('put')
export const get = defineRequest<string, number>('get')
const putAll = defineRequest<Item[]>('put-all')
const list = defineRequest<void, Item[]>('list')

export interface StoreOptions {
  readonly keepOnLeave?: boolean
  /** Default: true with `keepOnLeave`, so that any instance can start the ring. `null` leaves the option out. */
  readonly mayFound?: boolean | null
  readonly signal?: AbortSignal
  readonly zone?: string
  readonly data?: Map<string, Item>
  readonly hooks?: Partial<Handover<Item>> | null
  readonly node?: NodeOptions
}

export type Store = Awaited<ReturnType<ReplicatedStore['open']>>

export class ReplicatedStore extends Cluster {
  readonly definition: ReturnType<typeof defineRing>
  /** The latest acknowledged version of each key. */
  readonly ledger = new Map<string, number>()
  gateway!: Member
  #version = 0

  private constructor(settings: RingSettings, seed: number) {
    super(seed)
    this.definition = defineRing('store', settings)
  }

  static async create(settings: RingSettings = { replicationFactor: 3 }, seed = 1): Promise<ReplicatedStore> {
    const cluster = new ReplicatedStore(settings, seed)
    cluster.gateway = await cluster.start('gateway')
    return cluster
  }

  get ring() {
    return this.gateway.node.ring(this.definition)
  }

  /** Starts a member that serves the requests. The caller must advance time meanwhile. */
  async open(
    name: string,
    {
      zone,
      data = new Map(),
      keepOnLeave = false,
      mayFound = keepOnLeave || null,
      hooks,
      signal,
      node,
    }: StoreOptions = {},
  ) {
    const member = await this.spawn(name, this.gateway, { ...(keepOnLeave && { dataDir: '/data' }), ...node })
    const merge = (item: Item) => void (item.version > (data.get(item.key)?.version ?? 0) && data.set(item.key, item))
    const stopPuts = member.node.rpc(put).handle(merge)
    member.node.rpc(putAll).handle((items) => items.forEach(merge))
    member.node.rpc(get).handle((key) => data.get(key)?.version ?? 0)
    member.node.rpc(list).handle(() => [...data.values()])
    const handover: Handover<Item> = {
      read: (ranges) => [...data.values()].filter(({ key }) => ranges.includes(key)),
      write: (items) => items.forEach(merge),
      drop(ranges) {
        for (const key of data.keys()) if (ranges.includes(key)) data.delete(key)
      },
      ...hooks,
    }
    const ring = member.node.ring(this.definition, { zone })
    const join = () =>
      ring.join({
        tokens: 16,
        keepOnLeave,
        signal,
        ...(hooks !== null && { handover, mayFound: mayFound ?? undefined }),
      })
    return { ...member, name, data, ring, join, stopPuts }
  }

  async join(name: string, options?: StoreOptions): Promise<Store> {
    const store = await this.open(name, options)
    await store.join()
    return store
  }

  /** Starts instances at once. */
  add(names: readonly string[], options?: (name: string) => StoreOptions): Promise<Store[]> {
    return this.finish(Promise.all(names.map((name) => this.join(name, options?.(name)))), 120_000)
  }

  async write(key: string): Promise<void> {
    const version = ++this.#version
    await this.ring.rpc(put).quorum(key, { key, version })
    this.ledger.set(key, Math.max(version, this.ledger.get(key) ?? 0))
  }

  async fill(count = 200): Promise<void> {
    const items = upTo(count).map((index) => ({ key: `key-${index * 7919}`, version: ++this.#version }))
    await this.finish(this.ring.rpc(putAll).batch(items, { key: ({ key }) => key }))
    for (const { key, version } of items) this.ledger.set(key, version)
    await this.wait(50)
  }

  /** Resolves with whether a quorum read has the latest write that was acknowledged before it. */
  async isFresh(key: string): Promise<boolean> {
    const version = this.ledger.get(key) ?? 0
    return Math.max(...(await this.ring.rpc(get).quorum(key, key, { op: 'read' }))) >= version
  }

  /** Returns the keys whose write a quorum read or a read of all instances misses. */
  async staleKeys(): Promise<string[]> {
    const keys = [...this.ledger.keys()]
    const areFresh = await this.finish(Promise.all(keys.map((key) => this.isFresh(key))))
    const all = (await this.finish(this.ring.rpc(list).all())).flat()
    const isListed = (key: string): boolean =>
      all.some((item) => item.key === key && item.version >= this.ledger.get(key)!)
    return keys.filter((key, at) => !areFresh[at] || !isListed(key))
  }

  /** Returns the keys that are not on exactly their replicas. */
  misplacedKeys(stores: readonly Store[]): string[] {
    return [...this.ledger.keys()].filter((key) => {
      const replicas = this.ring
        .view()
        .preferred(key)
        .map(({ id }) => id)
      return stores.some(({ name, data }) => replicas.includes(name) !== data.has(key))
    })
  }

  /** Writes and reads while a step runs. Returns the stale reads and the errors. */
  async duringCalls(step: () => Promise<unknown>, pauseMs = 5): Promise<string[]> {
    const keys = [...this.ledger.keys()]
    const problems: string[] = []
    let isDone = false
    const call = async (offset: number): Promise<void> => {
      for (let at = offset; !isDone; at += 3) {
        const key = keys[at % keys.length]!
        await this.write(key).catch((error) => problems.push(String(error)))
        if (!(await this.isFresh(key).catch((error) => problems.push(String(error))))) problems.push(`stale ${key}`)
        await new Promise<void>((resolve) => this.world.schedule(pauseMs, resolve))
      }
    }
    await this.finish(Promise.all([step().finally(() => (isDone = true)), ...upTo(3).map(call)]), 120_000)
    await this.wait(1000)
    return problems
  }

  async kill(...stores: readonly Store[]): Promise<void> {
    for (const { process } of stores) process.crash()
    await this.until(() => stores.every(({ name }) => this.gateway.node.member(name)?.status === 'dead'), 30_000)
    await this.wait(2000)
  }
}
