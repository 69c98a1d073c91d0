/**
 * The connections to all members as a state machine without I/O. A connection is opened when something is first sent to a member, and closed
 * when it is idle. Frames to a member stay in order as long as its connection lasts.
 */
import type { DeadlineInput } from '@hearsay/runtime'
import { Connection, MAX_GATHERED_BYTES, MAX_WAITING_BYTES } from './connection.ts'
import {
  awaitsAnswer,
  type Frame,
  frameRoom,
  isInOrder,
  MAX_CARRIED_PACKET_BYTES,
  type PacketFrame,
  readFrames,
  withOwnBody,
} from './frames.ts'
import type { CloseReason, ConnectionsEffect, ConnectionsInput, PacketFallback, SendProblem } from './inputs-effects.ts'

/** A connection without traffic is closed after this time. */
export const IDLE_MS = 60_000
/** A connection is given up when the other side has confirmed nothing for so long. */
export const STALL_MS = 30_000
/** A slow network is no stall: so much is confirmed in a millisecond at least. Only whole batches are. */
const SLOWEST_BYTES_PER_MS = 100
/** How often both are checked. */
const CHECK_MS = 5000
/** A member that spoke only memberlist's protocol is asked again after this time. It may have another program now, or know us better. */
const MEMBERLIST_ONLY_MS = 10_000
/** Connections of one member. A member has one, or two if both sides began at the same time; the others are left over from before it restarted. */
export const MAX_CONNECTIONS_PER_MEMBER = 4
/** Connections that stay open for the packets of membership, however idle they are otherwise. The oldest ones are chosen. */
export const MAX_PACKET_CONNECTIONS = 64

interface Peer<Call> {
  readonly name: string
  /** Known once a connection was tried, until the member restarts. */
  memberlistOnlyUntilMs: number
  /** The connection that is being opened. */
  attempt: number | undefined
  /** What is sent goes here. */
  current: Connection<Call> | undefined
  readonly open: Set<Connection<Call>>
  /** The process that the open connections lead to. */
  run: string
  /** The highest that it has named. */
  epoch: number
  /** Until a connection is open. */
  waiting: Waiting<Call>[]
  waitingBytes: number
}

interface Waiting<Call> {
  readonly frame: Frame
  readonly call: Call | undefined
  /** A connection was being opened already, perhaps since a time when the network was cut. */
  readonly isLate: boolean
}

export class Connections<Call> {
  readonly #peers = new Map<string, Peer<Call>>()
  readonly #byId = new Map<number, Connection<Call>>()
  /** Something may have to be written there. */
  readonly #toFlush = new Set<Connection<Call>>()
  #isFlushAsked = false
  #checkAt: number | undefined
  #now = 0
  #attempts = 0
  /** Counts the changes of connection. */
  #epoch = 0
  #effects: ConnectionsEffect<Call>[] = []

  handle(input: ConnectionsInput<Call> | DeadlineInput, now: number): readonly ConnectionsEffect<Call>[] {
    const effects: ConnectionsEffect<Call>[] = []
    this.#effects = effects
    this.#now = now
    switch (input.kind) {
      case 'send':
        this.#send(input.member, input.frame, input.call)
        break
      case 'packet':
        this.#sendPacket(input.member, input.packet, input.call)
        break
      case 'open':
        this.#open(input.member)
        break
      case 'cancel':
        this.#cancel(input.member, input.id)
        break
      case 'answer':
        this.#answer(input.connection, input.frame)
        break
      case 'opened':
        this.#opened(input)
        break
      case 'not-opened':
        this.#notOpened(input)
        break
      case 'batch':
        this.#read(input.connection, input.bytes)
        break
      case 'closed':
        this.#lose(this.#byId.get(input.connection), 'connection-lost')
        break
      case 'gone':
        this.#gone(input.member)
        break
      case 'restarted':
        this.#forget(input.member)
        break
      case 'flush':
        this.#flush()
        break
      case 'shut-down':
        for (const member of this.members()) this.#gone(member)
        effects.push({ kind: 'shut-down' })
        break
      case 'deadline':
        this.#check()
        break
    }
    return effects
  }

  nextDeadline(): { readonly at: number } | undefined {
    return this.#checkAt === undefined ? undefined : { at: this.#checkAt }
  }

  /** Connections that are open. */
  get openCount(): number {
    return this.#byId.size
  }

