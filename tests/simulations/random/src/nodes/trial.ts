/**
 * One run: performs the operations of a case, checks the invariants after each, and checks for resource leaks at the
 * end.
 */

import { World } from '@hearsay/simulator'
import { advance, finish } from '@hearsay/test-kit/simulation/time.ts'
import { failAndRepairDisk } from '../harness/failing-disk.ts'
import type { JournalResult } from '../harness/journal.ts'
import { type NodesCase, type Step, settleMs } from './case.ts'
import { Deployment } from './deployment.ts'
import { type Law, settledLaws, type Trigger } from './laws.ts'
import { Ledger } from './ledger.ts'
import { EXPIRING_PREFIX, ITEM_PREFIX, PUBLISHED_KEYS, type Service } from './service.ts'

const MINUTE_MS = 60_000
/** Number of times that the invariants are checked after settling, one second apart. */
const CHECKS = 5
const ANSWER_MS = 2000
/** Wait after a violation, so that it is not attributed to the next operation. */
const RECOVERY_MS = MINUTE_MS
/** Observation period after a clock jump, whose effects can appear until everything with a TTL has been renewed. */
const AFTERMATH_MS = 5 * MINUTE_MS
/** A wait longer than the retention of dead members, silent ring instances and deleted keys. */
const FORGETTING_MS = 17 * MINUTE_MS

export const nodesTrial = (each: NodesCase): Promise<JournalResult> => new Trial(each).run()

class Trial {
  readonly #case: NodesCase
  readonly #world: World
  readonly #ledger: Ledger
  readonly #deployment: Deployment
  #after: Trigger = 'simultaneous-start'
  #breakCount = 0
  /** The highest timer count of any process in the newly formed cluster. */
  #baselineTimers = 0

  constructor(each: NodesCase) {
    this.#case = each
    this.#world = new World({ seed: each.seed })
    this.#ledger = new Ledger(this.#world)
    this.#deployment = new Deployment(this.#world, each, this.#ledger, (what) => this.#note('released', what))
  }

