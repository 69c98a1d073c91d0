/**
 * Bursts of every kind of call between nodes, a composed member, and one in Go, while links
 * break, slow down or drop large packets, and members restart.
 */
import { register } from '@hearsay/kv'
import { Messaging } from '@hearsay/messaging'
import type { HearsayNode } from '@hearsay/node'
import type { HostProcess } from '@hearsay/simulator'
import { upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { Sidecar } from '@hearsay/test-kit/simulation/sidecar.ts'
import { likeGo, likeTcp, Scene } from './scene.ts'

const NODES = ['a', 'b', 'c']
const NAMES = [...NODES, 'composed', 'go']
const FAULTS = ['none', 'link', 'link', 'black hole', 'slow', 'drop', 'pause', 'isolation', 'restart', 'busy'] as const

interface Running {
  readonly node: HearsayNode
  readonly process: HostProcess
  readonly sidecar: Sidecar
}

export async function callsTrial(seed: number): Promise<unknown> {
  const scene = new CallsScene(seed)
  await scene.startAll()
  for (const _ of upTo(3)) await scene.episode()
  // Idle connections are then closed or refreshed.
  if (scene.chance(0.2)) await scene.wait(70_000)
  await scene.leave()
  return scene.log
}

class CallsScene extends Scene {
  readonly #isTcp = this.chance(0.3)
  readonly #nodes = new Map<string, Running>()
  /** Sends from the composed member. */
  #sendComposed: (to: string) => void = () => {}

  async startAll(): Promise<void> {
    for (const name of NODES) await this.#startNode(name)
    await this.#startComposed()
    if (this.chance(0.3)) await this.join(this.memberlist('go', this.#spawn('go'), likeGo), [this.#addressOf('a')])
    await this.wait(this.anyOf([0, 2000]))
  }

  async episode(): Promise<void> {
    const from = this.anyOf(NODES)
    const to = this.anyOf([...NODES, 'composed'].filter((name) => name !== from))
    const fault = this.anyOf(FAULTS)
    const [near, far] = [this.hosts.named(from), this.hosts.named(to)]
    const { process, sidecar, node } = this.#nodes.get(from)!
    // A consumer counts as stalled after 30 s.
    const forMs = this.anyOf([2000, 6000, fault === 'busy' ? 48_000 : 15_000])
    if (fault === 'link') this.hosts.breakLink(near, far, { isRejected: this.chance(0.5), isOneWay: this.chance(0.3) })
    if (fault === 'black hole') this.network.link(near.address, far.address, { delayMs: 1, maxPacketBytes: 600 })
    if (fault === 'slow') sidecar.bytesPerMs = 20
    if (fault === 'drop') process.dropConnections()
    if (fault === 'pause') process.pause(forMs)
    if (fault === 'isolation') for (const { address } of this.hosts.all) this.network.cut(near.address, address, 'both')
    if (fault === 'restart') process.crash()
    if (fault === 'slow' || fault === 'black hole') void this.track('large', node.send(to, new Uint8Array(100_000)))
    if (fault === 'busy') this.#overload(from, to, forMs)
    for (const _ of upTo(4)) {
      for (const [name, running] of this.#nodes)
        running.process.options.system.arm(0, () => this.#burst(running.node, name === from ? to : this.anyOf(NAMES)))
      this.#sendComposed(from)
      await this.wait(forMs / 4)
      if (fault === 'link' && this.chance(0.3)) this.#resetRelays([from, to])
    }
    this.network.heal()
    this.network.link(near.address, far.address, { delayMs: 1 })
    near.allow(far.address)
    far.allow(near.address)
    sidecar.bytesPerMs = Number.POSITIVE_INFINITY
    if (fault === 'restart') await this.#startNode(from)
    await this.wait(this.anyOf([100, 5000]))
  }

  async leave(): Promise<void> {
    for (const { node } of this.#nodes.values()) {
      this.#burst(node, this.anyOf(NAMES))
      const leaving = node.leave({ timeoutMs: 3000 })
      this.#burst(node, node.name)
      await this.settle('leave', leaving)
      this.#burst(node, 'a')
      this.note(node.metrics().messaging)
    }
  }

  #addressOf(name: string): string {
    return this.hosts.named(name).address
  }

  #spawn(name: string): HostProcess {
    return this.hosts.named(name).spawn()
  }

  async #startNode(name: string): Promise<void> {
    const process = this.#spawn(name)
    const sidecar = new Sidecar()
    const transport = Object.assign(sidecar.wrap(process.options), this.#isTcp && likeTcp)
    const join = [...this.#nodes.keys()].map((other) => this.#addressOf(other))
    const create = () => this.node(name, process, { transport, join })
    const node = await this.finish(create())
    this.#nodes.set(name, { node, process, sidecar })
    const received = (what: string) => (): void => this.note(name, what)
    for (const event of ['message', 'gap', 'rejoin'] as const) node.on(event, received(event))
    node.handle('echo', (body) => {
      this.note(name, 'request')
      return body
    })
    node.handle('fail', () => Promise.reject(new Error('it fails')))
    void node.topic('news').subscribe(received('news'), { onGap: received('gap in news') })
  }

  /** Starts a composed member, with or without a store, whose listeners sometimes throw. */
  async #startComposed(): Promise<void> {
    const process = this.#spawn('composed')
    if (this.#isTcp) Object.assign(process.options.transport, likeTcp)
    const memberlist = this.memberlist('composed', process)
    const messaging = this.chance(0.8)
      ? this.compose(memberlist, process, [register], true).messaging!
      : new Messaging(memberlist)
    for (const event of ['message', 'gap', 'rejoin'] as const)
      messaging.on(event, () => {
        this.note('composed', event)
        if (this.chance(0.3)) throw new Error('it fails')
      })
    messaging.handle('echo', (body) => body)
    messaging.handle('fail', () => Promise.reject(new Error('it fails')))
    this.#sendComposed = (to) => {
      void this.track('composed', messaging.send(to, Uint8Array.of(1)))
      void this.track('composed', messaging.notify(to, 'echo', 1))
      void this.track('composed', messaging.request(to, 'echo', 1))
    }
    await this.join(memberlist, [this.#addressOf('a')])
  }

  /** Makes several calls in one event loop turn. Runs of the same kind are batched. */
  #burst(node: HearsayNode, to: string): void {
    const controller = new AbortController()
    const options = this.chance(0.15) ? { signal: controller.signal } : {}
    const body = this.anyOf(['text', 'text', 'text', Uint8Array.of(1, 2), 'x'.repeat(25_000)])
    const calls = {
      send: () => node.send(to, body, options),
      notify: () => node.notify(to, this.anyOf(['echo', 'echo', 'fail']), body, options),
      retained: () => node.notify(to, 'echo', body, { ...options, retain: true }),
      broadcast: () => node.broadcast(body, { ...options, to: 'all' }),
      publish: () => node.topic('news').publish(body),
      request: () => node.request(to, 'echo', body, options).then(Boolean),
      headers: () => node.request(to, 'echo', 1, { headers: { name: 'value' } }),
      write: () => node.kv.update(node.name, register, (old) => old.set(this.random())).then(Boolean),
    }
    for (const _ of upTo(2)) {
      const [kind, call] = this.anyOf(Object.entries(calls))
      for (const _ of upTo(this.anyOf([1, 3]))) void this.track(`${node.name} ${kind}`, call())
    }
    if (this.chance(0.5)) controller.abort()
  }

  #resetRelays(ends: readonly string[]): void {
    for (const [name, { sidecar }] of this.#nodes) {
      if (ends.includes(name)) continue
      sidecar.stop('refused', true)
      this.world.schedule(this.anyOf([0, 5000]), () => sidecar.start())
    }
  }

  /** Fills the inbox of a node whose reader has stopped. */
  #overload(name: string, sender: string, forMs: number): void {
    const reader = this.#nodes.get(name)!.node.messages()
    void reader.next()
    this.world.schedule(forMs, () => reader.return?.())
    const { node } = this.#nodes.get(sender) ?? this.#nodes.get(name)!
    for (const _ of upTo(120)) void this.track('bulk', node.send(name, new Uint8Array(60_000)))
  }
}
