/**
 * The connections to all members as a state machine without I/O. A connection is opened when something is first sent to
 * a member, replaced when it breaks or stops responding, and closed when it is idle.
 */
import { type DeadlineInput, dispose } from '@hearsay/runtime/internal'
import type { PacketFallback } from '../telemetry/metrics.ts'
import {
  BatchWriter,
  Flow,
  type FlowFrame,
  type Frame,
  isChunk,
  MAX_CARRIED_PACKET_BYTES,
  readFrames,
} from '../wire/frames.ts'
import { admittedAnswer, MAX_UNREAD_BYTES, refusalOf, trafficOf } from './admission.ts'
import { Connection } from './connection.ts'
import { Dialer, MAX_FRUITLESS_CONNECTIONS } from './dialer.ts'
import { failQueuedMessages, replacedProcess, restartSession } from './failures.ts'
import type { CloseReason, ConnectionsEffect, ConnectionsInput, InputOf, SendProblem } from './inputs-effects.ts'
import {
  isOverdue,
  judge,
  judgeBreak,
  needsPathTest,
  overdueMs,
  REPLACE_AFTER_MS,
  roleOf,
  toleranceMs,
} from './liveness.ts'
import { MAX_GATHERED_BYTES, type Placement, type Segment } from './outbox.ts'
import type { Peer } from './peer.ts'
import { Peers } from './peers.ts'
import { receiveData, receivePackets, wantsAck } from './receiver.ts'
import { MAX_RETAINED_BYTES, Retention } from './retention.ts'
import { isOfApplication, type WriteChannel } from './write-order.ts'

/** Intervals between connection health checks, with and without data in flight. */
const BUSY_CHECK_MS = 1000
const IDLE_CHECK_MS = 5000
/**
 * Connections per member. Normally there is one, or two if both sides dialled at once; any others have been replaced.
 */
export const MAX_CONNECTIONS_PER_MEMBER = 4
/** Idle connections kept open, to carry membership packets or to reveal a crash. The oldest are kept. */
export const MAX_PACKET_CONNECTIONS = 64

/**
 * Requests or answers after which a batch is written before the event loop turn ends, so that both sides work in
 * parallel.
 */
const CALLS_PER_WRITE = 32

export class Connections<Call> {
  /** Whether idle connections stay open. Only the close of a connection tells a crash from a partition. */
  watchesProcesses = false
  /** The store's writes, which precede the application's calls and answers. */
  writes: { count(): number; open(member: string): WriteChannel } | undefined
  readonly #peers = new Peers<Call>()
  readonly #emit = (effect: ConnectionsEffect<Call>): void => void this.#effects.push(effect)
  readonly #retention = new Retention<Call>(this.#emit)
  readonly #dialer = new Dialer<Call>(this.#retention, this.#emit, (atMs) => this.#checkBy(atMs))
  readonly #byId = new Map<number, Connection<Call>>()
  /** Connections that may have data to write. */
  #toFlush: Connection<Call>[] = []
  readonly #sequences = { last: 0 }
  #checkAt: number | undefined
  #wasCheckSkipped = false
  #now = 0
  /** Reused until the next write, so that an answer allocates none. */
  #replyPlacement: Placement = replyPlacement
  #effects: ConnectionsEffect<Call>[] = []

  handle(input: ConnectionsInput<Call> | DeadlineInput, now: number): readonly ConnectionsEffect<Call>[] {
    this.#effects = []
    this.#now = now
    this.#dispatch(input)
    return this.#effects
  }