  /** Members to which something was sent, or that have connected. */
  members(): string[] {
    return Array.from(this.#peers.keys())
  }

  isConnected(member: string): boolean {
    return this.#peers.get(member)?.current !== undefined
  }

  /** Members with an open connection. */
  connected(): string[] {
    return Array.from(this.#peers.values()).flatMap(({ name, open }) => (open.size > 0 ? [name] : []))
  }

  /** Whether a member is known to speak only memberlist's protocol. */
  isMemberlistOnly(member: string, now: number): boolean {
    return (this.#peers.get(member)?.memberlistOnlyUntilMs ?? 0) > now
  }

  /** Whether nothing waits to be taken. */
  get isAllTaken(): boolean {
    for (const { waiting } of this.#peers.values()) if (waiting.length > 0) return false
    for (const connection of this.#byId.values()) if (connection.hasPendingData) return false
    return true
  }

  /** Why a packet for the member at `address` has to go through the transport; `undefined` if its connection can take it now. */
  packetFallback(member: string, address: string, sizeBytes: number, now: number): PacketFallback | undefined {
    const connection = this.#peers.get(member)?.current
    if (connection === undefined) return 'no-connection'
    if (connection.packetAddress !== address) return 'unsupported'
    return sizeBytes > MAX_CARRIED_PACKET_BYTES ? 'too-large' : connection.packetObstacle(now)
  }

  #sendPacket(member: string, packet: Uint8Array, call: Call | undefined): void {
    const connection = this.#peers.get(member)?.current
    if (connection?.packetAddress !== undefined) {
      const batches = [connection.packetBatch(packet, call, this.#now)]
      this.#effects.push({ kind: 'write', connection: connection.id, batches })
    }
    // The connection closed while this input waited for its turn.
    else if (call !== undefined)
      this.#effects.push({ kind: 'not-taken', calls: [call], member, problem: 'connection-lost', detail: '' })
  }

  #open(member: string): void {
    const peer = this.#peer(member)
    if (!peer.current && peer.attempt === undefined && peer.memberlistOnlyUntilMs <= this.#now) this.#connect(peer)
  }

  #send(member: string, frame: Frame, call: Call | undefined): void {
    const peer = this.#peer(member)
    const { current } = peer
    const calls = call === undefined ? [] : [call]
    if (peer.memberlistOnlyUntilMs > this.#now) return this.#notTaken(peer, calls, 'memberlist-only', '')
    const room = frameRoom(frame)
    const waitingBytes = current ? current.waitingBytes : peer.waitingBytes
    if (waitingBytes > 0 && waitingBytes + room > MAX_WAITING_BYTES)
      return this.#notTaken(peer, calls, 'too-slow', `${waitingBytes} bytes wait for it already`)
    if (current) return this.#add(current, frame, call)
    peer.waiting.push({ frame: withOwnBody(frame), call, isLate: peer.attempt !== undefined })
    peer.waitingBytes += room
    if (peer.attempt === undefined) this.#connect(peer)
  }

  #connect(peer: Peer<Call>): void {
    peer.attempt = ++this.#attempts
    this.#effects.push({ kind: 'connect', member: peer.name, attempt: peer.attempt })
  }

  /** The other side still answers, so that both know when the request is over. */
  #cancel(member: string, id: number): void {
    const peer = this.#peers.get(member)
    for (const connection of peer?.open ?? [])
      if (connection.asked.has(id)) return this.#add(connection, { kind: 'cancel', id }, undefined)
    const at = peer?.waiting.findIndex(({ frame }) => frame.kind === 'request' && frame.id === id) ?? -1
    if (at < 0) return
    const [{ frame }] = peer!.waiting.splice(at, 1) as [Waiting<Call>]
    peer!.waitingBytes -= frameRoom(frame)
  }

  #answer(id: number, frame: Frame & { readonly id: number }): void {
    const connection = this.#byId.get(id)
    if (!connection?.answering.delete(frame.id)) return
    const { waitingBytes } = connection
    const isFull = waitingBytes > 0 && waitingBytes + frameRoom(frame) > MAX_WAITING_BYTES
    this.#add(connection, isFull && frame.kind !== 'failure' ? unread(frame.id) : frame, undefined)
    // It asks and asks, and reads nothing.
    if (waitingBytes > 1.25 * MAX_WAITING_BYTES) this.#close(connection, 'stalled')
  }

  #add(connection: Connection<Call>, frame: Frame, call: Call | undefined): void {
    if (frame.kind === 'request' && frame.id !== 0) connection.asked.add(frame.id)
    connection.add(frame, call, this.#now)
    // The other side can read this while more is added.
    if (connection.waitingBytes >= MAX_GATHERED_BYTES / 2) this.#write(connection)
    this.#flushSoon(connection)
  }

  #write(connection: Connection<Call>): void {
    const batches = connection.flush(this.#now)
    if (batches.length > 0) this.#effects.push({ kind: 'write', connection: connection.id, batches })
  }

  #flushSoon(connection: Connection<Call>): void {
    this.#toFlush.add(connection)
    if (this.#isFlushAsked) return
    this.#isFlushAsked = true
    this.#effects.push({ kind: 'flush-soon' })
  }

  #flush(): void {
    this.#isFlushAsked = false
    // mutant: flush-all
    for (const connection of this.#toFlush) {
      this.#write(connection)
      this.#endIfDone(connection)
    }
    this.#toFlush.clear()
  }

  #opened({ connection: id, member, run, attempt, packetAddress }: OpenedInput): void {
    const peer = this.#peer(member)
    peer.memberlistOnlyUntilMs = 0
    if (attempt === peer.attempt) peer.attempt = undefined
    const connection = new Connection<Call>(id, member, this.#now, packetAddress)
    this.#byId.set(id, connection)
    peer.open.add(connection)
    if (peer.open.size === 1) this.#effects.push({ kind: 'connected', member, isConnected: true })
    if (peer.run !== run) {
      for (const each of Array.from(peer.open)) if (each !== connection) this.#close(each, 'replaced')
      peer.run = run
      peer.epoch = 0
    }
    if (peer.open.size > MAX_CONNECTIONS_PER_MEMBER) {
      const oldest = Array.from(peer.open).find((each) => each !== peer.current)!
      this.#close(oldest, 'replaced')
    }
    if (peer.current === undefined) this.#setCurrent(peer, connection) // mutant: keep-current
    this.#checkAt ??= this.#now + CHECK_MS
    const { waiting } = peer
    peer.waiting = [] // mutant: sent-once
    peer.waitingBytes = 0
    for (const { frame, call } of waiting) this.#add(peer.current!, frame, call)
  }

  #notOpened({ member, attempt, problem, detail }: NotOpenedInput): void {
    const peer = this.#peers.get(member)
    // Another one may have begun, since the member was gone meanwhile.
    if (peer === undefined || peer.attempt !== attempt) return
    peer.attempt = undefined
    // The other side may have connected meanwhile.
    // mutant: fail-waiting
    if (peer.current === undefined) {
      if (problem === 'memberlist-only') peer.memberlistOnlyUntilMs = this.#now + MEMBERLIST_ONLY_MS
      const isRetried = ({ isLate }: Waiting<Call>): boolean => isLate && problem === 'unreachable'
      const late = peer.waiting.filter(isRetried)
      peer.waiting = peer.waiting.filter((each) => !isRetried(each))
      this.#failWaiting(peer, problem, detail)
      // What was sent meanwhile gets an attempt of its own.
      peer.waiting = late.map((each) => ({ ...each, isLate: false }))
      peer.waitingBytes = late.reduce((sum, { frame }) => sum + frameRoom(frame), 0)
      if (late.length > 0) this.#connect(peer)
    }
    this.#dropIfUnused(peer)
  }

  #read(id: number, bytes: Uint8Array): void {
    const connection = this.#byId.get(id)
    if (connection === undefined) return
    const read = readFrames(bytes)
    const calls = read?.taken === undefined ? [] : connection.confirmed(read.taken, this.#now)
    if (read === undefined || calls === undefined) return this.#close(connection, 'malformed')
    if (calls.length > 0) this.#effects.push({ kind: 'taken', calls })
    if (read.epoch !== undefined) connection.peerEpoch = read.epoch
    const peer = this.#peer(connection.member)
    // The other side has lost this connection and gone on elsewhere: what arrives here only now is too late.
    const isLate = connection.peerEpoch < peer.epoch && read.frames.some(isInOrder) // mutant: too-late
    if (isLate) return this.#close(connection, 'replaced')
    peer.epoch = Math.max(peer.epoch, connection.peerEpoch)
    if (read.unknown > 0) this.#effects.push({ kind: 'ignored', reason: 'frame-unknown', count: read.unknown })
    const { frames, strayAnswers, repeatedRequests } = connection.expected(read.frames)
    if (strayAnswers > 0) this.#effects.push({ kind: 'ignored', reason: 'answer-unknown', count: strayAnswers })
    if (repeatedRequests > 0)
      this.#effects.push({ kind: 'ignored', reason: 'request-repeated', count: repeatedRequests })
    const { member } = connection
    if (frames.length > 0) this.#effects.push({ kind: 'frames', connection: id, member, frames }) // mutant: hand-over
    const hasData = read.frames.length + read.unknown > 0
    if (hasData) connection.took(this.#now) // mutant: confirm-taken
    if (!hasData && read.packets.some(wantsAck)) connection.tookPackets()
    if (read.packets.length > 0) this.#readPackets(connection, read.packets)
    if (read.isClosing) connection.isPeerClosing = true
    if (connection.hasWork) this.#flushSoon(connection)
  }

  #readPackets({ packetAddress: from }: Connection<Call>, frames: readonly PacketFrame[]): void {
    const effects = this.#effects
    if (from === undefined)
      return void effects.push({ kind: 'ignored', reason: 'packet-unexpected', count: frames.length })
    const packets = frames.map(({ body }) => body).filter(({ length }) => length <= MAX_CARRIED_PACKET_BYTES)
    const count = frames.length - packets.length
    if (count > 0) effects.push({ kind: 'ignored', reason: 'packet-too-large', count })
    effects.push({ kind: 'packets', from, packets, wantsAck: frames.some(wantsAck) })
  }

  /**
   * The other side begins nothing new. This side goes on until everything is confirmed: only then may its next frame go on another connection
   * without overtaking those before it.
   */
  #endIfDone(connection: Connection<Call>): void {
    if (!connection.isPeerClosing || !connection.isQuiet) return // mutant: close-when-quiet
    if (!connection.isClosing) {
      this.#beginClose(connection)
      this.#effects.push({ kind: 'write', connection: connection.id, batches: connection.flush(this.#now) })
    }
    this.#close(connection, 'idle')
  }

