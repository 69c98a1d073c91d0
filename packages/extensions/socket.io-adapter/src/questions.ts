/**
 * Scatter-gather requests ("questions") to all live servers. A question is sent in order with the broadcasts, and its
 * responses are notifications, so that an unanswered question occupies none of the node's request slots.
 */

import { codeOf, nodeClock } from '@hearsay/runtime/internal'
import { type ClusterNode, isGone } from './cluster-node.ts'
import { BodyWriter, decode, type EncodedPacket, encode } from './codec.ts'
import type { Directory } from './directory.ts'
import type { Peer } from './listing.ts'
import type { Outbox } from './outbox.ts'
import type { Encoding } from './payload.ts'

/** Interval between pings to a server with pending requests. Membership takes seconds to detect a crash. */
const PING_INTERVAL_MS = 200

/** Time after which a ping is repeated. */
const PING_TIMEOUT_MS = 5000

/** The content of an answer, or of one of its parts. */
export type Answer = Readonly<Record<string, unknown>>

/** A response from a server to the requesting member. */
export interface ReplyMessage {
  readonly requestId: string
  /** The number of the server that answers. */
  readonly number: number
  readonly kind: 'part' | 'end' | 'error'
  readonly answer?: Answer | undefined
}

export interface Question {
  readonly requestId: string
  readonly timeoutMs: number
  /** Selects the servers that receive the request. Default: all others. */
  readonly to?: (peer: Peer) => boolean
  encode(format: Encoding): EncodedPacket
  onPart?(part: Answer): void
  /** Called when a server finishes. `answer` is `undefined` if the server is gone or lacks the namespace. */
  onEnd?(answer: Answer | undefined, partCount: number): void
}

interface Open {
  readonly question: Question
  /** The servers that have not responded, keyed by {@link addressOf}. */
  readonly waiting: Map<string, { readonly peer: Peer; partCount: number }>
  settle(address: string, answer: Answer | undefined, error?: unknown): void
}

export class Questions {
  /** The name of the handler that takes a {@link ReplyMessage}. It is the same on every member. */
  readonly replyHandler: string
  readonly #node: ClusterNode
  readonly #directory: Directory
  readonly #epoch: string
  #count = 0
  readonly #open = new Map<string, Open>()
  /** Servers with a ping in flight, by id. */
  readonly #pinged = new Set<string>()
  #isPingArmed = false

