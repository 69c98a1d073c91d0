/** Selects the etcd member that the client connects to, and fails over when it stops responding. */
import { backoff, droppable, messageOf, nodeClock, pause, unlessAborted, whenAborted } from '@hearsay/runtime/internal'
import { Connection, MIN_RESPONSE_TIMEOUT_MS } from './connection.ts'
import { EtcdError } from './errors.ts'
import { hasCode, isFailure } from './failures.ts'
import { healthRequest } from './requests.ts'
import { revisionResponse } from './responses.ts'
import type { Endpoint } from './system.ts'

/**
 * Delay after the first health check times out before a failover reconnects to the same member, in case only the
 * connection broke.
 */
const RECONNECT_AFTER_MS = 750
/** Timeout of one failover attempt. The next attempt starts over with new connections. */
const SEARCH_MS = 5000
/** Backoff range between health checks of a member that failed the first one. */
const RECHECK_MS = [25, 400] as const
/**
 * Interval between heartbeats while a watch is open. They distinguish an unresponsive member from a key without
 * changes.
 */
const HEARTBEAT_MS = 1000

/**
 * Maintains one connection. If it seems unhealthy, a failover health-checks it and then the other members, and uses the
 * first to pass. A failover outlives the call that started it, so that callers with short deadlines fail over too.
 */
export class MemberSelector {
  readonly #endpoints: readonly Endpoint[]
  readonly #closing: AbortSignal
  /** The last health check failure of each endpoint since the last successful failover. */
  readonly #failures = new Map<Endpoint, unknown>()
  #current: Connection | undefined
  #search: Promise<void> | undefined
  #watchCount = 0
  #cancelHeartbeat = (): void => {}

  constructor(endpoints: readonly Endpoint[], closing: AbortSignal) {
    this.#endpoints = endpoints
    this.#closing = closing
    whenAborted(closing, () => this.#current?.retire())
  }

  /** The URL of the member in use, if there is a connection. */
  get endpoint(): string | undefined {
    return this.#usable?.endpoint.url
  }

  /** Describes why no member is available, or is `undefined` if one is. */
  get problem(): string | undefined {
    if (this.#usable && !this.#search) return undefined
    const describe = (endpoint: Endpoint): string =>
      `${endpoint.url}: ${this.#failures.has(endpoint) ? messageOf(this.#failures.get(endpoint)) : 'no response'}`
    return this.#endpoints.map(describe).join('; ')
  }

  get #usable(): Connection | undefined {
    return this.#current?.retired.aborted ? undefined : this.#current
  }

  /** Resolves with a usable connection, after any failover in progress has finished. */
  async connection(signal: AbortSignal): Promise<Connection> {
    for (;;) {
      signal.throwIfAborted()
      if (!this.#usable) this.suspect()
      await unlessAborted(this.#search ?? Promise.resolve(), signal)
      const connection = this.#usable
      if (connection) return connection
    }
  }

  /** Starts a failover, which searches for a healthy member, unless one is already running. */
  suspect(): void {
    if (this.#search || this.#closing.aborted) return
    this.#search = droppable(this.#findMember().finally(() => (this.#search = undefined)))
  }

  /** Sends heartbeats and keeps the process alive, until the returned function is called. */
  monitor(): () => void {
    const beat = (): void => {
      this.#cancelHeartbeat = nodeClock.arm(HEARTBEAT_MS, beat)
      if (this.#usable?.heartbeat() === false) this.suspect()
    }
    if (this.#watchCount++ === 0) this.#cancelHeartbeat = nodeClock.arm(HEARTBEAT_MS, beat)
    return () => {
      if (--this.#watchCount === 0) this.#cancelHeartbeat()
    }
  }

  async #findMember(): Promise<void> {
    const former = this.#usable
    // Health checks are staggered: the next endpoint is tried after this delay, or as soon as the previous check fails.
    const headStartMs = former?.responseTimeoutMs ?? MIN_RESPONSE_TIMEOUT_MS
    const done = new AbortController()
    const stopListening = whenAborted(this.#closing, () => done.abort())
    const cancelTimer = nodeClock.arm(SEARCH_MS, () => done.abort(), false)
    const failedTls = new Set<Endpoint>()
    let winner: Connection | undefined

    const check = async (
      endpoint: Endpoint,
      existing: Connection | undefined,
      onFailure: () => void,
    ): Promise<void> => {
      const nextPauseMs = backoff(...RECHECK_MS, nodeClock.random)
      let connection = existing
      while (!done.signal.aborted) {
        try {
          if (!connection || connection.retired.aborted) connection = new Connection(endpoint)
          await checkHealth(connection, done.signal)
          if (!done.signal.aborted) winner = connection
          done.abort()
        } catch (error) {
          if (done.signal.aborted) break
          this.#failures.set(endpoint, error)
          if (isFailure(error, 'tls')) failedTls.add(endpoint)
          if (failedTls.size === this.#endpoints.length) done.abort()
          onFailure()
          await pause(nodeClock, nextPauseMs(), done.signal, false)
        }
      }
      if (connection !== winner) connection?.retire()
    }

    const others = this.#endpoints.filter((endpoint) => endpoint !== former?.endpoint)
    if (former)
      void pause(nodeClock, headStartMs + RECONNECT_AFTER_MS, done.signal, false).then(() =>
        check(former.endpoint, undefined, () => {}),
      )
    for (const endpoint of former ? [former.endpoint, ...others] : others) {
      const failed = new AbortController()
      void check(endpoint, endpoint === former?.endpoint ? former : undefined, () => failed.abort())
      await pause(nodeClock, headStartMs, AbortSignal.any([done.signal, failed.signal]), false)
    }
    await unlessAborted(undefined, done.signal).catch(() => {})
    cancelTimer()
    stopListening()

    this.#current = winner
    if (this.#closing.aborted) winner?.retire()
    if (winner) this.#failures.clear()
    else if (failedTls.size === this.#endpoints.length)
      throw new EtcdError(
        'TLS_FAILED',
        `the TLS handshake with etcd failed (${this.problem}). Check that the endpoints serve TLS, and check \`ca\`, \`serverName\`, \`cert\` and \`key\` in the \`tls\` option.`,
      )
  }
}

/**
 * Health-checks a member. An authorization error counts as healthy, because etcd confirms its quorum before it checks
 * permissions.
 */
async function checkHealth(connection: Connection, signal: AbortSignal): Promise<void> {
  try {
    await connection.call(healthRequest(), revisionResponse, '', signal)
  } catch (error) {
    if (!isFailure(error, 'token') && !hasCode(error, 'PERMISSION_DENIED')) throw error
  }
}
