/**
 * Runs a week of ordinary operations on real daemons, one scenario per day. A day ends when the members have converged.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { apiToken, TOKEN_FILE } from '@hearsay/test-kit/processes/http-api.ts'

/**
 * How long members may take to agree after a change. No longer than the push/pull interval, so that repair cannot stand
 * in for dissemination.
 */
const AGREEMENT_MS = 30_000
/** Time limit for an expected warning to appear. */
const WARNING_MS = 60_000
const DAY_MS = 24 * 60 * 60 * 1000
const KEY = 'week/days'
const authorized = { authorization: `Bearer ${apiToken}` }
const RING = 'week/ring'

/** The result of one day. */
export interface Day {
  readonly name: string
  /** The longest time that the members took to agree after one change. */
  readonly agreedAfterMs: number
  /** Describes how the members differ, or is `undefined` if they converged. */
  readonly disagreement: string | undefined
  /** Number of warnings that the day's events explain. */
  readonly expectedWarnings: number
  /** Events of the day that should have caused a warning and did not. */
  readonly missing: readonly string[]
  /** Unexpected warnings, each with the member that logged it. */
  readonly needless: readonly string[]
}

interface Member {
  readonly name: string
  readonly process: ChildProcess
  readonly http: string
}

interface StartOptions {
  /** The last byte of the member's address. Defaults to its name. */
  readonly host?: string
  readonly seeds?: readonly string[]
  readonly clockAheadMs?: number
}

/** The API's representations of a member, a ring instance and the changed value. */
interface Named {
  readonly name: string
  readonly state: string
}
interface Instance {
  readonly id: string
  readonly state: string
}
type Changes = Readonly<Record<string, { readonly value: number }>>

/** Whether a log line has a level that calls for operator action. */
const isWarning = ({ level }: { readonly level?: string }): boolean => level === 'warn' || level === 'error'

/** A cluster in which each member has its own address and data directory, as on separate machines. */
class Week {
  readonly #script: string
  readonly #folder = mkdtempSync(join(tmpdir(), 'hearsay-week-'))
  readonly #members = new Map<string, Member>()
  readonly #written = new Map<string, number>()
  #warnings: string[] = []
  #port = 0
  #slowestMs = 0
  #disagreement: string | undefined

  constructor(script: string) {
    this.#script = script
  }

