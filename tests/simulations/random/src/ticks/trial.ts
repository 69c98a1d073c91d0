/**
 * One history of a scheduled job: replicas call the production `runOnce` for a thousand ticks. Faulty periods alternate
 * with fault-free ones, in which every tick must complete.
 */

import { memoryLeases, type RunOnceOptions, type TickLease } from '@hearsay/lease'
import type { Violation } from '@hearsay/simulator'
import { pick } from '../harness/pick.ts'
import type { Counts } from '../leases/laws.ts'
import { randomFrom, seedOf } from '../statistics/random.ts'
import { DURATION_MS, Replica } from './replica.ts'
import { Timeline } from './timeline.ts'

export const tickLaws = {
  'completed-once': 'No tick is completed twice',
  'started-once': "A tick starts again only with onCrash: 'retry', before it is completed, and three times at most",
  'right-tick': 'A call belongs to the tick that its timer was set for, whether that fires early or late',
  'one-runner': 'No run starts while another one still has the lease',
  'keeps-running':
    'Without faults every tick is completed or overtaken by the next, even beside a replica whose clock is far off',
  'crash-retried': "With onCrash: 'retry', another replica completes the tick of a runner that crashed",
  'known-errors': 'A call rejects only with the error of its job, LOST or STORE_UNREACHABLE',
} as const
type TickLaw = keyof typeof tickLaws

export const TICKS = 1000
const PERIOD_MS = 10_000
const START_MS = Date.UTC(2030, 0, 1)
/** Phases of each cycle of ticks: faults, recovery, then checked ticks. One checked tick has a single crash. */
const CYCLE = { length: 50, faultyUntil: 30, checkedFrom: 38, checkedUntil: 47, crashAt: 42 } as const
const jobError = new Error('the job failed')

/** Runs a seed and returns its first violation. Adds the counts of events and invariant evaluations to `counts`. */
export const tickTrial = (seed: number, maxReplicas: number, counts: Counts = {}): Promise<readonly Violation[]> =>
  new History(seed, maxReplicas, counts).run()

interface Host {
  /** Offset of the host's wall clock from true time. */
  readonly skewMs: number
  replica: Replica
}

class History {
  readonly #timeline = new Timeline()
  readonly #store = memoryLeases({ now: () => this.#timeline.now })
  readonly #counts: Counts
  readonly #random: () => number
  readonly #options: RunOnceOptions
  readonly #hosts: Host[]
  readonly #hasWrongClock: boolean
  readonly #violations: Violation[] = []
  readonly #starts = new Map<number, number>()
  readonly #completed = new Set<number>()
  readonly #superseded = new Set<number>()
  readonly #running = new Map<TickLease, Replica>()

