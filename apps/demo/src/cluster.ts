/**
 * The cluster of the interactive demo: its member processes, their membership views, and the faults that the user can
 * inject.
 */

import { randomBytes } from 'node:crypto'
import type { MemberStatus } from '@hearsay/node'
import { MemberProcess } from './member-process.ts'
import { type MemberOptions, type Notice, now } from './messages.ts'
import { type Settings, withSettings } from './settings.ts'

/** Duration of a stall, long enough for the other members to detect it. */
const STALL_MS = 6000
/** Number of processes that start concurrently. Twenty at once would slow each other down. */
const START_CONCURRENCY = 4

/** Member settings. They are faster than memberlist's LAN preset, so that the user does not have to wait. */
const options: Pick<MemberOptions, 'tuning' | 'ring'> = {
  tuning: {
    probe: { intervalMs: 500, timeoutMs: 250 },
    rejoin: { intervalMs: 1000 },
    // A killed member restarts on another port. By default, the others would reject the new address for 30 seconds.
    deadNodeReclaimMs: 1,
  },
  ring: { heartbeatPeriodMs: 2000, heartbeatTimeoutMs: 10_000 },
}

interface ClusterMember {
  readonly name: string
  condition: 'starting' | 'running' | 'stalled' | 'killed'
  address: string
  /** The member's side of the network partition, or 0 if there is no partition. */
  side: number
  /** The member's copy of the shared value. */
  value: string | undefined
  /** The status of each member in this member's view, by name. */
  readonly statuses: Map<string, MemberStatus>
  readonly process: MemberProcess
}

/** The fields of a member that the demo displays. */
export type ShownMember = Readonly<Omit<ClusterMember, 'process'>>

const names =
  'ada bob cleo dan eve finn gus hana ivan jo kim lea max nora otto pia quin rosa sam tess uma vic wim xena yan zoe'
/** The shared value cycles through these colour names. Each is displayed in its own colour. */
const values = ['blue', 'green', 'yellow', 'red', 'magenta', 'cyan']

const SIDES_APART = 'each side has declared the other dead'
const TOGETHER = 'the cluster has merged again'
const foundDead = (name: string): string => `all members have declared ${name} dead`

export class Cluster {
  readonly log: EventLog
  /** The URL of the live page, which signs a browser in. */
  page: string | undefined
  /** Whether all initial members have started. */
  isComplete = false
  readonly #members: ClusterMember[] = []
  readonly #settings: Settings
  readonly #onChange: () => void
  #pageServer: ClusterMember | undefined
  /** Shared by the members, so that a browser stays signed in when another one takes over the live page. */
  readonly #apiToken = randomBytes(12).toString('base64url')
  #valueCount = 0
  #isClosed = false

  constructor(settings: Settings, onChange: () => void) {
    this.#settings = settings
    this.#onChange = onChange
    this.log = new EventLog(now, onChange)
  }

  /** All members in the order in which they were added, including killed ones. */
  get members(): readonly ShownMember[] {
    return this.#members
  }