  get names(): readonly string[] {
    return [...this.#members.keys()]
  }

  /** Returns the gossip address on `127.0.0.HOST`, where `host` is the last byte. */
  address(host: string): string {
    return `127.0.0.${host}:${this.#port}`
  }

  /** Starts a member; resolves when it is ready. */
  async start(name: string, options: StartOptions = {}): Promise<Member> {
    const member = await this.#spawn(name, options)
    this.#members.set(name, member)
    return member
  }

  /** Starts a process that is not expected to become a member. */
  async startStranger(name: string, host: string): Promise<Member> {
    return this.#spawn(name, { host })
  }

  /** Stops a member with SIGTERM, as an orchestrator does, or with SIGKILL to simulate a crash. */
  async stop(member: Member | string, signal: 'SIGTERM' | 'SIGKILL' = 'SIGTERM'): Promise<void> {
    const { process } = typeof member === 'string' ? this.#members.get(member)! : member
    if (typeof member === 'string') this.#members.delete(member)
    const ended = once(process, 'exit')
    process.kill(signal)
    await ended
  }

  async restart(name: string, options: StartOptions & { readonly signal?: 'SIGKILL' } = {}): Promise<void> {
    await this.stop(name, options.signal)
    await this.start(name, options)
  }

  /** One member changes a value; then all must have the same members, values and ring. */
  async settle(): Promise<void> {
    const [writer] = this.#members.values()
    const name = `change-${this.#written.size}`
    this.#written.set(name, this.#written.size)
    const response = await fetch(`${writer!.http}/api/v1/kv/${encodeURIComponent(KEY)}?codec=hearsay.lastWriterMap`, {
      method: 'PUT',
      headers: authorized,
      body: JSON.stringify({ entries: { [name]: { value: this.#written.get(name) } } }),
    })
    if (!response.ok) throw new Error(`a change was refused: ${await response.text()}`)
    const since = performance.now()
    let difference = await this.#difference()
    while (difference !== undefined && performance.now() - since < AGREEMENT_MS) {
      await sleep(100)
      difference = await this.#difference()
    }
    this.#slowestMs = Math.max(this.#slowestMs, performance.now() - since)
    this.#disagreement ??= difference
  }

  /** Waits until a member logs a matching warning. A missing warning is reported at the end of the day. */
  async warned(cause: RegExp): Promise<void> {
    const since = performance.now()
    while (!this.#warnings.some((warning) => cause.test(warning)) && performance.now() - since < WARNING_MS)
      await sleep(100)
  }

  /** Ends a day. `causes` maps each event that should cause a warning to the pattern of that warning. */
  endDay(name: string, causes: Readonly<Record<string, RegExp>>): Day {
    const warnings = this.#warnings
    const [agreedAfterMs, disagreement] = [this.#slowestMs, this.#disagreement]
    this.#warnings = []
    this.#slowestMs = 0
    this.#disagreement = undefined
    const hasCause = (warning: string): boolean => Object.values(causes).some((cause) => cause.test(warning))
    return {
      name,
      agreedAfterMs,
      disagreement,
      expectedWarnings: warnings.filter(hasCause).length,
      missing: Object.keys(causes).filter((cause) => !warnings.some((warning) => causes[cause]!.test(warning))),
      needless: warnings.filter((warning) => !hasCause(warning)),
    }
  }

  end(): void {
    for (const { process } of this.#members.values()) process.kill('SIGKILL')
    rmSync(this.#folder, { recursive: true, force: true })
  }

  async #spawn(name: string, { host = name, seeds, clockAheadMs = 0 }: StartOptions): Promise<Member> {
    const clock = `const now = Date.now; Date.now = () => now() + ${clockAheadMs}`
    const seedList = seeds ?? (this.#port === 0 ? [] : [this.address('1'), this.address('2')])
    const flags = [
      `-memberlist.nodename=member-${name}`,
      `-memberlist.bind-addr=127.0.0.${host}`,
      `-memberlist.bind-port=${this.#port}`,
      ...seedList.map((seed) => `-memberlist.join=${seed}`),
      '-server.http-listen-port=0',
      `-server.api-token-file=${TOKEN_FILE}`,
      `-ring.key=${RING}`,
      `-ring.instance-id=member-${name}`,
      `-data-dir=${join(this.#folder, `${name}-${host}`)}`,
      '-log.format=json',
    ]
    const loader = clockAheadMs === 0 ? [] : ['--import', `data:text/javascript,${encodeURIComponent(clock)}`]
    const child = spawn(process.execPath, [...loader, this.#script, ...flags], { stdio: ['ignore', 'pipe', 'pipe'] })
    createInterface(child.stderr).on('line', (line) => {
      const event = line.startsWith('{') ? JSON.parse(line) : { level: 'error', msg: line }
      if (isWarning(event)) this.#warnings.push(`member-${name}: ${line}`)
    })
    const { value, done } = await createInterface(child.stdout)[Symbol.asyncIterator]().next()
    if (done) throw new Error(`member-${name} ended with ${child.exitCode}: ${this.#warnings.at(-1)}`)
    const { memberlist, http } = JSON.parse(value) as { readonly memberlist: string; readonly http: string }
    this.#port ||= Number(memberlist.split(':')[1])
    return { name, process: child, http }
  }

  /** Describes how the members' views differ, or returns `undefined` if they agree. */
  async #difference(): Promise<string | undefined> {
    const members = [...this.#members.values()]
    const names = members.map(({ name }) => `member-${name}`).sort()
    const wanted = JSON.stringify(names)
    const values = JSON.stringify([...this.#written].sort())
    for (const { name, http } of members) {
      const get = async <Answer>(path: string): Promise<Answer> =>
        (await (await fetch(`${http}/api/v1/${path}`, { headers: authorized })).json()) as Answer
      const { members: records } = await get<{ readonly members: readonly Named[] }>('members')
      const known = JSON.stringify(records.flatMap(({ name, state }) => (state === 'alive' ? [name] : [])).sort())
      if (known !== wanted) return `member-${name} knows ${known}`
      const { entries = {} } = await get<{ readonly entries?: Changes }>(`kv/${encodeURIComponent(KEY)}`)
      const stored = JSON.stringify(
        Object.entries(entries)
          .map(([change, { value }]) => [change, value])
          .sort(),
      )
      if (stored !== values) return `member-${name} has ${stored}`
      const { instances } = await get<{ readonly instances: readonly Instance[] }>(`rings/${encodeURIComponent(RING)}`)
      const ring = JSON.stringify(instances.flatMap(({ id, state }) => (state === 'ACTIVE' ? [id] : [])).sort())
      if (ring !== wanted) return `member-${name} has the ring ${ring}`
    }
    return undefined
  }
}

const wrongClock = /clock|ahead|future/
const takenName = /name|uses the same id/

/** Runs the week with the given `hearsayd`, and reports each day as soon as it ends. */
export async function week(script: string, tell: (day: Day) => void): Promise<readonly Day[]> {
  const all = new Week(script)
  const days: Day[] = []
  const day = async (
    name: string,
    events: () => Promise<void>,
    causes: Readonly<Record<string, RegExp>> = {},
  ): Promise<void> => {
    await events()
    const result = all.endDay(name, causes)
    days.push(result)
    tell(result)
  }
  const startAll = async (...names: readonly string[]): Promise<void> => {
    for (const name of names) await all.start(name)
    await all.settle()
  }
  try {
    await day('five members start', () => startAll('1', '2', '3', '4', '5'))
    await day('rolling restart', async () => {
      for (const name of all.names) {
        await all.restart(name)
        await all.settle()
      }
    })
    await day('scale-up to eight', () => startAll('6', '7', '8'))
    await day('scale-down to two, and up to five', async () => {
      for (const name of ['8', '7', '6', '5', '4', '3']) await all.stop(name)
      await all.settle()
      await startAll('3', '4', '5')
    })
    await day('a member moves to another address, and one crashes', async () => {
      await all.restart('3', { host: '33' })
      await all.settle()
      await all.restart('2', { signal: 'SIGKILL' })
      await all.settle()
    })
    await day(
      "a member's clock is a day ahead, and then right again",
      async () => {
        await all.restart('5', { clockAheadMs: DAY_MS })
        await all.warned(wrongClock)
        await all.restart('5')
        await all.settle()
      },
      { 'a wrong clock': wrongClock },
    )
    await day(
      'a second process with a name that is taken, and a seed list with two wrong addresses',
      async () => {
        const stranger = await all.startStranger('2', '42')
        await all.warned(takenName)
        await all.stop(stranger)
        await all.restart('4', { seeds: ['no-such-host.invalid:7946', '127.0.0.99:1', all.address('1')] })
        await all.settle()
      },
      { 'a name that is taken': takenName, 'a wrong seed': /seed|join|no-such-host|127\.0\.0\.99/ },
    )
    return days
  } finally {
    all.end()
  }
}
