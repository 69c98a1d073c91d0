/** An ordinary application with topics, broadcasts, requests, presence, the store, a ring and sharded state. */

import { createNode, type HearsayNode, type Logger, type NodeOptions } from '@hearsay/node'
import { shardedState } from '@hearsay/sharding'
import type { Host } from '@hearsay/simulator'
import { warningLogger } from '@hearsay/test-kit/simulation/loggers.ts'
import { Workload } from '../harness/workload.ts'
import { reflects, type Writer } from '../harness/write-ledger.ts'
import { type Allowance, ringRequestAllowance, roomOwner, shardedCallAllowance } from './allowances.ts'
import type { MemberKind, RoutineCase } from './case.ts'
import { type ClusterMember, composeMember } from './composed-member.ts'
import { withFixedHostName } from './host-name.ts'
import type { Ledger } from './ledger.ts'

const TICK_MS = 500
/** One write in this many is followed by the deletion of an earlier key. */
const DELETE_EVERY = 2
const BULK_WRITES = 150
const BULK_VALUE_BYTES = 500
const ROOMS: readonly string[] = ['red', 'green', 'blue', 'black']
/** The time allowed for a call that has no documented reason to wait. */
const CALL_MS = 1000
/** How long the peers check a name's old address. A start waits for that (docs/reference/membership.md). */
const ADDRESS_CHECK_MS = 1000
/**
 * The time allowed for `leave()`, of the 30 s that docs/deployment.md states. Gossiping the leave to the last of ten
 * members takes 1.4 s, and under `gossip` the store's handover follows it (docs/reference/store.md).
 */
const LEAVE_MS = { direct: 2500, gossip: 3500 }
/** The time allowed for a leave that rejects, or that retries a save. */
const FAILING_LEAVE_MS = 30_000
/** The interval at which a pending call's reason to wait is checked. */
const POLL_MS = 50

interface Room {
  ops: string[]
  version: number
}

/** What an application needs to know about its deployment. */
export interface Environment {
  readonly ledger: Ledger
  readonly hasShardedState: boolean
  /** Whether every member has messaging, which ring requests need. */
  readonly hasMessaging: boolean
  readonly replication: RoutineCase['replication']
  /** The processes that have started, and have not been told to stop. */
  serving(): readonly Application[]
  starting(): readonly Application[]
  isOnlySeed(host: Host): boolean
  /** The processes that have had a name, oldest first. */
  named(name: string): readonly Application[]
  /** The time for which a process that starts now may wait for its seeds. */
  readonly seedWaitMs: number
  /** Whether a warning is one of the true statements that routine operation allows. */
  isTrue(source: Application, code: string, fields: Readonly<Record<string, unknown>>): boolean
}

export class Application extends Workload implements Writer {
  /** Identifies the process, whereas a member name may be reused. */
  readonly label: string
  readonly host: Host
  state: 'starting' | 'serving' | 'stopping' | 'stopped' = 'starting'
  readonly startedAtMs: number
  readyAtMs = Number.POSITIVE_INFINITY
  node!: ClusterMember
  /** The same object as `node`, unless the member is composed. */
  wholeNode: HearsayNode | undefined
  dataDir: string | undefined
  hasSeenPeer = false
  readonly warnings: string[] = []
  readonly reportedSeeds = new Set<unknown>()
  readonly #kind: MemberKind
  readonly #environment: Environment
  readonly #received = new Set<unknown>()
  readonly #inFlight = new Set<Promise<void>>()
  #append: ((key: string, op: string) => Promise<string>) | undefined
  #lastId = 0
  #writeCount = 0
  #firstIncarnation = 0
  /** docs/guarantees.md, "List at least two seeds": a restarted only seed misses messages until it is found. */
  #isOnlySeed = false
  /** The senders whose messages have skipped it for that reason, until a later message of theirs is due. */
  readonly #skippedBy = new Set<string>()

