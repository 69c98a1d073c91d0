/**
 * Sends the messages of one server or emitter to all other servers: in order, in batches, and encoded once for each
 * format.
 */

import type { ThrottledLogger } from '@hearsay/runtime'
import { codeOf, nodeClock } from '@hearsay/runtime/internal'
import { type ClusterNode, isGone, notifyRetained } from './cluster-node.ts'
import { BodyWriter, copyOf, type EncodedPacket, encode, encodeValues, sizeOf, type Target } from './codec.ts'
import type { Directory } from './directory.ts'
import type { Peer } from './listing.ts'
import type { Encoding, Payload } from './payload.ts'
import { randomId } from './random-id.ts'

/** Size at which a batch is sent before the turn of the event loop ends. */
const BATCH_BYTES = 262_144

/** Longest time that a batch waits for the acknowledgement of earlier ones. Waiting makes batches larger under load. */
const BATCH_DELAY_MS = 1

/** Delay before a server that missed a batch is sent a header, from which it detects the loss. */
const LOSS_NOTICE_MS = 1000

/**
 * Maximum size of one event between servers: the message size limit, minus space for the header and room names.
 * @limit
 */
export const MAX_EVENT_BYTES = 20 * 1024 * 1024 - 65_536

/**
 * Maximum size of the messages buffered while a server or emitter starts. Beyond it, they are sent to the servers known
 * so far.
 */
export const MAX_HELD_BYTES = 32 * 1024 * 1024

/** Estimated memory overhead of a held message, excluding its content. */
const HELD_OVERHEAD_BYTES = 1024

/** The first message of each body. */
export interface Header {
  /** The id of the server or emitter. */
  readonly sender: string
  /** The sequence number of the next broadcast. Volatile broadcasts and those with an acknowledgement have none. */
  readonly next: number
  readonly encoding: Encoding
  /** The time since the last broadcast, sent only to a receiver that may have missed broadcasts. */
  readonly idleMs?: number
}

/** Encodes a message for the servers of one format. */
export type Outgoing = (format: Encoding) => EncodedPacket

export class Outbox {
  readonly id: string = randomId()
  readonly #node: ClusterNode
  readonly #directory: Directory
  readonly #warnings: ThrottledLogger
  /** The value of `directory.all` from which the targets were taken. */
  #listed: readonly Peer[] = []
  #targets: readonly Peer[] = []
  #formats: readonly Encoding[] = []
  readonly #batches = new Map<Encoding, BodyWriter>()
  readonly #unacknowledged = new Set<Promise<unknown>>()
  /** The ids of the servers with a scheduled loss notice. */
  readonly #behind = new Set<string>()
  /** The last sequence number assigned. */
  #lastSequence = 0
  /** The last sequence number that was added to a batch. It lags behind while messages are held. */
  #lastBatched = 0
  #lastBroadcastAt: number | undefined
  /** The operations held during start-up, or `undefined` once the outbox is released. */
  #held: (() => void)[] | undefined = []
  #heldBytes = 0

  constructor(node: ClusterNode, directory: Directory, warnings: ThrottledLogger) {
    this.#node = node
    this.#directory = directory
    this.#warnings = warnings
  }

