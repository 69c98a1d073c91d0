/** The calls of the map's users. Hot keys get bursts of concurrent calls. Cold keys rest, so that their markers go. */
import { textOf as errorText } from '../orchestrated/ledger.ts'
import { type CallRecord, textOf } from './history.ts'
import type { Member } from './member.ts'
import type { Action } from './model.ts'
import type { MapScene } from './scene.ts'

/** The pause between bursts grows with the time since the last change, because calls are costly. */
const PAUSE = { minMs: 600, maxMs: 30_000, share: 0.4 }
const HOT_KEYS = 2
/** The cost of the search grows exponentially with the number of concurrent calls. */
const MAX_CALLS_OF_MEMBER = 3
export const MAX_SHORT_TTL_MS = 20_000
const TTLS_MS = [0, 10, 1000, 5000, MAX_SHORT_TTL_MS, 1000 * 86_400_000, Infinity, Infinity]
/** How much longer than at rest a call may take, and the trips of one at rest, including those that open connections. */
const SLOW = { extraMs: 200, trips: 16 }

interface Running {
  readonly member: Member
  readonly records: readonly CallRecord[]
}

export class Traffic {
  /** The latest deadline, by a right clock, that a run can reach. */
  lastDeadlineMs = 0
  /** The keys with a write that has failed, and may be on only some replicas until the daily repair. */
  readonly doubtfulKeys = new Set<string>()
  readonly #scene: MapScene
  readonly #running = new Set<Running>()
  #lastValue = 0
  #changedAtMs = 0
  #cancel: (() => void) | undefined

  constructor(scene: MapScene) {
    this.#scene = scene
  }

  get coldKeys(): readonly string[] {
    return this.#scene.keys.slice(HOT_KEYS)
  }

  get isIdle(): boolean {
    return this.#running.size === 0
  }

  start(): void {
    this.#changedAtMs = this.#scene.world.now
    this.#arm()
  }

  stop(): void {
    this.#cancel?.()
    this.#cancel = undefined
  }

  /** Returns to the full rate, unless it is stopped. */
  stir(): void {
    const isSlow = this.#pauseMs() > 2 * PAUSE.minMs
    this.#changedAtMs = this.#scene.world.now
    if (this.#cancel && isSlow) this.#arm()
  }

  /** Starts calls of one hot key that overlap. */
  burst(): void {
    const scene = this.#scene
    const key = scene.pick(scene.keys.slice(0, HOT_KEYS))
    for (let count = scene.between(2, 4); count > 0; count--)
      scene.world.schedule(4 * scene.case.maxDelayMs * scene.random(), () => {
        const members = scene.callers.filter((each) => isAwake(each) && each.callCount < MAX_CALLS_OF_MEMBER)
        if (members.length > 0 && this.#cancel) void this.#anyCall(scene.pick(members), key)
      })
  }

  /** Makes most of the cold keys end in some way. */
  async endColdKeys(members: readonly Member[]): Promise<void> {
    const scene = this.#scene
    const ways = [
      (member: Member, key: string) => this.delete(member, key),
      (member: Member, key: string) => this.delete(member, key),
      (member: Member, key: string) => this.expire(member, key, 1000),
      (member: Member, key: string) => this.set(member, key, 1000),
      (member: Member, key: string) => this.set(member, key),
    ]
    if (members.length > 0) await this.#all(this.coldKeys.map((key) => scene.pick(ways)(scene.pick(members), key)))
  }

  get(member: Member, key: string): Promise<unknown> {
    return this.#call(member, [key], { kind: 'get' }, async () => [{ kind: 'get', value: await member.map!.get(key) }])
  }

  set(member: Member, key: string, ttlMs = Infinity): Promise<unknown> {
    const value = ++this.#lastValue
    const options = ttlMs === Infinity ? undefined : { ttlMs }
    return this.#call(member, [key], { kind: 'set', value, ttlMs }, () => member.map!.set(key, value, options))
  }

  delete(member: Member, key: string): Promise<unknown> {
    return this.#call(member, [key], { kind: 'delete' }, () => member.map!.delete(key))
  }

  expire(member: Member, key: string, ttlMs: number): Promise<unknown> {
    const action = { kind: 'expire', ttlMs } as const
    return this.#call(member, [key], action, async () => [{ ...action, exists: await member.map!.expire(key, ttlMs) }])
  }

  /** It is no snapshot, so it counts as one read of each key. Resolves with the keys that it has found. */
  async entries(member: Member): Promise<string[]> {
    const { keys, journal } = this.#scene
    let found = new Map<string, number>()
    await this.#call(member, keys, { kind: 'get' }, async () => {
      const entries = await Array.fromAsync(member.map!.entries())
      found = new Map(entries)
      const isOnce = keys.filter((key) => found.has(key)).length === entries.length
      journal.require(isOnce, 'listed-once', () => `entries() yields ${entries.join(' ')}`)
      return keys.map((key) => ({ kind: 'get', value: found.get(key) }))
    })
    return [...found.keys()]
  }

