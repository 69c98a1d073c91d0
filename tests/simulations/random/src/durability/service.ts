/** The application that every process runs: rooms that record operations, and a client that reads and appends. */

import { createNode, type HearsayNode } from '@hearsay/node'
import { type ShardedState, type ShardingError, shardedState } from '@hearsay/sharding'
import type { Host, HostProcess } from '@hearsay/simulator'
import { pick } from '../harness/pick.ts'
import { overriding } from '../sharding/confused-ring.ts'
import type { Database, Row } from './database.ts'
import { type Ledger, type Process, summary } from './ledger.ts'
import { KEYS, SETTING_KEY, type Setup, WRITTEN_KEYS } from './setup.ts'
import type { Data, Shape } from './shapes.ts'

/** Mean interval between the bursts of calls in the whole cluster. */
const BURST_INTERVAL_MS = 400
const MAX_CALLS_IN_FLIGHT = 24
const LOADED_MESSAGES = 5
const MAX_RESPONSE_MS = 10

export interface Environment {
  readonly setup: Setup
  readonly ledger: Ledger
  readonly database: Database
  readonly shape: Shape
  /** Called after a delivery of keys has been sent. */
  readonly onDelivery: ((from: Service, to: Service) => void) | undefined
  /** Returns the latest process with the given name. */
  processOf(name: string): Service
}

interface Room {
  version: number
  data: Data
  setting: number
  /** One item for each operation, if the database does not return exactly what was saved. */
  messages?: { op: number; id?: number }[]
  updatedAt?: number
}

interface RoomMethods {
  append(room: Room, key: string, op: number): void
  appendSlowly(room: Room, key: string, op: number): Promise<void>
  appendAndThrow(room: Room, key: string, op: number): void
  set(room: Room, op: number, value: number): Promise<void>
  read(room: Room, key: string): number[]
}

export class Service implements Process {
  readonly name: string
  readonly label: string
  readonly host: Host
  readonly process: HostProcess
  readonly #environment: Environment
  readonly #random: () => number
  readonly #calls = new Set<Promise<unknown>>()
  crashedAtMs: number | undefined
  isStopping = false
  reachesDatabase = true
  traffic: 'writes' | 'reads' | 'none' = 'writes'
  node!: HearsayNode
  rooms!: ShardedState<RoomMethods>
  #loggedDiscards = 0

  constructor(environment: Environment, host: Host, name: string, label: string) {
    this.#environment = environment
    this.name = name
    this.label = label
    this.host = host
    this.process = host.spawn()
    this.#random = this.process.options.system.random
  }

