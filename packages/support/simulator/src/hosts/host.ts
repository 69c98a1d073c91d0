/** Simulated hosts and processes, which let a complete `createNode` application run on virtual time. */
import type { NodeSystem } from '@hearsay/membership'
import type { Address, MemoryNetwork, Transport } from '@hearsay/transport'
import { parseAddress } from '@hearsay/transport/internal'
import { SimulatorError } from '../errors.ts'
import type { World } from '../world.ts'
import { type DiskFault, FileSystem, type SimDisk, type SimFile } from './disk.ts'
import { EventLoop } from './event-loop.ts'
import { ProcessTransport } from './sockets.ts'

/** The identity of a process, as recorded in the lock of a data directory. */
export interface SimIdentity {
  readonly pid: number
  readonly host: string
  readonly place: string
  readonly began: string | undefined
}

/** Clocks, timers, random numbers, name resolution, disk and process table, as one process sees them. */
export interface HostSystem extends NodeSystem {
  readonly disk: SimDisk
  readonly processes: { self(): SimIdentity; isSurelyDead(identity: SimIdentity): boolean }
}

/** The resources that a process currently holds. */
export interface ProcessResources {
  readonly timers: number
  readonly connections: number
  readonly files: number
}

/** One run of a program on a {@link Host}. */
export interface HostProcess {
  /**
   * Options to spread into those of `createNode`. The application should also take its timers and clocks from `system`.
   */
  readonly options: { readonly system: HostSystem; readonly transport: Transport }
  readonly state: 'running' | 'paused' | 'crashed'
  resources(): ProcessResources
  /**
   * Blocks the event loop. Timers, packets, streams and disk operations are delayed while the clocks keep running.
   * Throws `BAD_TIME`.
   */
  pause(durationMs: number): void
  /**
   * Simulates `kill -9`: no further callback runs, pending calls never settle, and peers see their connections reset.
   */
  crash(): void
  /** Simulates a NAT that loses its table: open connections silently stop carrying data. New connections work. */
  dropConnections(): void
}

/** A simulated machine with one address, a wall clock and a disk. The clock and disk outlive its processes. */
export class Host {
  readonly address: Address
  readonly #world: World
  readonly #network: MemoryNetwork
  readonly #files: FileSystem
  readonly #wallNow: () => number
  /** Processes that have not crashed. */
  readonly #pids = new Set<number>()
  readonly #rejected = new Set<Address>()
  #lastPid = 0
  #clockOffsetMs = 0

  /** `network` must come from `world.network()`. Throws `BAD_OPTION` unless `address` is `ip:port`. */
  constructor(world: World, network: MemoryNetwork, address: Address) {
    if (typeof address !== 'string' || parseAddress(address) === undefined)
      throw new SimulatorError('BAD_OPTION', `address must be ip:port, such as 10.0.0.1:7946, not ${address}`)
    this.address = address
    this.#world = world
    this.#network = network
    const { wallNow } = world.system(address)
    this.#wallNow = () => wallNow() + this.#clockOffsetMs
    this.#files = new FileSystem(this.#wallNow)
  }

  /**
   * Steps the wall clock forwards, or backwards if `byMs` is negative. Timers and the monotonic clock are unaffected.
   * Throws `BAD_TIME`.
   */
  jumpClock(byMs: number): void {
    if (!Number.isFinite(byMs)) throw new SimulatorError('BAD_TIME', `a clock cannot jump by ${byMs} ms`)
    this.#clockOffsetMs += byMs
  }

  /**
   * Simulates a firewall rule that rejects everything that this host sends to `to`: packets are lost, dials are refused
   * at once, and open connections are reset when they are next used. `network.cut` drops silently instead.
   */
  reject(to: Address): void {
    this.#rejected.add(to)
    this.#network.cut(this.address, to)
  }

  /** Reverts {@link reject}. */
  allow(to: Address): void {
    this.#rejected.delete(to)
    this.#network.heal(this.address, to)
  }

  /** The fault that the disk has, if any. */
  get diskFault(): DiskFault | undefined {
    return this.#files.fault
  }

  /** Fills the disk or makes it read-only, also for files that are open. Reads still work. Throws `BAD_OPTION`. */
  failDisk(fault: DiskFault): void {
    if (fault !== 'full' && fault !== 'read-only')
      throw new SimulatorError('BAD_OPTION', `a disk fault must be 'full' or 'read-only', not ${fault}`)
    this.#files.fault = fault
  }

  /** Reverts {@link failDisk}. */
  repairDisk(): void {
    this.#files.fault = undefined
  }

  /** Starts a process with its own random source. Only one process at a time can listen on the host's address. */
  spawn(): HostProcess {
    const { address } = this
    const pid = ++this.#lastPid
    const loop = new EventLoop(this.#world)
    const transport = new ProcessTransport(this.#network.transport(address), loop, this.#rejected)
    const openFiles = new Set<SimFile>()
    const { now, random, resolver } = this.#world.system(`${address}/${pid}`)
    const system: HostSystem = {
      now,
      random,
      wallNow: this.#wallNow,
      arm: (delayMs, run) => loop.arm(delayMs, run),
      afterIo: (run) => loop.afterIo(run),
      resolver: {
        addresses: (...query) => loop.relay(resolver.addresses(...query)),
        services: (...query) => loop.relay(resolver.services(...query)),
      },
      disk: this.#files.mount(loop, openFiles),
      processes: {
        self: () => ({ pid, host: address, place: address, began: undefined }),
        isSurelyDead: (other) => other.place === address && !this.#pids.has(other.pid),
      },
    }
    this.#pids.add(pid)
    return {
      options: { system, transport },
      get state() {
        if (loop.isStopped) return 'crashed'
        return loop.isPaused ? 'paused' : 'running'
      },
      resources: () => ({ timers: loop.timerCount, connections: transport.connectionCount, files: openFiles.size }),
      pause: (durationMs) => loop.pause(durationMs),
      crash: () => {
        this.#pids.delete(pid)
        loop.stop()
        openFiles.clear()
        void transport.close()
      },
      dropConnections: () => transport.dropConnections(),
    }
  }
}
