// Goal: whatever fails, a subscription gets each message once and in order, or a gap after the loss.
// Method: four whole nodes on virtual time, with random calls and faults from a seed. TOPIC_SEEDS=500 runs more seeds.
import type { Subscription } from '@hearsay/node'
import { Cluster, type Member, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { runs } from '@hearsay/vitest-config/runs'
import { expect, it } from 'vitest'

const SEEDS = Number(process.env.TOPIC_SEEDS ?? runs(8, 2))
const STEPS = 300
const names = ['a', 'b', 'c', 'd']
const topics = ['red', 'green', 'blue', 'gray', 'pink', 'teal']

/** One process of a member, from its start until it stops. */
interface Life extends Member {
  isStopping: boolean
}

/** Times are positions in the order of all events. A message is identified by the time of its publication. */
interface Published {
  readonly at: number
  readonly topic: string
  readonly by: Life
}

interface Subscribed {
  readonly topic: string
  readonly by: Life
  readonly heard: number[]
  subscription?: Subscription
  establishedAt: number
  /** Time of the last gap, by publisher name. */
  readonly lastGapAt: Map<string, number>
  isEnded: boolean
}

type Fault = 'leave' | 'crash' | 'pause' | 'cut' | 'isolate' | 'drop'

class Run {
  readonly published = new Map<number, Published>()
  readonly subscribed: Subscribed[] = []
  unsettled = 0
  readonly #cluster: Cluster
  readonly #random: () => number
  readonly #lives = new Map<string, Life>()
  #clock = 0

  constructor(seed: number) {
    this.#cluster = new Cluster(seed)
    this.#random = this.#cluster.world.random('steps')
  }

  async play(faults: readonly Fault[]): Promise<void> {
    const cluster = this.#cluster
    for (const name of names) await cluster.finish(this.#start(name))
    await cluster.wait(2000)
    for (let step = 0; step < STEPS; step++) {
      const life = this.#pick(this.#running())
      const choice = this.#random()
      if (life === undefined) await cluster.wait(1000)
      else if (choice < 0.65) this.#publish(life)
      else if (choice < 0.85) this.#subscribe(life)
      else if (choice < 0.93) this.#unsubscribe(life)
      else if (faults.length > 0) this.#inject(this.#pick(faults)!, life)
      await cluster.wait(this.#pick([0, 0, 0.3, 1, 20, 300, 3000])!)
    }
    await cluster.wait(100_000)
    cluster.network.heal()
    // Members that have forgotten each other meet again through their seeds.
    for (const { node } of this.#running()) void node.join(this.#running().map(({ node }) => node.address))
    await cluster.wait(90_000)
  }

  #pick<T>(values: readonly T[]): T | undefined {
    return values[Math.floor(this.#random() * values.length)]
  }

  #running(): Life[] {
    return Array.from(this.#lives.values()).filter((life) => life.process.state === 'running' && !life.isStopping)
  }

  async #start(name: string): Promise<void> {
    const life = { ...(await this.#cluster.spawn(name, this.#pick(this.#running()))), isStopping: false }
    this.#lives.set(name, life)
    if (this.#random() < 0.5) this.#publish(life)
    if (this.#random() < 0.5) this.#subscribe(life)
  }

  /** Counts a call until it settles, unless its process stops first. */
  #track(life: Life, call: Promise<unknown>): void {
    let isSettled = false
    const settle = () => (isSettled = true)
    call.then(settle, settle)
    this.#cluster.world.schedule(150_000, () => void (isSettled || life.isStopping || this.unsettled++))
  }

  #publish(by: Life): void {
    for (let count = this.#pick([1, 1, 3, 20])!; count > 0; count--) {
      const message = { at: ++this.#clock, topic: this.#pick(topics)!, by }
      const padding = new Uint8Array(this.#random() < 0.01 ? 150_000 : 0)
      this.published.set(message.at, message)
      this.#track(by, by.node.topic(message.topic).publish({ at: message.at, padding }))
    }
  }

  #subscribe(by: Life): void {
    const topic = this.#pick(topics)!
    const record: Subscribed = { topic, by, heard: [], establishedAt: Infinity, lastGapAt: new Map(), isEnded: false }
    const isSlow = this.#random() < 0.3
    const listener = ({ at }: { at: number }) => {
      record.heard.push(at)
      return isSlow ? new Promise<void>((resolve) => this.#cluster.world.schedule(50, resolve)) : undefined
    }
    // Consecutive gaps that wait for a busy listener are merged, and name only the first publisher.
    const onGap = ({ member }: { member: string }) => {
      for (const name of isSlow ? names : [member]) record.lastGapAt.set(name, ++this.#clock)
    }
    const subscribing = by.node.topic<{ at: number }>(topic).subscribe(listener, { onGap })
    this.subscribed.push(record)
    this.#track(
      by,
      subscribing.then((subscription) => Object.assign(record, { subscription, establishedAt: ++this.#clock })),
    )
  }

  #unsubscribe(life: Life): void {
    const record = this.#pick(this.subscribed.filter(({ by, subscription }) => by === life && subscription))
    if (record === undefined) return
    record.isEnded = true
    record.subscription!.unsubscribe()
  }

  #inject(fault: Fault, life: Life): void {
    const { world, network } = this.#cluster
    const durationMs = this.#pick([500, 4000, 12_000, 30_000, 80_000])!
    const others = Array.from(this.#lives.values()).filter((other) => other !== life)
    const restart = () => {
      life.process.crash()
      world.schedule(this.#pick([1, 1000, 20_000])!, () => void this.#start(life.node.name))
    }
    if (fault === 'pause') life.process.pause(durationMs)
    else if (fault === 'drop') life.process.dropConnections()
    else if (fault === 'cut' || fault === 'isolate') {
      const cutOff = fault === 'cut' ? [this.#pick(others)!] : others
      for (const { node } of cutOff) network.cut(node.address, life.node.address, 'both')
      world.schedule(durationMs, () => network.heal())
    } else if (this.#running().length === names.length) {
      life.isStopping = true
      if (fault === 'crash') restart()
      else void life.node.leave().then(restart)
    }
  }
}

/** Returns the violations of a run. `excuses` selects the publishers whose losses need no gap. */
function violations({ published, subscribed, unsettled }: Run, excuses: (publisher: Life) => boolean): string[] {
  const found = unsettled > 0 ? [`${unsettled} calls never settled`] : []
  for (const { topic, by, heard, establishedAt, lastGapAt, isEnded } of subscribed) {
    const where = `${topic} at ${by.node.name}`
    const last = new Map<Life, number>()
    for (const at of heard) {
      const message = published.get(at)!
      if (message.topic !== topic) found.push(`${where}: ${at} is of another topic`)
      if (at <= (last.get(message.by) ?? 0)) found.push(`${where}: ${at} is repeated or out of order`)
      last.set(message.by, at)
    }
    if (isEnded || by.isStopping) continue
    const delivered = new Set(heard)
    for (const message of published.values()) {
      const isOwed = message.topic === topic && message.at > establishedAt && !excuses(message.by)
      if (isOwed && !delivered.has(message.at) && (lastGapAt.get(message.by.node.name) ?? 0) < message.at)
        found.push(`${where}: ${message.at} of ${message.by.node.name} was lost without a gap`)
    }
  }
  return found
}

const deliveries = ({ subscribed }: Run) => subscribed.reduce((sum, { heard }) => sum + heard.length, 0)

it.each(upTo(runs(2, 1)))('without faults, every message arrives and there is no gap (seed %i)', async (seed) => {
  const run = new Run(seed)
  await run.play([])
  expect(violations(run, () => false)).toEqual([])
  expect(run.subscribed.filter(({ lastGapAt }) => lastGapAt.size > 0).length).toBe(0)
  expect(deliveries(run)).toBeGreaterThan(1000)
})

it.each(upTo(SEEDS / 2))('in a rolling restart, every message arrives and there is no gap (seed %i)', async (seed) => {
  const run = new Run(seed)
  await run.play(['leave'])
  expect(violations(run, () => false)).toEqual([])
  expect(run.subscribed.filter(({ lastGapAt }) => lastGapAt.size > 0).length).toBe(0)
  expect(deliveries(run)).toBeGreaterThan(50)
})

it.each(upTo(SEEDS))('under faults, no message of a surviving publisher is lost silently (seed %i)', async (seed) => {
  const run = new Run(seed)
  await run.play(seed % 2 ? ['pause', 'cut', 'isolate', 'drop'] : ['leave', 'crash', 'pause', 'cut', 'isolate', 'drop'])
  expect(violations(run, ({ isStopping }) => isStopping)).toEqual([])
  expect(deliveries(run)).toBeGreaterThan(0)
})
