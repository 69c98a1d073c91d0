/** The routes: the page, its WebSocket, and the same rooms over plain HTTP. */
import { readFileSync } from 'node:fs'
import { Readable } from 'node:stream'
import websocket from '@fastify/websocket'
import Fastify from 'fastify'
import { z } from 'zod'
import { serveConnection } from './connection.js'
import { reportError } from './errors.js'
import { MAX_TEXT_BYTES } from './rooms.js'

/** @typedef {{ author: string, from?: number, previousId?: string, before: number }} Query */
/** @typedef {{ Params: { room: string }, Querystring: Query }} RoomRoute */
/** @typedef {import('fastify').FastifyRequest<RoomRoute>} Request */

const ROOM_PATH = '/rooms/:room(^[a-z0-9-]{1,64}$)'
const SOCKET_LIMITS = { maxPayload: 64 * 1024, closeTimeout: 1000 }
const AUTHOR_PATTERN = /^\P{Cc}{1,32}$/u
const MAX_ID_LENGTH = 36
const PAGE_FILES = {
  'index.html': 'text/html',
  'style.css': 'text/css',
  'view.js': 'text/javascript',
  'client.js': 'text/javascript',
}
const querySchema = z.object({
  author: z.string().regex(AUTHOR_PATTERN).default('anonymous'),
  from: z.coerce.number().int().min(0).optional(),
  before: z.coerce.number().int().min(0).default(0),
  previousId: z.string().max(MAX_ID_LENGTH).optional(),
})

/** Returns a server with the page, but no rooms yet. */
export async function createApp() {
  const app = Fastify({ bodyLimit: MAX_TEXT_BYTES, logger: { level: 'warn', stream: process.stderr } })
  await app.register(websocket, { options: SOCKET_LIMITS })
  app.removeAllContentTypeParsers()
  app.addContentTypeParser('*', { parseAs: 'buffer' }, (_request, body, done) => done(null, body))
  app.setErrorHandler((/** @type {import('fastify').FastifyError} */ error, _request, reply) =>
    reply.code(error.statusCode ?? 503).send(reportError(error)),
  )
  app.setNotFoundHandler((_request, reply) =>
    reply.code(404).send({ code: 'NOT_FOUND', message: 'Use /rooms/ID, with lowercase letters, digits and dashes.' }),
  )
  // Browsers let any site open a WebSocket or submit a form.
  app.addHook('onRequest', async ({ headers: { origin, host } }, reply) => {
    if (origin && URL.parse(origin)?.host !== host)
      return reply.code(403).send({ code: 'FOREIGN_ORIGIN', message: 'Use the page that this server provides.' })
  })

  for (const [file, type] of Object.entries(PAGE_FILES)) {
    const content = readFileSync(new URL(`../page/${file}`, import.meta.url))
    app.get(file === 'index.html' ? '/' : `/${file}`, (_request, reply) => reply.type(type).send(content))
  }
  return app
}

/**
 * @param {import('fastify').FastifyInstance} app
 * @param {import('./rooms.js').Rooms} rooms
 * @param {string} replica
 */
export function addRoomRoutes(app, rooms, replica) {
  /** @type {import('fastify').preHandlerAsyncHookHandler} */
  async function preHandler(request, reply) {
    const { data, error } = querySchema.safeParse(request.query)
    if (error) return reply.code(400).send({ code: 'INVALID_QUERY', message: z.prettifyError(error) })
    request.query = data
  }

  app.get(`${ROOM_PATH}/socket`, { preHandler, websocket: true }, (socket, request) => {
    const { query, params } = /** @type {Request} */ (request)
    return serveConnection(socket, rooms, { ...query, room: params.room, replica })
  })

  app.get(`${ROOM_PATH}/posts`, { preHandler }, (request) => {
    const { query, params } = /** @type {Request} */ (request)
    return rooms.readEarlier(params.room, query.before)
  })

  app.all(ROOM_PATH, { preHandler }, async (request, reply) => {
    const { method, query, params, body } = /** @type {Request} */ (request)
    if (method === 'GET') return reply.type('application/json').send(Readable.from(history(params.room)))
    if (method !== 'POST') return reply.code(405).send({ code: 'METHOD_NOT_ALLOWED', message: 'Use GET or POST.' })
    return rooms.post(params.room, { author: query.author, text: String(body ?? '') })
  })

  /**
   * Yields JSON page by page, because a history may not fit in memory.
   * @param {string} room
   */
  async function* history(room) {
    for (let from = 0, lastId = ''; ;) {
      const { posts, end, heldBy } = await rooms.read(room, from, lastId)
      yield (from === 0 ? '{"ops":[' : ',') + posts.map(({ text }) => JSON.stringify(text)).join()
      from += posts.length
      lastId = posts.at(-1)?.id ?? ''
      if (from >= end) {
        yield `],"heldBy":${JSON.stringify(heldBy)}}\n`
        return
      }
    }
  }
}
