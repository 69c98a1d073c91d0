/** HTTP helpers: routing by method, keys in paths, request bodies, ETags and JSON problem responses. */
import { brandError } from '@hearsay/runtime/internal'
import type { Context, Hono } from 'hono'
import { inSteps } from '../pace.ts'
import { type Inexact, inexactInSteps } from './inexact-json.ts'

type Handler = (context: Context) => Response | Promise<Response>

/** The handlers of a resource, by HTTP method. */
export type Handlers = Readonly<Partial<Record<'GET' | 'PUT' | 'POST' | 'DELETE', Handler>>>

/** Registers a resource. HEAD is handled like GET, and other methods get 405. */
export function route(app: Hono, path: string, handlers: Handlers): void {
  for (const [method, handler] of Object.entries(handlers)) app.on(method, path, handler)
  const allow = Object.keys(handlers).flatMap((method) => (method === 'GET' ? ['GET', 'HEAD'] : [method]))
  app.all(path, ({ req }) => {
    throw new ProblemError(
      'method-not-allowed',
      `${req.path} does not support ${req.method}; use ${allow.join(', ')}`,
      { allow },
      { allow: allow.join(', ') },
    )
  })
}

/** Returns the key in a URL's path, percent-decoded once. */
export function keyOf(url: string, segmentIndex = 4): string {
  const segment = new URL(url).pathname.split('/')[segmentIndex] ?? ''
  try {
    return decodeURIComponent(segment)
  } catch {
    throw new ProblemError('path-malformed', `${JSON.stringify(segment)} is not percent-encoded UTF-8`)
  }
}

/** Default for `maxBodyBytes`, the maximum size of a request body. */
export const DEFAULT_MAX_BODY_BYTES = 1024 * 1024

/** Reads and parses a JSON request body. Throws a {@link ProblemError} if it is too large or not valid JSON. */
export async function readJson(request: Request, maxBytes: number): Promise<unknown> {
  const text = await readText(request, maxBytes)
  const value = parseJson(text)
  refuseInexact(await inSteps(inexactInSteps(text)))
  return value
}

/** Parses JSON. Throws a {@link ProblemError} if it is malformed. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch (error) {
    throw new ProblemError('json-malformed', text === '' ? 'the body is empty' : (error as Error).message, {
      path: '$',
    })
  }
}

/** Throws a {@link ProblemError} if a part of a body would not be stored as written. */
export function refuseInexact(inexact: Inexact | undefined): void {
  if (inexact) throw new ProblemError('value-invalid', `${inexact.path}: ${inexact.problem}`, { path: inexact.path })
}

/** Reads a request body as text. Throws a {@link ProblemError} if it is too large or not valid UTF-8. */
export async function readText(request: Request, maxBytes: number): Promise<string> {
  const tooLarge = () =>
    new ProblemError('body-too-large', `the request body exceeds the limit of ${maxBytes} bytes`, { maxBytes })
  if (Number(request.headers.get('content-length') ?? 0) > maxBytes) throw tooLarge()
  if (!request.body) return ''
  const decoder = new TextDecoder('utf-8', { fatal: true })
  const decode = (chunk?: Uint8Array): string => {
    try {
      return decoder.decode(chunk, { stream: chunk !== undefined })
    } catch {
      throw new ProblemError('json-malformed', 'the body is not UTF-8', { path: '$' })
    }
  }
  let text = ''
  let sizeBytes = 0
  for await (const chunk of request.body) {
    sizeBytes += chunk.byteLength
    if (sizeBytes > maxBytes) throw tooLarge()
    text += decode(chunk)
  }
  return text + decode()
}

/**
 * Returns the ETag `"bootId-version"`. It includes the boot ID because versions belong to one process.
 */
export const etagOf = (bootId: string, version: number): string => `"${bootId}-${version}"`

/** Whether an If-Match header matches an ETag. `*` matches any existing value. */
export function matchesIfMatch(header: string, etag: string | undefined): boolean {
  if (etag === undefined) return false
  if (header.trim() === '*') return true
  const tags: readonly string[] = header.match(/(?:W\/)?"[^"]*"/g) ?? []
  return tags.includes(etag)
}

/**
 * Whether an If-None-Match header matches an ETag. Weak tags match too, as compressing proxies weaken them (RFC 9110,
 * 13.1.2).
 */
export const matchesIfNoneMatch = (header: string, etag: string | undefined): boolean =>
  matchesIfMatch(header.replaceAll('W/"', '"'), etag)

/**
 * The kinds of problems (RFC 9457), with status and title. The type is `urn:hearsay:problem:` and the name, and never
 * changes.
 */
