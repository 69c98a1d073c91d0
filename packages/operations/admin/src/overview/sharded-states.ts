/** The hosts of each sharded state. They are polled only while the overview runs. */
import { detached, type HostActivity, type NodeActivity } from '@hearsay/runtime/internal'
import type { AdminSystem } from '../system.ts'
import { Rate } from './recent.ts'

/** Maximum number of sharded states in the overview. */
export const MAX_SHOWN_STATES = 16
/** Maximum number of hosts that the overview lists for one sharded state. */
export const MAX_SHOWN_HOSTS = 100
/** Maximum number of requests per second for the figures of hosts. With more hosts, each is polled less often. */
export const MAX_HOST_POLLS = 32
/** Ticks between polls of a host that reports no figures, since each rejection counts as a failure on both members. */
const UNSUPPORTED_TICKS = 15

/** One host of a sharded state. */
export interface HostJson {
  readonly name: string
  /** `unsupported`: the host has not started the state. */
  readonly status: 'ok' | 'pending' | 'unreachable' | 'unsupported'
  /** Present if the status is `ok`. */
  readonly figures?: {
    readonly keys: number
    /** Keys whose calls are waiting for the database. */
    readonly unsavedKeys: number
    readonly callsPerSecond: number | null
    /** Calls that this host made and that were rejected, in the same period as the rate. */
    readonly errors: number
    /** Shards received in handovers since the host started. */
    readonly shardsIn: number
    /** Shards handed over since the host started. */
    readonly shardsOut: number
  }
}

/** A sharded state that this member hosts or calls. */
export interface ShardedStateJson {
  readonly name: string
  /** Number of alive and suspect hosts, including those that are not listed. */
  readonly hostCount: number
  readonly hosts: readonly HostJson[]
}

interface Host {
  readonly state: string
  readonly calls: Rate
  readonly errors: Rate
  row: HostJson
  /** Infinite while a request is in flight. */
  dueTick: number
}

export class ShardedStates {
  readonly #self: string
  readonly #activity: NodeActivity
  readonly #system: AdminSystem
  #hosts = new Map<string, Host>()
  #tick = 0

  constructor(self: string, activity: NodeActivity, system: AdminSystem) {
    this.#self = self
    this.#activity = activity
    this.#system = system
  }

  /** Returns the latest figures, and requests the next ones. */
  take(): ShardedStateJson[] {
    const known = this.#hosts
    this.#hosts = new Map()
    this.#tick++
    const states = Array.from(this.#activity.shardedStates).slice(0, MAX_SHOWN_STATES)
    const rows = states.map(([state, source]) => {
      const names = source.hosts().toSorted()
      const hosts = names.slice(0, MAX_SHOWN_HOSTS).map((name) => {
        const key = `${state}/${name}`
        const host: Host = known.get(key) ?? {
          state,
          calls: new Rate(),
          errors: new Rate(),
          row: { name, status: 'pending' },
          dueTick: 0,
        }
        this.#hosts.set(key, host)
        if (name === this.#self) this.#record(host, source.local())
        return host.row
      })
      return { name: state, hostCount: names.length, hosts }
    })
    const due = Array.from(this.#hosts.values())
      .filter(({ row, dueTick }) => row.name !== this.#self && dueTick <= this.#tick)
      .sort((left, right) => left.dueTick - right.dueTick)
    for (const host of due.slice(0, MAX_HOST_POLLS)) void detached(() => this.#poll(host))
    return rows
  }

  async #poll(host: Host): Promise<void> {
    const { name } = host.row
    host.dueTick = Number.POSITIVE_INFINITY
    try {
      const activity = await this.#activity.readHost(name, host.state)
      if (activity) this.#record(host, activity)
      else host.row = { name, status: 'unsupported' }
    } catch {
      host.row = { name, status: 'unreachable' }
    }
    host.dueTick = this.#tick + (host.row.status === 'unsupported' ? UNSUPPORTED_TICKS : 1)
  }

  #record(host: Host, { calls, failedCalls, ...rest }: HostActivity): void {
    const callsPerSecond = host.calls.add(this.#system.wallNowMs(), calls)
    const errors = host.errors.increase(this.#system.wallNowMs(), failedCalls).count
    host.row = { name: host.row.name, status: 'ok', figures: { ...rest, callsPerSecond, errors } }
  }
}
