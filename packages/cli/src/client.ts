/** The client of a daemon's HTTP API. */
import { savedTokens, TOKEN_ID_HEADER, tokenId } from '@hearsay/admin/internal'
import { CommandError, exitCodes } from './errors.ts'
import { printable } from './output.ts'
import { type ServerEvent, serverEvents } from './server-events.ts'

/** Timeout for a request to the daemon. For an event stream, it ends when the headers arrive. */
const RESPONSE_TIMEOUT_MS = 10_000

interface RequestOptions {
  readonly method?: 'GET' | 'PUT' | 'POST' | 'DELETE'
  /** JSON text. */
  readonly body?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly signal?: AbortSignal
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
  async request(path: string, options: RequestOptions = {}): Promise<Response> {
    const signal = options.signal ?? AbortSignal.timeout(RESPONSE_TIMEOUT_MS)
    this.#target ??= await this.#findTarget(signal)
    const { base, token } = this.#target
    const response = await fetch(base + path, {
      ...options,
      headers: {
        accept: 'application/json',
        ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
        ...(options.body === undefined ? {} : { 'content-type': 'application/json' }),
        ...options.headers,
      },
      redirect: 'error',
      signal,
    }).catch((error: unknown) => {
      throw this.#unreachable(error, options.method ?? 'GET')
    })
    if (!response.ok) throw await this.#refused(response)
    return response
  }

  /** Sends a request and resolves with the parsed JSON body. */
  async json<T>(path: string, options: RequestOptions = {}): Promise<T> {
    return this.body(await this.request(path, options))
  }

  /** Reads and parses the JSON body of a response. */
  async body<T>(response: Response): Promise<T> {
    const text = await response.text().catch((cause: Error) => {
      const reason = cause.name === 'TimeoutError' ? 'timed out' : 'the connection was closed'
      const message = `${this.#base} accepted the request, but its response is incomplete (${reason})`
      throw new CommandError(message, exitCodes.failed, { cause })
    })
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
      yield* serverEvents(response.body ?? [], this.#base)
    } catch (error) {
      if (error instanceof CommandError && !signal.aborted) throw error
    }
    if (!signal.aborted)
      throw new CommandError(`${this.#base} closed the stream; check that hearsayd is running, and repeat the command`)
  }

  /** A saved token is used only if the server identifies it as its own: another program may have taken the port. */
  async #findTarget(signal: AbortSignal): Promise<Target> {
    for (const { origin, token } of this.#token === undefined ? savedTokens(this.#base) : []) {
      const response = await fetch(origin, { method: 'HEAD', redirect: 'manual', signal }).catch((error: unknown) => {
        if (signal.aborted) throw this.#unreachable(error, 'GET')
      })
      if (response?.headers.get(TOKEN_ID_HEADER) === tokenId(token)) return { base: origin, token }
    }
    return { base: this.#base, token: this.#token }
  }

  async #openStream(path: string, signal: AbortSignal, lastId: string | undefined): Promise<Response> {
    const opening = new AbortController()
    const timeout = AbortSignal.timeout(RESPONSE_TIMEOUT_MS)
    const onTimeout = () => opening.abort(timeout.reason)
    timeout.addEventListener('abort', onTimeout)
    signal.addEventListener('abort', () => opening.abort(), { once: true })
    signal.throwIfAborted()
    return this.request(path, {
      headers: { accept: 'text/event-stream', ...(lastId === undefined ? {} : { 'last-event-id': lastId }) },
      signal: opening.signal,
    }).finally(() => timeout.removeEventListener('abort', onTimeout))
  }

  async #refused(response: Response): Promise<CommandError> {
    const { status } = response
    const problem = Object(await response.json().catch(() => ({}))) as Readonly<Record<string, unknown>>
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

  #unreachable(error: unknown, method: string): CommandError {
    const { name, cause = error } = error as Error
    // Node.js puts the system's code into `cause`, Bun into the error itself. Deno has only a message.
    const { code, message } = cause as { code?: unknown; message?: string }
    if (code === 'ERR_ACCESS_DENIED')
      return new CommandError(
        `cannot reach a daemon at ${this.#base}: the permission model of Node.js denies access; start Node.js with --allow-net`,
        exitCodes.failed,
        { cause: error },
      )
    const isRefused = code === 'ECONNREFUSED' || /connection refused/i.test(`${message}`)
    const reason = name === 'TimeoutError' ? 'timed out' : isRefused ? 'connection refused' : (code ?? message)
    const mayHaveArrived = name === 'TimeoutError' || code === 'UND_ERR_SOCKET' || code === 'ECONNRESET'
    const text =
      method !== 'GET' && mayHaveArrived
        ? `no response from ${this.#base} (${reason}); the change may have been made, so check before you retry`
        : `cannot reach a daemon at ${this.#base} (${reason}); start hearsayd, or pass its address with --http URL`
    return new CommandError(printable(text), exitCodes.failed, { cause: error })
  }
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
