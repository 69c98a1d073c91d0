/** Clients that send numbered uploads to any replica on kept connections, and never retry. */
import { randomBytes } from 'node:crypto'
import { Agent } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import { begin, digest, type ForwardingCluster, type Replica, ROOMS } from './forwarding-cluster.ts'
import { soon } from './recipe-cluster.ts'

const CLIENTS = 8
/** Leaves CPU time for the start of a replica. */
const PAUSE_MS = 10

export interface Call {
  readonly id: number
  readonly room: string
  readonly entry: string
  /** The member that the response names. */
  member?: string
  failure?: string
}

export class Load {
  readonly #cluster: ForwardingCluster
  readonly #calls: Call[] = []
  readonly #running = new Set<Call>()
  readonly #agent = new Agent({ keepAlive: true })
  /** Sets this load's requests apart from those of another in the ledger. */
  readonly #prefix = `${randomBytes(4).toString('hex')}-`
  readonly #clients: Promise<void>[]
  #isStopped = false

  constructor(cluster: ForwardingCluster) {
    this.#cluster = cluster
    this.#clients = Array.from({ length: CLIENTS }, async () => {
      for (; !this.#isStopped; await sleep(PAUSE_MS)) await this.#call()
    })
  }

  get count(): number {
    return this.#calls.length
  }

  /** Waits until every room has had further requests. */
  progress(): Promise<void> {
    const goal = this.count + 3 * ROOMS.length
    return soon(() => expect(this.count).toBeGreaterThan(goal))
  }

  /** Sends a replica no more requests of its own, and waits for those that may still be connecting to it. */
  async deregister(replica: Replica): Promise<void> {
    this.#cluster.deregister(replica)
    await soon(() => expect([...this.#running].filter(({ entry }) => entry === replica.name)).toEqual([]))
  }

  async stop(): Promise<readonly Call[]> {
    this.#isStopped = true
    await Promise.all(this.#clients)
    this.#agent.destroy()
    return this.#calls
  }

  /** Each request has started at most once, on a member that owned its room then, and which any response names. */
  assertLedger(): void {
    const lines = Map.groupBy(this.#cluster.ledger(), ({ id }) => id)
    const faults = this.#calls.flatMap((call) => {
      const starts = lines.get(this.#prefix + call.id) ?? []
      const isRight = starts.length <= 1 && starts.every(({ isOwner }) => isOwner)
      return isRight && (call.failure || starts[0]?.member === call.member) ? [] : [{ call, starts }]
    })
    expect(faults).toEqual([])
  }

  async #call(): Promise<void> {
    const { replicas } = this.#cluster
    const id = this.count
    const entry = replicas[id % replicas.length]!
    const call: Call = { id, room: ROOMS[Math.floor(id / 3) % ROOMS.length]!, entry: entry.name }
    const body = randomBytes(id % 7 === 0 ? 200_000 : 100)
    const headers = { 'content-type': 'application/octet-stream', 'x-id': this.#prefix + id }
    const { sent, result } = begin(entry, call.room, { method: 'POST', headers, agent: this.#agent })
    this.#calls.push(call)
    this.#running.add(call)
    sent.end(body)
    try {
      const [status, member = '', hash] = (await result()).split(' ')
      if (status === '200' && hash === digest(body)) call.member = member
      else call.failure = status === '200' ? 'a wrong body' : `status ${status}`
    } catch (error) {
      call.failure = String(Object(error).code)
    }
    this.#running.delete(call)
  }
}
