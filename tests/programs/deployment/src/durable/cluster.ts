/** Hosts of durable rooms on one table. Each keeps calling every room, and all calls are recorded in a ledger. */
import { setTimeout as sleep } from 'node:timers/promises'
import { announcedSeed, Chance } from '@hearsay/test-kit/chance.ts'
import { poolOf } from '@hearsay/test-kit/servers/postgres.ts'
import { HostProcess } from './host-process.ts'
import { type Call, isAcknowledgedAppend, violationsOf } from './ledger.ts'

export const KEYS: readonly string[] = Array.from({ length: 6 }, (_, index) => `room-${index}`)
const SEED = announcedSeed()
const SHARDS = 1024
/** Timeout for every wait. Only a failing run reaches it. */
const TIMEOUT_MS = 120_000
/** Maximum pause between the bursts of one host to one key. It keeps the CPU usage low. */
const MAX_PAUSE_MS = 500

let tables = 0

export class DurableCluster implements AsyncDisposable {
  /** The hosts that make calls. */
  hosts: readonly HostProcess[] = []
  /** The ledger, in the order in which the calls were made. */
  readonly calls: Call[] = []
  readonly #table = `rooms_${++tables}`
  readonly #chance = new Chance(SEED)
  readonly #program: string
  readonly #databasePort: number
  /** A single connection, so that a transaction can span queries. */
  readonly #admin: ReturnType<typeof poolOf>
  readonly #started: HostProcess[] = []

  constructor(program: string, databasePort: number) {
    this.#program = program
    this.#databasePort = databasePort
    this.#admin = poolOf(databasePort, { max: 1, idleTimeoutMillis: 0 })
  }

  /** The end of each host's standard error. */
  get log(): string {
    return this.#started.map(({ name, log }) => `${name}:\n${log.slice(-3000)}`).join('\n')
  }

  async start(): Promise<void> {
    await this.#admin.query(`CREATE TABLE ${this.#table} (key text PRIMARY KEY, version int, ops int[])`)
    await this.add()
    await Promise.all([this.add(), this.add()])
    await this.serving()
  }

  async add(): Promise<void> {
    const join = await Promise.all(this.hosts.map(({ address }) => address))
    const name = `host-${this.#started.length}`
    const host = new HostProcess(this.#program, { name, join, databasePort: this.#databasePort, table: this.#table })
    this.#started.push(host)
    await host.address
    this.hosts = [...this.hosts, host]
    for (const key of KEYS) void this.#keepCalling(host, key)
  }

  others(host: HostProcess): HostProcess[] {
    return this.hosts.filter((each) => each !== host)
  }

  stopCalling(host: HostProcess): void {
    this.hosts = this.others(host)
  }

  /** Resolves when `hosts` share all shards, and each has then appended to every key. */
  async serving(hosts: readonly HostProcess[] = this.hosts): Promise<void> {
    const names = hosts.map(({ name }) => name)
    await this.until(`${names} to share the shards`, async () => {
      const shards = await Promise.all(hosts.map((host) => host.run('shards')))
      return !shards.includes(0) && shards.reduce((a, b) => a + b) === SHARDS
    })
    const first = this.calls.length
    await this.until(`${names} to append to every key`, () => {
      const appends = this.calls.slice(first).filter(isAcknowledgedAppend)
      return names.every((name) =>
        KEYS.every((key) => appends.some((call) => call.caller === name && call.key === key)),
      )
    })
  }

  /** Locks the table, and resolves with a host whose query is blocked. `EXCLUSIVE` blocks saves, but not loads. */
  async lock(mode: 'EXCLUSIVE' | 'ACCESS EXCLUSIVE'): Promise<HostProcess> {
    await this.#admin.query(`BEGIN; LOCK ${this.#table} IN ${mode} MODE`)
    return this.until('a blocked query', async () => {
      // PostgreSQL caches pg_stat_activity for the length of a transaction.
      await this.#admin.query('SELECT pg_stat_clear_snapshot()')
      const { rows } = await this.#admin.query<{ name: string }>(
        'SELECT application_name AS name FROM pg_stat_activity WHERE pg_backend_pid() = ANY (pg_blocking_pids(pid))',
      )
      return this.hosts.find(({ name }) => name === rows[0]?.name)
    })
  }

  async unlock(): Promise<void> {
    await this.#admin.query('COMMIT')
  }

  /** Resolves with the first truthy result of `find`. Throws if a host has crashed. */
  async until<T>(what: string, find: () => T | Promise<T>): Promise<NonNullable<T>> {
    for (const startMs = performance.now(); performance.now() - startMs < TIMEOUT_MS; await sleep(100)) {
      if (this.#started.some(({ hasCrashed }) => hasCrashed)) throw new Error('a host has crashed')
      const found = await find()
      if (found) return found
    }
    throw new Error(`timed out waiting for ${what}`)
  }

  /** Kills all hosts, so that no final save hides a loss, and resolves with the calls that contradict the table. */
  async killAndAudit(): Promise<string[]> {
    await this.#killAll()
    const { rows } = await this.#admin.query<{ key: string; ops: number[] }>(`SELECT key, ops FROM ${this.#table}`)
    return violationsOf(this.calls, new Map(rows.map(({ key, ops }) => [key, ops])))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#killAll()
    await this.#admin.end()
  }

  async #killAll(): Promise<void> {
    this.hosts = []
    await Promise.all(this.#started.map((host) => host.kill()))
  }

  /** Calls in bursts, so that calls share a save, and a read sees unsaved changes. Never retries. */
  async #keepCalling(host: HostProcess, key: string): Promise<void> {
    for (; this.hosts.includes(host); await sleep(this.#chance.next() * MAX_PAUSE_MS))
      await Promise.allSettled((['append', 'read', 'append'] as const).map((method) => this.#call(host, key, method)))
  }

  async #call(host: HostProcess, key: string, method: 'append' | 'read'): Promise<void> {
    const call: Call = { caller: host.name, key, op: method === 'append' ? this.calls.length : undefined }
    this.calls.push(call)
    call.outcome = await (call.op === undefined ? host.run('read', key) : host.run('append', key, call.op))
  }
}
