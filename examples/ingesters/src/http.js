/** A small JSON server. It does not authenticate tenants, so it listens only on loopback. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
import { z } from 'zod'

const MAX_BODY_BYTES = 256 * 1024
const Parameters = z.object({ tenant: z.string().regex(/^[\w-]{1,64}$/), series: z.string().default('') })

export class HttpError extends Error {
  constructor(status, message) {
    super(message)
    this.status = status
  }
}

/** Serves routes such as `GET /samples`. Each receives the URL's `tenant` and `series`, and the JSON `body`. */
export async function serve(port, routes) {
  const server = createServer(async (request, response) => {
    const [status, result] = await dispatch(request, routes).then(
      (result) => [200, result ?? {}],
      (error) => [statusOf(error), { error: error.message, code: error.code }],
    )
    // A client that keeps its connection busy would otherwise prevent the server from closing.
    if (!server.listening) response.setHeader('connection', 'close')
    response.writeHead(status, { 'content-type': 'application/json' }).end(`${JSON.stringify(result)}\n`)
  })
  await once(server.listen(port, '127.0.0.1'), 'listening')
  return server
}

async function dispatch(request, routes) {
  const { pathname, searchParams } = new URL(request.url, 'http://localhost')
  const route = routes[`${request.method} ${pathname}`]
  if (!route) throw new HttpError(404, `the routes are ${Object.keys(routes).join(', ')}`)
  const parameters = Parameters.parse(Object.fromEntries(searchParams))
  if (request.method === 'GET') return route(parameters)
  if (!(Number(request.headers['content-length']) <= MAX_BODY_BYTES))
    throw new HttpError(413, `send a Content-Length of at most ${MAX_BODY_BYTES}`)
  return route({ ...parameters, body: await json(request) })
}

function statusOf(error) {
  if (error instanceof HttpError) return error.status
  return error instanceof z.ZodError || error instanceof SyntaxError ? 400 : 503
}
