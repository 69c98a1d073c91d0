/** The route table: every path that the handler serves, and the function that handles it. */
import type { ProblemLogger } from '@hearsay/runtime'
import type { Registry } from '@prometheus-io/client'
import { Hono, type HonoRequest, type MiddlewareHandler } from 'hono'
import type { AdminNode } from './admin-node.ts'
import { backup, MAX_BACKUP_BYTES, restore } from './api/backup.ts'
import { changeKeys, encryptionKeysJson } from './api/encryption-keys.ts'
import { listKeys } from './api/key-list.ts'
import { DELETE_SCOPE, deleteValue, getValue, putValue } from './api/kv.ts'
import { watchValue } from './api/kv-watch.ts'
import { lookup } from './api/lookup.ts'
import { membersJson, readiness } from './api/members.ts'
import { type ForgetLog, forget, getRing, listRings } from './api/rings.ts'
import { memberlistAction, memberlistJson, memberlistPage, memberlistView } from './dskit/memberlist.ts'
import { ringAction, ringStatus } from './dskit/rings.ts'
import type { EventLog, EventStreams } from './http/event-stream.ts'
import { assertKnownInForm, ignoredParameter, readForm } from './http/parameters.ts'
import {
  DEFAULT_MAX_BODY_BYTES,
  type Handlers,
  keyOf,
  ProblemError,
  problemResponse,
  readJson,
  readText,
  route,
} from './http/requests.ts'
import { openapi, queryParametersOf } from './openapi/document.ts'
import type { AdminOptions } from './options.ts'
import type { Overview } from './overview/overview.ts'
import { pageScript, pageStyle } from './page/generated/assets.ts'
import { livePage, pageIcon } from './page/live-page.ts'
import { problemPage } from './page/problem-page.ts'
import type { AdminSystem } from './system.ts'

/** The logger that the routes use. `info` and `warn` are optional, because an application's logger may lack them. */
type AdminLogger = Pick<ProblemLogger, 'error'> & Partial<Pick<ProblemLogger, 'info' | 'warn'>>

/** The dependencies of the route handlers. */
interface Parts {
  readonly access: MiddlewareHandler
  readonly node: () => AdminNode | undefined
  readonly options: Omit<AdminOptions, 'logger'>
  logger(): AdminLogger
  readonly system: AdminSystem
  readonly streams: EventStreams
  readonly events: EventLog
  readonly overview: (node: AdminNode) => Overview
  readonly registry: Registry
  readonly isClosed: () => boolean
}

/** Creates the router for the API, the probes and the pages, including its 404 and error handlers. */
export function router(parts: Parts): Hono {
  const app = new Hono({ strict: true })
  app.use(parts.access)
  for (const [path, handlers] of Object.entries(resources(parts))) route(app, path, checked(path, handlers))
  app.notFound(({ req }) => {
    const hint = /^(\/api\/v1)?\/(kv|rings)\/.+\/./.test(req.path) ? '; write a slash in a key as %2F' : ''
    return refusal(new ProblemError('not-found', `no resource at ${req.path}${hint}`), req)
  })
  app.onError((error, { req }) => {
    if (error instanceof ProblemError) return refusal(error, req)
    parts.logger().error('a request failed', {
      method: req.method,
      path: req.path,
      error,
      code: 'HEARSAY_HTTP_REQUEST_FAILED',
    })
    return refusal(new ProblemError('internal', "see the node's log for details"), req)
  })
  return app
}

/** Responds with a page if a browser has navigated outside the API, and otherwise with JSON. */
const refusal = (problem: ProblemError, { path, raw }: HonoRequest): Response =>
  !path.startsWith('/api/') && accepts(raw, 'text/html') && !wantsJson(raw)
    ? problemPage(problem, raw)
    : problemResponse(problem)

/** The query parameters that the pages' forms are submitted with. dskit's ring pages keep `tokens` in their URL. */
const formParameters: Readonly<Record<string, readonly string[]>> = {
  'POST /rings/{key}': ['tokens'],
  'POST /memberlist': ['deleteMessages'],
}

/**
 * Refuses a query parameter that a handler would ignore. Reads of the probes, the metrics and the pages are exempt,
 * because Prometheus, load balancers and links to dskit's pages add parameters of their own.
 */
function checked(path: string, handlers: Handlers): Handlers {
  const all: Record<string, Handlers['GET']> = { ...handlers }
  for (const [method, handler] of Object.entries(handlers)) {
    if (method === 'GET' && !path.startsWith('/api/')) continue
    const name = `${method} ${path.replace(':key', '{key}')}`
    const known = formParameters[name] ?? queryParametersOf(name)
    all[method] = (context) => {
      const problem = ignoredParameter(new URL(context.req.url).searchParams, known)
      if (problem === undefined) return handler(context)
      throw new ProblemError('query-invalid', `${problem}${writeHints[method] ?? ''}`)
    }
  }
  return all
}

/** Advice for a client that sent an unknown parameter to a key, by method. */
const writeHints: Readonly<Record<string, string>> = {
  PUT: '. Everything else belongs in the body, such as {"value": VALUE, "ttlMs": 5000}',
  DELETE: `. ${DELETE_SCOPE}`,
}