  constructor(label: string, kind: MemberKind, host: Host, environment: Environment, process = host.spawn()) {
    super(process)
    this.label = label
    this.#kind = kind
    this.startedAtMs = environment.ledger.now
    this.host = host
    this.#environment = environment
    environment.ledger.meter.wrap(this.process.options)
  }

  /** A job only sends and writes. */
  async start(options: NodeOptions, isJob: boolean, onCreated?: (node: ClusterMember) => void): Promise<void> {
    const { label } = this
    const { ledger, isTrue, seedWaitMs } = this.#environment
    const warn = (_: string, fields: Readonly<Record<string, unknown>> = {}): void => {
      this.reportedSeeds.add(fields.seed)
      this.warnings.push(String(fields.code))
      if (isTrue(this, String(fields.code), fields)) ledger.count(`true: ${fields.code}`)
      else ledger.violate('no-warning', `${label} logs ${JSON.stringify(fields)}`)
    }
    const logger = warningLogger(warn)
    ledger.trace(`${label} starts at ${this.host.address}`)
    if (this.#kind !== 'node') ledger.trace(`${label} is ${this.#kind}`)
    const hasMoved = this.#environment.named(options.name ?? '').some(({ host }) => host !== this.host)
    const limitMs = CALL_MS + seedWaitMs + (hasMoved ? ADDRESS_CHECK_MS : 0)
    const node = await this.#timed('start', this.#createMember(options, logger), limitMs)
    this.node = node
    this.dataDir = options.dataDir
    ledger.writes.started(this)
    this.#firstIncarnation = node.member(node.name)!.incarnation
    if (node.name !== label) ledger.trace(`${label} is named ${node.name}`)
    onCreated?.(node)
    this.#isOnlySeed = this.#environment.isOnlySeed(this.host)
    this.hasSeenPeer = node.members().length > 1
    node.on('member', ({ type, member, claimedBy }) => {
      this.hasSeenPeer ||= !member.isSelf
      ledger.trace(`${label} sees ${type} of ${member.name}`)
      if (type === 'conflict')
        ledger.violate('no-warning', `${label} sees a conflict of ${member.name} with ${claimedBy}`)
    })
    if (isJob) return
    const { wholeNode } = this
    if (wholeNode) {
      wholeNode.on('gap', this.#onGap)
      wholeNode.on('message', ({ data }) => this.#received.add(data))
      wholeNode.handle('echo', (body) => body)
      wholeNode.presence('online').track(node.name, {})
      await this.#subscribe('news')
    }
    await this.#timed('ring.join', node.ring('workers').join({ tokens: 16 }))
    if (this.#environment.hasShardedState) await this.#hostRooms(logger)
    this.state = 'serving'
    this.readyAtMs = ledger.now
    ledger.trace(`${label} is ready`)
  }

  async #createMember(options: NodeOptions, logger: Logger): Promise<ClusterMember> {
    if (this.#kind === 'node') {
      this.wholeNode = await withFixedHostName(() => createNode({ ...options, ...this.process.options, logger }))
      return this.wholeNode
    }
    const hasMessaging = this.#kind === 'composed'
    return composeMember(this.process, { name: options.name!, seeds: options.join as string[], hasMessaging, logger })
  }

  async #hostRooms(logger: Logger): Promise<void> {
    const { label } = this
    const { ledger } = this.#environment
    const rooms = await shardedState(this.wholeNode!, 'rooms', {
      ...{ logger, system: this.process.options.system },
      load: (key): Room => structuredClone(ledger.rows.get(key) ?? { ops: [], version: 0 }),
      version: 'version',
      save(key, room) {
        if (room.version !== (ledger.rows.get(key)?.version ?? 0)) return false
        room.version++
        ledger.rows.set(key, structuredClone(room))
        return true
      },
      methods: {
        append: (room: Room, op: string): string => {
          room.ops.push(op)
          return label
        },
      },
    })
    this.#append = (key, op) => rooms.for(key).append(op)
  }

  /** Whether this member lists that process as alive, and not merely an earlier one with its name. */
  knows(other: Application): boolean {
    const member = this.node.member(other.node.name)
    return member?.status === 'alive' && member.incarnation >= other.#firstIncarnation
  }

  /** The names under which this member lists a crashed process as alive or suspect. */
  get undetectedCrashes(): (string | undefined)[] {
    const { ledger, named } = this.#environment
    return this.node.members().flatMap(({ name, status, incarnation }) => {
      const listed = named(name).findLast((each) => each.#firstIncarnation <= incarnation)
      return listed && ledger.crashes.has(listed.label) && (status === 'alive' || status === 'suspect') ? [name] : []
    })
  }

  protected nextTickMs(): number {
    return TICK_MS * (0.5 + this.random())
  }

  protected tick(): void {
    const call = this.call(this.pick(Object.keys(this.#calls) as CallKind[]))
    this.#inFlight.add(call)
    void call.then(() => this.#inFlight.delete(call))
  }

  /** Does nothing if the members lack the feature. */
  async call(kind: CallKind): Promise<void> {
    const { ledger, hasMessaging } = this.#environment
    const isAvailable = kind === 'request' ? hasMessaging : kind === 'write' || this.wholeNode !== undefined
    if (!isAvailable) return
    ledger.count(`call: ${kind}`)
    try {
      await this.#calls[kind](`${this.label}/${++this.#lastId}`)
    } catch (error) {
      ledger.violate('no-failed-call', `${kind} of ${this.label}: ${error}`)
    }
  }

  /** Writes more than gossip carries during a leave. The values are random, so that they do not compress. */
  async writeInBulk(): Promise<void> {
    const value = (): Uint8Array => Uint8Array.from({ length: BULK_VALUE_BYTES }, () => 256 * this.random())
    await Promise.all(
      Array.from({ length: BULK_WRITES }, () => this.#write(`${this.label}/${++this.#lastId}`, value())),
    )
  }

  /** Awaits its own calls and leaves, as after SIGTERM. */
  async stop(): Promise<void> {
    const { ledger } = this.#environment
    await this.finishCalls()
    this.state = 'stopping'
    ledger.trace(`${this.label} begins to leave`)
    const { isRejected, tookMs } = await ledger.writes.leave(this)
    const limitMs = isRejected || this.host.diskFault ? FAILING_LEAVE_MS : LEAVE_MS[this.#environment.replication]
    this.#checkDuration('leave', ledger.now - tookMs, limitMs)
    this.#end(isRejected ? 'has left with unconfirmed writes' : 'has left')
  }

  async finishCalls(): Promise<void> {
    this.rest()
    await Promise.all(this.#inFlight)
  }

  crash(): void {
    const { ledger } = this.#environment
    ledger.crashes.set(this.label, ledger.now)
    ledger.writes.ended(this, 'exited')
    if (this.#append) for (const key of ROOMS) if (roomOwner(this, key) === this.node.name) ledger.holders.delete(key)
    this.#end('crashes')
  }

  readonly #calls: Readonly<Record<CallKind, (id: string) => Promise<unknown>>> = {
    publish: (id) => this.#sendToAll('publish', id, this.wholeNode!.topic('news').publish(id)),
    broadcast: (id) => this.#sendToAll('broadcast', id, this.wholeNode!.broadcast(id, { to: 'all' })),
    subscribe: (id) => this.#subscribe(id),
    request: (id) =>
      this.#callOwner(
        'ring.request',
        this.node.ring('workers').request(id, 'echo', id),
        ringRequestAllowance(this, id, this.#environment),
      ),
    write: async (id) => {
      await this.#write(id, true)
      if (++this.#writeCount % DELETE_EVERY === 0) await this.#deleteOldest()
    },
    append: async (id) => {
      const { ledger } = this.#environment
      // A host that has not reached a seed is not ready, and its calls wait.
      if (!this.#append || !this.node.joined) return
      const key = this.pick(ROOMS)
      const holder = await this.#callOwner(
        'append',
        this.#append(key, id),
        shardedCallAllowance(this, key, this.#environment),
      )
      if (holder === undefined) return
      ledger.holders.set(key, holder)
      ledger.appends.set(id, { key, holder })
    },
  }

  readonly #onGap = ({ member }: { readonly member: string }): void =>
    this.#skippedBy.has(member)
      ? this.#environment.ledger.count('true: gap of the only seed')
      : this.#environment.ledger.violate('no-gap', `${this.label} gets a gap from ${member}`)

  async #write(key: string, value: true | Uint8Array): Promise<void> {
    await this.#timed('kv.update', this.#environment.ledger.writes.set(this, key, value))
  }

  /** Deletes the oldest key that this member has, whichever member wrote it. */
  async #deleteOldest(): Promise<void> {
    const { writes } = this.#environment.ledger
    const oldest = [...writes.latest.values()].find((write) => !write.isDeletion && reflects(this, write))
    if (oldest) await this.#timed('kv.delete', writes.delete(this, oldest.key))
  }

  #subscribe(topic: string): Promise<unknown> {
    const subscribed = this.wholeNode!.topic(topic).subscribe((id) => this.#received.add(id), { onGap: this.#onGap })
    return this.#timed('subscribe', subscribed)
  }

  /** Every node that is serving at the time of the call, and still is a moment after it, must have the message. */
  async #sendToAll(what: string, id: string, sent: Promise<unknown>): Promise<void> {
    const { ledger, serving } = this.#environment
    // A notice gives the age of a skipped message, so the network delay can move it past the end of the seed's start.
    const skipped =
      this.#environment.starting().find(({ host }) => this.#environment.isOnlySeed(host)) ??
      serving().find((each) => each.#isOnlySeed && !this.knows(each))
    if (skipped) skipped.#skippedBy.add(this.node.name)
    const receivers = serving().filter((each) => each.wholeNode && each !== this && each !== skipped)
    await this.#timed(what, sent)
    for (const receiver of receivers)
      receiver.process.options.system.arm(CALL_MS, () => {
        receiver.#skippedBy.delete(this.node.name)
        if (receiver.state === 'serving' && !receiver.#received.has(id))
          ledger.violate('no-loss', `${receiver.label} has not received the ${what} ${id}`)
      })
  }

  async #timed<T>(what: string, call: Promise<T>, limitMs: number = CALL_MS): Promise<T> {
    const { ledger } = this.#environment
    const startedAtMs = ledger.now
    const result = await call
    this.#checkDuration(what, startedAtMs, limitMs)
    return result
  }

  /** Awaits a call to a key's owner. Resolves with `undefined` after a rejection that is allowed. */
  async #callOwner<T>(what: string, call: Promise<T>, { mayWait, mayReject }: Allowance): Promise<T | undefined> {
    const { ledger } = this.#environment
    let sinceMs = ledger.now
    let disarm!: () => void
    const poll = (): void => {
      if (mayWait()) sinceMs = ledger.now
      disarm = this.process.options.system.arm(POLL_MS, poll)
    }
    poll()
    try {
      return await call
    } catch (error) {
      if (mayWait()) sinceMs = ledger.now
      if (!mayReject(Object(error).code)) throw error
      return void ledger.count('calls failed by a crash')
    } finally {
      disarm()
      this.#checkDuration(what, sinceMs, CALL_MS)
    }
  }

  #checkDuration(what: string, sinceMs: number, limitMs: number): void {
    const { ledger } = this.#environment
    const tookMs = Math.round(ledger.now - sinceMs)
    ledger.meter.waitedMs += tookMs
    if (tookMs > limitMs) ledger.violate('no-slow-call', `${what} of ${this.label} took ${tookMs} ms`)
  }

  #end(how: string): void {
    this.state = 'stopped'
    this.#environment.ledger.trace(`${this.label} ${how}`)
    this.process.crash()
  }
}

type CallKind = 'publish' | 'broadcast' | 'subscribe' | 'request' | 'write' | 'append'