  #dispatch(input: ConnectionsInput<Call> | DeadlineInput): void {
    switch (input.kind) {
      case 'send':
        return this.#send(input)
      case 'answer':
        return this.#answer(input)
      case 'batch':
        return this.#read(input.connection, input.bytes)
      case 'progress':
        return this.#progressed(input.connection)
      case 'flush':
        return this.#flush()
      case 'packet':
        return this.#sendPacket(input)
      case 'clock':
        return this.#sendClock(input)
      case 'open':
        return this.#open(input.member)
      case 'writes-ready':
        return this.#writesReady(input.member)
      case 'cancel':
        return this.#cancel(input.member, input.id)
      case 'flow':
        return this.#setFlow(input)
      case 'opened':
        return this.#opened(input)
      case 'not-opened':
        return this.#notOpened(input)
      case 'closed':
        return this.#lose(this.#byId.get(input.connection), 'broken')
      case 'gone':
        return this.#gone(input)
      case 'joined':
        return this.#joined(input.member)
      case 'returned':
        return this.#returned(input)
      case 'shut-down':
        for (const member of this.members()) this.#gone({ kind: 'gone', member, hasLeft: true })
        return this.#emit({ kind: 'shut-down' })
      case 'deadline':
        return this.#check()
    }
  }

  nextDeadline(): { readonly at: number } | undefined {
    return this.#checkAt === undefined ? undefined : { at: this.#checkAt }
  }

  /** Connections that are open. */
  get openCount(): number {
    return this.#byId.size
  }

  /** Members with a connection, a connection attempt or a pending deadline. */
  members(): string[] {
    return Array.from(this.#peers.active(), ({ name }) => name)
  }

  /** Whether a connection attempt is in flight. */
  get isDialling(): boolean {
    return Array.from(this.#peers.active()).some(({ attempt }) => attempt !== undefined)
  }

  isConnected(member: string): boolean {
    return this.connectionId(member) !== undefined
  }

  isDirect(member: string): boolean {
    return this.#peers.find(member)?.current?.isRelayed === false
  }

  connectionId(member: string): number | undefined {
    return this.#peers.find(member)?.current?.id
  }

  /** How long the next acknowledgement is overdue, or `undefined` without a connection. */
  overdueMs(member: string, now: number): number | undefined {
    const { current, overdueSinceMs } = this.#peers.find(member) ?? {}
    if (!current) return undefined
    // Callers that do not wait would soon overflow a long queue, so each new connection gets its own time then.
    const isBacklogged = current.session.outbox.sizeBytes > MAX_RETAINED_BYTES / 2
    return overdueSinceMs === undefined || isBacklogged ? overdueMs(current, now) : now - overdueSinceMs
  }

  /** The time to add to an acknowledgement timeout, based on the latency of the member's link. */
  toleranceMs(member: string, now: number): number {
    const connection = this.#peers.find(member)?.current
    return connection ? toleranceMs(connection, now) : 0
  }

  /** Whether a connection has shown that the member is a hearsay process. */
  isKnown(member: string): boolean {
    return (this.#peers.find(member)?.run ?? '') !== ''
  }

  /** Whether the member is known to discard store frames. */
  lacksStore(member: string): boolean {
    return this.#peers.find(member)?.session.lacksStore ?? false
  }

  /** Members with an open connection. */
  connected(): string[] {
    return Array.from(this.#peers.active()).flatMap(({ name, open }) => (open.size > 0 ? [name] : []))
  }

  /** Members that were declared dead, and for which broadcasts are retained. */
  absent(): string[] {
    return this.#retention.absent()
  }

  /** Members that have not acknowledged a broadcast, or the gap notice that replaced it. */
  owed(): string[] {
    return this.#peers.all().flatMap((peer) => (this.#retention.owes(peer) ? [peer.name] : []))
  }

  peer(member: string): Pick<Peer<Call>, 'process' | 'session' | 'isMemberlistOnly' | 'hasFailedDial'> | undefined {
    return this.#peers.find(member)
  }

  /** Counts a broadcast, so that dead members that it excludes receive a gap on their return. */
  countBroadcast(): void {
    this.#retention.countBroadcast()
  }

  /** Whether any member has paused the messages of this one. */
  get isPaused(): boolean {
    for (const { isWriting, peerFlow } of this.#byId.values()) if (isWriting && peerFlow !== Flow.open) return true
    return false
  }

  /** Members with unacknowledged frames, not counting frames that are retained while the member is unreachable. */
  unacknowledged({ ignoresStore = false } = {}): string[] {
    const isPending = (session: Peer<Call>['session']): boolean =>
      session.hasPendingData && (!ignoresStore || session.has(({ traffic }) => traffic !== 'store'))
    const isWaiting = ({ session, open, attempt, retries }: Peer<Call>): boolean =>
      isPending(session) && (open.size > 0 || (attempt !== undefined && retries === 0))
    return Array.from(this.#peers.active()).flatMap((peer) => (isWaiting(peer) ? [peer.name] : []))
  }

  /** Members that have not yet acknowledged an application call. */
  awaited(isOfApplication: (call: Call) => boolean): string[] {
    const isAwaited = ({ traffic, calls }: Segment<Call>): boolean => traffic !== 'store' && calls.some(isOfApplication)
    return Array.from(this.#peers.active()).flatMap(({ name, session }) => (session.has(isAwaited) ? [name] : []))
  }

  /**
   * Returns the reason why a packet for the member at `address` must use the transport, or `undefined` if the
   * connection can carry it now.
   */
  packetFallback(member: string, address: string, sizeBytes: number, now: number): PacketFallback | undefined {
    const connection = this.#peers.find(member)?.current
    if (connection === undefined) return 'no-connection'
    if (connection.packetAddress !== address) return 'unsupported'
    return sizeBytes > MAX_CARRIED_PACKET_BYTES ? 'too-large' : connection.packetObstacle(now)
  }

  // Sending

  #send({ member, frame, call, isRetained = false, isShared = false, isTopic = false }: InputOf<Call, 'send'>): void {
    const peer = this.#peers.get(member)
    const traffic = trafficOf(frame, isRetained)
    const problem = refusalOf(peer, frame, traffic, this.#now)
    if (problem !== undefined) {
      if (isRetained && problem === 'too-slow') this.#retention.discarded(peer)
      this.#failCall(member, call, problem)
      return this.#peers.settle(peer)
    }
    const { current, session } = peer
    const isAway = isRetained && peer.isAbsent && current === undefined
    const isDeferred = isAway || (isRetained && current?.peerFlow === Flow.stalled)
    session.add(frame, isDeferred ? undefined : call, {
      traffic,
      isLate: current === undefined && peer.attempt !== undefined,
      isStale: isDeferred,
      isAlone: current === undefined && traffic === 'request',
      isShared,
      writeCount: isOfApplication(frame) ? this.writes?.count() : 0,
    })
    peer.wasIncluded ||= isRetained && !isTopic
    if (isAway) this.#retention.limit(peer)
    if (isDeferred) this.#failCall(member, call, 'retained')
    if (current) this.#added(current)
    else if (!isAway && peer.attempt === undefined) this.#dialer.connect(peer, isShared)
  }

  #answer({ session, frame }: InputOf<Call, 'answer'>): void {
    const writeCount = session.answering.get(frame.id) ? this.writes?.count() : 0
    if (!session.answering.delete(frame.id)) return
    const peer = this.#peers.get(session.member)
    this.#reply(peer, admittedAnswer(peer, session, frame), writeCount)
    if (session.outbox.sizeBytes > MAX_UNREAD_BYTES)
      for (const connection of Array.from(peer.open)) this.#close(connection, 'stalled')
  }

  /**
   * Cancels a request. If the peer may have received it, a cancel frame is sent and still answered, so that both sides
   * can release its ID.
   */
  #cancel(member: string, id: number): void {
    const peer = this.#peers.find(member)
    const segment = peer?.session.asked.get(id)
    if (!peer || !segment) return
    if (segment.sequence > 0 || !segment.isAlone) return this.#reply(peer, { kind: 'cancel', id })
    const { session } = peer
    session.asked.delete(id)
    session.outbox.withdraw(segment)
  }

  #reply(peer: Peer<Call>, frame: Frame, writeCount = 0): void {
    if (this.#replyPlacement.writeCount !== writeCount) this.#replyPlacement = { ...this.#replyPlacement, writeCount }
    peer.session.add(frame, undefined, this.#replyPlacement)
    if (peer.current) this.#added(peer.current)
    else if (peer.attempt === undefined) this.#dialer.connect(peer)
  }

  #writesReady(member: string): void {
    const connection = this.#peers.find(member)?.current
    if (connection) this.#flushSoon(connection)
  }

  #sendPacket({ member, packet, call }: InputOf<Call, 'packet'>): void {
    const connection = this.#peers.find(member)?.current
    // The connection closed while this input was queued.
    if (connection?.packetAddress === undefined) return this.#failCall(member, call, 'connection-lost')
    const batches = [connection.packetBatch(packet, call, this.#now)]
    this.#effects.push({ kind: 'write', connection: connection.id, batches })
  }

  /**
   * Writes a clock frame. It bypasses the queue, which would delay its timestamps, and does not reset the idle timer.
   */
  #sendClock({ member, frame }: InputOf<Call, 'clock'>): void {
    const connection = this.#peers.find(member)?.current
    if (!connection?.hasClocks) return
    const writer = new BatchWriter(0)
    writer.write(frame)
    this.#effects.push({ kind: 'write', connection: connection.id, batches: [writer.finish()] })
  }

  #setFlow({ member, flow }: InputOf<Call, 'flow'>): void {
    const peer = this.#peers.get(member)
    peer.flow = flow
    for (const connection of peer.open) {
      connection.setFlow(flow)
      this.#flushSoon(connection)
    }
    this.#peers.settle(peer)
  }

  #added(connection: Connection<Call>): void {
    // Writes early, so that the peer can read this batch while more frames are added.
    const { freshBytes, freshCalls } = connection.session.outbox
    if (freshBytes >= MAX_GATHERED_BYTES / 2 || freshCalls >= CALLS_PER_WRITE) this.#write(connection)
    this.#flushSoon(connection)
  }

  #write(connection: Connection<Call>): void {
    const batches = connection.flush(this.#now, this.#sequences)
    if (batches.length === 0) return
    this.#effects.push({ kind: 'write', connection: connection.id, batches })
    this.#checkBy(this.#now + BUSY_CHECK_MS)
  }

  #flushSoon(connection: Connection<Call>): void {
    if (connection.isFlushDue) return
    connection.isFlushDue = true
    if (this.#toFlush.length === 0) this.#effects.push({ kind: 'flush-soon' })
    this.#toFlush.push(connection)
  }

  #flush(): void {
    const connections = this.#toFlush
    this.#toFlush = []
    for (const connection of connections) connection.isFlushDue = false
    // mutant: flush-all
    for (const connection of connections) {
      if (!this.#byId.has(connection.id)) continue
      this.#write(connection)
      this.#endIfDone(connection)
    }
  }

  #failCall(member: string, call: Call | undefined, problem: SendProblem): void {
    if (call !== undefined) this.#effects.push({ kind: 'not-taken', calls: [call], member, problem, detail: '' })
  }

  // Receiving

  #read(id: number, bytes: Uint8Array): void {
    const connection = this.#byId.get(id)
    if (connection === undefined) return
    const { session } = connection
    const peer = this.#peers.get(session.member)
    const read = readFrames(bytes, connection.hasClocks) // mutant: decode-batch
    if (connection.isProgressReport(read?.taken)) this.#congested(connection)
    const calls = read?.taken === undefined ? noCalls : connection.confirmed(read.taken, this.#now)
    if (read === undefined || calls === undefined) return this.#close(connection, 'malformed')
    if (calls.length > 0) this.#effects.push({ kind: 'taken', calls })
    if (read.taken !== undefined && connection.isWriting) this.#retention.acknowledged(peer)
    if (read.clock) this.#effects.push({ kind: 'clock', member: session.member, frame: read.clock })
    if (read.flow) this.#readFlow(peer, connection, read.flow)
    const hasData = read.frames.length + read.unknown > 0 || read.sequence !== undefined
    const problem = hasData ? receiveData(this.#effects, session, read, this.#peers) : undefined
    if (problem) return this.#close(connection, problem)
    if (hasData) connection.took(this.#now) // mutant: confirm-taken
    if (!hasData && read.packets?.some(wantsAck)) connection.tookPackets()
    if (read.packets) receivePackets(this.#effects, connection.packetAddress, read.packets)
    // Chunks have been copied, whereas other frames are views of the batch.
    if (!read.packets && read.frames.every(isChunk)) dispose(bytes)
    if (read.isClosing) connection.isPeerClosing = true
    if (connection.hasWork) this.#flushSoon(connection)
  }

  #progressed(id: number): void {
    const connection = this.#byId.get(id)
    if (!connection) return
    connection.progressed(this.#now)
    this.#flushSoon(connection)
  }

  /** The bottleneck may be this member's uplink, on which another bulk transfer can starve before its first byte. */
  #congested({ session }: Connection<Call>): void {
    session.congestedAtMs = this.#now
    for (const other of this.#byId.values())
      if (other.unconfirmedBytes >= MAX_GATHERED_BYTES) other.session.congestedAtMs = this.#now
  }

  #readFlow(peer: Peer<Call>, connection: Connection<Call>, { flow, isReplacement }: FlowFrame): void {
    connection.peerFlow = flow
    if (isReplacement && !connection.isClosing) {
      if (peer.current !== connection) this.#setCurrent(peer, connection)
      for (const other of peer.open) if (other !== connection && !other.isClosing) this.#retire(other)
    }
    this.#effects.push({ kind: 'flow-changed' })
    if (flow === Flow.stalled && peer.current === connection) this.#effects.push(...failQueuedMessages(peer.session))
  }

  // Opening and closing

  #open(member: string): void {
    const peer = this.#peers.get(member)
    if (!peer.current && peer.attempt === undefined && peer.memberlistOnlyUntilMs <= this.#now)
      this.#dialer.connect(peer)
    this.#peers.settle(peer)
  }

  #opened(input: InputOf<Call, 'opened'>): void {
    const { member, run, attempt } = input
    const peer = this.#peers.get(member)
    const wasConnected = peer.open.size > 0
    peer.memberlistOnlyUntilMs = 0
    peer.isMemberlistOnly = false
    if (attempt === peer.attempt) peer.attempt = undefined
    if (peer.run !== run) this.#onNewProcess(peer, run)
    peer.closedAtMs = undefined
    const connection = new Connection(input, peer.session, this.#now)
    peer.session.isEstablished = true
    peer.session.lacksStore = input.lacksStore ?? false
    if (input.ordersWrites) peer.session.writes ??= this.writes?.open(member)
    connection.setFlow(peer.flow)
    this.#byId.set(connection.id, connection)
    peer.open.add(connection)
    if (!wasConnected) this.#effects.push({ kind: 'connected', member, isConnected: true })
    const role = roleOf(connection, peer.current, attempt !== undefined && attempt === peer.replacement)
    if (role === 'first') this.#setCurrent(peer, connection)
    else if (role === 'new-route') this.#changeRoute(peer, connection)
    else if (role === 'replacement') this.#replaceIfSilent(peer, connection)
    peer.joinedAfter = undefined
    peer.hasFailedSinceJoin = false
    if (peer.open.size > MAX_CONNECTIONS_PER_MEMBER)
      this.#close(Array.from(peer.open).find((each) => each !== peer.current)!, 'replaced')
    if (connection.hasWork) this.#flushSoon(connection)
    this.#checkBy(this.#now + IDLE_CHECK_MS)
  }

  /**
   * Handles the first connection to a new process of a member, and discards what was queued for the previous process.
   */
  #onNewProcess(peer: Peer<Call>, run: string): void {
    const hadRun = peer.run !== ''
    const previous = replacedProcess(peer)
    if (previous) this.#effects.push({ kind: 'process-replaced', member: peer.name, previous })
    peer.run = run
    peer.wasSilent = false
    peer.overdueSinceMs = undefined
    if (!hadRun) return this.#retention.firstConnected(peer)
    for (const connection of Array.from(peer.open)) this.#close(connection, 'restarted')
    this.#effects.push(...restartSession(peer.session))
    this.#retention.restarted(peer)
  }

  #changeRoute(peer: Peer<Call>, connection: Connection<Call>): void {
    peer.replacement = undefined
    this.#setCurrent(peer, connection)
    for (const other of peer.open) if (other.isRelayed !== connection.isRelayed && !other.isClosing) this.#retire(other)
  }

  #replaceIfSilent(peer: Peer<Call>, connection: Connection<Call>): void {
    const silent = peer.current
    peer.replacement = undefined
    if (silent === undefined || !isOverdue(silent, peer.replacements, this.#now)) return this.#retire(connection)
    this.#effects.push({ kind: 'reconnected', member: peer.name, silentMs: this.#now - silent.waitsSinceMs })
    this.#setCurrent(peer, connection, true)
    // A fault that dropped one TCP flow has probably dropped the others too.
    for (const other of peer.open) if (other !== connection && !other.isClosing) this.#retire(other)
    if (++peer.replacements > MAX_FRUITLESS_CONNECTIONS)
      this.#dialer.fail(peer, { problem: 'connection-lost', retains: true }, this.#now)
  }

  #notOpened(input: InputOf<Call, 'not-opened'>): void {
    const peer = this.#peers.find(input.member)
    // A newer attempt may have started if the member died or left in the meantime.
    if (peer === undefined || peer.attempt !== input.attempt) return
    this.#dialer.notOpened(peer, input, this.#now)
    this.#peers.settle(peer)
  }

  /** Closes a connection that the peer is closing, once everything is acknowledged. */
  #endIfDone(connection: Connection<Call>): void {
    if (!connection.isPeerClosing || !connection.isQuiet) return
    if (!connection.isClosing) {
      this.#beginClose(connection)
      this.#write(connection)
    }
    this.#close(connection, 'idle')
  }

  /** Closes a connection gracefully, once the peer agrees or a timeout expires. */
  #retire(connection: Connection<Call>): void {
    this.#beginClose(connection)
    this.#flushSoon(connection)
  }

  #beginClose(connection: Connection<Call>): void {
    const peer = this.#peers.get(connection.session.member)
    connection.beginClose(this.#now)
    if (peer.current === connection) this.#changeCurrent(peer)
  }

  #changeCurrent(peer: Peer<Call>): void {
    const usable = Array.from(peer.open).filter(({ isClosing, isPeerClosing }) => !isClosing && !isPeerClosing)
    this.#setCurrent(peer, usable.at(-1))
  }

  #setCurrent(peer: Peer<Call>, connection: Connection<Call> | undefined, isReplacement = false): void {
    const { current: previous, session } = peer
    if (previous) previous.isWriting = false
    const silentMs = previous ? overdueMs(previous, this.#now) : 0
    peer.wasSilent ||= silentMs >= REPLACE_AFTER_MS
    if (silentMs >= REPLACE_AFTER_MS) peer.overdueSinceMs ??= this.#now - silentMs
    // Without data to retransmit, no acknowledgement would arrive to clear it.
    if (connection && !previous && !session.hasPendingData) peer.overdueSinceMs = undefined
    peer.current = connection
    if (previous && previous.peerFlow !== Flow.open) this.#effects.push({ kind: 'flow-changed' })
    if (connection === undefined) return
    peer.resumeByMs = undefined
    peer.retryAtMs = undefined
    connection.begin(isReplacement)
    if (connection.hasWork || session.hasPendingData || session.writes) this.#flushSoon(connection)
    if (!peer.session.isQuiet) this.#checkBy(this.#now + BUSY_CHECK_MS)
  }

  #close(connection: Connection<Call>, reason: CloseReason | 'restarted'): void {
    const told = reason === 'restarted' ? 'replaced' : reason
    this.#effects.push({ kind: 'close', connection: connection.id, reason: told })
    this.#lose(connection, reason)
  }

  #lose(connection: Connection<Call> | undefined, reason: CloseReason | 'restarted' | 'broken'): void {
    if (connection === undefined || !this.#byId.delete(connection.id)) return
    const { session } = connection
    const { member } = session
    const peer = this.#peers.get(member)
    const wasCurrent = peer.current === connection
    peer.open.delete(connection)
    if (wasCurrent) this.#changeCurrent(peer)
    for (const effect of connection.lost(reason === 'gone' ? 'gone' : 'connection-lost')) this.#emit(effect)
    // After a restart, the caller continues to use the peer record and resets the session itself.
    if (reason === 'restarted') return
    if (peer.open.size === 0) this.#effects.push({ kind: 'connected', member, isConnected: false })
    if (reason === 'gone') return
    if (reason === 'broken' && judgeBreak(connection, peer) === 'crash') peer.closedAtMs = this.#now
    if (peer.open.size === 0 && session.unfinishedBytes > 0) this.#retention.hold(peer, this.#now)
    if (wasCurrent && peer.current === undefined) this.#dialer.resume(peer, reason === 'stalled', this.#now)
    this.#checkBy(peer.nextDeadlineMs)
    this.#peers.settle(peer)
  }

  // Membership

  #gone({ member, hasLeft = false, incarnation }: InputOf<Call, 'gone'>): void {
    const peer = this.#peers.get(member)
    for (const connection of Array.from(peer.open)) this.#close(connection, 'gone')
    peer.attempt = undefined
    peer.retryAtMs = undefined
    peer.memberlistOnlyUntilMs = 0
    this.#retention.unreached(peer, incarnation)
    this.#dialer.fail(peer, { problem: 'gone', retains: !hasLeft }, this.#now)
    if (hasLeft) this.#retention.left(peer)
    else this.#retention.died(peer, incarnation, this.#now)
    this.#checkBy(peer.nextDeadlineMs)
    this.#peers.settle(peer)
  }

  /** Handles a join by clearing the cached protocol support and retry count, and reconnecting if data is pending. */
  #joined(member: string): void {
    if (this.#peers.find(member) === undefined) return
    const peer = this.#peers.get(member)
    peer.memberlistOnlyUntilMs = 0
    peer.retries = 0
    this.#retention.joined(peer)
    this.#deliverPending(peer)
  }

  #returned({ member, isListed = true }: InputOf<Call, 'returned'>): void {
    const peer = this.#peers.get(member)
    this.#retention.returned(peer, isListed)
    this.#deliverPending(peer)
  }

  #deliverPending(peer: Peer<Call>): void {
    if (peer.session.hasPendingData && peer.current) this.#flushSoon(peer.current)
    else if (peer.session.hasPendingData) this.#dialer.connect(peer)
    this.#peers.settle(peer)
  }

  // Timeouts

  #checkBy(atMs: number): void {
    if (atMs < (this.#checkAt ?? Number.POSITIVE_INFINITY)) this.#checkAt = atMs
  }

  #check(): void {
    const lateMs = this.#now - (this.#checkAt ?? Number.POSITIVE_INFINITY)
    if (lateMs < 0) return
    this.#checkAt = undefined
    // A late timer means that this process was paused. Skips one check, so that pending input is read first.
    this.#wasCheckSkipped = lateMs >= BUSY_CHECK_MS / 2 && !this.#wasCheckSkipped
    if (this.#wasCheckSkipped) return this.#checkBy(this.#now + BUSY_CHECK_MS / 2)
    let keptCount = 0
    for (const connection of Array.from(this.#byId.values())) {
      const peer = this.#peers.get(connection.session.member)
      // mutant: keep-idle-connections
      const isWatched = this.watchesProcesses && !connection.isRelayed
      const isWanted = peer.current === connection && (isWatched || connection.packetAddress !== undefined)
      this.#checkConnection(peer, connection, isWanted && ++keptCount <= MAX_PACKET_CONNECTIONS)
    }
    for (const peer of Array.from(this.#peers.active())) this.#checkPeer(peer)
    for (const { isQuiet } of this.#byId.values()) this.#checkBy(this.#now + (isQuiet ? IDLE_CHECK_MS : BUSY_CHECK_MS))
  }

  #checkConnection(peer: Peer<Call>, connection: Connection<Call>, isKept: boolean): void {
    const verdict = judge(connection, this.#now)
    if (verdict === 'stalled' || verdict === 'idle') return this.#close(connection, verdict)
    if (verdict === 'unused' && !isKept) this.#retire(connection)
    // The answer that the close was waiting for may have arrived on another connection.
    if (connection.isPeerClosing) this.#flushSoon(connection)
    if (peer.current === connection && needsPathTest(connection, this.#now))
      this.#effects.push({ kind: 'test-path', member: peer.name })
    const mayDial = peer.current === connection && peer.attempt === undefined
    if (mayDial && isOverdue(connection, peer.replacements, this.#now)) {
      this.#dialer.connect(peer)
      peer.replacement = peer.attempt
    }
    // A NAT would drop an unused connection silently.
    const mustRefresh = verdict === 'unused' && isKept && connection.packetAddress === undefined
    // Keepalive: a cancel frame with ID 0 has no effect, but must be acknowledged.
    if (verdict === 'silent' || mustRefresh) this.#reply(peer, { kind: 'cancel', id: 0 })
  }

  #checkPeer(peer: Peer<Call>): void {
    const isDue = (atMs: number | undefined): boolean => atMs !== undefined && atMs <= this.#now
    if (isDue(peer.resumeByMs))
      this.#dialer.fail(peer, { problem: 'connection-lost', retains: true, keepsLate: true }, this.#now)
    if (isDue(peer.retainUntilMs)) this.#retention.expire(peer, this.#now)
    if (isDue(peer.retryAtMs)) this.#dialer.connect(peer)
    this.#checkBy(peer.nextDeadlineMs)
    this.#peers.settle(peer)
  }
}

const noCalls: readonly never[] = []

const replyPlacement = { traffic: 'reply', isLate: false, isStale: false, isAlone: false, isShared: false } as const
