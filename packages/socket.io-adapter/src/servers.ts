/**
 * The Socket.IO servers of a cluster that share a key. Each publishes that it is there, which vanishes with its member, and handles what the
 * others send.
 */

import type { HearsayNode, RequestContext } from '@hearsay/node'
import { type Logger, loggerOf, nodeClock, ThrottledLogger } from '@hearsay/runtime'
import { processWide } from '@hearsay/runtime/internal'
import { BodyWriter, decode, type EncodedPacket, encode, type Message, type Target } from './codec.ts'

/** Socket.IO servers that one member may have. Further ones are not seen. */
export const MAX_SERVERS_OF_MEMBER = 64

/** So many bytes are sent before the turn of the event loop ends. */
const BATCH_BYTES = 262_144

/** Messages wait until the other servers have confirmed those before, but no longer than this. So they go together when there are many. */
const GATHERING_MS = 1

/** What an adapter needs of a hearsay node. */
export type ClusterNode = Pick<
  HearsayNode,
  'name' | 'handle' | 'notify' | 'request' | 'publish' | 'unpublish' | 'published' | 'watchPublished'
>

/** A Socket.IO server: its member, and its number there. */
export interface ServerAddress {
  readonly member: string
  readonly number: number
}

/** A server that was asked. */
export interface Asked {
  readonly server: ServerAddress
  /** `undefined`: the server has gone, or does not have the namespace. Rejects when it is there, but did not answer. */
  readonly answer: Promise<unknown>
}

/** Gets the messages for one namespace. */
export interface Receiver {
  /** Returns the answer, if the other server waits for one. The signal of `context` aborts when it does not any more. */
  receive(message: unknown, from: ServerAddress, context: RequestContext): Promise<unknown> | undefined
  /** For clients. */
  receivePacket(packet: EncodedPacket, options: Target['options']): void
}

/** The numbers of the servers in this process, by node and key. An application may have one for HTTP and another one for HTTPS. */
const numbersInUse = processWide('socket.io-adapter.numbers', () => new WeakMap<object, Map<string, Set<number>>>())

/** A Socket.IO server of this process among the others. It takes part as long as it has a namespace. */
export class Servers {
  readonly #node: ClusterNode
  readonly #key: string
  readonly #warnings: ThrottledLogger
  readonly #namespaces = new Map<string, Receiver>()
  #number = 0
  /** Messages for all others. */
  #waiting: BodyWriter | undefined
  /** Bodies that not all others have confirmed. */
  #unconfirmed = 0
  #others: readonly ServerAddress[] = []
  #leave: () => void = () => {}

  constructor(node: ClusterNode, key: string, logger: Pick<Logger, 'warn'> | false | undefined) {
    this.#node = node
    this.#key = `socket.io/${key}`
    this.#warnings = new ThrottledLogger(nodeClock, loggerOf<'warn'>(logger))
  }

  /** How many others there are. */
  get otherCount(): number {
    return this.#others.length
  }

