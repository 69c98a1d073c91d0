/**
 * The application that every process runs. It uses topics, broadcasts, requests, presence and the store, and records
 * its observations.
 */

import { createNode, type HearsayNode, type PresenceHandle, register } from '@hearsay/node'
import type { Host } from '@hearsay/simulator'
import { losesWrites } from '@hearsay/test-kit/simulation/leaving.ts'
import { warningLogger } from '@hearsay/test-kit/simulation/loggers.ts'
import { Workload } from '../harness/workload.ts'
import { type Channel, type History, type Listener, type Member, topics } from './history.ts'

export const REQUEST_TIMEOUT_MS = 8000
export const HANG_MS = 35_000

const TICK_MS = 500
const MAX_LISTENER_MS = 200
/** Messages per burst. Their total size is well above the 1 MiB at which a subscriber applies backpressure. */
const BURST_MESSAGES = 24
const BURST_PADDING = new Uint8Array(64 * 1024)
const FLOOD_AFTER_MS = 32_000
/** With {@link FLOOD_BYTES}, more than the 64 MiB of a listener's queue. The length identifies a message. */
const FLOOD_MESSAGES = 10
const FLOOD_BYTES = 8 * 1024 * 1024
const THROWN = [new Error('a listener failed'), 'a string', undefined, null, Object.create(null), Symbol('thrown')]
const version = register<number>()

type Body = { readonly call: number; readonly isReply?: boolean; readonly padding?: Uint8Array }

interface Role {
  readonly isJob: boolean
  readonly publishes: boolean
}

function ignoreOverflow(error: { readonly code?: string }): void {
  if (error.code !== 'MEMBER_SLOW') throw error
}

export class Application extends Workload {
  readonly member: Member
  readonly #history: History
  readonly #publishes: boolean
  #node: HearsayNode | undefined
  #subscriptions = new AbortController()
  #entry: PresenceHandle | undefined

  constructor(history: History, host: Host, name: string, { isJob, publishes }: Role) {
    super(host.spawn())
    const label = `${name}#${history.members.length}`
    const times = { readyMs: Infinity, stopMs: Infinity, versionsMs: [] }
    this.member = { label, name, address: host.address, isJob, hasCrashed: false, ...times }
    this.#history = history
    this.#publishes = publishes
    history.members.push(this.member)
  }