/** Returns the handlers by path and method. */
export function resources(parts: Parts): Readonly<Record<string, Handlers>> {
  const { options, system, streams, registry } = parts
  const { maxBodyBytes = DEFAULT_MAX_BODY_BYTES } = options
  const started = (): AdminNode => {
    const node = parts.node()
    if (!node) throw new ProblemError('not-started', 'the node is starting; retry in a moment')
    return node
  }
  const logForget: ForgetLog = (fields) =>
    parts.logger().info?.('removed an instance from the ring on request', { ...fields })
  return {
    '/live': { GET: () => new Response('ok\n') },
    '/ready': {
      GET: () => {
        const state = readiness(parts.node(), options.readyRequiresJoin ?? false)
        // Always call the hook, even if the node is not ready, because it may measure how long everything has been
        // healthy.
        const reason = options.whyNotReady?.()
        const ready = state.ready && !parts.isClosed() && reason === undefined
        return Response.json(
          { ...state, ready, ...(reason === undefined ? {} : { reason }) },
          { status: ready ? 200 : 503 },
        )
      },
    },
    '/metrics': {
      GET: async () => new Response(await registry.metrics(), { headers: { 'content-type': registry.contentType } }),
    },

    '/api/v1/members': { GET: () => Response.json(membersJson(started().members())) },
    '/api/v1/events': {
      GET: ({ req }) => {
        const node = started()
        return streams.respond(req.raw, (signal) => parts.events.read(signal, node.bootId, lastEventId(req.raw)))
      },
    },
    '/api/v1/overview': {
      GET: ({ req }) => {
        const overview = parts.overview(started())
        return accepts(req.raw, 'text/event-stream')
          ? streams.respond(req.raw, (signal) => overview.read(signal))
          : Response.json(overview.latest())
      },
    },

    '/api/v1/kv': { GET: ({ req }) => listKeys(started(), new URL(req.url).searchParams) },
    '/api/v1/kv/:key': {
      GET: ({ req }) => getValue(started(), keyOf(req.url), req.raw),
      PUT: async ({ req }) =>
        putValue(started(), keyOf(req.url), req.raw, await readJson(req.raw, maxBodyBytes), system.wallNowMs()),
      DELETE: ({ req }) => deleteValue(started(), keyOf(req.url), req.raw, maxBodyBytes),
    },
    '/api/v1/kv/:key/watch': {
      GET: ({ req }) => {
        const node = started()
        const key = keyOf(req.url)
        return streams.respond(req.raw, (signal) => watchValue(node, key, lastEventId(req.raw), signal))
      },
    },
    '/api/v1/backup': { GET: ({ req }) => backup(started(), new URL(req.url).searchParams, () => system.wallNowMs()) },
    '/api/v1/restore': {
      POST: async ({ req }) => {
        const result = await restore(started(), await readText(req.raw, MAX_BACKUP_BYTES), () => system.wallNowMs())
        parts.logger().info?.('restored a backup on request', { ...result })
        return Response.json(result)
      },
    },

    '/api/v1/rings': { GET: () => listRings(started(), options.distributors) },
    '/api/v1/rings/:key': {
      GET: ({ req }) => getRing(started(), keyOf(req.url), options.distributors),
    },
    '/api/v1/rings/:key/lookup': {
      GET: ({ req }) =>
        Response.json(lookup(started(), keyOf(req.url), new URL(req.url).searchParams, options.distributors)),
    },
    '/api/v1/rings/:key/forget': {
      POST: async ({ req }) => forget(started(), keyOf(req.url), await readJson(req.raw, maxBodyBytes), logForget),
    },

    '/api/v1/openapi.json': { GET: () => Response.json(openapi) },
    '/api/v1/keys': {
      GET: () => Response.json(encryptionKeysJson(started())),
      POST: async ({ req }) => {
        const node = started()
        const action = await changeKeys(options.editKeys, req.raw, maxBodyBytes)
        parts.logger().info?.('encryption key request', { action, keys: node.keyring.fingerprints() })
        return Response.json(encryptionKeysJson(node))
      },
    },
    '/api/v1/config': {
      GET: () => {
        const { config } = options
        if (!config) throw new ProblemError('config-unknown', 'createAdmin was called without the config option')
        return Response.json(config())
      },
    },

    '/': { GET: () => livePage(started(), options.config !== undefined) },
    '/rings/:key': {
      GET: ({ req }) => ringStatus(started(), keyOf(req.url, 2), wantsJson(req.raw), options.distributors),
      POST: async ({ req }) =>
        ringAction(started(), keyOf(req.url, 2), await readForm(req.raw, maxBodyBytes), logForget),
    },
    '/memberlist': {
      GET: ({ req }) => {
        const node = started()
        const query = new URL(req.url).searchParams
        const view = memberlistView(node, query)
        if (view) return view
        return wantsJson(req.raw)
          ? memberlistJson(node, system.wallNowMs())
          : memberlistPage(node, system.wallNowMs(), query.get('after') ?? '')
      },
      POST: async ({ req }) => {
        assertKnownInForm(await readForm(req.raw, maxBodyBytes), ['deleteMessages'])
        return memberlistAction(started(), new URL(req.url).searchParams)
      },
    },
    '/assets/page.js': { GET: () => asset(pageScript, 'text/javascript; charset=utf-8') },
    '/assets/page.css': { GET: () => asset(pageStyle, 'text/css; charset=utf-8') },
    '/assets/icon.svg': { GET: () => asset(pageIcon, 'image/svg+xml') },
  }
}

const accepts = (request: Request, type: string): boolean => (request.headers.get('accept') ?? '').includes(type)

const wantsJson = (request: Request): boolean => accepts(request, 'application/json')

/** Returns the ID of the last event that a resuming client received. */
const lastEventId = (request: Request): string | null => request.headers.get('last-event-id')

const asset = (text: string, contentType: string): Response =>
  new Response(text, { headers: { 'content-type': contentType } })
