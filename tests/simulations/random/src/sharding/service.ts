/** The application that every process runs: rooms with a log of operations, and clients that append to them. */
import { createNode, type HearsayNode, MessagingError } from '@hearsay/node'
import { type ShardedState, shardedState } from '@hearsay/sharding'
import type { Host, HostProcess } from '@hearsay/simulator'
import { confusedRing, overriding } from './confused-ring.ts'
import type { Model, Replica, Room } from './model.ts'

export const KEYS = Array.from({ length: 16 }, (_, index) => `room ${index}`)

const FIRST_START_MS = 300
/**
 * Limit on concurrent calls. Without it, many clients on a slow network would send calls faster than a key can run them
 * serially.
 */
const MAX_CALLS_IN_FLIGHT = 16

export interface Environment {
  readonly model: Model
  /** The backing database, or `undefined` if the state is never saved. */
  readonly database: Map<string, Room> | undefined
  readonly minMembers: number
  /** The longest extra delay of a request. Delays reorder requests, as large bodies do. */
  readonly maxLagMs: number
  /** Whether the members' views of the ring differ at random after each change. */
  readonly isConfused: boolean
  /** Returns the running process with the given name. */
  replica(name: string): Replica | undefined
  /** Called before a request of a handover is sent. */
  handingOver(from: Service, to: string): void
}

interface RoomMethods {
  append(room: Room, key: string, op: number): number
  appendSlowly(room: Room, key: string, op: number, nested?: string): Promise<number>
  read(room: Room, key: string): Promise<{ readonly length: number; readonly ops: number[] }>
}

export class Service implements Replica {
  readonly name: string
  readonly label: string
  readonly host: Host
  readonly process: HostProcess
  readonly #environment: Environment
  readonly #calls = new Set<Promise<void>>()
  hasCrashed = false
  isStopping = false
  /** Start time of the last method that this process ran. */
  servedAtMs = 0
  node!: HearsayNode
  rooms: ShardedState<RoomMethods> | undefined
  #stopCalling: (() => void) | undefined

  constructor(environment: Environment, host: Host, name: string, label: string) {
    this.#environment = environment
    this.name = name
    this.label = label
    this.host = host
    this.process = host.spawn()
  }

