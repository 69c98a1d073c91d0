/** A small HTTP server whose paths are keys. It does not authenticate clients, so it listens only on loopback. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { buffer } from 'node:stream/consumers'

const MAX_VALUE_BYTES = 1024 * 1024
const STATUS_OF_CODE = { INVALID_ARGUMENT: 400, VALUE_TOO_LARGE: 413, MAP_FULL: 507 }
const failureOf = ({ code, message }) => [STATUS_OF_CODE[code] ?? 503, `${message}\n`]

/** Calls the handler of each request's method with the key and the body. The result null means "not found". */
export async function serve(port, handlers) {
  const server = createServer(async (request, response) => {
    const [status, body] = await dispatch(request, handlers).catch(failureOf)
    // A client that keeps its connection busy would otherwise prevent the server from closing.
    if (!server.listening) response.setHeader('connection', 'close')
    response.writeHead(status).end(body)
  })
  await once(server.listen(port, '127.0.0.1'), 'listening')
  return server
}

async function dispatch(request, handlers) {
  const { method, url, headers } = request
  if (!handlers[method]) return [405, `the methods are ${Object.keys(handlers).join(', ')}\n`]
  if (method === 'PUT' && !(Number(headers['content-length']) <= MAX_VALUE_BYTES))
    return [413, `send a Content-Length of at most ${MAX_VALUE_BYTES}\n`]
  const result = await handlers[method](url.slice(1), method === 'PUT' ? await buffer(request) : undefined)
  return result === null ? [404] : [200, result]
}
