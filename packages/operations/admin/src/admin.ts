/** The HTTP API, metrics and pages of a node as one fetch handler, for any server. */

import type { ComposedMember } from '@hearsay/runtime'
import {
  assertOptions,
  brandError,
  type Checks,
  hasMethods,
  loggerOf,
  loggerOfNode,
  mustWithoutValue as must,
} from '@hearsay/runtime/internal'
import { Registry } from '@prometheus-io/client'
import type { AdminNode } from './admin-node.ts'
import { logEvents } from './api/members.ts'
import { adminNodeOf, isStarting } from './composed-member.ts'
import { accessControl } from './http/access.ts'
import { Credentials } from './http/credentials.ts'
import { EventLog, EventStreams } from './http/event-stream.ts'
import { answer } from './http/handler.ts'
import { ProblemError } from './http/requests.ts'
import { registerAll } from './metrics/metrics.ts'
import { metricsPrograms } from './metrics/programs.ts'
import type { AdminOptions } from './options.ts'
import { Overview } from './overview/overview.ts'
import { router } from './routes.ts'
import { hostSystem } from './system.ts'

/** The HTTP handler returned by {@link createAdmin}. */
export interface Admin {
  /** Handles a request. Never rejects. */
  readonly fetch: (request: Request) => Promise<Response>
  /**
   * Returns a link that signs one browser in within ten minutes, and does not contain the token. `url` is the address
   * of the live page. A new link replaces the previous one. Without `apiToken`, the link is just the address.
   */
  signInLink(url: string): string
  /**
   * Replaces `apiToken`. A different token ends all sessions, sign-in links and event streams. Throws
   * `AdminOptionsError` for an invalid token, and then keeps the current one.
   */
  setApiToken(apiToken: string): void
  /** Call before the node leaves. Ends all event streams and makes `/ready` return 503. */
  close(): void
}

/**
 * Creates the handler for a node's HTTP API, metrics and pages. For a composed member, pass its `Memberlist`.
 *
 * `node` may be a function that returns `undefined` while the node is starting. Until the node exists, `/live` succeeds
 * and other requests get 503. Throws `AdminOptionsError` for invalid options, and if there is neither `apiToken` nor
 * `authorize`.
 */
export function createAdmin(
  node: AdminNode | ComposedMember | (() => AdminNode | ComposedMember | undefined),
  options: AdminOptions,
): Admin {
  assertValidOptions(options)
  const system = options.system ?? hostSystem
  let credentials = options.apiToken === undefined ? undefined : new Credentials(options.apiToken.trim(), system)
  let knownNode = typeof node === 'function' ? undefined : adminNodeOf(node, 'createAdmin')
  const currentNode = (): AdminNode | undefined => {
    const member = typeof node === 'function' ? node() : node
    knownNode = member && adminNodeOf(member, 'createAdmin')
    return member && isStarting(member) ? undefined : knownNode
  }
  const streams = new EventStreams(system)
  const events = new EventLog()
  const stopLogging = logEvents(currentNode, system, events)
  const registry = new Registry()
  registerAll(registry, currentNode, options.metricsOf, options.distributors)
  let overview: Overview | undefined
  let closed = false
  const ownLogger = loggerOf<'error'>(options.logger)
  const app = router({
    access: accessControl(() => credentials, options),
    node: currentNode,
    options: { ...options },
    // The node may not exist yet, and the error to log may come from the function that returns it.
    logger: () => (options.logger === undefined && loggerOfNode(knownNode)) || ownLogger,
    system,
    streams,
    events,
    overview(started) {
      if (closed) throw new ProblemError('not-started', 'the node is leaving')
      overview ??= new Overview(started, options.distributors, system, events, () => {
        overview = undefined
      })
      return overview
    },
    registry,
    isClosed: () => closed,
  })
  return {
    fetch: (request) => answer(app, request),
    signInLink(url) {
      const link = new URL(url)
      if (!link.pathname.endsWith('/')) link.pathname += '/'
      if (credentials) link.searchParams.set('code', credentials.newCode())
      return link.href
    },
    setApiToken(apiToken) {
      assertValidOptions({ apiToken })
      if (credentials?.isToken(apiToken.trim())) return
      credentials = new Credentials(apiToken.trim(), system)
      streams.endAll()
    },
    close() {
      closed = true
      streams.close()
      stopLogging()
      overview?.stop()
    },
  }
}

function assertValidOptions(options: AdminOptions = {}): void {
  assertOptions(options, checks, (message) => new AdminOptionsError(message))
  if (options.apiToken === undefined && options.authorize === undefined)
    throw new AdminOptionsError(
      'apiToken: is required; call createAdmin(node, { apiToken: process.env.ADMIN_TOKEN }) with that variable set, or pass authorize: (request) => boolean',
    )
}

/** The options of `createAdmin` are invalid. Fix: correct each problem that the message lists. */
export class AdminOptionsError extends Error {
  static {
    brandError(AdminOptionsError, 'AdminOptionsError')
  }

  override readonly name = 'AdminOptionsError'
  readonly code = 'OPTION_INVALID'
}

/** Option validators. Their messages omit the value, which may be a secret. */
const checks: Checks<AdminOptions> = {
  apiToken: must(
    'a non-empty string of visible ASCII characters',
    (value) => typeof value === 'string' && /^[\x21-\x7e]+$/.test(value.trim()),
  ),
  authorize: must('a function', (value) => typeof value === 'function'),
  allowedHosts: must(
    'an array of host names',
    (value) => Array.isArray(value) && value.every((name) => typeof name === 'string'),
  ),
  readyRequiresJoin: must('true or false', (value) => typeof value === 'boolean'),
  whyNotReady: must('a function', (value) => typeof value === 'function'),
  config: must('a function', (value) => typeof value === 'function'),
  editKeys: must('a function', (value) => typeof value === 'function'),
  distributors: must('an object', (value) => typeof value === 'object' && value !== null),
  metricsOf: must(metricsPrograms.join(' or '), (value) => metricsPrograms.some((program) => program === value)),
  maxBodyBytes: must('a number of at least 0', (value) => typeof value === 'number' && value >= 0),
  logger: must('an object with an error method, or false', (value) => value === false || hasMethods(value, 'error')),
  system: must('a clock with timers', (value) => hasMethods(value, 'wallNowMs', 'every')),
}
