/**
 * Tests whether a sender still reaches most of the cluster. If its packets are dropped, its idle connections stay open,
 * and it takes up to a minute to suspect the other members one by one.
 */
import { whenAborted } from '@hearsay/runtime'
import { pause, withTimeout } from '@hearsay/runtime/internal'
import type { MessagingSystem } from '../system.ts'

const ASKED_MEMBERS = 8
const ANSWER_TIMEOUT_MS = 1000
const RETRY_MS = 500

interface ReachabilityHost {
  readonly system: MessagingSystem
  readonly closed: AbortSignal
  answers(member: string, signal: AbortSignal): Promise<boolean>
  /** The members to ask, and the number of dead ones that may be running beyond a partition. */
  members(): { readonly live: readonly string[]; readonly missingCount: number }
  /** Called after each test, with the members that count as reached again. */
  changed(reached: readonly string[]): void
}

export class Reachability {
  readonly #host: ReachabilityHost
  #isTesting = false
  /** The members that have not answered, if they are at least half of the cluster. */
  unreached: readonly string[] = []

  constructor(host: ReachabilityHost) {
    this.#host = host
  }

  /** Repeats the test until it succeeds, so that its result never outlives the outage. */
  async test(): Promise<void> {
    if (this.#isTesting) return
    const { system, closed } = this.#host
    this.#isTesting = true
    while (!closed.aborted && (await this.#isCutOff())) await pause(system, RETRY_MS, closed, false)
    this.#isTesting = false
  }

  async #isCutOff(): Promise<boolean> {
    const { isMajority, unreached } = await this.poll(ANSWER_TIMEOUT_MS, this.#host.closed)
    if (this.#host.closed.aborted) return false
    const before = this.unreached
    this.unreached = unreached
    this.#host.changed(isMajority ? before : [])
    return unreached.length > 0
  }

  /** Asks a sample of the members, until a majority has answered. `unreached` is empty if one has, or if all have. */
  async poll(timeoutMs: number, signal: AbortSignal): Promise<{ isMajority: boolean; unreached: readonly string[] }> {
    const { system, answers, members } = this.#host
    const { live, missingCount } = members()
    const asked = live.filter((_, index) => index % Math.ceil(live.length / ASKED_MEMBERS) === 0)
    const reached: string[] = []
    const stop = new AbortController()
    const stopListening = whenAborted(signal, () => stop.abort())
    let isMajority = false
    const ask = async (member: string, limit: AbortSignal): Promise<void> => {
      if (!(await answers(member, limit))) return
      reached.push(member)
      isMajority = 2 * ((reached.length * live.length) / asked.length + 1) > live.length + missingCount + 1
      if (isMajority) stop.abort()
    }
    await withTimeout(system, timeoutMs, stop.signal, (limit) => Promise.all(asked.map((member) => ask(member, limit))))
    stopListening()
    const isInContact = isMajority || reached.length === asked.length
    return { isMajority, unreached: isInContact ? [] : live.filter((member) => !reached.includes(member)) }
  }
}
