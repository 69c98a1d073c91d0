/** One run: whole nodes execute the episodes of a case, and the recorded history is checked against the invariants. */

import { type Host, World } from '@hearsay/simulator'
import { Hosts } from '@hearsay/test-kit/simulation/hosts.ts'
import type { JournalResult } from '../harness/journal.ts'
import { Application } from './application.ts'
import { type Change, type DeliveryCase, type Episode, episodeText, type Fault } from './case.ts'
import { History, type Period } from './history.ts'
import { judge, SETTLE_MS } from './invariants.ts'

/** Timeout for a change to finish, and for membership to converge. */
const AGREEMENT_MS = 120_000
/** A member that fell silent is presumed to have stopped after this time, and only then causes a gap. */
const SILENCE_MS = 120_000
/** Duration of the traffic after a start, and at the end of an episode. */
const CALM_MS = 3000

/** Runs one case. Runs must not overlap, because each attributes every unhandled rejection in the process to itself. */
export const deliveryTrial = (each: DeliveryCase): Promise<JournalResult> => new Trial(each).run()

class Trial {
  readonly #case: DeliveryCase
  readonly #world: World
  readonly #hosts: Hosts
  readonly #history: History
  /** The host and application of each replica, by index. */
  readonly #replicas: { readonly host: Host; readonly application: Application }[] = []
  /** The addresses that a partition cuts off. */
  #minority: readonly string[] = []
  /** Extra latency, by the sender's address. */
  readonly #lagsMs = new Map<string, number>()

