/** One process of the simulated service, with a record of what it sent and observed. */

import { createNode, type HearsayNode, type NodeOptions, register } from '@hearsay/node'
import type { Host, World } from '@hearsay/simulator'
import { losesWrites } from '@hearsay/test-kit/simulation/leaving.ts'
import { warningLogger } from '@hearsay/test-kit/simulation/loggers.ts'
import { decodePacket } from '@hearsay/wire'
import { Workload } from '../harness/workload.ts'
import { randomFrom } from '../statistics/random.ts'
import type { Proxies } from './proxy.ts'

const TICK_MS = 400
const VALUE_BYTES = 1000
const bytes = register<Uint8Array>()

export type Channel = 'topic' | 'broadcast'

/** A message whose call has resolved. */
export interface Sent {
  readonly id: string
  readonly channel: Channel
  readonly atMs: number
}

export class Replica extends Workload {
  readonly name: string
  readonly address: string
  readonly sent: Sent[] = []
  readonly received = new Set<string>()
  readonly gaps: { readonly channel: Channel; readonly from: string; readonly atMs: number }[] = []
  readonly suspicions: { readonly name: string; readonly atMs: number }[] = []
  readonly deaths: { readonly name: string; readonly atMs: number }[] = []
  /** The deaths that other members told this one, whether or not it believed them. */
  readonly toldDeaths: { readonly name: string; readonly senderAddress: string; readonly atMs: number }[] = []
  /** The codes of the logged warnings, and of a rejected leave. */
  readonly warnings = new Set<string>()
  /** The number of members that the node knew when `createNode` resolved. */
  firstMemberCount = 0
  /** Such a replica does not broadcast, because that would reveal the outage to it. */
  subscribesLate = false
  /** When `start` resolved. */
  startedAtMs = Number.POSITIVE_INFINITY
  subscribedAtMs = Number.POSITIVE_INFINITY
  /** When it began to leave, or crashed. */
  stoppingAtMs = Number.POSITIVE_INFINITY
  stoppedAtMs = Number.POSITIVE_INFINITY
  state: 'starting' | 'running' | 'leaving' | 'left' | 'crashed' = 'starting'
  node!: HearsayNode
  readonly #world: World
  readonly #trace: (text: string) => void
  #lastId = 0

  constructor(world: World, host: Host, name: string, trace: (text: string) => void) {
    super(host.spawn())
    this.name = name
    this.address = host.address
    this.#world = world
    this.#trace = (text) => trace(`${name} ${text}`)
  }

  async start(proxies: Proxies, options: Pick<NodeOptions, 'join' | 'requireJoin'>): Promise<void> {
    const logger = warningLogger((message, { code = message } = {}) => {
      this.warnings.add(String(code))
      this.#trace(`logs ${code}: ${message}`)
    })
    const node = await createNode({
      ...options,
      name: this.name,
      system: this.process.options.system,
      transport: proxies.transport(this.address, this.process, (packet, from) => this.#inspect(packet, from)),
      logger,
    })
    this.node = node
    this.firstMemberCount = node.members().length
    node.on('member', ({ type, member: { name } }) => {
      if (type === 'suspect') this.suspicions.push({ name, atMs: this.#world.now })
      if (type === 'fail') this.deaths.push({ name, atMs: this.#world.now })
      this.#trace(`sees ${type} of ${name}`)
    })
    node.on('message', ({ data }) => this.received.add(data as string))
    node.handle<string>('news', (id) => void this.received.add(id))
    node.on('gap', ({ member }) => this.#gap('broadcast', member))
    if (!this.subscribesLate) await this.subscribe()
    this.state = 'running'
    this.startedAtMs = this.#world.now
  }

  async subscribe(): Promise<void> {
    const onGap = ({ member }: { readonly member: string }): void => this.#gap('topic', member)
    await this.node.topic<string>('news').subscribe((id) => this.received.add(id), { onGap })
    this.subscribedAtMs = this.#world.now
  }

  protected nextTickMs(): number {
    return TICK_MS * (0.5 + this.random())
  }

  protected tick(): void {
    void this.send(this.random() < 0.5 ? 'topic' : 'broadcast')
  }

  /** Stores values that do not compress. */
  async fill(count: number): Promise<void> {
    const random = randomFrom(count)
    for (let index = 0; index < count; index++) {
      const value = Uint8Array.from({ length: VALUE_BYTES }, () => random() * 256)
      await this.node.kv.update(`value/${index}`, bytes, (state) => state.set(value))
    }
  }

  countValues(count: number): number {
    return Array.from({ length: count }, (_, index) => this.node.kv.get(`value/${index}`, bytes)).filter(Boolean).length
  }

  /** Awaits a last message on each channel, as a job does, unless `isQuiet`. Then leaves. */
  async leave(timeoutMs: number | undefined, isQuiet: boolean = false): Promise<void> {
    this.rest()
    this.state = 'leaving'
    this.stoppingAtMs = this.#world.now
    if (!isQuiet) for (const channel of ['topic', 'broadcast'] as const) await this.send(channel)
    this.#trace('begins to leave')
    if (await losesWrites(this.node.leave({ timeoutMs }))) this.warnings.add('WRITES_UNCONFIRMED')
    this.#end('left')
  }

  async publishAndCrash(): Promise<void> {
    await this.send('topic')
    this.crash()
  }

  crash(): void {
    this.stoppingAtMs = this.#world.now
    this.#end('crashed')
  }

  #end(state: 'left' | 'crashed'): void {
    this.state = state
    this.stoppedAtMs = this.#world.now
    this.#trace(`has ${state}`)
    this.process.crash()
  }

  /** With `to`, sends a retained notification, whose gaps are those of broadcasts. */
  async send(channel: Channel, to?: string): Promise<void> {
    if (this.subscribesLate && channel === 'broadcast') return
    const id = `${this.name}/${++this.#lastId}`
    const atMs = this.#world.now
    try {
      if (to !== undefined) await this.node.notify(to, 'news', id, { retain: true })
      else
        await (channel === 'topic'
          ? this.node.topic<string>('news').publish(id)
          : this.node.broadcast(id, { to: 'all' }))
      this.sent.push({ id, channel, atMs })
    } catch (error) {
      this.#trace(`fails to send ${id}: ${error}`)
    }
  }

  #inspect(packet: Uint8Array, senderAddress: string): void {
    for (const message of decodePacket(packet).messages)
      if (message.type === 'dead' && message.from !== message.node && message.node !== this.name)
        this.toldDeaths.push({ name: message.node, senderAddress, atMs: this.#world.now })
  }

  #gap(channel: Channel, from: string): void {
    this.gaps.push({ channel, from, atMs: this.#world.now })
    this.#trace(`gets a gap in ${channel} from ${from}`)
  }
}
