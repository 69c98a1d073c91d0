/** Runs whole default nodes with a ring through a broken link between two zones. */
import { createNode, type HearsayNode } from '@hearsay/node'
import { type Host, type HostProcess, type Violation, World } from '@hearsay/simulator'
import { Hosts } from '../../../kit/simulation/hosts.ts'
import { advance, finish, runUntil } from '../../../kit/simulation/time.ts'
import type { ZoneCase } from './case.ts'

/** Outlasts the ring's heartbeat timeout of a minute. */
const FAULT_SECONDS = 70
/** The documented time within which calls work again. */
const RECOVERY_MS = 5000
/** The documented size up to which that holds even if a single member can relay. */
const MAX_PROMPTLY_RELAYED_MEMBERS = 30
const RING = 'workers'

interface Member {
  readonly zone: number
  readonly host: Host
  readonly process: HostProcess
  readonly node: HearsayNode
}

export interface ZoneResult {
  readonly violations: readonly Violation[]
  readonly digest: string
  readonly counts: Readonly<Record<string, number>>
}

export const zoneTrial = (each: ZoneCase): Promise<ZoneResult> => new Trial(each).run()

class Trial {
  readonly #case: ZoneCase
  readonly #world: World
  readonly #hosts: Hosts
  readonly #random: () => number
  readonly #zoneOf = new Map<string, number>()
  /** The members that have started, and have not been stopped. */
  readonly #running = new Map<string, Member>()
  /** The first violation of each invariant. */
  readonly #violations = new Map<string, Violation>()
  readonly #counts = { members: 0, requests: 0, 'false suspicions': 0, 'false deaths': 0 }

  constructor(each: ZoneCase) {
    this.#case = each
    this.#world = new World({ seed: each.seed })
    this.#random = this.#world.random('trial')
    const delayMs = (from: string, to: string): number =>
      (this.#zoneOf.get(from) === this.#zoneOf.get(to) ? 0.2 : each.delayMs) + this.#random()
    this.#hosts = new Hosts(this.#world, { delayMs, loss: each.loss })
  }

  async run(): Promise<ZoneResult> {
    const { shape, churn } = this.#case
    for (const [zone, size] of shape.entries()) for (let count = 0; count < size; count++) await this.#start(zone)
    if (churn === 'crash') await this.#crashOne()
    await advance(this.#world, 5000 + 1000 * this.#random())
    this.#breakLink()
    const replaced = churn === 'deploy' ? this.#zone(2) : []
    const lasting = [...this.#running.values()].filter((member) => !replaced.includes(member))
    const requests: Promise<void>[] = []
    for (let second = 0; second < FAULT_SECONDS; second++) {
      if (second % 20 === 19 && replaced.length > 0) await this.#replace(replaced.pop()!)
      if (this.#canRelayAll) requests.push(this.#request(second % 2))
      await advance(this.#world, 1000)
      this.#checkRing(lasting)
    }
    await finish(this.#world, 'the requests', Promise.all(requests))
    const digest = `${this.#world.now}/${this.#hosts.network.stats().sent}`
    for (const { process } of this.#running.values()) process.crash()
    return { violations: [...this.#violations.values()], digest, counts: this.#counts }
  }

  async #start(zone: number): Promise<Member> {
    const { isSorted, transport, loss } = this.#case
    const host = this.#hosts.add()
    this.#zoneOf.set(host.address, zone)
    const process = host.spawn()
    if (transport === 'tcp') Object.assign(process.options.transport, { carriedPackets: { sent() {}, received() {} } })
    const name = `${isSorted ? '' : `${Math.floor(1000 * this.#random())}-`}${'abc'[zone]}${this.#counts.members++}`
    const join = [...this.#running.values()].slice(-2).map(({ node }) => node.address)
    const node = await finish(this.#world, 'a start', createNode({ name, join, logger: false, ...process.options }))
    node.handle('echo', (body) => body)
    node.on('member', ({ type, member }) => {
      if (!this.#running.has(member.name) || (type !== 'suspect' && type !== 'fail')) return
      this.#counts[type === 'fail' ? 'false deaths' : 'false suspicions']++
      if (type === 'fail') this.#violated('no-death', `${name} declared ${member.name} dead`)
      else if (loss === 0) this.#violated('no-suspicion', `${name} suspects ${member.name}`)
    })
    await finish(this.#world, 'a registration', node.ring(RING).join())
    const member = { zone, host, process, node }
    this.#running.set(name, member)
    return member
  }

  async #crashOne(): Promise<void> {
    const { node, process } = await this.#start(0)
    await advance(this.#world, 2000)
    this.#running.delete(node.name)
    process.crash()
    await runUntil(this.#world, () => this.#zone(0)[0]!.node.member(node.name)?.status === 'dead', 60_000)
  }

  async #replace({ node, process, zone }: Member): Promise<void> {
    this.#running.delete(node.name)
    await finish(this.#world, 'a leave', node.leave())
    process.crash()
    await this.#start(zone)
  }

  #breakLink(): void {
    const { fault, isOneWay } = this.#case
    const block = (from: Host, to: Host): void =>
      fault === 'drop' ? this.#hosts.network.cut(from.address, to.address) : from.reject(to.address)
    for (const a of this.#zone(0))
      for (const b of this.#zone(1)) {
        block(a.host, b.host)
        if (!isOneWay) block(b.host, a.host)
      }
  }

  /** Whether the manual promises the recovery of requests for this shape. */
  get #canRelayAll(): boolean {
    const [a, b, c] = this.#case.shape
    return a + b + c <= MAX_PROMPTLY_RELAYED_MEMBERS
  }

  /** Sends a request from a random member of a zone across the broken link. */
  async #request(zone: number): Promise<void> {
    const anyOf = (members: Member[]): HearsayNode => members[Math.floor(this.#random() * members.length)]!.node
    const [from, to] = [anyOf(this.#zone(zone)), anyOf(this.#zone(1 - zone))]
    this.#counts.requests++
    await from
      .request(to.name, 'echo', 1, { timeoutMs: RECOVERY_MS })
      .catch((error: Error) => this.#violated('requests', `${from.name} to ${to.name}: ${error.message}`))
  }

  /** A key moves only if its owner is missing from the working instances. */
  #checkRing(members: readonly Member[]): void {
    for (const { node } of members) {
      const working = new Set(Array.from(node.ring(RING).working(), ({ id }) => id))
      const missing = members.find((other) => !working.has(other.node.name))
      if (missing) this.#violated('keys-stay', `${node.name} moved the keys of ${missing.node.name}`)
    }
  }

  #zone(zone: number): Member[] {
    return [...this.#running.values()].filter((member) => member.zone === zone)
  }

  #violated(checker: string, what: string): void {
    if (!this.#violations.has(checker))
      this.#violations.set(checker, { checker, atMs: this.#world.now, node: undefined, what })
  }
}