  async start(seeds: () => string[], isHost: boolean): Promise<void> {
    const { model, database, minMembers } = this.#environment
    const warn = (message: string, fields?: Readonly<Record<string, unknown>>): void => {
      model.trace(`${this.label} logs ${fields?.code}`)
      const isOwn = String(fields?.code).startsWith('HEARSAY_SHARDING')
      model.require(!isOwn || model.mode !== 'deploys', 'no-warning', () => `${message}: ${fields?.error}`)
    }
    const logger = { debug() {}, info() {}, warn, error: warn }
    model.trace(`${this.label} starts${isHost ? '' : ' without hosting'}`)
    this.node = await createNode({ ...this.process.options, name: this.name, join: [seeds], logger })
    this.node.on('member', ({ type, member }) => model.trace(`${this.label} sees ${type} of ${member.name}`))
    // Waits, so that the first hosts claim their shards at the same time.
    await this.sleep(Math.max(0, FIRST_START_MS - model.now))
    const save = async (key: string, room: Room): Promise<boolean> => {
      // The last saves are slow, so that a host has to wait for them.
      await this.sleep(this.#random() * (this.isStopping ? 300 : 10))
      model.count('saves')
      if (room.version !== (database!.get(key)?.version ?? 0)) return false
      room.version++
      database!.set(key, structuredClone(room))
      return true
    }
    const onConflict = (key: string, kept: Room, discarded: Room): void => {
      model.count('conflicts')
      model.require(model.mode !== 'deploys', 'one-copy', () => `${key} has two copies`)
      if (model.mode === 'splits') kept.ops.push(...discarded.ops.filter((op) => !kept.ops.includes(op)))
    }
    this.rooms = await shardedState(this.#unreliable(), 'rooms', {
      ...{ logger, minMembers, host: isHost, system: this.process.options.system },
      ...(database ? { save, version: 'version' as const, idleMs: 700 } : { onConflict }),
      load: async (key): Promise<Room> => {
        const room = structuredClone(database?.get(key) ?? { ops: [], version: 0 })
        model.trace(`${this.label} loads ${key}`)
        await this.sleep(this.#random() * 30)
        return room
      },
      methods: { ...this.#methods() },
    })
    model.trace(`${this.label} is ready`)
  }

  /** Makes bursts of calls until {@link stopCalling}. */
  call(intervalMs: number): void {
    this.#stopCalling?.()
    this.#stopCalling = this.process.options.system.arm(intervalMs * 2 * this.#random(), () => {
      this.call(intervalMs)
      if (this.#calls.size >= MAX_CALLS_IN_FLIGHT) return
      // Half of the keys are rarely used, so that they become idle.
      const index = Math.floor(this.#random() * (this.#random() < 0.9 ? KEYS.length / 2 : KEYS.length))
      for (let count = 1 + Math.floor(this.#random() * 4); count > 0; count--) {
        const call = this.#callOnce(index).finally(() => this.#calls.delete(call))
        this.#calls.add(call)
      }
    })
  }

  /** Stops making calls, and resolves when the pending ones have settled. */
  async stopCalling(): Promise<void> {
    this.#stopCalling?.()
    await Promise.all(this.#calls)
  }

  async leave(): Promise<void> {
    const { model } = this.#environment
    this.isStopping = true
    await this.stopCalling()
    model.trace(`${this.label} begins to leave`)
    await this.node.leave()
    model.trace(`${this.label} has left`)
    this.process.crash()
  }

  crash(): void {
    this.#environment.model.trace(`${this.label} crashes`)
    this.hasCrashed = this.isStopping = true
    this.process.crash()
  }

  sleep(durationMs: number): Promise<void> {
    return new Promise((resolve) => this.process.options.system.arm(durationMs, resolve))
  }

  #methods(): RoomMethods {
    const { model } = this.#environment
    const begin = (key: string, room: Room): void => {
      this.servedAtMs = this.process.options.system.now()
      model.begin(key, room, this)
    }
    const append = (room: Room, key: string, op: number): number => {
      room.ops.push(op)
      model.end(key, room, op)
      return room.ops.length
    }
    return {
      append(room, key, op) {
        begin(key, room)
        return append(room, key, op)
      },
      appendSlowly: async (room, key, op, nested) => {
        begin(key, room)
        if (nested === undefined) await this.sleep(this.#random() * 60)
        else await this.#append(nested, undefined, (each) => this.rooms!.for(nested).append(nested, each))
        return append(room, key, op)
      },
      async read(room, key) {
        begin(key, room)
        model.end(key, room)
        return { length: room.ops.length, ops: room.ops }
      },
    }
  }

  async #callOnce(index: number): Promise<void> {
    const { model } = this.#environment
    const key = KEYS[index]!
    const room = this.rooms!.for(key)
    const kind = this.#random()
    // Nested calls are made only without crashes, which would block the outer method beyond its time limit.
    const nested = kind < 0.15 && model.mode === 'deploys' ? KEYS[index + 1] : undefined
    if (kind < 0.1 || kind > 0.2)
      return this.#append(key, this, (op) =>
        kind < 0.1 || kind > 0.9 ? room.appendSlowly(key, op, nested) : room.append(key, op),
      )
    const { length, ops } = await room.read(key).catch(() => ({ length: 0, ops: [] }))
    model.require(
      ops.length === length,
      'right-result',
      () => `a result of ${key} changed after its method had returned`,
    )
  }

  async #append(key: string, caller: Replica | undefined, call: (op: number) => Promise<number>): Promise<void> {
    const { model } = this.#environment
    const op = model.newOp(caller)
    await call(op).then(
      (length) => model.resolved(key, op, length),
      (error) => model.rejected(op, error),
    )
  }

  /**
   * Wraps the node to delay requests, fail them unsent, or drop their responses. Method calls keep their responses, or
   * they would fail.
   */
  #unreliable(): HearsayNode {
    const { model, maxLagMs, replica, handingOver } = this.#environment
    const { node } = this
    const lag = async (): Promise<void> => (this.#random() < 0.3 ? this.sleep(this.#random() * maxLagMs) : undefined)
    const request = async (to: string, name: string, body: unknown, options: object): Promise<unknown> => {
      const kind = name.split('/').at(-1)!
      const keys = kind === 'deliver' ? (body as { keys: [string][] }).keys.map(([key]) => key) : []
      if (kind === 'offer' || kind === 'deliver') handingOver(this, to)
      await lag()
      if (kind !== 'leaving' && this.#random() < 0.02) throw new MessagingError('UNREACHABLE', 'injected')
      const receiver = replica(to)
      const isAnswerLost = kind !== 'call' && this.#random() < 0.05
      const answer = await node.request(to, name, body, options)
      for (const key of keys) if (receiver && answer === true) model.delivered(key, receiver)
      if (kind !== 'call') model.count(`requests: ${kind}`)
      if (isAnswerLost) throw new MessagingError('CONNECTION_LOST', 'injected')
      await lag()
      return answer
    }
    const ring: HearsayNode['ring'] = (key, options) =>
      confusedRing(node.ring(key as string, options), this.process.options.system)
    // Without seeds, the first hosts do not wait before they claim shards, so their claims race.
    return overriding(node, { request, seeds: () => [], ...(this.#environment.isConfused && { ring }) })
  }

  #random(): number {
    return this.process.options.system.random()
  }
}
