/** The members with which the store of a node speaks directly, over connections that stay open. */
import type { Memberlist } from '@hearsay/membership'
import type { Messaging, MessagingError } from '@hearsay/messaging'
import { nodeClock, type ProblemLogger, ThrottledLogger } from '@hearsay/runtime'
import { pause } from './timers.ts'

/** In a cluster of up to so many other members, the store speaks with each of them. */
export const MAX_STORE_PEERS = 64
/** In a larger one with so many, or a few more that chose this member. They pass on what is new. */
const CHOSEN_PEERS = 16
/** Members that are asked at the same time whether they are hearsay, too. */
const ASKED_AT_ONCE = 8
/** The member with the greater name waits for the other one, so that they do not connect at the same time. */
const SECOND_DELAY_MS = 500
/** In a larger cluster, which may be one of Go members, they are asked slowly. */
const ASK_NEXT_MS = 2000
/** Until a member that could not be reached is asked again. */
const ASK_AGAIN_MS = 10_000
/** A member that is alive and cannot be connected for so long is logged. One that has just crashed is found dead sooner. */
const WARN_AFTER_MS = 30_000

export class StorePeers {
  readonly #memberlist: Memberlist
  readonly #messaging: Messaging
  readonly #changed: () => void
  readonly #closing = new AbortController()
  readonly #live = new Set<string>()
  /** Live members that have been connected since they joined. */
  readonly #peers = new Set<string>()
  /** Members that are being asked, or need not be asked again. */
  readonly #asked = new Set<string>()
  /** Live members to which nothing gets through, and since when. */
  readonly #failingSince = new Map<string, number>()
  readonly #log: ThrottledLogger
  #names: readonly string[] = []
  #askingCount = 0

  /** `changed` is called when {@link names} has changed. */
  constructor(memberlist: Memberlist, messaging: Messaging, changed: () => void, logger: ProblemLogger | undefined) {
    this.#log = new ThrottledLogger(nodeClock, logger)
    this.#memberlist = memberlist
    this.#messaging = messaging
    this.#changed = changed
    memberlist.on('member', ({ type, member: { name, isSelf } }) => {
      if (isSelf) return
      if (type === 'join') this.#live.add(name)
      else if (type === 'fail' || type === 'leave') this.#forget(name)
      else return
      // The connection may have opened before the join event.
      if (messaging.isConnected(name)) this.connected(name)
      this.#askSome()
    })
  }

  names(): readonly string[] {
    return this.#names
  }

  async send(member: string, payload: Uint8Array): Promise<void> {
    try {
      await this.#messaging.sendToStore(member, payload)
      this.#failingSince.delete(member)
    } catch (error) {
      this.#failed(member, error as MessagingError)
      throw error
    }
  }

  /** A member has connected, so it is hearsay, too. */
  connected(member: string): void {
    if (!this.#live.has(member) || this.#peers.has(member)) return
    this.#asked.add(member)
    this.#peers.add(member)
    this.#update()
  }

  close(): void {
    this.#closing.abort()
  }

  #forget(member: string): void {
    this.#live.delete(member)
    this.#asked.delete(member)
    this.#failingSince.delete(member)
    if (this.#peers.delete(member)) this.#update()
  }

  #failed(member: string, { code, message }: MessagingError): void {
    if (!this.#live.has(member) || (code !== 'UNREACHABLE' && code !== 'CONNECTION_LOST')) return
    const now = nodeClock.now()
    const since = this.#failingSince.get(member) ?? now
    this.#failingSince.set(member, since)
    if (now - since < WARN_AFTER_MS) return
    const address = this.#memberlist.members().find(({ name }) => name === member)?.address
    this.#log.warn(member, 'a member is alive, but cannot be connected, so that changes of the store reach it late', {
      code: 'HEARSAY_STREAMS_BLOCKED',
      member,
      reason: message,
      advice: `let TCP through to ${address}, and from there to ${this.#memberlist.address}`,
    })
  }

  #update(): void {
    this.#names = Array.from(this.#peers)
    this.#changed()
  }

  #askSome(): void {
    const isLarge = this.#live.size > MAX_STORE_PEERS
    const wanted = isLarge ? CHOSEN_PEERS : this.#live.size
    const unasked = Array.from(this.#live).filter((member) => !this.#asked.has(member))
    while (unasked.length > 0 && this.#askingCount < ASKED_AT_ONCE && this.#peers.size + this.#askingCount < wanted) {
      // At random, since the oldest members would be chosen by all.
      const [member] = unasked.splice(Math.floor(Math.random() * unasked.length), 1)
      void this.#ask(member!, isLarge ? ASK_NEXT_MS : 0)
    }
  }

  async #ask(member: string, pauseMs: number): Promise<void> {
    const { signal } = this.#closing
    this.#asked.add(member)
    this.#askingCount++
    if (member < this.#memberlist.name) await pause(SECOND_DELAY_MS, signal, false)
    const isAnswered =
      signal.aborted ||
      this.#peers.has(member) ||
      // Nothing is said: it only opens the connection.
      (await this.send(member, new Uint8Array(0)).then(
        () => true,
        (error: { readonly code: string }) => error.code === 'NOT_SUPPORTED',
      ))
    if (!this.#peers.has(member)) await pause(pauseMs, signal, false)
    this.#askingCount--
    if (signal.aborted) return
    this.#askSome()
    if (isAnswered) return
    await pause(ASK_AGAIN_MS, signal, false)
    this.#asked.delete(member)
    if (!signal.aborted) this.#askSome()
  }
}