const kinds = {
  'not-found': { status: 404, title: 'Resource not found' },
  'method-not-allowed': { status: 405, title: 'Method not allowed' },
  'host-refused': { status: 421, title: 'Host name not allowed' },
  'origin-refused': { status: 403, title: 'Cross-origin writes are not allowed' },
  'token-required': { status: 401, title: 'The bearer token is required' },
  'access-denied': { status: 403, title: 'The request is not authorized' },
  'not-started': { status: 503, title: 'The node is still starting' },
  'not-joined': { status: 503, title: "The node does not have its cluster's store" },
  'too-many-streams': { status: 503, title: 'Too many event streams are open' },
  'request-malformed': { status: 400, title: 'Malformed request' },
  'path-malformed': { status: 400, title: 'Invalid percent-encoding in the path' },
  'query-invalid': { status: 400, title: 'Invalid query' },
  'json-malformed': { status: 400, title: 'The body is not JSON' },
  'value-invalid': { status: 400, title: 'The body is not a valid value for this codec' },
  'codec-unknown': { status: 400, title: 'The codec is not declared on this node' },
  'codec-required': { status: 400, title: 'A new key needs ?codec=' },
  'codec-mismatch': { status: 409, title: 'The key holds a value with a different codec' },
  'body-too-large': { status: 413, title: 'The body is too large' },
  'config-unknown': { status: 404, title: 'No configuration is available' },
  'key-unknown': { status: 404, title: 'Key not found' },
  'key-deleted': { status: 404, title: 'The key was deleted' },
  'key-buried': { status: 409, title: 'The key is still being deleted' },
  'ring-unknown': { status: 404, title: 'Ring not found' },
  'ring-in-use': { status: 409, title: 'A ring that is in use cannot be deleted' },
  'instance-unknown': { status: 404, title: 'Instance not found in the ring' },
  'instance-healthy': { status: 409, title: 'The instance is healthy and would register again' },
  'move-blocked': { status: 409, title: 'The data cannot be moved without further instances' },
  'move-unsupported': { status: 409, title: 'The data cannot be moved in this configuration' },
  'move-failed': { status: 503, title: 'Moving the data failed' },
  'partition-refused': { status: 400, title: 'The partition change is not allowed' },
  'lookup-failed': { status: 409, title: 'The ring lookup failed' },
  'value-undeclared': { status: 409, title: 'This node cannot decode the value' },
  'value-superseded': { status: 409, title: 'A part of the write would not be stored' },
  'precondition-failed': { status: 412, title: 'Precondition failed' },
  'request-invalid': { status: 400, title: 'Invalid request body' },
  'encryption-key-invalid': { status: 400, title: 'Invalid encryption key' },
  'encryption-key-unknown': { status: 404, title: 'Encryption key not found' },
  'encryption-key-primary': { status: 409, title: 'The primary encryption key cannot be removed' },
  'encryption-keys-not-saved': { status: 409, title: 'The change of keys cannot be saved' },
  'keyring-full': { status: 409, title: 'The keyring is full' },
  'store-full': { status: 507, title: 'The store has reached its key limit' },
  internal: { status: 500, title: 'Internal error' },
} as const

export type ProblemKind = keyof typeof kinds

/** Extension members of a problem response, such as `path` or `allow`. */
export type ProblemDetails = Readonly<Record<string, unknown>>

/** Thrown to reject a request. The router converts it to a problem response. */
export class ProblemError extends Error {
  static {
    brandError(ProblemError, 'ProblemError')
  }

  readonly kind: ProblemKind
  readonly details: ProblemDetails
  readonly headers: Readonly<Record<string, string>>

  constructor(
    kind: ProblemKind,
    detail: string,
    details: ProblemDetails = {},
    headers: Readonly<Record<string, string>> = {},
  ) {
    super(detail)
    this.name = 'ProblemError'
    this.kind = kind
    this.details = details
    this.headers = headers
  }
}

/** Converts an error to a {@link ProblemError} if `kindOf` maps its `code`. Other errors are returned unchanged. */
export function asProblem(
  error: unknown,
  kindOf: Readonly<Record<string, ProblemKind>>,
  details?: ProblemDetails,
): unknown {
  const { code = '', message } = error as Error & { readonly code?: string }
  const kind = kindOf[code]
  return kind === undefined ? error : new ProblemError(kind, message, details)
}

export const problemStatus = (kind: ProblemKind): number => kinds[kind].status

export const problemTitle = (kind: ProblemKind): string => kinds[kind].title

/** Converts a problem to an `application/problem+json` response. */
export function problemResponse(problem: ProblemError): Response {
  const { status, title } = kinds[problem.kind]
  return Response.json(
    { type: `urn:hearsay:problem:${problem.kind}`, title, status, detail: problem.message, ...problem.details },
    { status, headers: { ...problem.headers, 'content-type': 'application/problem+json' } },
  )
}