  /** Introduces this member to the others. Messages are held until {@link release}. Never rejects. */
  async introduce(): Promise<void> {
    const missed = await this.#directory.introduce()
    if (missed.length === 0 || this.#directory.isNodeClosed) return
    const text = `Socket.IO is starting without a response from ${missed.join(', ')}. Broadcasts to and from them may be missed until they respond.`
    this.#warnings.warn('start', text, { code: 'HEARSAY_SOCKET_IO_UNREACHED', members: missed })
  }

  /** Sends the held messages, and stops holding later ones. */
  release(): void {
    const held = this.#held ?? []
    this.#held = undefined
    this.refresh()
    for (const run of held)
      try {
        run()
      } catch (error) {
        this.#warnOfUnsent('a message could not be encoded for other Socket.IO servers', error)
      }
  }

  /** Runs a callback in order with the messages: immediately, or when the outbox is released. */
  inOrder(run: () => void, sizeBytes = 0): void {
    if (!this.#held) return run()
    this.#held.push(run)
    this.#heldBytes += sizeBytes + HELD_OVERHEAD_BYTES
    if (this.#heldBytes > MAX_HELD_BYTES) this.release()
  }

  /** Like {@link inOrder}, but snapshots the payload if the callback is deferred. */
  withPayload(payload: Payload, run: (payload: Payload) => void): void {
    if (!this.#held) return run(payload)
    const copy = payload.snapshot()
    this.inOrder(() => run(copy), 2 * sizeOf(copy.encode('tagged')))
  }

  /**
   * Sends an event to the clients of the other servers. Throws if it cannot be encoded.
   *
   * @param encoding An encoding that the sender needs anyway. It is used to check the size.
   * @returns The sequence number, unless the event is volatile or too large.
   */
  broadcast(target: Target, payload: Payload, encoding?: Encoding): number | undefined {
    this.refresh()
    // Encoding comes first, so that an event that throws does not use up a sequence number.
    const formats = this.#held ? this.#directory.all.map(({ format }) => format) : this.#formats
    const encoded = formats.map((format) => payload.encode(format))
    if (encoding) encoded.push(payload.encode(encoding))
    else if (this.#held) encoded.push(payload.encode('tagged'))
    if (encoded.some((parts) => isLarge(parts) && sizeOf(parts) > MAX_EVENT_BYTES)) {
      if (this.#held || this.#targets.length > 0)
        this.#warnOfUnsent('an event is too large for other Socket.IO servers: the limit is 20 MiB. Split it.')
      return undefined
    }
    const isVolatile = Boolean(target.options.flags?.volatile)
    const sequence = isVolatile ? undefined : this.#lastSequence + 1
    this.withPayload(payload, (current) => {
      // Starts a new batch after a held event failed to encode, because receivers derive sequence numbers by counting a
      // batch's events.
      if (sequence !== undefined && sequence !== this.#lastBatched + 1) {
        this.flush()
        this.#lastBatched = sequence - 1
      }
      this.#write(
        (format) => current.encode(format),
        (batch, parts) => batch.addPacket(target, parts),
        isVolatile,
      )
      if (sequence === undefined) return
      this.#lastBatched = sequence
      this.#lastBroadcastAt = nodeClock.now()
    })
    this.#lastSequence = sequence ?? this.#lastSequence
    return sequence
  }

  /** Sends values to the other servers. Throws if they are not JSON. */
  send(values: readonly unknown[]): void {
    const parts = this.#held ? copyOf(encodeValues(values)) : encodeValues(values)
    this.inOrder(() => this.sendNow(() => parts), this.#held ? sizeOf(parts) : 0)
  }

  /** Adds a message to the current batches. Must only be called from a callback of {@link inOrder}. */
  sendNow(outgoing: Outgoing): void {
    this.#write(outgoing, (batch, parts) => batch.addEncodedValues(parts), false)
  }

  /** Sends the current batches through the node. */
  flush(): void {
    if (this.#batches.size === 0) return
    const bodies = new Map([...this.#batches].map(([format, batch]) => [format, batch.finish()]))
    this.#batches.clear()
    const receivers = this.#targets.filter(({ format }) => bodies.has(format))
    const sent = Promise.all(receivers.map((peer) => this.#notify(peer, bodies.get(peer.format)!))).then(() => {
      this.#unacknowledged.delete(sent)
      if (this.#unacknowledged.size === 0) this.flush()
    })
    this.#unacknowledged.add(sent)
  }

  /** Resolves when each server has acknowledged the messages so far, or has failed. */
  async drain(): Promise<void> {
    await new Promise<void>((resolve) => this.inOrder(resolve))
    this.flush()
    await Promise.all(this.#unacknowledged)
  }

  /**
   * Applies directory changes. Each new server is sent the current position, so that it can detect missed broadcasts.
   */
  refresh(): void {
    const { all } = this.#directory
    if (all === this.#listed || this.#held) return
    this.flush()
    const known = new Set(this.#targets.map(({ id }) => id))
    this.#listed = all
    this.#targets = all.filter(({ id }) => id !== this.id)
    this.#formats = [...new Set(this.#targets.map(({ format }) => format))]
    for (const peer of this.#targets) if (!known.has(peer.id)) this.#sendPosition(peer)
  }

  warnOfPeer({ member }: Pick<Peer, 'member'>, what: string, error: unknown): void {
    const fields = { code: 'HEARSAY_SOCKET_IO_UNREACHED', member, error } as const
    this.#warnings.warn(member, `the Socket.IO server of ${member} ${what}`, fields)
  }

  #write(outgoing: Outgoing, add: (batch: BodyWriter, parts: EncodedPacket) => void, isVolatile: boolean): void {
    this.refresh()
    const formats = this.#formats
    if (formats.length === 0) return
    const encoded = formats.map((format) => outgoing(format))
    // Flushes before a large message, so that the combined batch does not exceed the size limit.
    if (encoded.some(isLarge)) this.flush()
    const isFirst = this.#batches.size === 0
    let isFull = false
    for (const [index, format] of formats.entries()) {
      const batch = this.#batches.get(format) ?? this.#startBatch(format)
      add(batch, encoded[index]!)
      isFull ||= batch.length >= BATCH_BYTES
    }
    if (isFull) this.flush()
    // Volatile events are not delayed for batching, because a client receives only the first of those that arrive
    // together.
    else if (isVolatile || (isFirst && this.#unacknowledged.size === 0)) nodeClock.afterIo(() => this.flush())
    else if (isFirst) nodeClock.arm(BATCH_DELAY_MS, () => this.flush())
  }

  #startBatch(format: Encoding): BodyWriter {
    const batch = new BodyWriter()
    batch.addValues([this.#header(format)])
    this.#batches.set(format, batch)
    return batch
  }

  #header(encoding: Encoding): Header {
    return { sender: this.id, next: this.#lastBatched + 1, encoding }
  }

  #sendPosition(peer: Peer): void {
    if (this.#lastBroadcastAt === undefined) return
    this.flush()
    const header: Header = { ...this.#header(peer.format), idleMs: nodeClock.now() - this.#lastBroadcastAt }
    void this.#notify(peer, encode([header]))
  }

  /** Sends a body to one server, and logs any failure. Never rejects. */
  async #notify(peer: Peer, body: Uint8Array): Promise<void> {
    try {
      await notifyRetained(this.#node, peer.member, this.#directory.handlerOf(peer.number), body)
    } catch (error) {
      if (isGone(error)) return this.#directory.forget(peer.member)
      if (codeOf(error) === 'CLOSED') {
        const text =
          'a Socket.IO message may be lost, because the node was closed. Leave the cluster after the last emit.'
        return this.#warnOfUnsent(text, error)
      }
      this.warnOfPeer(peer, 'did not receive a message', error)
      this.#scheduleLossNotice(peer)
    }
  }

  #scheduleLossNotice(peer: Peer): void {
    if (this.#behind.has(peer.id)) return
    this.#behind.add(peer.id)
    const send = (): void => {
      this.#behind.delete(peer.id)
      if (this.#directory.all.some(({ id }) => id === peer.id)) this.#sendPosition(peer)
    }
    nodeClock.arm(LOSS_NOTICE_MS, send, false)
  }

  #warnOfUnsent(text: string, error?: unknown): void {
    this.#warnings.warn(text, text, { code: 'HEARSAY_SOCKET_IO_NOT_SENT', error })
  }
}

const isLarge = (parts: EncodedPacket): boolean => parts.reduce((sum, { length }) => sum + length, 0) > BATCH_BYTES