  run(): Promise<JournalResult> {
    return this.#ledger.record(async () => {
      for (const step of this.#case.steps) await this.#step(step)
      await this.#shutDown()
      this.#ledger.count('virtual minutes', Math.round(this.#world.now / MINUTE_MS))
      this.#ledger.count('events', this.#world.eventCount)
    })
  }

  async #step(step: Step): Promise<void> {
    const breaksBefore = this.#breakCount
    this.#after = step.operation
    this.#ledger.count(step.operation)
    await this.#perform(step)
    await this.#check(settleMs[step.operation])
    if (step.operation === 'clock-jump') await this.#watch(AFTERMATH_MS)
    if (step.operation === 'simultaneous-start')
      this.#baselineTimers = Math.max(...this.#deployment.running.map(({ process }) => process.resources().timers))
    if (this.#breakCount > breaksBefore) await this.#recover()
  }

  async #perform({ operation, replica, share }: Step): Promise<void> {
    const world = this.#world
    const deployment = this.#deployment
    const replicas = [...deployment.hosts.keys()]
    const dnsLagMs = Math.max(0, share - 0.5) * 20_000
    if (operation === 'simultaneous-start') return deployment.startAll(dnsLagMs)
    if (operation === 'long-absence') await deployment.stop(replica)
    await this.#delete(this.#ledger.dueWrites())
    switch (operation) {
      case 'rolling-deploy':
        for (const each of replicas) {
          await deployment.replace(each)
          await advance(world, share * 3000)
        }
        return
      case 'crash':
        return deployment.crash(replica)
      case 'replacement':
        // A fixed name keeps its host, as a StatefulSet keeps its volume.
        if (!this.#case.hasFixedNames) deployment.move(replica)
        return deployment.start(replica)
      case 'restart-same-name':
      case 'restart-new-name':
        deployment.crash(replica)
        await advance(world, share * 5000)
        return deployment.start(replica)
      case 'pause': {
        const durationMs = 12_000 + share * 33_000
        deployment.service(replica).process.pause(durationMs)
        return advance(world, durationMs)
      }
      case 'clock-step':
        return deployment.hosts[replica]!.jumpClock(Math.round((share - 0.5) * 4000))
      case 'clock-jump':
        return deployment.jumpClocks(60 * MINUTE_MS)
      case 'dropped-connections':
        return deployment.service(replica).process.dropConnections()
      case 'scale-to-zero':
        await deployment.stop(...replicas)
        await advance(world, share * 10 * MINUTE_MS)
        return deployment.startAll(dnsLagMs)
      case 'long-absence':
        await this.#idle(7 * MINUTE_MS)
        return deployment.start(replica)
      case 'disk-fault': {
        const fault = share < 0.5 ? 'full' : 'read-only'
        return finish(world, 'a disk fault', failAndRepairDisk(world, this.#ledger, deployment.service(replica), fault))
      }
      case 'expiring-keys':
        for (let index = 0; index < 10; index++)
          await finish(world, 'a write', deployment.service(replica).writeExpiring(`${index}`, 2000))
    }
  }

  async #check(afterMs: number): Promise<void> {
    const services = this.#deployment.running
    await advance(this.#world, afterMs)
    for (let count = 0; count < CHECKS; count++) {
      this.#checkOnce()
      await advance(this.#world, 1000)
    }
    const requests = services.flatMap(({ node }) =>
      services.map(({ node: { name } }) =>
        node
          .request(name, 'echo', name, { timeoutMs: ANSWER_MS })
          .catch((error: { code?: string }) => error.code)
          .then((answer) => (answer === name ? undefined : `${node.name} asked ${name}, and got ${answer}`)),
      ),
    )
    for (const problem of await finish(this.#world, 'a request', Promise.all(requests)))
      this.#note('reachable', problem)
  }

  #checkOnce(): void {
    const { running } = this.#deployment
    for (const [law, check] of Object.entries(settledLaws)) this.#note(law as Law, check(running, this.#ledger))
  }

  async #watch(durationMs: number): Promise<void> {
    const intervalMs = 20_000
    for (let watchedMs = 0; watchedMs < durationMs; watchedMs += intervalMs) {
      // Most of the period runs without traffic, which is cheaper to simulate.
      await advance(this.#world, 2000)
      await this.#idle(intervalMs - 2000)
      this.#checkOnce()
    }
  }

  /** Deletes resurrected keys again, as an operator would. Everything else must recover automatically. */
  async #recover(): Promise<void> {
    this.#after = 'recovery'
    for (const service of this.#deployment.running) {
      const returned = this.#ledger.deleted.filter((key) => service.read(key) !== undefined)
      if (returned.length > 0) await this.#delete(returned, service)
    }
    await this.#idle(RECOVERY_MS)
    await this.#check(0)
  }

  async #shutDown(): Promise<void> {
    const { running, hosts } = this.#deployment
    this.#after = 'shutdown'
    for (const service of running) service.rest()
    await this.#check(settleMs['rolling-deploy'])
    if (this.#case.idlesAtEnd) await this.#idleUntilForgotten()
    const { ending } = this.#case
    await (ending ? this.#deployment.end(ending) : this.#deployment.stop(...hosts.keys()))
  }

  async #idleUntilForgotten(): Promise<void> {
    const items = this.#deployment.running[0]!.node.kv.entries().filter(({ key }) => key.startsWith(ITEM_PREFIX))
    await this.#delete(items.map(({ key }) => key))
    await advance(this.#world, FORGETTING_MS)
    this.#checkBounds()
    await this.#check(0)
  }

  #checkBounds(): void {
    const { running } = this.#deployment
    for (const { node, ring, process } of running) {
      const { timers, connections } = process.resources()
      const expired = node.kv.entries().filter(({ key }) => key.startsWith(EXPIRING_PREFIX)).length
      const limits: readonly (readonly [what: string, count: number, limit: number])[] = [
        ['members', node.members().length, running.length],
        ['ring instances', ring.instances().length, running.length],
        ['keys', node.metrics().kv.storeCount - expired, 1 + PUBLISHED_KEYS.length],
        // Allows one persistent connection per peer, and one for a push/pull.
        ['connections', connections, 2 * (running.length - 1)],
        // A probe or a push/pull may be in flight.
        ['timers', timers, this.#baselineTimers + 4],
      ]
      for (const [what, count, limit] of limits)
        if (count > limit) this.#note('bounded', `${node.name} has ${count} ${what}, more than ${limit}`)
      if (expired > 0) this.#note('bounded', `${node.name} still has ${expired} expired keys`, 'expiring-keys')
    }
  }

  async #delete(keys: readonly string[], service: Service = this.#deployment.running[0]!): Promise<void> {
    const { writes } = this.#ledger
    await finish(this.#world, 'a deletion', Promise.all(keys.map((key) => writes.delete(service, key))))
    await advance(this.#world, 1000)
  }

  /** Advances time without application traffic. */
  async #idle(durationMs: number): Promise<void> {
    for (const service of this.#deployment.running) service.rest()
    await advance(this.#world, durationMs)
    for (const service of this.#deployment.running) service.work()
  }

  #note(law: Law, what: string | undefined, after = this.#after): void {
    if (what === undefined) return
    this.#breakCount++
    this.#ledger.violate(law, `after ${after}, ${what}`)
  }
}
