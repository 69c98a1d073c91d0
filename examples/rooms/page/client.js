/** The browser's side of a room: it reconnects, resumes the feed, and resends each draft until it is confirmed. */
/** @import { ServerMessage } from '../src/connection.js' */

const MAX_OUTBOX_LENGTH = 100
const MAX_RECONNECT_DELAY_MS = 4000
/** A working replica sends `caught-up` every 3 s. */
const SILENCE_TIMEOUT_MS = 10_000

/**
 * @param {string} room
 * @param {string} author
 * @param {(event: ServerMessage | { type: 'disconnected' }) => void} onEvent
 */
export function joinRoom(room, author, onEvent) {
  /** @type {{ id: string, text: string }[]} Unconfirmed drafts. Only the first is sent, which keeps them in order. */
  const outbox = []
  /** @type {number | undefined} The position of the next post. */
  let next
  let lastId = ''
  /** @type {string | undefined} The id of the draft in flight. */
  let sentId
  /** @type {WebSocket} */
  let socket
  let canSend = false
  let failureCount = 0
  let silenceTimer = 0

  function connect() {
    const query = new URLSearchParams({ author })
    if (next !== undefined) query.set('from', String(next))
    if (next) query.set('previousId', lastId)
    socket = new WebSocket(`${location.origin.replace('http', 'ws')}/rooms/${room}/socket?${query}`)
    socket.onmessage = ({ data }) => receive(JSON.parse(data))
    socket.onclose = reconnect
    resetSilenceTimer()
  }

  function reconnect() {
    clearTimeout(silenceTimer)
    socket.onclose = null
    socket.close()
    pauseSending()
    onEvent({ type: 'disconnected' })
    // The delay is random, so that the clients of a stopped replica do not all return at once.
    setTimeout(connect, Math.random() * Math.min(250 * 2 ** failureCount++, MAX_RECONNECT_DELAY_MS))
  }

  function resetSilenceTimer() {
    clearTimeout(silenceTimer)
    silenceTimer = window.setTimeout(reconnect, SILENCE_TIMEOUT_MS)
  }

  /** The draft in flight may have been saved, so its retry waits for the next catch-up. */
  function pauseSending() {
    canSend = false
    sentId = undefined
  }

  /** @param {ServerMessage} message */
  function receive(message) {
    resetSilenceTimer()
    if (message.type === 'posts') {
      for (const { id, position } of message.posts) {
        next = position + 1
        lastId = id
        if (id === outbox[0]?.id) outbox.shift()
      }
    } else if (message.type === 'caught-up') {
      next ??= 0
      canSend = true
      failureCount = 0
    } else if (message.type === 'already-saved') {
      if (message.id === outbox[0]?.id) outbox.shift()
    } else if (message.type === 'error') {
      // The replica closes the socket, and the next one starts with the current history.
      if (message.code === 'NO_SUCH_POST') next = undefined
      if (message.code === 'INVALID_POST') outbox.shift()
      pauseSending()
    }
    sendNext()
    onEvent(message)
  }

  function sendNext() {
    const [draft] = outbox
    if (!canSend || !draft || draft.id === sentId) return
    sentId = draft.id
    socket.send(JSON.stringify(draft))
  }

  connect()
  return {
    outbox,
    /**
     * Returns `false` if the outbox is full.
     * @param {string} text
     */
    post(text) {
      if (outbox.length >= MAX_OUTBOX_LENGTH) return false
      outbox.push({ id: crypto.randomUUID(), text })
      sendNext()
      return true
    },
  }
}

/**
 * Resolves with the page of posts that ends just before a position, or with `undefined` if the request fails.
 * @param {string} room
 * @param {number} before
 * @returns {Promise<import('../src/rooms.js').Post[] | undefined>}
 */
export function readEarlier(room, before) {
  return fetch(`/rooms/${room}/posts?before=${before}`, { signal: AbortSignal.timeout(SILENCE_TIMEOUT_MS) })
    .then((response) => (response.ok ? response.json() : undefined))
    .catch(() => undefined)
}