  get node(): HearsayNode {
    if (this.#node === undefined) throw new Error(`${this.member.label} has not started`)
    return this.#node
  }

  get liveNames(): string[] {
    const members = this.#node?.members() ?? []
    return members.filter(({ status }) => status === 'alive' || status === 'suspect').map(({ name }) => name)
  }

  /** Starts the node as the manual recommends, then generates traffic until it stops. */
  async serve(seeds: () => string[]): Promise<void> {
    const node = await this.#create(seeds)
    const broadcasts = this.#listener('broadcast')
    node.on('message', ({ data }) => this.#received(broadcasts, data as Body))
    node.on('gap', ({ member }) => this.#gap(broadcasts, member))
    node.handle('echo', (call: number) => {
      this.#history.handled.push(call)
      return call
    })
    await this.#joined()
    broadcasts.sinceMs = this.#history.now
    await this.#subscribe()
    this.member.readyMs = this.#history.now
    this.#trace('is ready')
    this.work()
  }

  /** Sends its first messages and leaves, without awaiting anything else. */
  async runJob(seeds: () => string[]): Promise<void> {
    await this.#create(seeds)
    await this.#joined()
    if (this.#publishes) await Promise.all([this.#send('plain'), this.random() < 0.5 && this.#send('broadcast')])
    else await this.#send('broadcast')
    await this.leave()
  }

  async leave(timeoutMs?: number): Promise<void> {
    this.#stop('begins to leave')
    await this.#history.call({ kind: 'leave', caller: this.member, text: 'leave' }, () =>
      losesWrites(this.node.leave(timeoutMs === undefined ? {} : { timeoutMs })),
    )
    this.#trace('has left')
    this.process.crash()
  }

  crash(): void {
    this.#stop('crashes')
    this.member.hasCrashed = true
    this.process.crash()
  }

  protected nextTickMs(): number {
    return TICK_MS * (0.5 + this.random())
  }

  protected tick(): void {
    void this.#send(this.#publishes ? this.pick(topics) : 'broadcast')
    this.pick([() => this.#send('broadcast'), () => this.#request(), () => this.#write()])()
    this.#read()
  }

  /** Replaces all subscriptions. In between, a client subscribes without awaiting it and disconnects at once. */
  async resubscribe(): Promise<void> {
    this.#subscriptions.abort()
    for (const listener of this.#history.listeners)
      if (listener.member === this.member && listener.channel !== 'broadcast')
        listener.untilMs = Math.min(listener.untilMs, this.#history.now)
    const client = new AbortController()
    void this.node.topic('client').subscribe(() => {}, { signal: client.signal })
    client.abort()
    await this.sleep(this.random() * 1000)
    this.#subscriptions = new AbortController()
    await this.#subscribe()
  }

  burst(): void {
    for (let count = 0; count < BURST_MESSAGES; count++) void this.#send('re-entrant', { padding: BURST_PADDING })
  }

  /**
   * Hangs a listener for {@link HANG_MS} on the only message of its topic. Once it has been reported, `publisher`
   * overflows its queue.
   */
  async hang(publisher: Application): Promise<void> {
    const topic = this.node.topic<Uint8Array>('quiet')
    const hanging = this.sleep(HANG_MS)
    const arrived = new Set<number>()
    const listener = ({ length }: Uint8Array): Promise<void> => {
      arrived.add(length)
      return hanging
    }
    const subscription = await topic.subscribe(listener, { onGap: () => {} })
    await topic.publish(new Uint8Array(0))
    await this.sleep(FLOOD_AFTER_MS)
    const resolved: number[] = []
    for (let count = 0; count < FLOOD_MESSAGES; count++) {
      const body = new Uint8Array(FLOOD_BYTES + count)
      await publisher.node
        .topic('quiet')
        .publish(body)
        .then(() => resolved.push(body.length), ignoreOverflow)
    }
    await hanging
    await this.sleep(TICK_MS)
    const lostCount = resolved.filter((length) => !arrived.has(length)).length
    this.#history.floods.push({ member: this.member, atMs: this.#history.now, lostCount })
    subscription.unsubscribe()
  }

  /** Sleeps on the process's own timers, so a pause delays the promise and a crash leaves it pending. */
  sleep(durationMs: number): Promise<void> {
    return new Promise((resolve) => this.process.options.system.arm(durationMs, resolve))
  }

  async #create(seeds: () => string[]): Promise<HearsayNode> {
    const logger = warningLogger((message, { code, member } = {}) =>
      this.#trace(`logs ${code ?? message} ${member ?? ''}`, code === 'HEARSAY_LISTENER_FAILED'),
    )
    this.#trace(`starts at ${this.member.address}`)
    const node = await createNode({ ...this.process.options, name: this.member.name, join: [seeds], logger })
    node.on('member', ({ type, member }) => this.#trace(`sees ${type} of ${member.name}`))
    node.on('rejoin', () => this.#trace('learns that it was declared dead'))
    this.#node = node
    return node
  }

  async #joined(): Promise<void> {
    while (this.liveNames.length < 2) await this.sleep(TICK_MS)
  }

  async #subscribe(): Promise<void> {
    const { signal } = this.#subscriptions
    // Some topics have no subscriber on some members.
    const chosen = topics.filter((topic) => topic === 'plain' || this.random() < 0.7)
    const subscribing = chosen.map((topic) => {
      const listener = this.#listener(topic)
      return this.#history.call({ kind: 'subscribe', caller: this.member, text: `subscribe to ${topic}` }, async () => {
        const onGap = ({ member }: { readonly member: string }): unknown => {
          this.#gap(listener, member)
          return topic === 'throwing' ? this.#fail() : undefined
        }
        await this.node.topic(topic).subscribe((body) => this.#listen(listener, body as Body), { signal, onGap })
        listener.sinceMs = this.#history.now
      })
    })
    await Promise.all(subscribing)
  }

  #listen(listener: Listener, body: Body): unknown {
    const { channel } = listener
    this.#received(listener, body)
    if (channel === 'throwing') return this.#fail()
    if (channel === 'slow') return this.sleep(this.random() * MAX_LISTENER_MS)
    return channel === 're-entrant' && !body.isReply ? this.#send(channel, { isReply: true }) : undefined
  }

  #fail(): Promise<never> {
    const thrown = this.pick(THROWN)
    if (this.random() < 0.5) throw thrown
    return Promise.reject(thrown)
  }

  #send(channel: Channel, extra: Omit<Body, 'call'> = {}): Promise<void> {
    const { node, member: caller } = this
    return channel === 'broadcast'
      ? this.#history.call({ kind: 'broadcast', caller, channel, text: 'broadcast' }, (call) =>
          node.broadcast({ call }, { to: 'all' }),
        )
      : this.#history.call({ kind: 'publish', caller, channel, text: `publish to ${channel}` }, (call) =>
          node.topic(channel).publish({ call, ...extra }),
        )
  }

