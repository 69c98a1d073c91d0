/**
 * The application that every process runs: it takes part in a ring, publishes state, writes keys and sends messages.
 */

import { createNode, type HearsayNode, type NodeOptions, type Ring, register } from '@hearsay/node'
import type { Host, HostProcess } from '@hearsay/simulator'
import { codeLogger } from '@hearsay/test-kit/simulation/loggers.ts'
import { Workload } from '../harness/workload.ts'
import type { Writer } from '../harness/write-ledger.ts'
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

/** What the deployment decides about a process. */
/** A job has seeds, and is not one of them. */
export type Role = 'seed' | 'job'

interface Placement extends Pick<Writer, 'host'> {
  readonly role: Role
  readonly id: number
  readonly options: NodeOptions
}

export class Service extends Workload implements Writer {
  /** Process identifier, unique within a run. */
  readonly id: number
  readonly label: string
  readonly host: Host
  readonly dataDir: string | undefined
  readonly warnings: readonly string[]
  readonly node: HearsayNode
  readonly ring: Ring
  readonly publishedKeys: readonly string[]
  readonly #ledger: Ledger
  #ticks = 0
  #sentCount = 0

  /** A job takes no part in the ring, and generates no traffic. */
  static async start(placement: Placement, ledger: Ledger): Promise<Service> {
    const { id, host, role, options } = placement
    const process = host.spawn()
    const warnings: string[] = []
    const node = await createNode({ ...options, ...process.options, logger: codeLogger(warnings) })
    const service = new Service(placement, process, node, warnings, ledger)
    ledger.writes.started(service)
    if (role === 'job') return service
    await service.ring.join({ tokens: 32 })
    for (const key of service.publishedKeys) await node.publish(key, id)
    service.work()
    return service
  }

  private constructor(
    { id, host, options }: Placement,
    process: HostProcess,
    node: HearsayNode,
    warnings: readonly string[],
    ledger: Ledger,
  ) {
    super(process)
    this.id = id
    this.label = `process ${id}`
    this.host = host
    this.dataDir = options.dataDir
    this.warnings = warnings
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
    await this.#ledger.writes.set(this, key)
    this.#ledger.count('store writes')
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
