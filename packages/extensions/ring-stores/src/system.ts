/** The HTTP connections of this package. */
import { Agent, type IncomingHttpHeaders, request } from 'node:http'
import { Agent as SecureAgent } from 'node:https'
import { createSecureContext } from 'node:tls'
import type { EtcdTlsOptions } from '@hearsay/etcd'
import { trustOptions, untraced } from '@hearsay/runtime/internal'

export interface HttpRequest {
  readonly method: 'GET' | 'PUT'
  /** The request path. It is sent unchanged, so it must be percent-encoded. */
  readonly path: string
  readonly headers: Readonly<Record<string, string>>
  readonly body?: Uint8Array | undefined
  readonly maxResponseBytes: number
  readonly signal: AbortSignal
}

export interface HttpResponse {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  /** The response body, or `undefined` if it exceeds `maxResponseBytes`. */
  readonly body: Buffer | undefined
}

/** Persistent connections to one origin. Follows no redirect, which could carry a token to another host. */
export class HttpClient {
  readonly #origin: URL
  readonly #agent: Agent

  /** Throws if a certificate or the key is invalid. */
  constructor(origin: URL, tls: EtcdTlsOptions = {}) {
    const [ca, cert, key] = [tls.ca, tls.cert, tls.key].map((each) => (each ? Buffer.from(each) : undefined))
    this.#origin = origin
    this.#agent =
      origin.protocol === 'https:'
        ? new SecureAgent({
            keepAlive: true,
            secureContext: createSecureContext({ ca, cert, key, ...trustOptions(ca) }),
            ...(tls.serverName && { servername: tls.serverName }),
          })
        : new Agent({ keepAlive: true })
  }

  /** The request must be safe to repeat: it is sent again if the server had closed the idle connection. */
  send(call: HttpRequest): Promise<HttpResponse> {
    return untraced(() => this.#send(call))
  }

  #send(call: HttpRequest): Promise<HttpResponse> {
    const { body, maxResponseBytes, ...options } = call
    return new Promise((resolve, reject) => {
      let hasResponse = false
      const sent = request(this.#origin, { ...options, agent: this.#agent }, (response) => {
        hasResponse = true
        const head = { status: response.statusCode ?? 0, headers: response.headers }
        const chunks: Buffer[] = []
        let sizeBytes = 0
        response.on('data', (chunk: Buffer) => {
          sizeBytes += chunk.length
          if (sizeBytes <= maxResponseBytes) return void chunks.push(chunk)
          resolve({ ...head, body: undefined })
          response.destroy()
        })
        response.on('end', () => resolve({ ...head, body: Buffer.concat(chunks) }))
        response.on('error', reject)
      })
      sent.on('error', (error: NodeJS.ErrnoException) => {
        const wasIdle = sent.reusedSocket && !hasResponse && error.code === 'ECONNRESET'
        if (wasIdle && !call.signal.aborted) resolve(this.send(call))
        else reject(error)
      })
      sent.end(body)
    })
  }

  close(): void {
    this.#agent.destroy()
  }
}
