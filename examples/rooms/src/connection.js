/** One WebSocket: it receives drafts, and sends the posts and the people of a room. */
import { on } from 'node:events'
import { z } from 'zod'
import { reportError } from './errors.js'
import { follow } from './feed.js'
import { MAX_TEXT_BYTES } from './rooms.js'

/**
 * @typedef {{ type: 'posts', posts: import('./rooms.js').Post[] }
 *   | { type: 'caught-up', replica: string, heldBy: string }
 *   | { type: 'already-saved', id: string }
 *   | { type: 'people', count: number, people: { name: string, replica: string }[] }
 *   | { type: 'error', code: string, message: string }} ServerMessage
 */

const MAX_BUFFERED_BYTES = 4 * 1024 * 1024
const MAX_QUEUED_DRAFTS = 16
const MAX_LISTED_PEOPLE = 50
const PING_INTERVAL_MS = 15_000

const draftSchema = z.object({
  id: z.uuid(),
  text: z.string().refine((text) => text !== '' && Buffer.byteLength(text) <= MAX_TEXT_BYTES),
})

/** @param {string} json */
function parseDraft(json) {
  try {
    return draftSchema.parse(JSON.parse(json))
  } catch {
    const message = `Send JSON with a UUID as "id", and a "text" of 1 to ${MAX_TEXT_BYTES} bytes.`
    throw Object.assign(new Error(message), { code: 'INVALID_POST' })
  }
}

/**
 * @param {import('ws').WebSocket} socket
 * @param {import('./rooms.js').Rooms} rooms
 * @param {{ replica: string, room: string, author: string, from?: number, previousId?: string }} client
 */
export async function serveConnection(socket, rooms, { replica, room, author, from, previousId }) {
  const closed = new AbortController()
  const { signal } = closed
  socket.on('close', () => closed.abort())
  terminateIfUnresponsive(socket)

  /** @param {ServerMessage[]} messages */
  function send(...messages) {
    // A slow client reconnects, and then catches up at its own pace.
    if (socket.bufferedAmount > MAX_BUFFERED_BYTES) socket.terminate()
    return Promise.all(messages.map((each) => new Promise((resolve) => socket.send(JSON.stringify(each), resolve))))
  }

  /** @param {unknown} error */
  function sendError(error) {
    send({ type: 'error', ...reportError(error) })
  }

  async function sharePresence() {
    const presence = rooms.presence(room)
    const entry = presence.track(author)
    socket.on('close', () => entry.untrack())
    for await (const _diff of presence.watch({ signal })) {
      const listed = [...presence.list()].slice(0, MAX_LISTED_PEOPLE)
      const people = listed.map(([name, tabs]) => ({ name, replica: tabs[0]?.member ?? '' }))
      await send({ type: 'people', count: presence.size, people })
    }
  }

  // One draft at a time keeps them in order. A new post needs no reply: the sender finds it in the feed.
  async function receiveDrafts() {
    let pendingCount = 0
    socket.on('message', () => pendingCount++)
    for await (const [data] of on(socket, 'message', { close: ['close'], highWaterMark: MAX_QUEUED_DRAFTS })) {
      if (signal.aborted) return
      try {
        const { id, text } = parseDraft(data.toString())
        const { isRepeat } = await rooms.post(room, { id, text, author })
        if (isRepeat) send({ type: 'already-saved', id })
      } catch (error) {
        sendError(error)
        // Queued drafts would overtake this one. The client reconnects, and sends all that it misses in the feed.
        if (pendingCount > 1 && Object(error).code !== 'INVALID_POST') return socket.close()
      }
      pendingCount--
    }
  }

  try {
    const feed = follow(rooms, room, {
      from,
      previousId,
      // One post per frame: on a slow link, a whole page would outlast the client's silence timeout.
      onPosts: (posts) => send(...posts.map((post) => /** @type {ServerMessage} */ ({ type: 'posts', posts: [post] }))),
      onCaughtUp: (heldBy) => send({ type: 'caught-up', replica, heldBy }),
      signal,
    })
    await Promise.all([feed, sharePresence(), receiveDrafts()])
  } catch (error) {
    if (signal.aborted) return
    sendError(error)
    socket.close()
  }
}

/**
 * Without pings, a client that has lost its network would stay in the list of people.
 * @param {import('ws').WebSocket} socket
 */
function terminateIfUnresponsive(socket) {
  let hasAnswered = true
  socket.on('pong', () => {
    hasAnswered = true
  })
  const timer = setInterval(() => {
    if (!hasAnswered) return socket.terminate()
    hasAnswered = false
    socket.ping()
  }, PING_INTERVAL_MS)
  socket.on('close', () => clearInterval(timer))
}
