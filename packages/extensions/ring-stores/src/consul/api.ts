/** The key-value endpoints of Consul's HTTP API. */
import { messageOf, nodeClock, withTimeout } from '@hearsay/runtime/internal'
import { covers, type KeyState, type Scope, type Snapshot } from '../backend.ts'
import { RingStoreError } from '../errors.ts'
import type { HttpClient, HttpResponse } from '../system.ts'

/** Maximum size of a response from Consul. By default, Consul limits a value to 512 KiB. */
const MAX_RESPONSE_BYTES = 64 * 1024 * 1024
/** Maximum number of characters of Consul's response quoted in an error. */
const MAX_REASON_LENGTH = 200
/** How long a blocking query waits for a change, as in dskit. Consul adds up to a sixteenth. */
const WAIT_MS = 10_000

export interface ReadOptions {
  readonly consistency?: 'stale' | 'consistent'
  /** Makes the read a blocking query, which returns once Consul's index differs from this one. */
  readonly index?: number
}

interface ApiSettings {
  readonly name: string
  /** The path prefix before `/v1`: empty, or a path without a trailing slash. */
  readonly basePath: string
  readonly token: string | undefined
  readonly namespace: string | undefined
  readonly partition: string | undefined
  readonly timeoutMs: number
}

export class ConsulApi {
  readonly name: string
  readonly #http: Pick<HttpClient, 'send' | 'close'>
  readonly #basePath: string
  /** Query parameters of every request. */
  readonly #tenancy: readonly string[]
  readonly #token: string | undefined
  readonly #timeoutMs: number

  constructor(
    http: Pick<HttpClient, 'send' | 'close'>,
    { name, basePath, token, namespace, partition, timeoutMs }: ApiSettings,
  ) {
    this.name = name
    this.#http = http
    this.#basePath = basePath
    this.#tenancy = Object.entries({ ns: namespace, partition }).flatMap(([parameter, value]) =>
      value ? [String(new URLSearchParams({ [parameter]: value }))] : [],
    )
    this.#token = token
    this.#timeoutMs = timeoutMs
  }

  async read(scope: Scope, { consistency, index }: ReadOptions, signal: AbortSignal): Promise<Snapshot> {
    const name = 'key' in scope ? scope.key : scope.prefix
    const query = ['prefix' in scope && 'recurse', consistency, index && `index=${index}&wait=${WAIT_MS}ms`]
    const waitMs = index ? WAIT_MS + WAIT_MS / 16 : 0
    const response = await this.#send(name, query.filter(Boolean).join('&'), undefined, waitMs, signal)
    if (response.status !== 200 && response.status !== 404) throw this.#failure(name, response)
    // A 404 without this header comes from a proxy or another server, and does not mean that the ring was deleted.
    const header = String(response.headers['x-consul-index'])
    const revision = /^\d+$/.test(header) ? Number(header) : Number.NaN
    const states = response.status === 404 ? [] : statesOf(response.text)
    if (!Number.isSafeInteger(revision) || !states?.every(({ key }) => covers(scope, key))) throw this.#notConsul()
    return { revision, states }
  }

  /**
   * Resolves with `false` if the key's `ModifyIndex` is not `index`. An index of 0 requires that the key does not
   * exist.
   */
  async compareAndSet(key: string, index: number, bytes: Uint8Array, signal: AbortSignal): Promise<boolean> {
    const response = await this.#send(key, `cas=${index}`, bytes, 0, signal)
    if (response.status !== 200) throw this.#failure(key, response)
    const answer = response.text.trim()
    if (answer !== 'true' && answer !== 'false') throw this.#notConsul()
    return answer === 'true'
  }

  close(): void {
    this.#http.close()
  }

  async #send(
    key: string,
    query: string,
    body: Uint8Array | undefined,
    waitMs: number,
    signal: AbortSignal,
  ): Promise<TextResponse> {
    const parameters = [query, ...this.#tenancy].filter(Boolean).join('&')
    const call = {
      method: body ? 'PUT' : 'GET',
      path: `${this.#basePath}/v1/kv/${pathOf(key)}${parameters && `?${parameters}`}`,
      headers: this.#token ? { 'x-consul-token': this.#token } : {},
      body,
      maxResponseBytes: MAX_RESPONSE_BYTES,
    } as const
    const limitMs = this.#timeoutMs + waitMs
    const response = await withTimeout(nodeClock, limitMs, signal, (deadline) =>
      this.#http.send({ ...call, signal: deadline }).catch((error: NodeJS.ErrnoException) => {
        const reason = deadline.aborted ? `no response within ${limitMs} ms` : messageOf(error).trim() || error.code
        throw /CERT|TLS|SSL|EPROTO|SIGNATURE/.test(error.code ?? '')
          ? new RingStoreError(
              'TLS_FAILED',
              `the TLS handshake with ${this.name} failed: ${reason}. Check the certificates and the server name.`,
            )
          : new RingStoreError(
              'UNAVAILABLE',
              `cannot reach ${this.name}: ${reason}. Check the address, and that Consul is running.`,
            )
      }),
    )
    if (!response.body)
      throw new RingStoreError(
        'TOO_LARGE',
        `the response from ${this.name} for ${JSON.stringify(key)} exceeds ${MAX_RESPONSE_BYTES} bytes. Use a dedicated prefix for the rings.`,
      )
    return { ...response, text: response.body.toString() }
  }

  #failure(key: string, { status, text }: TextResponse): RingStoreError {
    // A proxy may repeat the request in its error page.
    const redacted = this.#token ? text.replaceAll(this.#token, '********') : text
    const what = `${this.name} answered ${status} for ${JSON.stringify(key)}: ${JSON.stringify(redacted.trim().slice(0, MAX_REASON_LENGTH))}`
    if (status === 401 || status === 403)
      return new RingStoreError(
        'ACCESS_DENIED',
        `${what}. Use an ACL token whose policy covers this key with key_prefix.`,
      )
    if (status === 413)
      return new RingStoreError('TOO_LARGE', `${what}. Use fewer tokens, or raise kv_max_value_size in Consul.`)
    if (status === 429 || status >= 500)
      return new RingStoreError('UNAVAILABLE', `${what}. Check that Consul has a leader and is not overloaded.`)
    return new RingStoreError('REJECTED', `${what}. Check that the address is that of Consul's HTTP API.`)
  }

  #notConsul(): RingStoreError {
    return new RingStoreError(
      'REJECTED',
      `the response from ${this.name} is not a Consul HTTP API response. Check the address.`,
    )
  }
}