  /** Starts `count` members. Resolves when all of them are up. */
  async start(count: number): Promise<void> {
    await this.add()
    let started = 1
    const startSome = async (): Promise<void> => {
      while (started++ < count && !this.#isClosed) await this.add(true)
    }
    await Promise.all(Array.from({ length: START_CONCURRENCY }, startSome))
    this.isComplete = true
  }

  /** Starts a member that joins through a running one. It reuses the name of a killed member, unless `isNew` is set. */
  async add(isNew = false): Promise<void> {
    const killed = isNew ? undefined : this.#members.find(({ condition }) => condition === 'killed')
    const name = killed?.name ?? names.split(' ').find((each) => !this.#find(each))
    if (name === undefined || this.#isClosed) return
    this.log.forget(foundDead(name))
    const seed = this.#running()[0]
    const process = new MemberProcess(
      { ...withSettings(options, this.#settings), name, join: seed ? [seed.address] : [] },
      'ignore',
    )
    const member: ClusterMember = {
      name,
      condition: 'starting',
      address: '',
      side: seed?.side ?? 0,
      value: undefined,
      statuses: new Map(),
      process,
    }
    if (killed) this.#members[this.#members.indexOf(killed)] = member
    else this.#members.push(member)
    this.#onChange()
    process.on('member', (notice) => this.#memberChanged(member, notice))
    process.on('value', ({ value }) => {
      member.value = value
      this.#changed()
    })
    process.on('error', ({ message }) => this.log.add(`${name}: ${message}`))
    process.onExit(() => {
      if (member.condition === 'killed' || this.#isClosed) return
      member.condition = 'killed'
      this.log.add(`${name} exited unexpectedly`)
    })
    const up = await process.next('up').catch(() => undefined)
    if (!up || (member.condition as string) === 'killed') return
    member.condition = 'running'
    member.address = up.report.address
    for (const each of up.report.members) member.statuses.set(each.name, each.status)
    process.send({ do: 'register', tokens: 64 })
    if (member.side > 0) this.#cutNetwork()
    // The seed may have been killed while this member was starting.
    const others = this.#running().filter((other) => other !== member)
    if (up.report.members.length === 1 && others.length > 0)
      process.send({ do: 'join', addresses: others.map(({ address }) => address) })
    this.log.add(`${name} is up${seed ? ` and joins through ${seed.name}` : ' and starts a new cluster'}`)
    this.log.expect(`all members know ${name}`, () => this.#haveAllStatus(name, 'alive'))
    this.#changed()
    if (this.#pageServer === undefined) void this.#servePage(0)
  }

  /** Kills a member's process, so that it does not leave the cluster gracefully. */
  kill(name: string): void {
    const member = this.#find(name)
    if (!member || member.condition === 'killed') return this.#notRunning(name)
    member.condition = 'killed'
    member.statuses.clear()
    this.log.add(`${name} is killed without leaving the cluster`)
    this.log.expect(foundDead(name), () =>
      this.#running().every(({ statuses }) => (statuses.get(name) ?? 'dead') === 'dead'),
    )
    // If the killed member served the live page, another member takes over on the same port.
    const port = this.page && member === this.#pageServer ? Number(new URL(this.page).port) : undefined
    void member.process.end('SIGKILL').then(() => (port === undefined ? undefined : this.#servePage(port)))
  }

  /** Stalls a process for {@link STALL_MS}. */
  stall(name: string): void {
    const member = this.#find(name)
    if (member?.condition !== 'running') return this.#notRunning(name)
    this.log.add(`${name} stalls for ${STALL_MS / 1000} s: it neither receives nor sends`)
    member.process.send({ do: 'stall', forMs: STALL_MS })
    member.condition = 'stalled'
    setTimeout(() => {
      if (member.condition !== 'stalled') return
      member.condition = 'running'
      this.log.add(`${name} resumes and refutes any suspicion`)
      this.log.expect(`all members see ${name} as alive`, () => this.#haveAllStatus(name, 'alive'))
    }, STALL_MS).unref()
  }

  /** Partitions the network into two halves. */
  cut(): void {
    const members = this.#members.filter(({ condition }) => condition !== 'killed')
    if (members.length < 2) return
    for (const [index, member] of members.entries()) member.side = index < members.length / 2 ? 1 : 2
    this.#cutNetwork()
    const [here, there] = [1, 2].map((side) => members.filter((member) => member.side === side).length)
    this.log.add(`the network is partitioned into groups of ${here} and ${there}`)
    this.log.forget(TOGETHER)
    this.log.expect(SIDES_APART, () =>
      this.#running().every(({ side, statuses }) =>
        this.#running().every((other) => other.side === side || (statuses.get(other.name) ?? 'dead') === 'dead'),
      ),
    )
  }

  /** Heals the network partition. */
  heal(): void {
    if (this.#members.every(({ side }) => side === 0)) return
    this.log.forget(SIDES_APART)
    for (const member of this.#members) member.side = 0
    this.#cutNetwork()
    this.log.add('the partition heals; the members must detect that themselves')
    this.log.expect(TOGETHER, () => this.#running().every(({ name }) => this.#haveAllStatus(name, 'alive')))
  }

  /** Makes the named member write the next shared value. */
  setValue(name: string): void {
    const member = this.#find(name)
    if (member?.condition !== 'running') return this.#notRunning(name)
    const value = values[this.#valueCount++ % values.length]!
    const { side } = member
    this.log.add(`${name} sets the value to ${value}`)
    this.log.expect(`${side === 0 ? 'all members have' : 'its side has'} ${value}`, () =>
      this.#running().every((other) => other.side !== side || other.value === value),
    )
    member.process.send({ do: 'set-value', value })
  }

  /** Terminates all member processes. */
  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.all(this.#members.map(({ process }) => process.end()))
  }

  async #servePage(port: number): Promise<void> {
    this.#pageServer = this.#running()[0]
    const answer = await this.#pageServer?.process
      .request({ do: 'serve-page', port, apiToken: this.#apiToken })
      .catch(() => undefined)
    if (answer) this.page = answer.report.page
    this.#onChange()
  }

  #changed(): void {
    this.log.check()
    this.#onChange()
  }

  #memberChanged(
    { name, statuses }: ClusterMember,
    { event, name: other, status, source }: Extract<Notice, { type: 'member' }>,
  ): void {
    if (status === undefined) statuses.delete(other)
    else statuses.set(other, status)
    if (event === 'suspect' && source === 'probe')
      this.log.add(`${name} suspects ${other}: direct and indirect probes failed`)
    if (event === 'suspect' && source === 'push-pull')
      this.log.add(`${name} hears that ${other} is dead and waits for a refutation`)
    this.#changed()
  }

  #notRunning(name: string): void {
    this.log.add(`${name} is not running: select another member with the arrow keys`)
  }

  /** Sends each member the addresses that the partition blocks for it. */
  #cutNetwork(): void {
    for (const { address, side, process } of this.#members) {
      const others = this.#members.filter((other) => other.address !== '' && other.side !== side)
      if (address !== '') process.send({ do: 'cut', addresses: others.map((other) => other.address) })
    }
  }

  #haveAllStatus(name: string, status: MemberStatus): boolean {
    return this.#running().every(({ statuses }) => statuses.get(name) === status)
  }

  #running(): readonly ClusterMember[] {
    return this.#members.filter(({ condition }) => condition === 'running')
  }

  #find(name: string): ClusterMember | undefined {
    return this.#members.find((member) => member.name === name)
  }
}

export interface LogLine {
  /** Milliseconds since the start. */
  readonly at: number
  readonly text: string
}

/** Maximum number of lines kept in the demo's event log. */
const MAX_LINES = 100

/** The demo's event log. It also measures how long the cluster takes to reach an expected state. */
export class EventLog {
  readonly lines: LogLine[] = []
  readonly #now: () => number
  readonly #onChange: () => void
  readonly #startedAt: number
  #expected: { readonly text: string; readonly isTrue: () => boolean; readonly since: number }[] = []

  constructor(now: () => number, onChange: () => void) {
    this.#now = now
    this.#onChange = onChange
    this.#startedAt = now()
  }

  add(text: string): void {
    this.lines.push({ at: this.#now() - this.#startedAt, text })
    if (this.lines.length > MAX_LINES) this.lines.shift()
    this.#onChange()
  }

  /** Logs the time until `isTrue` holds, unless it holds already. Replaces a pending expectation with the same text. */
  expect(text: string, isTrue: () => boolean): void {
    this.forget(text)
    if (!isTrue()) this.#expected.push({ text, isTrue, since: this.#now() })
  }

  /** Cancels the pending expectation with this text. */
  forget(text: string): void {
    this.#expected = this.#expected.filter((each) => each.text !== text)
  }

  /** Logs and removes the expectations that now hold. Call it after every state change. */
  check(): void {
    const reached = this.#expected.filter(({ isTrue }) => isTrue())
    this.#expected = this.#expected.filter((each) => !reached.includes(each))
    for (const { text, since } of reached) this.add(`${text} after ${duration(this.#now() - since)}`)
  }
}

/** Formats a duration, such as `84 ms` or `2.3 s`. */
export const duration = (ms: number): string => (ms < 1000 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(1)} s`)
