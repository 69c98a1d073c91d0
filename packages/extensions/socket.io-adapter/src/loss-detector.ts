/**
 * Detects broadcasts from another server or an emitter that did not reach this server. There are three signals: a `gap`
 * event from the node, a header that skips sequence numbers, and other servers that received more from a sender that
 * has since stopped.
 */
import { nodeClock, pause } from '@hearsay/runtime/internal'
import { encodeValues } from './codec.ts'
import type { Header } from './outbox.ts'
import type { Reply, Responder } from './replies.ts'

/** Maximum number of senders tracked for gap detection. The least recently active sender is evicted first. */
export const MAX_TRACKED_SENDERS = 4096

/**
 * Allowance for a header's transit time, so that a broadcast from just before this server started is not mistaken for a
 * loss.
 */
const TRANSIT_MS = 500

/**
 * Time allowed for reconnecting after this member was declared dead. The same time is then allowed for retained
 * messages to arrive.
 */
const CATCH_UP_MS = 2500

interface Position {
  readonly member: string
  /** The sequence number of the sender's next broadcast. */
  readonly next: number
  /** When the sender's last broadcast arrived, if any. */
  readonly receivedAt: number | undefined
}

/** The progress of one sender's sequence numbers, as reported by another server. */
type Reported = Pick<Header, 'sender' | 'next'> & { readonly member: string; readonly idleMs: number }

/** @param agoMs Time since the last broadcast that may have been lost. */
type LossListener = (member: string, agoMs: number) => void

export class LossDetector {
  readonly #server: Responder
  readonly #onLoss: LossListener
  /** The position of each sender, least recently active first. */
  readonly #positions = new Map<string, Position>()
  readonly #stopped = new AbortController()
  #startedAt: number | undefined
  #isComparing = false

  constructor(server: Responder, onLoss: LossListener) {
    this.#server = server
    this.#onLoss = onLoss
  }

  /** Called when the server starts accepting clients. Earlier losses affect no client. */
  start(): void {
    this.#startedAt = nodeClock.now()
    const { node } = this.#server.link
    if (this.#stopped.signal.aborted) return
    node.on('gap', this.#onGap)
    node.on('rejoin', this.#onRejoin)
  }

  stop(): void {
    this.#stopped.abort()
    const { node } = this.#server.link
    node.off('gap', this.#onGap)
    node.off('rejoin', this.#onRejoin)
  }

  /** Reports a loss if a sender's sequence number is ahead of what this server has received. */
  check(member: string, { sender, next, idleMs }: Omit<Header, 'encoding'>): void {
    if (this.#startedAt === undefined) return
    const known = this.#positions.get(sender)
    const servingMs = nodeClock.now() - this.#startedAt
    const isLost = known ? next > known.next : idleMs !== undefined && idleMs + TRANSIT_MS < servingMs
    if (!isLost) return
    this.advance(member, { sender, next }, next)
    this.#onLoss(member, idleMs ?? 0)
  }

  /** Records the sequence number that follows a batch. */
  advance(member: string, header: Pick<Header, 'sender' | 'next'>, next: number): void {
    const { sender } = header
    const receivedAt = next > header.next ? nodeClock.now() : this.#positions.get(sender)?.receivedAt
    this.#positions.delete(sender)
    this.#positions.set(sender, { member, next, receivedAt })
    if (this.#positions.size > MAX_TRACKED_SENDERS) this.#positions.delete(this.#positions.keys().next().value!)
  }

  /** Responds to another server with the next expected sequence number of each sender. */
  report(reply: Reply): void {
    const now = nodeClock.now()
    const positions = [...this.#positions].flatMap(([sender, { member, next, receivedAt }]): Reported[] =>
      receivedAt === undefined ? [] : [{ sender, member, next, idleMs: now - receivedAt }],
    )
    reply.end({ positions })
  }

  readonly #onGap = ({ member }: { readonly member: string }): void => {
    const peers = [...this.#positions.values(), ...this.#server.link.directory.all]
    if (peers.some((peer) => peer.member === member)) this.#onLoss(member, 0)
  }

  readonly #onRejoin = (): void => {
    if (this.#isComparing) return
    this.#isComparing = true
    void this.#compareWithOthers().finally(() => {
      this.#isComparing = false
    })
  }

  /**
   * Compares the received sequence numbers with those of the other servers. A sender that has stopped has lost its
   * retained messages, and cannot report that itself.
   */
  async #compareWithOthers(): Promise<void> {
    const { link, outbox, number } = this.#server
    const { signal } = this.#stopped
    await pause(nodeClock, CATCH_UP_MS, signal, false)
    if (signal.aborted) return
    const requestId = link.questions.nextId()
    const parts = encodeValues([number, { positions: true, data: { requestId } }])
    const reported: (Reported & { readonly reportedAt: number })[] = []
    await link.questions.ask(outbox, {
      requestId,
      timeoutMs: CATCH_UP_MS,
      to: () => true,
      encode: () => parts,
      onEnd: (answer) => {
        const positions: Reported[] = Array.isArray(answer?.positions) ? answer.positions : []
        for (const each of positions.slice(-MAX_TRACKED_SENDERS))
          reported.push({ ...each, reportedAt: nodeClock.now() })
      },
    })
    await pause(nodeClock, CATCH_UP_MS, signal, false)
    if (signal.aborted) return
    // Skips senders that are still in the directory, because they report their own losses.
    const listed = new Set(link.directory.all.map(({ id }) => id))
    for (const { member, sender, next, idleMs, reportedAt } of reported)
      if (!listed.has(sender)) this.check(member, { sender, next, idleMs: idleMs + nodeClock.now() - reportedAt })
  }
}