  /** It counts as a deletion of each key: one that it does not find had no value at some moment. */
  clear(member: Member): Promise<unknown> {
    return this.#call(member, this.#scene.keys, { kind: 'delete' }, () => member.map!.clear())
  }

  /** Called when a process ends, whose calls never settle. */
  abandon(member: Member): void {
    for (const call of this.#running)
      if (call.member === member) {
        this.#running.delete(call)
        for (const record of call.records) this.#scene.history.abandon(record)
      }
  }

  /** Waits for calls, unless their processes end. */
  #all(calls: readonly Promise<unknown>[]): Promise<unknown> {
    return Promise.race([Promise.all(calls), this.#scene.sleep(60_000)])
  }

  #anyCall(member: Member, key: string): Promise<unknown> {
    const scene = this.#scene
    const draw = scene.random()
    if (draw < 0.3) return this.set(member, key, scene.pick(TTLS_MS))
    if (draw < 0.4) return this.delete(member, key)
    if (draw < 0.55) return this.expire(member, key, scene.pick(TTLS_MS))
    if (draw < 0.56) return this.entries(member)
    if (draw < 0.563) return this.clear(member)
    return this.get(member, draw < 0.6 ? scene.pick(this.coldKeys) : key)
  }

  #pauseMs(): number {
    return Math.min(PAUSE.maxMs, Math.max(PAUSE.minMs, PAUSE.share * (this.#scene.world.now - this.#changedAtMs)))
  }

  #arm(): void {
    const scene = this.#scene
    this.#cancel?.()
    this.#cancel = scene.world.schedule(2 * this.#pauseMs() * scene.random(), () => {
      this.#arm()
      this.burst()
    })
  }

  /** `run` resolves with the action of each key, if the result adds to it. */
  async #call(
    member: Member,
    keys: readonly string[],
    action: Action,
    run: () => Promise<readonly Action[]> | Promise<void>,
  ): Promise<void> {
    const scene = this.#scene
    const { ledger, journal, history } = scene
    const call = { member, records: keys.map((key) => history.begin(key, member.pod.name, action)) }
    const first = call.records[0]!
    const text = (): string => `${keys.length > 1 ? 'all keys' : first.key}: ${textOf(first)}`
    const mayFail = (): boolean => member.state !== 'serving' || ledger.allows('failedCalls')
    const [mightFail, mightWait] = [mayFail(), scene.serving.length < 3 || keys.length > 1]
    this.#running.add(call)
    member.callCount++
    const outcome = await run().then(
      (actions) => ({ actions }),
      (error: unknown) => ({ error }),
    )
    member.callCount--
    if (!this.#running.delete(call)) return
    if (action.kind !== 'get' && keys.length === 1) this.#postponeLater(member, first)
    if ('ttlMs' in action && action.ttlMs <= MAX_SHORT_TTL_MS)
      this.lastDeadlineMs = Math.max(this.lastDeadlineMs, ledger.now + action.ttlMs)
    if ('error' in outcome) {
      for (const record of call.records) history.abandon(record)
      ledger.count('failed calls')
      if (action.kind === 'set' || action.kind === 'expire') for (const key of keys) this.doubtfulKeys.add(key)
      const failure = `${text()} rejects: ${errorText(outcome.error)}`
      return mightFail || mayFail() ? scene.detail(() => failure) : journal.violate('no-failed-call', failure)
    }
    for (const [at, record] of call.records.entries()) history.resolve(record, outcome.actions?.[at] ?? action)
    scene.detail(text)
    if (mightFail || mayFail() || mightWait) return
    ledger.count('timed calls')
    const limitMs = SLOW.extraMs + SLOW.trips * scene.case.maxDelayMs
    journal.require(ledger.now - first.startMs <= limitMs, 'no-slow-call', text)
  }

  /** A member's calls of a key take effect after its earlier writes of that key. */
  #postponeLater(member: Member, write: CallRecord): void {
    for (const call of this.#running) {
      const [record] = call.records
      const isLater = call.records.length === 1 && record!.key === write.key && record!.start > write.start
      if (call.member === member && isLater) this.#scene.history.postpone(record!)
    }
  }
}

const isAwake = ({ container }: Member): boolean => container.process.state === 'running'