  constructor(seed: number, maxReplicas: number, counts: Counts) {
    const random = randomFrom(seedOf('ticks', seed))
    this.#counts = counts
    this.#random = random
    // Consecutive seeds go through all combinations.
    this.#options = {
      ...(random() < 0.5 ? { everyMs: PERIOD_MS } : { cron: '*/10 * * * * *' }),
      onCrash: seed % 2 === 0 ? 'skip' : 'retry',
      onOverlap: seed % 4 < 2 ? 'skip' : 'wait',
      storeTimeoutMs: 2 * DURATION_MS,
    }
    // Clocks differ by up to two periods. A clock that is far off is also out of phase, so that its runs overlap no
    // others without faults.
    const length = 3 + Math.floor(random() * Math.max(1, maxReplicas - 2))
    const skews = Array.from({ length }, () => (Math.floor(random() * 3) - 1 + 0.2 * random()) * PERIOD_MS)
    const wrongPeriods = [undefined, 3_000_000, -40][seed % 3]
    this.#hasWrongClock = wrongPeriods !== undefined
    if (wrongPeriods !== undefined) skews.push((wrongPeriods + 0.6) * PERIOD_MS)
    this.#hosts = skews.map((skewMs) => ({ skewMs, replica: this.#boot(skewMs) }))
  }

  async run(): Promise<readonly Violation[]> {
    for (let index = 0; index < TICKS && this.#violations.length === 0; index++) {
      for (const host of this.#hosts) this.#setTimer(host, index + 2)
      if (this.#isFaulty && this.#random() < 0.3)
        this.#timeline.after(this.#random() * PERIOD_MS, () => this.#fault(this.#anyHost()))
      await this.#timeline.runUntil((index + 1) * PERIOD_MS)
      if ((index + 1) % CYCLE.length === 0) this.#checkCalmTicks(index + 1 - CYCLE.length)
    }
    return this.#violations
  }

  get #isFaulty(): boolean {
    return (this.#timeline.now / PERIOD_MS) % CYCLE.length < CYCLE.faultyUntil
  }

  #anyHost(): Host {
    return pick(this.#random, this.#hosts)
  }

  #boot(skewMs: number): Replica {
    return new Replica({
      timeline: this.#timeline,
      store: this.#store,
      random: this.#random,
      wallStartMs: START_MS + skewMs,
      rate: 0.95 + 0.1 * this.#random(),
      onWarning: (code) => this.#count(code),
    })
  }

  /** Sets the timer of a host for the tick that its clock reaches shortly before the true tick `index`. */
  #setTimer(host: Host, index: number): void {
    const tick = START_MS + (index + Math.floor(host.skewMs / PERIOD_MS)) * PERIOD_MS
    const lateMs = (this.#random() * (this.#isFaulty && this.#random() < 0.2 ? 0.85 : 0.06) - 0.05) * PERIOD_MS
    this.#timeline.after(tick - START_MS - host.skewMs + lateMs - this.#timeline.now, () => {
      const { replica } = host
      const isStalled = this.#timeline.now < replica.stalledUntil
      replica.after(0, () => void this.#call(host, replica, isStalled ? undefined : tick))
    })
  }

  async #call(host: Host, replica: Replica, expectedTick: number | undefined): Promise<void> {
    try {
      const result = await replica.leases.runOnce('job', (lease) => this.#job(host, replica, lease), this.#options)
      const tick = result.tick.getTime()
      this.#count(result.reason ?? 'completed')
      if (expectedTick !== undefined) this.#check('right-tick', tick === expectedTick, `${tick} for ${expectedTick}`)
      if (result.reason === 'superseded') this.#superseded.add(tick)
      if (!result.ran) return
      this.#check('completed-once', !this.#completed.has(tick), `tick ${tick}`)
      this.#completed.add(tick)
    } catch (error) {
      const kind = error === jobError ? 'job failed' : String(Object(error).code)
      this.#count(kind)
      this.#check('known-errors', ['job failed', 'LOST', 'STORE_UNREACHABLE'].includes(kind), String(error))
    }
  }

  /** The job. It ignores its abort signal, which is the worst case. */
  async #job(host: Host, replica: Replica, lease: TickLease): Promise<void> {
    const tick = lease.tick.getTime()
    const starts = (this.#starts.get(tick) ?? 0) + 1
    this.#starts.set(tick, starts)
    if (starts > 1) this.#count('retried')
    const mayStart = !this.#completed.has(tick) && starts <= (this.#options.onCrash === 'retry' ? 3 : 1)
    this.#check('started-once', mayStart, `start ${starts} of tick ${tick}`)
    const isAlone = [...this.#running].every(([other, { isDead }]) => isDead || !other.isHeld)
    this.#check('one-runner', isAlone, `tick ${tick}`)
    const isFaulty = this.#isFaulty
    const workMs = this.#random() * PERIOD_MS * (isFaulty && this.#random() < 0.15 ? 2.5 : 0.1)
    if (isFaulty && this.#random() < 0.3) replica.after(this.#random() * workMs, () => this.#fault(host))
    // The host stays down past the checked ticks, since a returning fast clock would supersede ticks that slower ones
    // have not reached.
    if (starts === 1 && this.#isCrashTick(tick)) replica.after(workMs / 2, () => this.#crash(host, 7 * PERIOD_MS))
    this.#running.set(lease, replica)
    await new Promise<void>((resolve) => replica.after(workMs, resolve))
    this.#running.delete(lease)
    if (isFaulty && this.#random() < 0.05) throw jobError
  }

  /**
   * Whether to crash in this tick. A replica with a skewed clock would claim another tick before the retry, which ends
   * the retries.
   */
  #isCrashTick(tick: number): boolean {
    return !this.#hasWrongClock && ((tick - START_MS) / PERIOD_MS) % CYCLE.length === CYCLE.crashAt
  }

  #fault(host: Host): void {
    const forMs = this.#random() * 3 * DURATION_MS
    const kind = this.#random()
    if (kind < 0.4) this.#crash(host, forMs)
    else if (kind < 0.7) {
      this.#count('stall')
      host.replica.stalledUntil = Math.max(host.replica.stalledUntil, this.#timeline.now + forMs)
    } else {
      this.#count('unreliable network')
      for (const { replica } of kind < 0.85 ? [host] : this.#hosts)
        replica.unreliableUntil = this.#timeline.now + 2 * forMs
    }
  }

  #crash(host: Host, downMs: number): void {
    if (host.replica.isDead) return
    this.#count('crash')
    host.replica.isDead = true
    for (const [lease, replica] of this.#running) if (replica.isDead) this.#running.delete(lease)
    this.#timeline.after(downMs, () => {
      host.replica = this.#boot(host.skewMs)
    })
  }

  #checkCalmTicks(cycleStart: number): void {
    for (let index = CYCLE.checkedFrom; index < CYCLE.checkedUntil; index++) {
      const tick = START_MS + (cycleStart + index) * PERIOD_MS
      const isCompleted = this.#completed.has(tick)
      // A clock that is a period ahead of the others may claim the next tick first.
      const isOvertaken = this.#superseded.has(tick) && this.#starts.has(tick + PERIOD_MS)
      if (!this.#isCrashTick(tick)) this.#check('keeps-running', isCompleted || isOvertaken, `tick ${tick}`)
      else if (this.#options.onCrash === 'retry') this.#check('crash-retried', isCompleted, `tick ${tick}`)
    }
  }

  #count(what: string): void {
    this.#counts[what] = (this.#counts[what] ?? 0) + 1
  }

  #check(law: TickLaw, holds: boolean, what: string): void {
    this.#count(law)
    if (!holds && this.#violations.length === 0)
      this.#violations.push({ checker: law, atMs: this.#timeline.now, node: undefined, what })
  }
}
