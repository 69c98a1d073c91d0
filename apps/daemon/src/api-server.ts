/** The daemon's HTTP server, with its token. */
import { isIP } from 'node:net'
import { basename, dirname, resolve } from 'node:path'
import { type AdminNode, type AdminOptions, createAdmin } from '@hearsay/admin'
import {
  generateToken,
  readPrivate,
  removeToken,
  saveToken,
  serveHttp,
  TOKEN_ID_HEADER,
  tokenHost,
  tokenId,
} from '@hearsay/admin/internal'
import type { Config } from '@hearsay/config'
import { readToken } from '@hearsay/config/internal'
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
  /** Reads the token file again. If it has no valid token, keeps the current one and logs the reason. */
  reloadToken(): void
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
  let isGenerated = configured === undefined
  let apiToken = configured ?? generateToken()
  const savedOn = tokenHost()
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
    if (isGenerated && response.status === 401) response.headers.set(TOKEN_ID_HEADER, tokenId(apiToken, savedOn))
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
  const tokenFile = isGenerated ? savedFile : resolve(values['server.api-token-file'])
  return {
    url: http.url,
    tokenFile,
    page(reader = 'parent') {
      // A container's output is a pipe too, and there the API listens beyond loopback.
      const isPrivate = reader === 'terminal' || (reader === 'parent' && /^http:\/\/(127\.|\[::1\])/.test(http.url))
      // Whoever configures a token has it, and needs no secret in the log.
      return isGenerated && isPrivate ? admin.signInLink(page) : page
    },
    reloadToken() {
      if (tokenFile === undefined) return
      const { value, problem } = rereadToken(tokenFile, tokenFile === savedFile)
      if (value === undefined)
        return log.error('could not reload the API token; keeping the current one', {
          file: tokenFile,
          problem,
          code: 'HEARSAY_API_TOKEN_INVALID',
        })
      if (value === apiToken) return
      admin.setApiToken(value)
      apiToken = value
      isGenerated = false
      log.info('the API token changed', { file: tokenFile })
    },
    drain: () => admin.close(),
    close() {
      if (savedFile !== undefined) removeToken(savedFile)
      return http.close()
    },
  }
}

/** Returns the token in a file, or the reason why there is none. */
function rereadToken(file: string, mustBePrivate: boolean): { readonly value?: string; readonly problem?: string } {
  const { value, problems } = readToken(file)
  if (value === undefined) return { problem: problems.map(({ message }) => message).join('; ') }
  // The directory of a generated token may be in /tmp, where another user can recreate it after a cleanup.
  if (mustBePrivate && readPrivate(dirname(file), basename(file)) === undefined)
    return { problem: `${file} and its directory must be accessible only to the daemon's user` }
  return { value }
}
