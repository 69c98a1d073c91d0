import { KvStore } from '../src/store/kv-store.ts'
import type { QueuedBroadcast } from '../src/types/delegate.ts'
import type { KvStoreOptions } from '../src/types/options.ts'
import { VirtualSystem } from './virtual-system.ts'

/** A message in flight. */
export interface Passing {
  readonly from: string
  readonly to: string
  readonly payload: Uint8Array
}

/**
 * Stores connected in memory. Messages between two members stay in order. Cutting a link drops its unacknowledged
 * messages, and those sent on it afterwards.
 */
export class PeerNetwork {
  readonly system = new VirtualSystem()
  readonly members = new Map<string, { readonly store: KvStore; readonly queue: QueuedBroadcast[] }>()
  /** Members without connections. They receive gossip only if the test delivers it. */
  readonly plain = new Set<string>()
  /** Members that acknowledge messages and ignore them, as a node without store traffic does. */
  readonly deaf = new Set<string>()
  hasNames = true
  readonly delayMs = new Map<string, number>()
  readonly #cut = new Set<string>()
  readonly #underWay = new Set<() => void>()
  /** All delivered messages. */
  readonly passed: Passing[] = []
  readonly asked: string[] = []
  /** Pairs that were sent as packets. They arrive only if the test delivers them. */
  readonly packets: Passing[] = []
  readonly unreachable: string[] = []
  /** Selects messages that fail instead of arriving. */
  drops: (passing: Passing) => boolean = () => false
  onPassing: (passing: Passing) => void = () => {}

  add(name: string, options: KvStoreOptions = {}): KvStore {
    return this.attach(name, new KvStore({ system: this.system, writer: name, ...options }))
  }

  /** Connects a store that runs on the network's system. */
  attach(name: string, store: KvStore): KvStore {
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

  /** Notifies every store of a membership change. */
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

  /** Returns the total bytes delivered. */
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
        if (this.#cut.has(link) || target === undefined || this.drops(passing))
          return reject(new Error(`${link} is cut`))
        this.passed.push(passing)
        this.onPassing(passing)
        // The receiver only borrows the bytes.
        const borrowed = passing.payload.slice()
        if (!this.deaf.has(to)) target.store.delegate().onPeerMessage(borrowed, from)
        borrowed.fill(0xff)
        resolve()
      })
    })
  }
}

/** Creates `count` connected stores, named m0, m1 and so on. */
export function cluster(count: number, options: KvStoreOptions = {}) {
  const network = new PeerNetwork()
  const stores = Array.from({ length: count }, (_, index) => network.add(`m${index}`, options))
  return { network, stores, system: network.system }
}

/** Like {@link cluster}, but waits for all greetings and then clears the recorded traffic. */
export async function settledCluster(count: number) {
  const made = cluster(count)
  await made.system.advance(600)
  made.network.passed.length = 0
  return made
}

/** Tracks a promise, so that its outcome can be inspected synchronously. */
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
