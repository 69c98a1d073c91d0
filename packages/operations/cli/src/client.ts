/** The client of a daemon's HTTP API. */
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { savedTokens, TOKEN_ID_HEADER } from '@hearsay/admin/internal/client'
import { CommandError, exitCodes } from './errors.ts'
import { printable } from './output.ts'
import { type ServerEvent, serverEvents } from './server-events.ts'
import { sendRequest } from './system.ts'

/** Timeout for a request to the daemon. For an event stream, it ends when the headers arrive. */
const RESPONSE_TIMEOUT_MS = 10_000

interface RequestOptions {
  readonly method?: 'GET' | 'PUT' | 'POST' | 'DELETE'
  /** JSON text. */
  readonly body?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly signal?: AbortSignal
}

/** A complete response with a status of 2xx. */
export interface Reply {
  readonly headers: IncomingHttpHeaders
  readonly text: string
}

/** Where requests are sent, and with which token. */
interface Target {
  readonly base: string
  readonly token: string | undefined
}

/** The daemon refused a request. */
export class RefusedError extends CommandError {
  readonly status: number
  /** The problem's type without its prefix, such as `codec-required`. */
  readonly kind: string
  /** The body of the response. */
  readonly problem: Readonly<Record<string, unknown>>

  constructor(message: string, status: number, kind: string, problem: Readonly<Record<string, unknown>>) {
    super(message, exitCodeOf(status, kind))
    this.status = status
    this.kind = kind
    this.problem = problem
  }
}

export function keyPath(key: string): string {
  if (!isUsableKey(key))
    throw new CommandError(`the key "${key}" cannot be used in a URL; hearsay kv lists the keys`, exitCodes.notFound)
  return `/api/v1/kv/${encodeURIComponent(key)}`
}

/** Whether a key can be a path segment. An empty key is usually an unset shell variable. */
export const isUsableKey = (key: string): boolean => !/^\.{0,2}$/.test(key)

/** HTTP client for a daemon. Every failure is thrown as a {@link CommandError} with a one-sentence message. */
export class Client {
  readonly #base: string
  readonly #token: string | undefined
  #target: Target | undefined

  /**
   * `url` is the daemon's address, such as `http://127.0.0.1:8080`. Without `token`, the client looks for the one that
   * the daemon has generated.
   */
  constructor(url: string, token: string | undefined) {
    this.#base = baseUrl(url)
    this.#token = token
  }

  /** Sends a request and resolves with the response. Rejects unless the status is 2xx. */
  async request(path: string, options: RequestOptions = {}): Promise<Reply> {
    const signal = options.signal ?? AbortSignal.timeout(RESPONSE_TIMEOUT_MS)
    const response = await this.#open(path, options, signal)
    const text = await textOf(response).catch((cause: unknown) => {
      const reason = hasTimedOut(signal) ? 'timed out' : 'the connection was closed'
      const message = `${this.#base} accepted the request, but its response is incomplete (${reason})`
      throw new CommandError(message, exitCodes.failed, { cause })
    })
    return { headers: response.headers, text }
  }

  /** Sends a request and resolves with the parsed JSON body. */
  async json<T>(path: string, options: RequestOptions = {}): Promise<T> {
    return this.parse(await this.request(path, options))
  }

  /** Parses the JSON body of a response. */
  parse<T>({ text }: Reply): T {
    try {
      return JSON.parse(text) as T
    } catch (error) {
      const message = `the response from ${this.#base} is not JSON; check that this is the address of hearsayd`
      throw new CommandError(message, exitCodes.failed, { cause: error })
    }
  }

  /** Yields server-sent events, from now on or after `lastId`, until `signal` aborts. Throws if the stream ends. */
  async *events(path: string, signal: AbortSignal, lastId?: string): AsyncGenerator<ServerEvent> {
    try {
      const response = await this.#openStream(path, signal, lastId)
      yield* serverEvents(response, this.#base)
    } catch (error) {
      if (error instanceof CommandError && !signal.aborted) throw error
    }
    if (!signal.aborted)
      throw new CommandError(`${this.#base} closed the stream; check that hearsayd is running, and repeat the command`)
  }

  /** Resolves when the headers of a response with a status of 2xx have arrived. */
  async #open(
    path: string,
    { method = 'GET', body, ...options }: RequestOptions,
    signal: AbortSignal,
  ): Promise<IncomingMessage> {
    this.#target ??= await this.#findTarget(signal)
    const { base, token } = this.#target
    const headers = {
      accept: 'application/json',
      ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
      ...(body === undefined ? {} : { 'content-type': 'application/json' }),
      ...options.headers,
    }
    const response = await sendRequest(new URL(base + path), { method, headers, signal }, body).catch(
      (error: unknown) => {
        throw this.#unreachable(error, method, signal)
      },
    )
    const { statusCode = 0 } = response
    if (statusCode < 200 || statusCode > 299) throw await this.#refused(statusCode, response)
    return response
  }

