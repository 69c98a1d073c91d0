/** Logs in, and logs in again when etcd no longer accepts the token. */
import { backoff, droppable, nodeClock, pause, unlessAborted, withTimeout } from '@hearsay/runtime/internal'
import { EtcdError } from './errors.ts'
import { sendWithFailover, unavailable } from './failover.ts'
import { hasCode, isFailure } from './failures.ts'
import type { MemberSelector } from './member-selector.ts'
import type { Credentials } from './options.ts'
import { loginRequest } from './requests.ts'
import { loginResponse } from './responses.ts'

/**
 * Time limit of a login. It is independent of the calls that wait for it, because hashing the password may take longer
 * than they allow.
 */
const LOGIN_MS = 10_000
/**
 * Backoff range before another login when etcd also rejects a new token. Every change to a user or role invalidates all
 * JWTs.
 */
const RELOGIN_MS = [20, 1000] as const

export class Authenticator {
  readonly #members: MemberSelector
  readonly #credentials: Credentials | undefined
  readonly #closing: AbortSignal
  /** The current login, shared by all calls. The token is empty while the cluster has authentication disabled. */
  #login: Promise<string> | undefined

  constructor(members: MemberSelector, credentials: Credentials | undefined, closing: AbortSignal) {
    this.#members = members
    this.#credentials = credentials
    this.#closing = closing
  }

  /** Makes the next call log in again. */
  discardToken(): void {
    this.#login = undefined
  }

  /**
   * Runs `send` with a token, and again with a new one while etcd rejects the token. etcd does not process such a
   * request.
   */
  async withToken<Result>(deadline: AbortSignal, send: (token: string) => Promise<Result>): Promise<Result> {
    const nextPauseMs = backoff(...RELOGIN_MS, nodeClock.random)
    let rejection: string | undefined
    while (!deadline.aborted) {
      this.#login ??= droppable(this.#logIn())
      const login = this.#login
      let token: string
      try {
        token = await unlessAborted(login, deadline)
      } catch (error) {
        if (deadline.aborted) break
        if (hasCode(error, 'UNAVAILABLE')) continue
        throw error
      }
      try {
        return await send(token)
      } catch (error) {
        if (!isFailure(error, 'token', 'auth-disabled')) throw error
        if (!this.#credentials)
          throw new EtcdError(
            'AUTH_FAILED',
            `etcd requires authentication (${error.message}). Pass \`username\` and \`password\`, or a client certificate.`,
          )
        if (this.#login === login) this.discardToken()
        if (rejection) await pause(nodeClock, nextPauseMs(), deadline, false)
        rejection = error.message
      }
    }
    throw unavailable(this.#members.problem ?? rejection ?? 'no response to the login')
  }

  async #logIn(): Promise<string> {
    if (!this.#credentials) return ''
    const call = { request: loginRequest(this.#credentials), decoder: loginResponse, isRepeatable: true }
    // Only the calls that wait for the login keep the process alive.
    const background = {
      now: nodeClock.now,
      arm: (delayMs: number, run: () => void) => nodeClock.arm(delayMs, run, false),
    }
    try {
      return await withTimeout(background, LOGIN_MS, this.#closing, (deadline) =>
        sendWithFailover(this.#members, call, '', deadline),
      )
    } catch (error) {
      // Credentials may be configured before authentication is enabled, so that enabling it causes no outage.
      if (isFailure(error, 'auth-disabled')) return ''
      this.discardToken()
      throw error instanceof EtcdError ? error : new EtcdError('AUTH_FAILED', `the login to etcd failed: ${error}`)
    }
  }
}
