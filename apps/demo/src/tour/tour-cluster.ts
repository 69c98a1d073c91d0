/** A cluster of the tour: starts its member processes, injects faults, and collects their reports. */
import { setTimeout as sleep } from 'node:timers/promises'
import { MemberProcess } from '../member-process.ts'
import { type Command, type MemberReport, now } from '../messages.ts'
import type { Printer } from '../output.ts'
import { type Settings, withSettings } from '../settings.ts'

export const TOKENS = 128
export const names: readonly string[] = ['ada', 'bob', 'cleo', 'dan', 'eve', 'finn']

export const STEP_TIMEOUT_MS = 60_000
const POLL_MS = 100

const options = {
  // Faster than memberlist's LAN preset, so that the tour stays within a minute.
  tuning: { probe: { intervalMs: 400, timeoutMs: 150 }, rejoin: { intervalMs: 1000 } },
  // A heartbeat carries the instance's whole entry, and would repair the change that a member is meant to miss.
  ring: { heartbeatPeriodMs: 120_000, heartbeatTimeoutMs: 480_000 },
}

type Reports = readonly MemberReport[]

export class TourCluster {
  readonly printer: Printer
  readonly settings: Settings
  /** The running members, sorted by name. */
  readonly members: MemberProcess[] = []
  readonly #addresses = new Map<string, string>()

  constructor(printer: Printer, settings: Settings) {
    this.printer = printer
    this.settings = settings
  }

  /** Starts all members. Resolves when each has the same ring, with one instance per member. */
  async start(): Promise<void> {
    this.printer.event({ chapter: 'start', what: 'six processes start and register their instances' })
    await this.add(names[0]!)
    await Promise.all(names.slice(1).map((name) => this.add(name)))
    await this.until(areAllAlive)
    await this.requestAll({ do: 'register', tokens: TOKENS })
    await this.requestAll({ do: 'propagate' })
    await this.until(haveSameRing)
  }

  async add(name: string): Promise<MemberReport> {
    const join = [...this.#addresses.values()].slice(0, 1)
    const member = new MemberProcess({ ...withSettings(options, this.settings), name, join }, 'inherit')
    const { report } = await member.next('up')
    this.#addresses.set(name, report.address)
    this.members.push(member)
    this.members.sort((a, b) => a.name.localeCompare(b.name))
    return report
  }

  member(name: string): MemberProcess {
    return this.members.find((member) => member.name === name)!
  }

  addressesOf(group: readonly string[]): string[] {
    return group.map((name) => this.#addresses.get(name)!)
  }

  /** Removes a member from `members` and returns it. Its process keeps running. */
  remove(name: string): MemberProcess {
    const member = this.member(name)
    this.members.splice(this.members.indexOf(member), 1)
    return member
  }

  /** Cuts every link between two groups. */
  async separate(left: readonly string[], right: readonly string[]): Promise<void> {
    const cut = (group: readonly string[], others: readonly string[]): Promise<unknown>[] =>
      group.map((name) => this.member(name).request({ do: 'cut', addresses: this.addressesOf(others) }))
    await Promise.all([...cut(left, right), ...cut(right, left)])
  }

  /** Restores all links, and waits until every suspicion has been refuted. */
  async heal(): Promise<void> {
    await this.requestAll({ do: 'cut', addresses: [] })
    await this.until(areAllAlive)
  }

  requestAll(command: Command): Promise<Reports> {
    return Promise.all(this.members.map(async (member) => (await member.request(command)).report))
  }

  reports(): Promise<Reports> {
    return this.requestAll({ do: 'report' })
  }

  /** Polls the members until their reports satisfy a condition, and resolves with those reports. */
  async until(isTrue: (reports: Reports) => boolean): Promise<Reports> {
    for (const deadline = now() + STEP_TIMEOUT_MS; now() < deadline; await sleep(POLL_MS)) {
      const reports = await this.reports()
      if (isTrue(reports)) return reports
    }
    throw new Error(`the tour made no progress for ${STEP_TIMEOUT_MS / 1000} s`)
  }

  async close(): Promise<void> {
    await Promise.all(this.members.map((member) => member.end()))
  }
}

export const areAllAlive = (reports: Reports): boolean =>
  reports.every(({ members }) => members.filter(({ status }) => status === 'alive').length === reports.length)

export const haveSameRing = (reports: Reports): boolean => new Set(reports.map(({ hash }) => hash)).size === 1

/** Returns the increase of a counter, summed over the members. */
export function growth(before: Reports, after: Reports, counter: keyof MemberReport['counters']): number {
  const sum = (reports: Reports): number => reports.reduce((total, { counters }) => total + counters[counter], 0)
  return sum(after) - sum(before)
}
