/** The daemon's HTTP server, with its token. */
import { isIP } from 'node:net'
import { resolve } from 'node:path'
import { type AdminNode, type AdminOptions, createAdmin } from '@hearsay/admin'
import { generateToken, removeToken, saveToken, serveHttp, TOKEN_ID_HEADER, tokenId } from '@hearsay/admin/internal'
import type { Config } from '@hearsay/config'
import type { Logger } from '@hearsay/node'
import { listenError } from './errors.ts'
import type { DaemonIo } from './io.ts'

export interface ApiServer {
  /** The bound address, as `http://ip:port`. */
  readonly url: string
  /** The file that holds the token, or `undefined` if a generated token could not be saved. */
  readonly tokenFile: string | undefined
  /**
   * Returns the address of the live page. With a generated token, it signs one browser in, unless others may read it.
   */
  page(reader: DaemonIo['stdoutReader']): string
  /** Ends the event streams and makes `/ready` return 503. */
  drain(): void
  close(): Promise<void>
}

/** Serves the API with the configured token, or with a generated one. Rejects with a `StartError`. */
export async function serveApi(
  node: () => AdminNode | undefined,
  { values, apiToken: configured, servers }: Config,
  log: Logger,
  hooks: Pick<AdminOptions, 'whyNotReady' | 'config' | 'editKeys'>,
): Promise<ApiServer> {
  const { 'server.http-listen-address': host, 'server.http-listen-port': port } = values
  const { 'server.metrics-of': metricsOf, 'server.allowed-hosts': names } = values
  const isGenerated = configured === undefined
  const apiToken = configured ?? generateToken()
  const admin = createAdmin(node, {
    ...hooks,
    metricsOf: metricsOf === 'none' ? undefined : metricsOf,
    apiToken,
    // Clients address the daemon by the name that it listens on.
    allowedHosts: names.length === 0 || host === '' || isIP(host) ? names : [...names, host],
    readyRequiresJoin: values['server.ready-requires-join'],
    distributors: servers,
    logger: log,
  })
  const fetch = async (request: Request): Promise<Response> => {
    const response = await admin.fetch(request)
    // A configured token may be weak, and its digest would let a stranger test guesses offline.
    if (isGenerated && response.status === 401) response.headers.set(TOKEN_ID_HEADER, tokenId(apiToken))
    return response
  }
  const http = await serveHttp(host, port, { fetch }).catch((error: NodeJS.ErrnoException) => {
    admin.close()
    throw listenError(error, host, port)
  })
  const savedFile = isGenerated ? saveToken(http.url, apiToken) : undefined
  if (isGenerated && savedFile === undefined)
    log.warn('cannot save the generated API token, so hearsay cannot use this daemon; set -server.api-token-file', {
      code: 'HEARSAY_API_TOKEN_UNSAVED',
    })
  // Browsers refuse to open a wildcard address.
  const page = `${http.url.replace(/\/\/(0\.0\.0\.0|\[::\]):/, '//127.0.0.1:')}/`
  return {
    url: http.url,
    tokenFile: isGenerated ? savedFile : resolve(values['server.api-token-file']),
    page(reader = 'parent') {
      // A container's output is a pipe too, and there the API listens beyond loopback.
      const isPrivate = reader === 'terminal' || (reader === 'parent' && /^http:\/\/(127\.|\[::1\])/.test(http.url))
      // Whoever configures a token has it, and needs no secret in the log.
      return isGenerated && isPrivate ? admin.signInLink(page) : page
    },
    drain: () => admin.close(),
    close() {
      if (savedFile !== undefined) removeToken(savedFile)
      return http.close()
    },
  }
}
