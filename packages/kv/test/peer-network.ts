import type { QueuedBroadcast } from '../src/delegate.ts'
import { KvStore } from '../src/kv-store.ts'
import type { KvStoreOptions } from '../src/options.ts'
import { VirtualSystem } from './virtual-system.ts'

/** A message on its way. */
export interface Passing {
  readonly from: string
  readonly to: string
  readonly payload: Uint8Array
}

/**
 * Stores with connections to each other in memory. Messages of one pair stay in order. What is sent on a link that is cut is lost, and so is
 * what nobody has confirmed then.
 */
export class PeerNetwork {
  readonly system = new VirtualSystem()
  readonly members = new Map<string, { readonly store: KvStore; readonly queue: QueuedBroadcast[] }>()
  /** Members without connections: they get gossip, if the test brings it. */
  readonly plain = new Set<string>()
  /** Members that acknowledge messages and ignore them, as a node without store traffic does. */
  readonly deaf = new Set<string>()
  hasNames = true
  readonly delayMs = new Map<string, number>()
  readonly #cut = new Set<string>()
  readonly #underWay = new Set<() => void>()
  /** Everything that has arrived. */
  readonly passed: Passing[] = []
  readonly asked: string[] = []
  /** Pairs that were sent as packets. They arrive only if the test brings them. */
  readonly packets: Passing[] = []
  readonly unreachable: string[] = []
  onPassing: (passing: Passing) => void = () => {}

  add(name: string, options: KvStoreOptions = {}): KvStore {
    const store = new KvStore({ system: this.system, writer: name, ...options })
    const queue: QueuedBroadcast[] = []
    const others = () => [...this.members.keys()].filter((other) => other !== name)
    this.members.set(name, { store, queue })
    store.delegate().attach({
      name: this.hasNames ? name : undefined,
      sendPacket: (to, payload) => this.packets.push({ from: name, to, payload }),
      broadcast: (item) => queue.push(item),
      memberCount: () => this.members.size,
      memberNames: others,
      exchangeWith: (member) => this.asked.push(`${name} ${member}`),
      ...(!this.plain.has(name) && {
        peers: {
          names: others,
          onUnreachable: (member) => this.unreachable.push(`${name} ${member}`),
          send: (to, payload) => this.#send({ from: name, to, payload }),
        },
      }),
    })
    this.changed()
    return store
  }

  remove(name: string): void {
    this.members.delete(name)
    this.changed()
  }

  /** Tells all who is there. */
  changed(): void {
    for (const { store } of this.members.values()) store.delegate().peersChanged()
  }

  cut(a: string, b: string): void {
    this.#cut.add(`${a} ${b}`).add(`${b} ${a}`)
    for (const lose of [...this.#underWay]) lose()
  }

  heal(): void {
    this.#cut.clear()
  }

  /** Bytes that have arrived, for each kind of message. */
  bytes(): number {
    return this.passed.reduce((sum, { payload }) => sum + payload.length, 0)
  }

  #send(passing: Passing): Promise<void> {
    const { from, to } = passing
    const link = `${from} ${to}`
    if (this.plain.has(to)) return Promise.reject({ code: 'NOT_SUPPORTED' })
    return new Promise((resolve, reject) => {
      const lose = () => {
        if (!this.#cut.has(link)) return
        this.#underWay.delete(lose)
        reject(new Error(`${link} is cut`))
      }
      this.#underWay.add(lose)
      this.system.arm(this.delayMs.get(link) ?? this.delayMs.get(to) ?? 1, () => {
        if (!this.#underWay.delete(lose)) return
        const target = this.members.get(to)
        if (this.#cut.has(link) || target === undefined) return reject(new Error(`${link} is cut`))
        this.passed.push(passing)
        this.onPassing(passing)
        // The bytes are only lent.
        const lent = passing.payload.slice()
        if (!this.deaf.has(to)) target.store.delegate().onPeerMessage(lent, from)
        lent.fill(0xff)
        resolve()
      })
    })
  }
}

/** So many stores, m0 and so on, that are connected. */
export function cluster(count: number, options: KvStoreOptions = {}) {
  const network = new PeerNetwork()
  const stores = Array.from({ length: count }, (_, index) => network.add(`m${index}`, options))
  return { network, stores, system: network.system }
}

/** The same once all greetings are over, with no traffic recorded yet. */
export async function settledCluster(count: number) {
  const made = cluster(count)
  await made.system.advance(600)
  made.network.passed.length = 0
  return made
}

/** The result of a promise so far. */
export function watched<T>(promise: Promise<T>) {
  const seen: { value?: T; error?: unknown } = {}
  promise.then(
    (value) => {
      seen.value = value
    },
    (error) => {
      seen.error = error
    },
  )
  return seen
}
