/** Machines and processes for whole applications: what `createNode` needs to run on virtual time. */
import type { NodeSystem } from '@hearsay/membership'
import { type Address, type MemoryNetwork, parseAddress, type Transport } from '@hearsay/transport'
import { SimulatorError } from '../errors.ts'
import type { World } from '../world.ts'
import { FileSystem, type SimDisk, type SimFile } from './disk.ts'
import { EventLoop } from './event-loop.ts'
import { ProcessTransport } from './sockets.ts'

/** A process, as the lock of a data directory names it. */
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

/** What a process holds at the moment. */
export interface ProcessResources {
  readonly timers: number
  readonly connections: number
  readonly files: number
}

/** One run of a program on a {@link Host}. */
export interface HostProcess {
  /** To be spread into the options of `createNode`. The application takes its own timers and clocks from `system`, too. */
  readonly options: { readonly system: HostSystem; readonly transport: Transport }
  readonly state: 'running' | 'paused' | 'crashed'
  resources(): ProcessResources
  /** Blocks the event loop: timers, packets, streams and disk operations wait, while clocks run on. Throws `BAD_TIME`. */
  pause(durationMs: number): void
  /** As `kill -9`: no further callback runs, pending calls never settle, and peers see their connections reset. */
  crash(): void
  /** As a NAT that loses its table: open connections carry nothing any more, and neither end is told. New ones work. */
  dropConnections(): void
}

/** A machine with one address, a wall clock and a disk. Clock and disk outlive its processes. */
export class Host {
  readonly address: Address
  readonly #world: World
  readonly #network: MemoryNetwork
  readonly #files: FileSystem
  readonly #wallNow: () => number
  /** Processes that have not crashed. */
  readonly #pids = new Set<number>()
  #lastPid = 0
  #clockOffsetMs = 0

  /** `network` is one of `world.network()`. Throws `BAD_OPTION` unless `address` is `ip:port`. */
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

  /** Steps the wall clock forwards, or backwards if negative. Timers and the monotonic clock do not notice. Throws `BAD_TIME`. */
  jumpClock(byMs: number): void {
    if (!Number.isFinite(byMs)) throw new SimulatorError('BAD_TIME', `a clock cannot jump by ${byMs} ms`)
    this.#clockOffsetMs += byMs
  }

  /** Starts a process, with random numbers of its own. Only one at a time can listen on the address. */
  spawn(): HostProcess {
    const { address } = this
    const pid = ++this.#lastPid
    const loop = new EventLoop(this.#world)
    const transport = new ProcessTransport(this.#network.transport(address), loop)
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