  /** Starts the node, and makes the first calls at once. */
  async start(join: string[]): Promise<void> {
    const { ledger, setup, shape } = this.#environment
    const { level, idleMs, maxSnapshotBytes } = setup
    const append = (room: Room, key: string, op: number): void => {
      const ops = shape.decode(key, room.data)
      ledger.ran(key, op, ops, this)
      room.data = shape.encode(key, [...ops, op])
      room.messages?.push({ op })
    }
    ledger.trace(`${this.label} starts`)
    this.node = await createNode({ ...this.process.options, name: this.name, join, logger: false })
    this.node.on('member', ({ type, member }) => ledger.trace(`${this.label} sees ${type} of ${member.name}`))
    this.rooms = await shardedState<Room, RoomMethods>(this.#observed(), 'rooms', {
      ...{ idleMs, maxSnapshotBytes, system: this.process.options.system },
      ...(level === 'saved' && { version: 'version', save: (key: string, room: Room) => this.#save(key, room) }),
      ...(setup.setsDurable && { durable: true }),
      ...(setup.listsReads && { reads: ['read'] }),
      logger: { warn: (message, fields) => this.#warn(message, fields) },
      load: (key) => this.#load(key),
      onConflict: setup.merges ? (key, kept, discarded) => this.#merge(key, kept, discarded) : undefined,
      methods: {
        append,
        appendSlowly: (room, key, op) => this.#sleep(30).then(() => append(room, key, op)),
        appendAndThrow: (room, key, op) => {
          ledger.threw(key, op, this)
          room.data = shape.encode(key, [...shape.decode(key, room.data), op])
          throw new Error('the room is full')
        },
        set: async (room, op, value) => {
          ledger.ranSet(op, value, room.setting, this)
          room.setting = value
          await this.#sleep(15)
        },
        read: (room, key) => [...shape.decode(key, room.data)],
      },
    })
    void this.#makeCalls()
  }

  /** Resolves with whether the call was acknowledged. */
  append(key: string): Promise<boolean> {
    return this.#track(key, async (op) => {
      await this.rooms.for(key)[this.#random() < 0.2 ? 'appendSlowly' : 'append'](key, op)
      this.#environment.ledger.acknowledged(key, op)
    })
  }

  /** Stops making calls, and resolves when the pending ones have settled. */
  async drain(): Promise<void> {
    this.traffic = 'none'
    await Promise.all(this.#calls)
  }

  async leave(): Promise<void> {
    const { ledger } = this.#environment
    this.isStopping = true
    await this.drain()
    ledger.trace(`${this.label} begins to leave`)
    await this.node.leave()
    ledger.trace(`${this.label} has left`)
    const { discardedKeys } = this.rooms.metrics()
    const what = (): string => `${this.label} logged ${this.#loggedDiscards} discards, and counted ${discardedKeys}`
    ledger.require(discardedKeys >= this.#loggedDiscards, 'loss-reported', what)
    this.process.crash()
  }

  crash(): void {
    const { ledger } = this.#environment
    this.isStopping = true
    this.crashedAtMs = ledger.now
    ledger.crashed(this)
    this.process.crash()
  }

  async #makeCalls(): Promise<void> {
    const { setup } = this.#environment
    while (!this.isStopping) {
      const key = pick(this.#random, KEYS)
      const mayWrite = this.traffic === 'writes' && WRITTEN_KEYS.includes(key)
      const isSilent = this.traffic === 'none' || this.#calls.size >= MAX_CALLS_IN_FLIGHT
      for (let count = isSilent ? 0 : pick(this.#random, [1, 1, 1, 3]); count > 0; count--)
        if (!mayWrite || this.#random() < 0.25) void this.#track(key, () => this.#read(key))
        else if (this.#random() < 0.1) void this.#track(key, (op) => this.rooms.for(key).appendAndThrow(key, op))
        else void this.append(key)
      if (setup.level === 'saved' && this.traffic === 'writes' && !isSilent) await this.#setTwice()
      await this.#sleep(2 * BURST_INTERVAL_MS * setup.hostCount)
    }
  }

  async #read(key: string): Promise<void> {
    const { ledger, setup } = this.#environment
    const checkFresh = setup.level === 'saved' && !setup.listsReads ? ledger.reading(key) : undefined
    const ops = await this.rooms.for(key).read(key)
    ledger.replied(key, ops)
    checkFresh?.(ops)
  }

  /** The second call tends to arrive while the first one loads or runs. */
  async #setTwice(): Promise<void> {
    const value = pick(this.#random, [0, 1])
    const set = async (op: number): Promise<void> => {
      const acknowledged = this.#environment.ledger.setting(op)
      await this.rooms.for(SETTING_KEY).set(op, value)
      acknowledged()
    }
    void this.#track(SETTING_KEY, set)
    await this.#sleep(40)
    if (this.traffic === 'writes') void this.#track(SETTING_KEY, set)
  }

  async #track(key: string, call: (op: number) => Promise<void>): Promise<boolean> {
    const { ledger } = this.#environment
    const op = ledger.newOp()
    const outcome = call(op).then(
      () => true,
      ({ code }: ShardingError) => {
        ledger.rejected(key, op, code)
        return false
      },
    )
    this.#calls.add(outcome)
    return outcome.finally(() => this.#calls.delete(outcome))
  }

  async #load(key: string): Promise<Room> {
    const { ledger, database, setup, shape } = this.#environment
    const row = this.reachesDatabase ? await database.read(key) : 'error'
    // The response passes through the event loop of this process, which may be paused or have crashed.
    await this.#sleep(MAX_RESPONSE_MS)
    ledger.trace(`${this.label} loads ${key} ${row === 'error' ? row : `${summary(row.ops)} v${row.version}`}`)
    if (row === 'error') throw new Error('database error')
    return {
      version: row.version,
      data: shape.encode(key, row.ops),
      setting: row.setting,
      ...inexactFields(row, setup),
    }
  }

  async #save(key: string, room: Room): Promise<boolean> {
    const { ledger, database, setup, shape } = this.#environment
    const write = {
      key,
      ops: shape.decode(key, room.data),
      setting: room.setting,
      by: this,
    }
    const { version } = room
    ledger.trace(`${this.label} saves ${key} ${summary(write.ops)} v${room.version}`)
    ledger.saving(write)
    if (setup.versioning === 'before the write') room.version++
    const outcome = this.reachesDatabase ? await database.write(write, version) : 'error'
    await this.#sleep(MAX_RESPONSE_MS)
    ledger.trace(`${this.label} ends its save of ${key}: ${outcome}`)
    ledger.count(`saves: ${outcome}`)
    if (outcome === 'error') throw new Error('database error')
    if (outcome === 'refused') return false
    if (setup.versioning === 'after the write') room.version++
    return true
  }

  #merge(key: string, kept: Room, discarded: Room): void {
    const { ledger, shape } = this.#environment
    const keptOps = shape.decode(key, kept.data)
    const discardedOps = shape.decode(key, discarded.data)
    const missing = discardedOps.filter((op) => !keptOps.includes(op))
    ledger.trace(`${this.label} merges ${key} ${summary(discardedOps)} into ${summary(keptOps)}`)
    ledger.count('merges')
    ledger.merged(missing, this)
    kept.data = shape.encode(key, [...keptOps, ...missing])
  }

  #warn(message: string, { code, key }: Readonly<Record<string, unknown>> = {}): void {
    const { ledger } = this.#environment
    ledger.trace(`${this.label} logs ${code} for ${key}: ${message}`)
    if (code !== 'HEARSAY_SHARDING_CONFLICT' && code !== 'HEARSAY_SHARDING_STATE_LOST') return
    this.#loggedDiscards++
    ledger.reported(key as string | undefined)
  }

  /** Wraps the node to record handovers, so that the ledger knows whose crash can lose an operation. */
  #observed(): HearsayNode {
    const { ledger, processOf } = this.#environment
    const request = (to: string, name: string, body: unknown, options: object): Promise<unknown> => {
      const response = this.node.request(to, name, body, options)
      for (const [key] of name.endsWith('/deliver') ? (body as { keys: [string][] }).keys : []) {
        const settle = ledger.moving(key, this, processOf(to))
        void response.catch(() => false).then((answer) => settle(answer === true))
        this.#environment.onDelivery?.(this, processOf(to))
      }
      return response
    }
    return overriding(this.node, { request })
  }

  #sleep(maxMs: number): Promise<void> {
    return new Promise((resolve) => this.process.options.system.arm(this.#random() * maxMs, resolve))
  }
}

function inexactFields({ ops, updatedAt }: Row, { rows }: Setup): Partial<Room> {
  if (rows === 'added fields') return { messages: ops.map((op, index) => ({ op, id: index + 1 })), updatedAt }
  return rows === 'truncated' ? { messages: ops.slice(-LOADED_MESSAGES).map((op) => ({ op })) } : {}
}
