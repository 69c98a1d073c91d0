/**
 * The cluster of the interactive demo: its member processes, their views, and the faults that the visitor can inject.
 * A method that cannot act throws a {@link Refusal}.
 */

import type { MemberStatus } from '@hearsay/node'
import { Refusal } from './actions.ts'
import { duration } from './duration.ts'
import type { EventLog } from './event-log.ts'
import type { MemberProcess } from './member-process.ts'
import { hasEnded, type ShownMember } from './member-state.ts'
import { type EntryVersion, MAX_KEYS, type MemberOptions, type Notice, now } from './messages.ts'
import { type Settings, withSettings } from './settings.ts'
import { Spread } from './spread.ts'
import { StoreOperator } from './store/operator.ts'
import type { ReplicaState, StoreClient } from './store/protocol.ts'

/** Duration of a stall, long enough for the other members to detect it. */
const STALL_MS = 6000
/** Number of processes that start concurrently. Twenty at once would slow each other down. */
const START_CONCURRENCY = 4

/** Member settings. Probes are faster than memberlist's LAN preset, so that the visitor does not have to wait. */
const options: Pick<MemberOptions, 'tuning' | 'ring'> = {
  tuning: {
    probe: { intervalMs: 500, timeoutMs: 250 },
    rejoin: { intervalMs: 1000 },
  },
  // A heartbeat carries the instance's whole entry, so frequent ones would repair a change before push/pull does.
  ring: { heartbeatPeriodMs: 30_000, heartbeatTimeoutMs: 120_000 },
}

/** Where the pages listen, and their common token, with which one sign-in opens them all. */
export interface PageAccess {
  readonly host: string
  readonly apiToken: string
}

/** Starts the process of a member. */
export type Launcher = (options: MemberOptions) => MemberProcess

type ClusterMember = { -readonly [Field in keyof ShownMember]: ShownMember[Field] } & {
  readonly statuses: Map<string, MemberStatus>
  readonly process: MemberProcess
  readonly client: StoreClient
  replica: ReplicaState
  /** Resolves when the member has joined the ring, or has failed to. */
  whenRegistered: Promise<unknown> | undefined
  /** The member's copy of the chart's ring, by instance. */
  entries: Readonly<Record<string, EntryVersion>>
  /** Whether it started during the current partition, so that the other side does not know its address. */
  isUnknownAcross: boolean
}

const names =
  'ada bob cleo dan eve finn gus hana ivan jo kim lea max nora otto pia quin rosa sam tess uma vic wim xena yan zoe'
/** Maximum number of members of the demo: one for each letter. */
export const MAX_NODES = 26

const SIDES_APART = 'each side has declared the other dead'
const TOGETHER = 'the cluster has merged again'
const foundDead = (name: string): string => `all members have declared ${name} dead`
const isGone = (status: MemberStatus = 'dead'): boolean => status === 'dead' || status === 'left'
const foundAlive = (name: string): string => `all members see ${name} as alive`

export class Cluster {
  readonly settings: Settings
  /** Whether all initial members have started. */
  isComplete = false
  /** The latest ring change. */
  spread: Spread | undefined
  readonly store: StoreOperator
  readonly #members: ClusterMember[] = []
  readonly #access: PageAccess
  readonly #launcher: Launcher
  readonly #log: EventLog
  readonly #onChange: () => void
  /** For each key, the text of the pending expectation that its latest write spreads. */
  readonly #writes = new Map<string, string>()
  #isClosed = false

  constructor(settings: Settings, access: PageAccess, launcher: Launcher, log: EventLog, onChange: () => void) {
    this.settings = settings
    this.#access = access
    this.#launcher = launcher
    this.#log = log
    this.#onChange = onChange
    this.store = new StoreOperator(log, () => {
      this.#forgetKilled()
      onChange()
    })
  }

  /** All members in the order in which they were added, including those that have ended. */
  get members(): readonly ShownMember[] {
    return this.#members
  }