  constructor(node: ClusterNode, directory: Directory, replyHandler: string, epoch: string) {
    this.#node = node
    this.#directory = directory
    this.#epoch = epoch
    this.replyHandler = replyHandler
    node.handle<Uint8Array>(replyHandler, (body, { from }) => this.receive(from, firstValue(body) as ReplyMessage))
    directory.watch(() => {
      const live = new Set(this.#live.map(({ id }) => id))
      this.#stopWaitingFor(({ id }) => !live.has(id))
    })
  }

  nextId(): string {
    return `${this.#epoch}-${++this.#count}`
  }

  /** Returns the servers whose responses a request from `outbox` awaits. */
  othersOf(outbox: Outbox): readonly Peer[] {
    return this.#live.filter(({ id }) => id !== outbox.id)
  }

  /**
   * Sends a request, and resolves when each server has responded or is gone: with `null`, or with an error that states
   * how many responded. Throws if the request cannot be encoded. Must be called from a callback of `outbox.inOrder`,
   * unless the request has `to`.
   */
  ask(outbox: Outbox, question: Question): Promise<Error | null> {
    const { requestId, timeoutMs, to } = question
    const peers = this.othersOf(outbox).filter(to ?? (() => true))
    if (!to) outbox.sendNow((format) => question.encode(format))
    if (peers.length === 0) return Promise.resolve(null)
    outbox.flush()
    return new Promise((resolve) => {
      const waiting = new Map(peers.map((peer) => [addressOf(peer), { peer, partCount: 0 }]))
      let answered = 0
      let failure: unknown
      const finish = (): void => {
        disarm()
        this.#open.delete(requestId)
        resolve(answered === peers.length ? null : incomplete(answered, peers.length, failure))
      }
      const disarm = nodeClock.arm(timeoutMs, finish)
      const settle: Open['settle'] = (address, answer, error) => {
        const asked = waiting.get(address)
        if (!asked || !this.#open.has(requestId)) return
        waiting.delete(address)
        if (error) failure ??= error
        else answered++
        if (waiting.size === 0) finish()
        if (!error) question.onEnd?.(answer, asked.partCount)
      }
      this.#open.set(requestId, { question, waiting, settle })
      this.#armPing()
      if (to)
        for (const peer of peers)
          this.#node
            .notify(peer.member, this.#directory.handlerOf(peer.number), bodyOf(question.encode(peer.format)))
            .catch((error: unknown) => settle(addressOf(peer), undefined, error))
    })
  }

  /** Processes a response or a partial response. Late responses are ignored. */
  receive(member: string, { requestId, number, kind, answer }: ReplyMessage): void {
    const address = addressOf({ member, number })
    const open = this.#open.get(requestId)
    const asked = open?.waiting.get(address)
    if (!open || !asked) return
    if (kind === 'end') open.settle(address, answer)
    else if (kind === 'error') open.settle(address, undefined, new Error(String(answer?.message)))
    else {
      asked.partCount++
      open.question.onPart?.(answer ?? {})
    }
  }

  get #live(): readonly Peer[] {
    return this.#directory.isNodeClosed ? [] : this.#directory.live
  }

  #armPing(): void {
    if (this.#isPingArmed || this.#open.size === 0) return
    this.#isPingArmed = true
    const ping = (): void => {
      this.#isPingArmed = false
      for (const { waiting } of this.#open.values()) for (const { peer } of waiting.values()) this.#ping(peer)
      this.#armPing()
    }
    nodeClock.arm(PING_INTERVAL_MS, ping, false)
  }

  #ping(peer: Peer): void {
    if (this.#pinged.has(peer.id)) return
    this.#pinged.add(peer.id)
    void this.#isRunning(peer).then((isRunning) => {
      this.#pinged.delete(peer.id)
      if (!isRunning) this.#stopWaitingFor(({ id }) => id === peer.id)
    })
  }

  #isRunning({ member, number }: Peer): Promise<boolean> {
    return this.#node
      .request(member, this.#directory.handlerOf(number), encode([0]), { timeoutMs: PING_TIMEOUT_MS })
      .then(
        () => true,
        (error: unknown) => codeOf(error) !== 'UNREACHABLE' && !isGone(error),
      )
  }

  #stopWaitingFor(hasGone: (peer: Peer) => boolean): void {
    for (const { waiting, settle } of [...this.#open.values()])
      for (const [address, { peer }] of waiting) if (hasGone(peer)) settle(address, undefined)
  }
}

const addressOf = ({ member, number }: Pick<Peer, 'member' | 'number'>): string => `${number} ${member}`

const bodyOf = (parts: EncodedPacket): Buffer => new BodyWriter().addEncodedValues(parts).finish()

function firstValue(body: Uint8Array): unknown {
  const [message] = decode(body)
  return message?.kind === 'values' ? message.values[0] : undefined
}

/**
 * Creates the error for missing responses. The timeout message is that of Socket.IO's other adapters, because
 * applications match on it.
 */
function incomplete(answered: number, asked: number, cause: unknown): Error {
  const counts = `only ${answered} responses received out of ${asked}`
  const isLate = cause === undefined || codeOf(cause) === 'TIMEOUT'
  const timeout = (): Error => Object.assign(new Error('the operation timed out'), { code: 'TIMEOUT' })
  const text = isLate ? `timeout reached: ${counts}` : `${counts}: ${Object(cause).message}`
  return new Error(text, { cause: cause ?? timeout() })
}
