/**
 * The application that every process runs: it takes part in a ring, publishes state, writes keys and sends messages.
 */

import { createNode, type HearsayNode, type NodeOptions, type Ring, register } from '@hearsay/node'
import type { HostProcess } from '@hearsay/simulator'
import { warningLogger } from '../../../../kit/simulation/loggers.ts'
import { Workload } from '../harness/workload.ts'
import type { Ledger, Letter } from './ledger.ts'

/**
 * Keys of published state. All processes publish the first, and every other process the second, so a restart must
 * withdraw it.
 */
export const PUBLISHED_KEYS = ['worker', 'canary'] as const
export const ITEM_PREFIX = 'item/'
export const EXPIRING_PREFIX = 'expiring/'

const TICK_MS = 500
const TICKS_PER_WRITE = 8
const MESSAGES_PER_TICK = 2
const text = register<string>()
const silent = warningLogger(() => {})

export class Service extends Workload {
  /** Process identifier, unique within a run. */
  readonly id: number
  readonly node: HearsayNode
  readonly ring: Ring
  readonly publishedKeys: readonly string[]
  readonly #ledger: Ledger
  #ticks = 0
  #sentCount = 0

  static async start(id: number, process: HostProcess, options: NodeOptions, ledger: Ledger): Promise<Service> {
    const node = await createNode({ ...options, ...process.options, logger: silent })
    const service = new Service(id, process, node, ledger)
    await service.ring.join({ tokens: 32 })
    for (const key of service.publishedKeys) await node.publish(key, id)
    service.work()
    return service
  }

  private constructor(id: number, process: HostProcess, node: HearsayNode, ledger: Ledger) {
    super(process)
    this.id = id
    this.node = node
    this.ring = node.ring('workers')
    this.publishedKeys = PUBLISHED_KEYS.slice(0, 1 + (id % 2))
    this.#ledger = ledger
    node.handle('echo', (body) => body)
    node.on('message', ({ data }) => ledger.received(data as Letter, id, node.name))
    node.on('member', ({ type, member }) => ledger.trace(`${node.name} ${type} ${member.name}`))
    node.kv.on('change', ({ key }) => ledger.trace(`${node.name} ${key}`, true))
  }

  read(key: string): string | undefined {
    return this.node.kv.get(key, text)?.value
  }

  async writeExpiring(key: string, ttlMs: number): Promise<void> {
    await this.node.kv.update(`${EXPIRING_PREFIX}${key}`, text, (state) => state.set(key, { ttlMs }))
  }

  protected nextTickMs(): number {
    return TICK_MS
  }

  protected tick(): void {
    for (let count = 0; count < MESSAGES_PER_TICK; count++) this.#send()
    if (++this.#ticks % TICKS_PER_WRITE === 0) void this.#write(`${ITEM_PREFIX}${this.id}/${this.#ticks}`)
  }

  async #write(key: string): Promise<void> {
    await this.node.kv.update(key, text, (state) => state.set(key))
    this.#ledger.wrote(this.id, key)
  }

  /** Sends a message, ignoring failures. The invariants cover only successful sends and delivered messages. */
  #send(): void {
    const peers = this.node.members().filter(({ isSelf, status }) => !isSelf && status === 'alive')
    const peer = peers[Math.floor(this.random() * peers.length)]
    if (peer === undefined) return
    const letter: Letter = { from: this.id, number: ++this.#sentCount }
    const sending =
      this.random() < 0.1
        ? this.node.broadcast(letter, { to: 'all' }).then(({ reached }) => reached)
        : this.node.send(peer.name, letter).then(() => [peer.name])
    sending.then(
      (names) => {
        for (const name of names) this.#ledger.acknowledged(letter, name)
      },
      () => this.#ledger.trace(`message ${letter.number} of process ${letter.from} failed`),
    )
  }
}