  /** A namespace has a new receiver. */
  add(namespace: string, receiver: Receiver): void {
    if (this.#namespaces.size === 0) this.#enter()
    this.#namespaces.set(namespace, receiver)
  }

  remove(namespace: string, receiver: Receiver): void {
    if (this.#namespaces.get(namespace) !== receiver) return
    this.#namespaces.delete(namespace)
    if (this.#namespaces.size === 0) this.#leave()
  }

  /** Sends a message to each other server. It is encoded once, and travels with others. */
  send(message: unknown): void {
    if (this.#others.length > 0) this.#flushIfFull(this.#writer().addValues([this.#number, message]))
  }

  /** Sends a packet to the clients of the other servers, likewise. */
  sendPacket(target: Target, packet: EncodedPacket): void {
    if (this.#others.length === 0) return
    // What waits must not be refused with a packet that is too large.
    if (packet.some(({ length }) => length > BATCH_BYTES)) this.#flush()
    this.#flushIfFull(this.#writer(target.options.flags?.volatile).addPacket(target, packet))
  }

  /** Sends a message to one server. It may overtake those for all. */
  sendTo(server: ServerAddress, message: unknown): void {
    void this.#notify(server, encode([this.#number, message]))
  }

  /** Asks each other server. */
  ask(message: unknown, timeoutMs: number): readonly Asked[] {
    if (this.#others.length === 0) return []
    this.#flush()
    const body = encode([this.#number, message])
    return this.#others.map((server) => ({ server, answer: this.#request(server, body, timeoutMs) }))
  }

  /** Volatile packets do not wait for others: of those that arrive together, a client gets only the first. */
  #writer(isVolatile = false): BodyWriter {
    const flush = (): void => this.#flush()
    if (isVolatile || (!this.#waiting && this.#unconfirmed === 0)) nodeClock.afterIo(flush)
    else if (!this.#waiting) nodeClock.arm(GATHERING_MS, flush)
    this.#waiting ??= new BodyWriter()
    return this.#waiting
  }

  #flushIfFull({ length }: BodyWriter): void {
    if (length >= BATCH_BYTES) this.#flush()
  }

  #flush(): void {
    const body = this.#waiting?.finish()
    this.#waiting = undefined
    if (!body?.length) return
    this.#unconfirmed++
    void Promise.all(this.#others.map((server) => this.#notify(server, body))).then(() => {
      this.#unconfirmed--
      if (this.#unconfirmed === 0) this.#flush()
    })
  }

  /** Never rejects. */
  async #notify(server: ServerAddress, body: Uint8Array): Promise<void> {
    try {
      await this.#node.notify(server.member, this.#handlerOf(server), body)
    } catch (error) {
      if (!goneCodes.has(codeOf(error))) this.#warn(server, 'did not get a message', error)
    }
  }

  async #request(server: ServerAddress, body: Uint8Array, timeoutMs: number): Promise<unknown> {
    try {
      const answer = await this.#node.request<Uint8Array>(server.member, this.#handlerOf(server), body, { timeoutMs })
      const [message] = decode(answer)
      return message?.kind === 'values' ? message.values[0] : undefined
    } catch (error) {
      const code = codeOf(error)
      if (goneCodes.has(code)) return undefined
      // Whoever asked is told of a timeout: perhaps a client has not answered.
      if (code === 'TIMEOUT') throw error
      this.#warn(server, 'did not answer', error)
      if (code === 'UNREACHABLE' || (code === 'CONNECTION_LOST' && !(await this.#isThere(server, timeoutMs))))
        return undefined
      throw error
    }
  }

  /** Whether a server can be connected again. Membership takes seconds to be sure that one has died. */
  #isThere(server: ServerAddress, timeoutMs: number): Promise<boolean> {
    return this.#node.request(server.member, this.#handlerOf(server), encode([this.#number]), { timeoutMs }).then(
      () => true,
      (error: unknown) => codeOf(error) !== 'UNREACHABLE' && !goneCodes.has(codeOf(error)),
    )
  }

  #enter(): void {
    const numbers = numbersOf(this.#node, this.#key)
    this.#number = 1
    while (numbers.has(this.#number)) this.#number++
    numbers.add(this.#number)
    const stopped = new AbortController()
    const endHandler = this.#node.handle(
      this.#handlerOf({ member: this.#node.name, number: this.#number }),
      (body, context) => this.#receive(body as Uint8Array, context),
    )
    this.#leave = () => {
      this.#flush()
      stopped.abort()
      endHandler()
      numbers.delete(this.#number)
      this.#others = []
      this.#publish(numbers)
    }
    this.#publish(numbers)
    this.#see(this.#node.published(this.#key))
    void this.#follow(stopped.signal)
  }

  #publish(numbers: ReadonlySet<number>): void {
    const published = numbers.size > 0 ? this.#node.publish(this.#key, [...numbers]) : this.#node.unpublish(this.#key)
    published.catch((error: unknown) => {
      if (codeOf(error) !== 'STOPPED')
        this.#warnings.warn('publish', 'other Socket.IO servers cannot see this one', {
          code: 'HEARSAY_SOCKET_IO_UNSEEN',
          error,
        })
    })
  }

  async #follow(signal: AbortSignal): Promise<void> {
    for await (const published of this.#node.watchPublished(this.#key, { signal })) this.#see(published)
    // The node was closed.
    if (!signal.aborted) this.#others = []
  }

  #see(published: ReadonlyMap<string, unknown>): void {
    this.#others = [...published].flatMap(([member, numbers]) =>
      (Array.isArray(numbers) ? numbers.slice(0, MAX_SERVERS_OF_MEMBER) : [])
        .filter((number) => Number.isSafeInteger(number) && !(member === this.#node.name && number === this.#number))
        .map((number) => ({ member, number })),
    )
  }

  /** Takes the messages of a body in their order. The answer is that to the last one. The node logs what this throws. */
  async #receive(body: Uint8Array, context: RequestContext): Promise<Uint8Array> {
    const answers = decode(body).map((message) => {
      try {
        return this.#take(message, context)
      } catch (error) {
        return Promise.reject(error)
      }
    })
    const outcomes = await Promise.allSettled(answers.filter((answer) => answer !== undefined))
    const failure = outcomes.find(({ status }) => status === 'rejected') as PromiseRejectedResult | undefined
    if (failure) throw failure.reason
    const value = await answers.at(-1)
    try {
      return encode(value === undefined ? [] : [value])
    } catch (cause) {
      const { message } = Object(cause) as Error
      throw new TypeError(`the answer is no JSON: ${message}. Does it, or the data of a socket, contain itself?`, {
        cause,
      })
    }
  }

  #take(message: Message, context: RequestContext): Promise<unknown> | undefined {
    if (message.kind === 'packet') {
      const { target, packet } = message
      this.#namespaces.get(target.nsp)?.receivePacket(packet, target.options)
      return undefined
    }
    const [number, content] = message.values
    const from = { member: context.from, number: Number(number) }
    return this.#namespaces.get(Object(content).nsp)?.receive(content, from, context)
  }

  #handlerOf({ number }: ServerAddress): string {
    return `${this.#key}/${number}`
  }

  #warn({ member }: ServerAddress, what: string, error: unknown): void {
    this.#warnings.warn(member, `the Socket.IO server of ${member} ${what}`, {
      code: 'HEARSAY_SOCKET_IO_UNREACHED',
      member,
      error,
    })
  }
}

/** Codes of errors that say that a server is not there any more, or this member. */
const goneCodes: ReadonlySet<unknown> = new Set(['MEMBER_GONE', 'UNKNOWN_MEMBER', 'NO_HANDLER', 'CLOSED'])

const codeOf = (error: unknown): unknown => Object(error).code

const numbersOf = (node: object, key: string): Set<number> => {
  const ofNode = numbersInUse.get(node) ?? new Map<string, Set<number>>()
  numbersInUse.set(node, ofNode)
  const numbers = ofNode.get(key) ?? new Set()
  ofNode.set(key, numbers)
  return numbers
}