type TextResponse = HttpResponse & { readonly text: string }

/**
 * Encodes a key as a URL path. Rejects keys with an empty, `.` or `..` segment, which Consul would redirect to another
 * key.
 */
function pathOf(key: string): string {
  if (/^\/|\/\/|(^|\/)\.\.?(\/|$)|\p{Surrogate}/u.test(key))
    throw new RingStoreError(
      'KEY_INVALID',
      `Consul cannot hold the key ${JSON.stringify(key)}. Use valid Unicode without a leading slash, "//", "." or ".." as a segment.`,
    )
  return key.split('/').map(encodeURIComponent).join('/')
}

interface Entry {
  readonly Key: string
  readonly Value: string | null
  readonly ModifyIndex: number
}

/**
 * Validates a Consul entry. The base64 check is needed because Node.js skips invalid characters, and would decode a
 * different value.
 */
const isEntry = ({ Key, Value, ModifyIndex }: Entry): boolean =>
  typeof Key === 'string' &&
  (Value === null || (typeof Value === 'string' && !/[^A-Za-z0-9+/=]/.test(Value))) &&
  Number.isSafeInteger(ModifyIndex) &&
  ModifyIndex >= 0

/** Parses a list of Consul entries. Returns `undefined` if the text is not such a list. */
function statesOf(text: string): readonly KeyState[] | undefined {
  try {
    const entries: readonly Entry[] = JSON.parse(text)
    if (!entries.every(isEntry)) return undefined
    return (
      entries
        // Consul's UI creates a folder as an empty key.
        .filter(({ Key, Value }) => Value !== null || !Key.endsWith('/'))
        .map(({ Key, Value, ModifyIndex }) => ({
          key: Key,
          bytes: Buffer.from(Value ?? '', 'base64'),
          revision: ModifyIndex,
        }))
    )
  } catch {
    return undefined
  }
}
