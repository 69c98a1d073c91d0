/**
 * The protocol for members of a release without sessions, as its differences from the current one. They retransmit
 * nothing, so each connection has its own {@link Session}, which ends with it, and epochs keep frames in order across
 * connections. Only `Connections.#opened` refers to this file.
 */
import { type BatchWriter, Flow, type FramesRead, readFrames } from '../wire/frames.ts'
import { Connection } from './connection.ts'
import { failSession } from './failures.ts'
import type { ConnectionsEffect, InputOf, SendProblem } from './inputs-effects.ts'
import { REPLACE_AFTER_MS, STALL_MS } from './liveness.ts'
import type { Peer } from './peer.ts'
import { Session } from './session.ts'

export class SessionlessConnection<Call> extends Connection<Call> {
  override isWriting = true
  readonly #peer: Peer<Call>
  /** The epoch to send before the next frame. */
  #epoch: number | undefined
  #peerEpoch = 0
  #isPaused = false

  /** Only the first connection takes over the frames that are already queued. */
  constructor(opened: InputOf<Call, 'opened'>, peer: Peer<Call>, now: number) {
    super(opened, peer.current === undefined ? peer.session : new Session(peer.name), now)
    this.#peer = peer
  }

  override decode(bytes: Uint8Array): FramesRead | undefined {
    return readFrames(bytes, false, this.hasClocks)
  }

  /** Frames would be out of order if the member has since written to a connection with a higher epoch. */
  override admits({ epoch = this.#peerEpoch, frames }: FramesRead): boolean {
    const isLate = epoch < this.#peer.epoch && frames.some(isInOrder)
    this.#peerEpoch = epoch
    this.#peer.epoch = Math.max(this.#peer.epoch, epoch)
    return !isLate
  }

  /** Switching loses the frames in flight, so the unresponsive connection gets time in case it is only slow. */
  override graceMs(dialMs: number): number {
    return Math.min(2 * dialMs + REPLACE_AFTER_MS / 3, STALL_MS / 2)
  }

  override begin(_isReplacement: boolean, epoch: number): void {
    this.#epoch = epoch
  }

  /** Keeps writing, because no other connection can send what its session has queued. */
  override release(): Session<Call> {
    return new Session(this.session.member)
  }

  /** There are no flow frames, so the member is paused by withholding acknowledgements. */
  override setFlow(flow: Flow): void {
    this.#isPaused = flow !== Flow.open
  }

  protected override owesAck(): boolean {
    return !this.#isPaused && super.owesAck()
  }

  /** Fails all calls of the session, including broadcasts. */
  override lost(problem: SendProblem): ConnectionsEffect<Call>[] {
    return [...super.lost(problem), ...failSession(this.session, { problem, retains: false })]
  }

  protected override writePosition(writer: BatchWriter): void {
    if (this.#epoch !== undefined) writer.write({ kind: 'epoch', count: this.#epoch })
    this.#epoch = undefined
  }
}

/**
 * Whether a frame must be delivered in order. Answers and cancellations are matched to their requests by ID instead.
 */
const isInOrder = ({ kind }: FramesRead['frames'][number]): boolean =>
  kind === 'messages' || kind === 'request' || kind === 'store'
