/** Sends requests to the Kubernetes API server, with the connection settings of the user's `KubeConfig`. */
import { request as httpRequest, type IncomingMessage } from 'node:http'
import { Agent, request as httpsRequest, type RequestOptions } from 'node:https'
import { trustOptions, unlessAborted, whenAborted } from '@hearsay/runtime/internal'
import { LeaseError } from '../errors.ts'

/** The subset of `KubeConfig` from `@kubernetes/client-node` that the store uses. */
export interface KubeConfigLike {
  getCurrentCluster(): { readonly server: string; readonly proxyUrl?: string | undefined } | null
  getCurrentContext(): string
  getContextObject(name: string): { readonly namespace?: string | undefined } | null
  /** Adds certificates, the token and a proxy. */
  applyToHTTPSOptions(options: RequestOptions): Promise<void> | void
}

/** A request to the API server. */
export interface ApiRequest {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE'
  /** The URL path, including the query string. */
  readonly path: string
  readonly body?: object
  readonly signal: AbortSignal
  /** Idle timeout, after which the connection is closed. Default 30,000. */
  readonly silenceMs?: number
  /** Makes the request a watch. Called with each line of a successful response as it arrives. */
  readonly onLine?: (line: string) => void
}

/** A response from the API server. */
export interface ApiAnswer {
  readonly status: number
  readonly text: string
  /** The `Retry-After` header. */
  readonly retryAfter?: string | undefined
}

/**
 * Maximum length of a Kubernetes response or watch event, in characters. The API server stores no object larger than
 * 1.5 MB.
 */
const MAX_ANSWER_LENGTH = 4_000_000
const SILENCE_MS = 30_000
/** Keep-alive time of an idle connection. The API server closes idle connections after 90 s. */
const IDLE_MS = 80_000

/** The agent for all requests of this process. Node.js pools connections separately by server and certificate. */
const connections = new Agent({ keepAlive: true, timeout: IDLE_MS })
/**
 * A separate agent for watches. A watch would otherwise occupy the open connection, and the next request would have to
 * reconnect.
 */
const watchConnections = new Agent({ keepAlive: true, timeout: IDLE_MS })

/**
 * Closes all idle connections after one has hung. The others are probably dead too, and a holder has no time to try
 * each.
 */
function closeIdle(): void {
  for (const { freeSockets } of [connections, watchConnections])
    for (const sockets of Object.values(freeSockets)) for (const socket of sockets ?? []) socket.destroy()
}

/** Sends a request, and resolves to the complete response regardless of its status. */
export async function ask(config: KubeConfigLike, request: ApiRequest): Promise<ApiAnswer> {
  const { onLine } = request
  const response = await open(config, request, onLine ? watchConnections : connections)
  const status = response.statusCode ?? 0
  let text = ''
  for await (const part of response) {
    text += part
    if (onLine && status === 200) {
      const lines = text.split('\n')
      text = lines.pop()!
      for (const line of lines) onLine(line)
    }
    if (text.length > MAX_ANSWER_LENGTH) throw new Error(`Kubernetes sent more than ${MAX_ANSWER_LENGTH} characters`)
  }
  return { status, text, retryAfter: response.headers['retry-after'] }
}

/** The Node.js error codes for a certificate from an unknown authority. */
const UNTRUSTED = /^(SELF_SIGNED_CERT_IN_CHAIN|DEPTH_ZERO_SELF_SIGNED_CERT|UNABLE_TO_(GET_ISSUER|VERIFY_LEAF)_.*)$/

const untrusted = (cause: NodeJS.ErrnoException): LeaseError =>
  new LeaseError(
    'STORE_UNUSABLE',
    `the certificate of the Kubernetes API server is not trusted (${cause.message}): ` +
      'give the KubeConfig the `caFile` or `caData` of the cluster',
    { cause },
  )

/** Sends a request, and resolves when the response headers arrive. */
async function open(
  config: KubeConfigLike,
  { method, path, body, signal, silenceMs = SILENCE_MS }: ApiRequest,
  agent: Agent,
): Promise<IncomingMessage> {
  const cluster = config.getCurrentCluster()
  if (!cluster)
    throw new LeaseError('STORE_UNUSABLE', 'the KubeConfig has no current cluster: call its `loadFromDefault()` first')
  const url = new URL(cluster.server.replace(/\/$/, '') + path)
  const isSecure = url.protocol !== 'http:'
  const text = body && JSON.stringify(body)
  const headers = {
    accept: 'application/json',
    ...(text && { 'content-type': 'application/json', 'content-length': Buffer.byteLength(text) }),
  }
  const options: RequestOptions = { method, headers, timeout: silenceMs }
  // `applyToHTTPSOptions` may have to fetch a token, so it must be abortable.
  await unlessAborted(Promise.resolve(config.applyToHTTPSOptions(options)), signal)
  Object.assign(options, trustOptions(options.ca))
  // The agent of KubeConfig opens a connection per request, so it is used only with a proxy.
  if (isSecure && !cluster.proxyUrl) options.agent = agent
  const send = (): Promise<IncomingMessage> =>
    new Promise((resolve, reject) => {
      const request = (isSecure ? httpsRequest : httpRequest)(url, options)
      let isAnswered = false
      const stopListening = whenAborted(signal, () => {
        if (request.reusedSocket && !isAnswered) closeIdle()
        request.destroy(signal.reason)
      })
      request.on('close', stopListening)
      request.on('response', (response) => {
        isAnswered = true
        resolve(response.setEncoding('utf8'))
      })
      request.on('timeout', () => request.destroy(new Error(`Kubernetes sent nothing for ${silenceMs} ms`)))
      request.on('error', (error: NodeJS.ErrnoException) => {
        // Retry if the server closed a keep-alive connection just as it was reused. All requests are safe to repeat.
        if (request.reusedSocket && !isAnswered && error.code === 'ECONNRESET') send().then(resolve, reject)
        else reject(UNTRUSTED.test(`${error.code}`) ? untrusted(error) : error)
      })
      request.end(text)
    })
  return send()
}
