/** Runs whole default nodes with a ring through a broken link between two zones. */

import { createNode, type HearsayNode } from '@hearsay/node'
import { type Host, type HostProcess, World } from '@hearsay/simulator'
import { Hosts } from '@hearsay/test-kit/simulation/hosts.ts'
import { advance, finish, runUntil } from '@hearsay/test-kit/simulation/time.ts'
import { Journal, type JournalResult } from '../harness/journal.ts'
import { pick } from '../harness/pick.ts'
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

export const zoneTrial = (each: ZoneCase): Promise<JournalResult> => new Trial(each).run()

class Trial {
  readonly #case: ZoneCase
  readonly #world: World
  readonly #hosts: Hosts
  readonly #random: () => number
  readonly #zoneOf = new Map<string, number>()
  /** The members that have started, and have not been stopped. */
  readonly #running = new Map<string, Member>()
  readonly #journal: Journal
  #startedCount = 0

  constructor(each: ZoneCase) {
    this.#case = each
    this.#world = new World({ seed: each.seed })
    this.#journal = new Journal(this.#world)
    this.#random = this.#world.random('trial')
    const delayMs = (from: string, to: string): number =>
      (this.#zoneOf.get(from) === this.#zoneOf.get(to) ? 0.2 : each.delayMs) + this.#random()
    this.#hosts = new Hosts(this.#world, { delayMs, loss: each.loss })
  }

  run(): Promise<JournalResult> {
    return this.#journal.record(() => this.#perform())
  }

  async #perform(): Promise<void> {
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
    this.#journal.trace(`END after ${this.#hosts.network.stats().sent} packets`)
    for (const { process } of this.#running.values()) process.crash()
  }

  async #start(zone: number): Promise<Member> {
    const { isSorted, transport, loss } = this.#case
    const host = this.#hosts.add()
    this.#zoneOf.set(host.address, zone)
    const process = host.spawn()
    if (transport === 'tcp') Object.assign(process.options.transport, { carriedPackets: { sent() {}, received() {} } })
    const name = `${isSorted ? '' : `${Math.floor(1000 * this.#random())}-`}${'abc'[zone]}${this.#startedCount++}`
    this.#journal.count('members')
    const join = [...this.#running.values()].slice(-2).map(({ node }) => node.address)
    const node = await finish(this.#world, 'a start', createNode({ name, join, logger: false, ...process.options }))
    node.handle('echo', (body) => body)
    node.on('member', ({ type, member }) => {
      if (!this.#running.has(member.name) || (type !== 'suspect' && type !== 'fail')) return
      this.#journal.count(type === 'fail' ? 'false deaths' : 'false suspicions')
      if (type === 'fail') this.#journal.violate('no-death', `${name} declared ${member.name} dead`)
      else if (loss === 0) this.#journal.violate('no-suspicion', `${name} suspects ${member.name}`)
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
    for (const a of this.#zone(0))
      for (const b of this.#zone(1)) this.#hosts.breakLink(a.host, b.host, { isRejected: fault === 'reject', isOneWay })
  }

  /** Whether the manual promises the recovery of requests for this shape. */
  get #canRelayAll(): boolean {
    const [a, b, c] = this.#case.shape
    return a + b + c <= MAX_PROMPTLY_RELAYED_MEMBERS
  }

  /** Sends a request from a random member of a zone across the broken link. */
  async #request(zone: number): Promise<void> {
    const anyOf = (members: Member[]): HearsayNode => pick(this.#random, members).node
    const [from, to] = [anyOf(this.#zone(zone)), anyOf(this.#zone(1 - zone))]
    this.#journal.count('requests')
    await from
      .request(to.name, 'echo', 1, { timeoutMs: RECOVERY_MS })
      .catch((error: Error) => this.#journal.violate('requests', `${from.name} to ${to.name}: ${error.message}`))
  }

  /** A key moves only if its owner is missing from the working instances. */
  #checkRing(members: readonly Member[]): void {
    for (const { node } of members) {
      const working = new Set(Array.from(node.ring(RING).working(), ({ id }) => id))
      const missing = members.find((other) => !working.has(other.node.name))
      if (missing) this.#journal.violate('keys-stay', `${node.name} moved the keys of ${missing.node.name}`)
    }
  }

  #zone(zone: number): Member[] {
    return [...this.#running.values()].filter((member) => member.zone === zone)
  }
}