  /** Starts `count` members. Resolves when all of them are up, and have the same ring. The store follows. */
  async start(count: number): Promise<void> {
    await this.add()
    let started = 1
    const startSome = async (): Promise<void> => {
      while (started++ < count && this.#members.length < MAX_NODES) await this.add()
    }
    await Promise.all(Array.from({ length: START_CONCURRENCY }, startSome))
    // With gossip off, the registrations would not spread until the first push/pull.
    await Promise.allSettled(this.#running().map(({ process }) => process.request({ do: 'propagate' })))
    this.isComplete = true
    void this.store.run()
    this.#onChange()
  }

  /** Starts a member with a new name. During a partition, it is on the side of the last member. */
  add(): Promise<void> {
    const name = names.split(' ')[this.#members.length]
    if (name === undefined) throw new Refusal(`the demo runs at most ${MAX_NODES} members`)
    this.store.willChange(name, 'added')
    return this.#launch(name, this.#members.length, this.#members.at(-1)?.side ?? 0)
  }

  /** Starts a new process under a member's name. Kills the old one first, if it still runs. */
  restart(name: string): Promise<void> {
    const member = this.#find(name)
    if (!hasEnded(member)) this.kill(name)
    this.store.willChange(name, 'restarted')
    this.#log.forget(foundDead(name))
    return this.#launch(name, this.#members.indexOf(member), member.side)
  }

  /** Kills a member's process, so that it does not leave the cluster gracefully. */
  kill(name: string): void {
    const member = this.#find(name)
    if (hasEnded(member)) throw new Refusal(`${name} is not running: restart it, or select another member`)
    this.#markKilled(member, 'is killed without leaving the cluster')
    void member.process.end('SIGKILL')
  }

  /** Makes a member hand its keys over and leave the cluster. It keeps running if the handover fails. */
  stop(name: string): void {
    const member = this.#findRunning(name)
    if (!member.replica.isJoined) throw new Refusal(`${name} is still joining the store: wait for it, or kill it`)
    if (
      !this.#listening().some((other) => other !== member && other.replica.isJoined && other.condition !== 'stopping')
    )
      throw new Refusal(`${name} is the last member, so all keys would be lost: add a member first, or kill ${name}`)
    this.store.willChange(name, 'stopped')
    member.condition = 'stopping'
    this.#log.add(`${name} stops gracefully: it hands its keys over first`)
    const isCurrent = (): boolean => member.condition === 'stopping' && !this.#isClosed
    member.process.request({ do: 'leave' }).then(
      () => {
        if (isCurrent()) this.#markEnded(member, 'stopped', 'has left the cluster')
        return member.process.end()
      },
      () => {
        if (!isCurrent()) return
        member.condition = 'running'
        this.store.willChange(name, 'not stopped')
        this.#log.add(`${name} keeps its keys, and goes on running`)
      },
    )
  }

  /** Stalls a process for {@link STALL_MS}. */
  stall(name: string): void {
    const member = this.#findRunning(name)
    member.process.send({ do: 'stall', forMs: STALL_MS })
    member.condition = 'stalled'
    this.spread?.disturb('a stall')
    this.#log.add(`${name} stalls for ${STALL_MS / 1000} s: it neither receives nor sends`)
    setTimeout(() => {
      if (member.condition !== 'stalled' || this.#isClosed) return
      member.condition = 'running'
      this.#log.add(`${name} resumes and refutes any suspicion`)
      this.#expect(foundAlive(name), [[member]], () => this.#haveAllStatus(name, 'alive'))
    }, STALL_MS).unref()
  }

  /** Partitions the network, with half of the living members on each side. */
  split(): void {
    const living = this.#members.filter((member) => !hasEnded(member))
    if (this.#isSplit) throw new Refusal('the network is already partitioned: heal it first')
    if (living.length < 2) throw new Refusal('a partition needs two members: restart or add one')
    const half = Math.ceil(living.length / 2)
    const boundary = this.#members.indexOf(living[half]!)
    for (const [index, member] of this.#members.entries()) member.side = index < boundary ? 1 : 2
    this.#cutNetwork()
    this.#log.add(`the network is partitioned into groups of ${half} and ${living.length - half}`)
    this.#log.forget(TOGETHER)
    this.spread?.disturb('a partition')
    this.#expect(SIDES_APART, this.#sides(), () =>
      this.#listening().every(({ side, statuses }) =>
        this.#members.every((other) => other.side === side || isGone(statuses.get(other.name))),
      ),
    )
  }

  /** Heals the network partition. */
  heal(): void {
    if (!this.#isSplit) throw new Refusal('the network is not partitioned')
    this.#log.forget(SIDES_APART)
    const sides = this.#sides()
    for (const member of this.#members) member.side = 0
    this.#cutNetwork()
    for (const member of this.#listening()) if (member.isUnknownAcross) this.#joinOthers(member)
    this.#log.add('the partition heals; the members must detect that themselves')
    this.#expect(TOGETHER, sides, () => this.#listening().every(({ name }) => this.#haveAllStatus(name, 'alive')))
  }

  /** Makes the named member write a key. */
  write(name: string, key: string, value: string): void {
    const { side, process } = this.#findRunning(name)
    const keys = new Set([key, ...this.#members.flatMap(({ values }) => [...values.keys()])])
    if (keys.size > MAX_KEYS) throw new Refusal(`the demo shows at most ${MAX_KEYS} keys: write to one of them`)
    const text = `${side === 0 ? 'all members have' : 'its side has'} ${key} = ${value}`
    this.#log.forget(this.#writes.get(key) ?? '')
    this.#writes.set(key, text)
    this.#log.add(`${name} sets ${key} to ${value}`)
    this.#expect(text, [this.#members.filter((other) => other.side === side)], () =>
      this.#listening().every((other) => (side > 0 && other.side !== side) || other.values.get(key) === value),
    )
    process.send({ do: 'write', key, value })
  }

  /** Makes the named member invert the read-only flag of its ring instance, and measures how that spreads. */
  async changeRing(name: string): Promise<void> {
    await this.#findRunning(name).whenRegistered
    const { entries, process } = this.#findRunning(name)
    const entry = entries[name]
    if (!entry) throw new Refusal(`${name} has not joined the ring: restart it`)
    const spread = new Spread(
      name,
      entry,
      this.#listening().map((member) => member.name),
      now(),
    )
    // A fault lasts until the cluster has recovered from it.
    if (this.#isSplit || this.#log.isExpecting(TOGETHER)) spread.disturb('a partition')
    for (const member of this.#members) {
      if (member.condition === 'stalled' || this.#log.isExpecting(foundAlive(member.name))) spread.disturb('a stall')
      if (this.#log.isExpecting(foundDead(member.name))) spread.disturb('a kill')
    }
    this.spread = spread
    this.#log.add(`${name} changes the ring: its instance becomes ${spread.readOnly ? 'read-only' : 'writable'}`)
    process.send({ do: 'set-read-only', readOnly: spread.readOnly })
  }

  /** Terminates all member processes. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.store.close()
    this.#log.forgetAll()
    await Promise.all(this.#members.map(({ process }) => process.end('SIGKILL')))
  }

  async #launch(name: string, index: number, side: number): Promise<void> {
    if (this.#isClosed) return
    const seed = [...this.#running(), ...this.#listening()].find((other) => other.side === side)
    const join = seed ? [seed.address] : []
    const unreachable = this.#addressesAcross(side)
    const process = this.#launcher({ ...withSettings(options, this.settings), name, join, unreachable })
    const member: ClusterMember = {
      name,
      condition: 'starting',
      address: '',
      side,
      values: new Map(),
      statuses: new Map(),
      page: undefined,
      whenRegistered: undefined,
      process,
      client: process.store,
      replica: { isJoined: false, keys: [], entries: 0, isBehind: false },
      entries: {},
      isUnknownAcross: side > 0,
    }
    this.#members[index] = member
    this.#follow(member)
    this.store.follow(member)
    this.#onChange()
    const up = await process.next('up').catch(() => undefined)
    if (!up || hasEnded(member) || this.#isClosed) return
    member.condition = 'running'
    member.address = up.report.address
    for (const each of up.report.members) member.statuses.set(each.name, each.status)
    // The network may have changed, and the seed may have been killed, while this member was starting.
    this.#cutNetwork()
    if (up.report.members.length === 1 || member.side !== side) this.#joinOthers(member)
    const contact = seed ?? this.#listening().find((other) => other !== member && other.side === member.side)
    this.#log.add(`${name} is up and ${contact ? `joins through ${contact.name}` : 'starts a new cluster'}`)
    this.#expect(`all members know ${name}`, [[member]], () => this.#haveAllStatus(name, 'alive'))
    // A failure is logged by `#follow`.
    member.whenRegistered = process.request({ do: 'register', tokens: 64 }).catch(() => {})
    process.send({ do: 'join-store' })
    const served = await process.request({ do: 'serve-page', ...this.#access }).catch(() => undefined)
    member.page = served?.report.page
    await member.whenRegistered
    this.#changed()
  }

  /** Applies the notices of a member's process. Those that arrive after it has ended are ignored. */
  #follow(member: ClusterMember): void {
    const { name, process } = member
    const isCurrent = (): boolean => !hasEnded(member) && !this.#isClosed
    process.on('member', (notice) => isCurrent() && this.#memberChanged(member, notice))
    process.on('ring-stored', (notice) => {
      if (!isCurrent()) return
      member.entries = notice.entries
      this.#measure((spread) => spread.stored(name, notice))
    })
    process.on('values', ({ values }) => {
      if (!isCurrent()) return
      member.values = new Map(values)
      this.#changed()
    })
    process.on('replica', (replica) => {
      member.replica = replica
    })
    process.on('error', ({ message }) => isCurrent() && this.#log.add(`${name}: ${message}`))
    process.onExit(() => isCurrent() && this.#markKilled(member, 'exited unexpectedly'))
  }

  #markKilled(member: ClusterMember, what: string): void {
    const { name } = member
    this.store.willChange(name, 'killed')
    this.#markEnded(member, 'killed', what)
    this.#log.expect(foundDead(name), () => this.#listening().every(({ statuses }) => isGone(statuses.get(name))))
  }

  /** Removes from the chart's ring the killed members that the store has dropped, so that the live pages agree. */
  #forgetKilled(): void {
    const { spread, store } = this
    // The removal would replace the change that is being measured.
    const writer = spread && !spread.isComplete && !spread.isLost ? spread.writer : undefined
    for (const member of this.#members) {
      const id = member.name
      if (member.condition !== 'killed' || id === writer || !store.ring || store.isInRing(member)) continue
      for (const { entries, process } of this.#running()) if (id in entries) process.send({ do: 'forget', id })
    }
  }

  #markEnded(member: ClusterMember, condition: 'killed' | 'stopped', what: string): void {
    const { name } = member
    member.condition = condition
    member.statuses.clear()
    member.values = new Map()
    this.#log.add(`${name} ${what}`)
    this.#measure((spread) => spread.killed(name))
    // Without a running member, every expectation would hold vacuously.
    if (this.#listening().length === 0) this.#log.forgetAll()
  }

  /** Expects a state that concerns these groups of processes. It would hold vacuously once a whole group is killed. */
  #expect(text: string, groups: readonly (readonly ClusterMember[])[], isTrue: () => boolean): void {
    this.#log.expect(text, isTrue, () => groups.some((group) => group.every(hasEnded)))
  }

  #changed(): void {
    this.#log.check()
    this.#onChange()
  }

  #memberChanged(
    { name, statuses }: ClusterMember,
    { event, name: other, status, source }: Extract<Notice, { type: 'member' }>,
  ): void {
    if (status === undefined) statuses.delete(other)
    else statuses.set(other, status)
    if (event === 'suspect' && source === 'probe')
      this.#log.add(`${name} suspects ${other}: direct and indirect probes failed`)
    if (event === 'suspect' && source === 'push-pull')
      this.#log.add(`${name} hears that ${other} is dead and waits for a refutation`)
    this.#changed()
  }

  /** Updates the measurement of the ring change, and logs its end. */
  #measure(update: (spread: Spread) => void): void {
    const { spread } = this
    if (!spread || spread.isComplete) return
    const wasLost = spread.isLost
    update(spread)
    if (spread.isLost && !wasLost) this.#log.add('the ring change is lost: no living member has it')
    const { lastAfterMs, arrivals } = spread
    if (lastAfterMs === undefined) return
    const holders = arrivals.filter(({ route }) => route !== 'killed').length
    const who = holders === this.#members.length ? 'all' : `${holders} of ${this.#members.length}`
    this.#log.add(`${who} members have the ring change after ${duration(lastAfterMs)}`)
  }

  /** Gives a member the addresses of its side as seeds. */
  #joinOthers(member: ClusterMember): void {
    const others = this.#listening().filter((other) => other !== member && other.side === member.side)
    if (others.length > 0) member.process.send({ do: 'join', addresses: others.map(({ address }) => address) })
    member.isUnknownAcross = member.side > 0
  }

  /** Sends each member the addresses that the partition blocks for it. */
  #cutNetwork(): void {
    for (const { side, process } of this.#listening())
      process.send({ do: 'cut', addresses: this.#addressesAcross(side) })
  }

  #addressesAcross(side: number): string[] {
    return this.#listening().flatMap((other) => (other.side === side ? [] : other.address))
  }

  #sides(): readonly (readonly ClusterMember[])[] {
    return [1, 2].map((side) => this.#members.filter((member) => member.side === side))
  }

  get #isSplit(): boolean {
    return this.#members.some(({ side }) => side > 0)
  }

  #haveAllStatus(name: string, status: MemberStatus): boolean {
    return this.#listening().every(({ statuses }) => statuses.get(name) === status)
  }

  #running(): readonly ClusterMember[] {
    return this.#members.filter(({ condition }) => condition === 'running')
  }

  #listening(): readonly ClusterMember[] {
    return this.#members.filter((member) => member.condition !== 'starting' && !hasEnded(member))
  }

  #find(name: string): ClusterMember {
    const member = this.#members.find((each) => each.name === name)
    if (!member) throw new Refusal(`there is no member named ${name}`)
    return member
  }

  #findRunning(name: string): ClusterMember {
    const member = this.#find(name)
    if (member.condition !== 'running') throw new Refusal(`${name} is ${member.condition}: select a running member`)
    return member
  }
}
