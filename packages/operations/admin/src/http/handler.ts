/** Turns a router into a fetch handler that never rejects, and whose responses have the security headers. */
import { Hono } from 'hono'
import { hostSystem } from '../system.ts'
import { accessControl } from './access.ts'
import { Credentials } from './credentials.ts'
import { type Handlers, ProblemError, problemResponse, route } from './requests.ts'

const commonHeaders = [
  ['cache-control', 'no-store'],
  ['x-content-type-options', 'nosniff'],
  // Keeps paths and queries out of `Referer`. With `no-referrer`, browsers would submit forms with `Origin: null`.
  ['referrer-policy', 'strict-origin'],
  ['content-security-policy', "default-src 'none'; frame-ancestors 'none'"],
] as const

const internalError = (): Response =>
  problemResponse(new ProblemError('internal', 'the request failed with an internal error'))

export async function answer(app: Hono, request: Request): Promise<Response> {
  let response: Response
  try {
    response = await app.fetch(request)
  } catch {
    response = internalError()
  }
  for (const [name, value] of commonHeaders) if (!response.headers.has(name)) response.headers.set(name, value)
  return response
}

/** Creates a handler for another program's resources, by path, with the sign-in and the origin check of the API. */
export function protectedHandler(
  apiToken: string,
  resources: Readonly<Record<string, Handlers>>,
): { readonly fetch: (request: Request) => Promise<Response> } {
  const app = new Hono({ strict: true })
  const credentials = new Credentials(apiToken, hostSystem)
  app.use(accessControl(() => credentials, {}))
  for (const [path, handlers] of Object.entries(resources)) route(app, path, handlers)
  app.onError((error) => (error instanceof ProblemError ? problemResponse(error) : internalError()))
  return { fetch: (request) => answer(app, request) }
}