  #beginClose(connection: Connection<Call>): void {
    const peer = this.#peer(connection.member)
    connection.beginClose(this.#now)
    if (peer.current === connection) this.#changeCurrent(peer) // mutant: go-elsewhere
  }

  #changeCurrent(peer: Peer<Call>): void {
    this.#setCurrent(
      peer,
      Array.from(peer.open).find(({ isClosing, isPeerClosing }) => !isClosing && !isPeerClosing),
    )
  }

  #setCurrent(peer: Peer<Call>, connection: Connection<Call> | undefined): void {
    peer.current = connection
    connection?.begin(++this.#epoch)
  }

  #close(connection: Connection<Call>, reason: CloseReason): void {
    this.#effects.push({ kind: 'close', connection: connection.id, reason })
    this.#lose(connection, reason === 'gone' ? 'gone' : 'connection-lost')
  }

  /** Whoever waits for it is told. */
  #lose(connection: Connection<Call> | undefined, problem: 'connection-lost' | 'gone'): void {
    if (connection === undefined) return
    const { id, member, asked, answering } = connection
    this.#byId.delete(id)
    this.#toFlush.delete(connection)
    const peer = this.#peer(member)
    peer.open.delete(connection)
    if (peer.current === connection) this.#changeCurrent(peer)
    const { unsentRequests, calls } = connection.lost()
    this.#notSent(peer, unsentRequests, problem)
    this.#notTaken(peer, calls, problem, '') // mutant: tell-lost
    if (asked.size + answering.size > 0)
      this.#effects.push({ kind: 'lost', connection: id, member, isGone: problem === 'gone', asked, answering })
    if (peer.open.size === 0) this.#effects.push({ kind: 'connected', member, isConnected: false })
    if (this.#byId.size === 0) this.#checkAt = undefined // mutant: stop-checks
    this.#dropIfUnused(peer)
  }

  #gone(member: string): void {
    const peer = this.#peers.get(member)
    if (peer === undefined) return
    for (const connection of Array.from(peer.open)) this.#close(connection, 'gone')
    peer.attempt = undefined
    const unsentRequests = peer.waiting.flatMap(({ frame, call }) =>
      call !== undefined && awaitsAnswer(frame) ? [call] : [],
    )
    this.#notSent(peer, unsentRequests, 'gone')
    peer.waiting = peer.waiting.filter(({ frame }) => !awaitsAnswer(frame))
    this.#failWaiting(peer, 'gone', '')
    this.#forget(member)
  }

  /** What was learned of a member, and an attempt that began before, are of no use. */
  #forget(member: string): void {
    const peer = this.#peers.get(member)
    if (peer === undefined) return
    peer.memberlistOnlyUntilMs = 0
    if (peer.waiting.length > 0) this.#connect(peer)
    this.#dropIfUnused(peer)
  }

  #check(): void {
    const lateMs = this.#now - (this.#checkAt ?? Number.POSITIVE_INFINITY)
    if (lateMs < 0) return
    this.#checkAt = this.#now + CHECK_MS
    // This process stood still. What has arrived meanwhile is read first.
    if (lateMs >= CHECK_MS) return
    let keptCount = 0
    for (const connection of Array.from(this.#byId.values())) {
      const isKept = this.#carriesPackets(connection) && ++keptCount <= MAX_PACKET_CONNECTIONS
      const { isUnconfirmed, unconfirmedBytes, isClosing, waitsSinceMs, usedAtMs } = connection
      const patienceMs = STALL_MS + unconfirmedBytes / SLOWEST_BYTES_PER_MS
      const isStalled = isUnconfirmed && this.#now - waitsSinceMs >= patienceMs
      if (isStalled || (isClosing && connection.isQuiet && this.#now - usedAtMs >= STALL_MS))
        this.#close(connection, isStalled ? 'stalled' : 'idle')
      else if (!isKept && !isClosing && connection.isQuiet && this.#now - usedAtMs >= IDLE_MS) {
        this.#beginClose(connection)
        this.#flushSoon(connection)
      }
      // Only an answer is awaited. A call-off of nothing must be confirmed, too, and shows whether anybody is there.
      const isSilent = !isUnconfirmed && !connection.isQuiet && this.#now - waitsSinceMs >= STALL_MS // mutant: ask-the-silent
      if (isSilent) this.#add(connection, { kind: 'cancel', id: 0 }, undefined)
    }
  }

  #carriesPackets(connection: Connection<Call>): boolean {
    return connection.packetAddress !== undefined && this.#peers.get(connection.member)?.current === connection
  }

  #failWaiting(peer: Peer<Call>, problem: SendProblem, detail: string): void {
    const calls = peer.waiting.flatMap(({ call }) => (call === undefined ? [] : [call]))
    peer.waiting = []
    peer.waitingBytes = 0
    this.#notTaken(peer, calls, problem, detail)
  }

  /** Fails requests that never left this process, with a problem that says so: they can safely be sent elsewhere. */
  #notSent(peer: Peer<Call>, calls: readonly Call[], cause: 'connection-lost' | 'gone'): void {
    if (cause === 'gone') this.#notTaken(peer, calls, 'unknown-member', '')
    else this.#notTaken(peer, calls, 'unreachable', 'the connection broke before the request was sent')
  }

  #notTaken({ name: member }: Peer<Call>, calls: readonly Call[], problem: SendProblem, detail: string): void {
    if (calls.length > 0) this.#effects.push({ kind: 'not-taken', calls, member, problem, detail })
  }

  #peer(name: string): Peer<Call> {
    let peer = this.#peers.get(name)
    if (peer === undefined) {
      peer = {
        name,
        memberlistOnlyUntilMs: 0,
        attempt: undefined,
        current: undefined,
        open: new Set(),
        run: '',
        epoch: 0,
        waiting: [],
        waitingBytes: 0,
      }
      this.#peers.set(name, peer)
    }
    return peer
  }

  #dropIfUnused(peer: Peer<Call>): void {
    const isUsed =
      peer.memberlistOnlyUntilMs > this.#now ||
      peer.attempt !== undefined ||
      peer.open.size > 0 ||
      peer.waiting.length > 0
    if (!isUsed) this.#peers.delete(peer.name)
  }
}

type OpenedInput = Extract<ConnectionsInput<never>, { readonly kind: 'opened' }>
type NotOpenedInput = Extract<ConnectionsInput<never>, { readonly kind: 'not-opened' }>

const wantsAck = (frame: PacketFrame): boolean => frame.wantsAck

const unread = (id: number): Frame => ({
  kind: 'failure',
  id,
  code: 'MEMBER_SLOW',
  cause: '',
  message: `${MAX_WAITING_BYTES} bytes of answers wait already`,
})