  constructor(each: DeliveryCase) {
    this.#case = each
    this.#world = new World({ seed: each.seed })
    const random = this.#world.random('delays')
    this.#hosts = new Hosts(this.#world, {
      delayMs: (from) => 0.1 + random() * each.maxDelayMs + (this.#lagsMs.get(from) ?? 0),
    })
    this.#history = new History(this.#world)
  }

  run(): Promise<JournalResult> {
    return this.#history.record(() => this.#perform().finally(() => this.#count()))
  }

  /** Each simulated event takes a turn of the real event loop, so even a rejection that is handled late is reported. */
  async #perform(): Promise<void> {
    const world = this.#world
    const history = this.#history
    for (let replica = 0; replica < this.#case.size; replica++) void this.#start(replica)
    await world.until(() => history.members.every(({ readyMs }) => readyMs <= world.now), AGREEMENT_MS)
    await world.advance(CALM_MS)
    for (const episode of this.#case.episodes) await this.#episode(episode)
    for (const { checker, what, atMs } of judge(history)) history.violate(checker, what, atMs)
  }

  async #episode(episode: Episode): Promise<void> {
    const world = this.#world
    const history = this.#history
    const { fault, change, durationMs, changeAfterMs } = episode
    history.trace(`EPISODE ${episodeText(episode)}`)
    const { hosts, heal } = this.#inject(fault, durationMs)
    const addresses = hosts.map(({ address }) => address)
    const times = { startMs: world.now, changesMs: [world.now], healMs: Infinity, agreedMs: Infinity, endMs: Infinity }
    const period: Period = { episode, addresses, changed: [], ...times }
    history.periods.push(period)

    await world.advance(changeAfterMs)
    const changing = this.#change(change, period)
    await world.advance(durationMs - changeAfterMs)
    heal()
    period.healMs = world.now
    history.trace('HEALED')
    await world.finish(changing, AGREEMENT_MS)
    await this.#agreement()
    period.agreedMs = world.now
    history.trace('AGREED on the live members')
    await world.advance(SETTLE_MS)
    if (period.changed.some(({ stopMs }) => stopMs < Infinity) || episode === this.#case.episodes.at(-1)) {
      // Late gaps need no traffic, which is most of the cost of a run.
      for (const application of this.#running) application.rest()
      await world.advance(SILENCE_MS)
      for (const application of this.#running) application.work()
      await world.advance(CALM_MS)
    }
    period.endMs = world.now
    if ('successor' in change && change.successor === 'later') await world.finish(this.#start(change.replica))
    await world.advance(CALM_MS)
  }

  /** Returns the hosts that the fault names. */
  #inject(fault: Fault, durationMs: number): { readonly hosts: readonly Host[]; heal(): void } {
    const hostOf = (replica: number): Host => this.#replicas[replica]!.host
    switch (fault.kind) {
      case 'none':
        return { hosts: [], heal() {} }
      case 'pause':
        this.#replicas[fault.replica]!.application.process.pause(durationMs)
        return { hosts: [hostOf(fault.replica)], heal() {} }
      case 'link': {
        const [from, to] = [hostOf(fault.from), hostOf(fault.to)]
        this.#hosts.breakLink(from, to, fault)
        const heal = (): void => {
          from.allow(to.address)
          to.allow(from.address)
        }
        return { hosts: [from, to], heal }
      }
      case 'partition': {
        const hosts = fault.minority.map(hostOf)
        this.#minority = hosts.map(({ address }) => address)
        for (const host of this.#hosts.all) if (!hosts.includes(host)) this.#cutFromMinority(host)
        const rejecting = fault.isRejected ? this.#hosts.all.filter((host) => !hosts.includes(host)) : []
        for (const host of rejecting) for (const { address } of hosts) host.reject(address)
        const heal = (): void => {
          for (const host of rejecting) for (const { address } of hosts) host.allow(address)
          this.#minority = []
          this.#hosts.network.heal()
        }
        return { hosts, heal }
      }
    }
  }

  async #change(change: Change, { changed, changesMs }: Period): Promise<void> {
    const note = ({ member }: Application): void => {
      changed.push(member)
      changesMs.push(this.#world.now)
    }
    if (change.kind === 'none') return
    if (change.kind === 'job') {
      const job = new Application(this.#history, this.#newHost(), `job${this.#hosts.all.length}`, {
        ...this.#case,
        isJob: true,
      })
      note(job)
      return job.runJob(this.#seeds)
    }
    const { host, application } = this.#replicas[change.replica]!
    // A paused process can be killed, but does anything else only when it resumes.
    if (change.kind !== 'crash') await application.sleep(0)
    note(application)
    if (change.kind === 'leave') this.#lagsMs.set(host.address, change.lagMs ?? 0)
    if (change.kind === 'leave') await application.leave(change.timeoutMs)
    else if (change.kind === 'hang') await application.hang(this.#running.find((other) => other !== application)!)
    else await application[change.kind]()
    this.#lagsMs.clear()
    note(application)
    if (!('successor' in change) || change.successor === 'later') return
    const isRestart = change.successor === 'restart'
    const starting = isRestart
      ? this.#start(change.replica, host, application.member.name)
      : this.#start(change.replica)
    const successor = this.#replicas[change.replica]!.application
    note(successor)
    await starting
    note(successor)
  }

  #start(replica: number, host = this.#newHost(), name = `m${this.#hosts.all.length - 1}`): Promise<void> {
    const application = new Application(this.#history, host, name, { ...this.#case, isJob: false })
    this.#replicas[replica] = { host, application }
    return application.serve(this.#seeds)
  }

  get #running(): Application[] {
    return this.#replicas.map(({ application }) => application).filter(({ member }) => member.stopMs === Infinity)
  }

  /**
   * Lists seeds as a service registry would, omitting paused and partitioned members. A starting node would otherwise
   * wait for them.
   */
  readonly #seeds = (): string[] =>
    this.#replicas
      .filter(
        ({ host, application }) => application.process.state !== 'paused' && !this.#minority.includes(host.address),
      )
      .map(({ host }) => host.address)

  #newHost(): Host {
    const host = this.#hosts.add()
    this.#cutFromMinority(host)
    return host
  }

  #cutFromMinority({ address }: Host): void {
    for (const other of this.#minority) this.#hosts.network.cut(address, other, 'both')
  }

  /** Waits until every running member sees exactly the running ones, all alive. */
  async #agreement(): Promise<void> {
    const running = this.#running
    const agrees = ({ node, liveNames }: Application): boolean =>
      liveNames.length === running.length && running.every(({ member }) => node.member(member.name)?.status === 'alive')
    for (let waitedMs = 0; !running.every(agrees); waitedMs += 500) {
      if (waitedMs > AGREEMENT_MS) throw new Error(`the members still disagree after ${AGREEMENT_MS} ms`)
      await this.#world.advance(500)
    }
  }

  #count(): void {
    const history = this.#history
    history.count('events', this.#world.eventCount)
    for (const { fault, change } of this.#case.episodes) {
      history.count(`fault: ${fault.kind}`)
      history.count(`change: ${change.kind}`)
    }
    for (const { kind } of history.calls) history.count(`call: ${kind}`)
    for (const { messages, gaps } of history.listeners) {
      history.count('messages received', messages.length)
      history.count('gaps', gaps.length)
    }
  }
}