  /** A saved token is used only if the server identifies it as its own: another program may have taken the port. */
  async #findTarget(signal: AbortSignal): Promise<Target> {
    for (const { origin, token, id } of this.#token === undefined ? savedTokens(this.#base) : []) {
      const response = await sendRequest(new URL(origin), { method: 'HEAD', signal }).catch((error: unknown) => {
        if (signal.aborted) throw this.#unreachable(error, 'GET', signal)
      })
      if (response?.resume().headers[TOKEN_ID_HEADER] === id) return { base: origin, token }
    }
    return { base: this.#base, token: this.#token }
  }

  async #openStream(path: string, signal: AbortSignal, lastId: string | undefined): Promise<IncomingMessage> {
    const opening = new AbortController()
    const timeout = AbortSignal.timeout(RESPONSE_TIMEOUT_MS)
    const onTimeout = () => opening.abort(timeout.reason)
    timeout.addEventListener('abort', onTimeout)
    signal.addEventListener('abort', () => opening.abort(), { once: true })
    signal.throwIfAborted()
    const headers = { accept: 'text/event-stream', ...(lastId === undefined ? {} : { 'last-event-id': lastId }) }
    return this.#open(path, { headers }, opening.signal).finally(() => timeout.removeEventListener('abort', onTimeout))
  }

  async #refused(status: number, response: IncomingMessage): Promise<CommandError> {
    const problem = Object(
      await textOf(response)
        .then(JSON.parse)
        .catch(() => ({})),
    ) as Readonly<Record<string, unknown>>
    const message = problem.detail ?? problem.title
    if (message === undefined)
      return new CommandError(
        `${this.#base} responded with status ${status}; check that this is the address of hearsayd`,
      )
    const kind = String(problem.type).replace(/^urn:hearsay:problem:/, '')
    const tokenProblem =
      this.#token === undefined
        ? 'the daemon requires its token: run this command as its user on its machine, or pass the tokenFile of its ready line with --token-file'
        : 'the daemon rejected the token; check --token-file'
    const text = kind === 'token-required' ? tokenProblem : message
    return new RefusedError(printable(text), status, kind, problem)
  }

  #unreachable(error: unknown, method: string, signal: AbortSignal): CommandError {
    // Deno's errors may have only a message.
    const { code, message } = error as { code?: unknown; message?: string }
    if (code === 'ERR_ACCESS_DENIED')
      return new CommandError(
        `cannot reach a daemon at ${this.#base}: the permission model of Node.js denies access; start Node.js with --allow-net`,
        exitCodes.failed,
        { cause: error },
      )
    const isRefused = code === 'ECONNREFUSED' || /connection refused/i.test(`${message}`)
    const reason = hasTimedOut(signal) ? 'timed out' : isRefused ? 'connection refused' : (code ?? message)
    const mayHaveArrived = hasTimedOut(signal) || code === 'ECONNRESET' || code === 'EPIPE'
    const text =
      method !== 'GET' && mayHaveArrived
        ? `no response from ${this.#base} (${reason}); the change may have been made, so check before you retry`
        : `cannot reach a daemon at ${this.#base} (${reason}); start hearsayd, or pass its address with --http URL`
    return new CommandError(printable(text), exitCodes.failed, { cause: error })
  }
}

const hasTimedOut = (signal: AbortSignal): boolean => Object(signal.reason).name === 'TimeoutError'

async function textOf(response: IncomingMessage): Promise<string> {
  let text = ''
  for await (const chunk of response.setEncoding('utf8')) text += chunk
  return text
}

function baseUrl(text: string): string {
  if (/^(\w+:\/\/)?[^/]*@/.test(text))
    throw new CommandError('--http: must not contain a user or a password; use --token-file', exitCodes.usage)
  // `localhost:8080` would otherwise be a URL with the scheme `localhost`.
  const full = /^[^/]+:\d+(\/|$)/.test(text) ? `http://${text}` : text
  const url = URL.canParse(full) ? new URL(full) : undefined
  if (url?.protocol !== 'http:' && url?.protocol !== 'https:')
    throw new CommandError(
      `--http: ${JSON.stringify(text)} is not a URL such as http://127.0.0.1:8080, or HOST:PORT`,
      exitCodes.usage,
    )
  return url.href.replace(/\/+$/, '')
}

function exitCodeOf(status: number, kind: string): number {
  if (status === 404) return exitCodes.notFound
  return (status === 412 || status === 409) && kind !== 'lookup-failed' ? exitCodes.conflict : exitCodes.failed
}