  async #request(): Promise<void> {
    const { now, members } = this.#history
    const target = this.pick(members.filter(({ readyMs, stopMs }) => readyMs <= now && stopMs > now))
    const text = `request to ${target.label}`
    await this.#history.call({ kind: 'request', caller: this.member, target, text }, async (call) => {
      const response = await this.node.request(target.name, 'echo', call, { timeoutMs: REQUEST_TIMEOUT_MS })
      if (response !== call) throw new Error(`the response was ${response}`)
    })
  }

  /** One user logs out and the next logs in, and a key of the store gets the same version. */
  async #write(): Promise<void> {
    const { label, versionsMs } = this.member
    const next = versionsMs.push(this.#history.now) - 1
    this.#trace(`writes version ${next}`, true)
    this.#entry?.untrack()
    this.#entry = this.node.presence('users').track(`${label}/${next}`)
    await this.node.kv.update(label, version, (state) => state.set(next))
  }

  #read(): void {
    const { node, member } = this
    const presence = new Map<string, number[]>()
    for (const key of node.presence('users').list().keys()) {
      const [label, number] = key.split('/') as [string, string]
      presence.set(label, [...(presence.get(label) ?? []), Number(number)])
    }
    const store = new Map(this.#history.members.map(({ label }) => [label, node.kv.get(label, version)?.value]))
    const problems = node.problems().map(({ code, message }) => `${code}: ${message}`)
    this.#history.readings.push({ member, atMs: this.#history.now, presence, store, problems })
  }

  #listener(channel: Channel): Listener {
    const listener = { member: this.member, channel, sinceMs: Infinity, untilMs: Infinity, messages: [], gaps: [] }
    this.#history.listeners.push(listener)
    return listener
  }

  #received({ messages, channel }: Listener, { call }: Body): void {
    messages.push({ call, atMs: this.#history.now })
    this.#trace(`receives ${channel} of ${this.#history.calls[call]!.caller.label} (call ${call})`, true)
  }

  #gap({ gaps, channel }: Listener, from: string): void {
    gaps.push({ from, atMs: this.#history.now })
    this.#trace(`gets a gap in ${channel} from ${from}`)
  }

  #stop(text: string): void {
    this.rest()
    this.member.stopMs = this.#history.now
    this.#trace(text)
  }

  #trace(text: string, isTraffic = false): void {
    this.#history.trace(`${this.member.label} ${text}`, isTraffic)
  }
}
