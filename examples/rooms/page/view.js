/** Renders a room. Names and posts are always inserted as text. */
import { joinRoom, readEarlier } from './client.js'

const MAX_SHOWN_POSTS = 2000

/** @param {string} id */
const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id))
/** @param {string} id */
const input = (id) => /** @type {HTMLInputElement} */ (byId(id))

const query = new URLSearchParams(location.search)
// "My Room" and "my-room" are the same room.
const room = (query.get('room') ?? 'lobby').trim().toLowerCase().replaceAll(/\s+/g, '-')
const author = query.get('author') ?? sessionStorage.author ?? `guest-${Math.floor(Math.random() * 10_000)}`
input('room').value = room
input('author').value = author
if (input('room').reportValidity() && input('author').reportValidity()) showRoom()
else byId('status').textContent = 'Choose another room or name.'

function showRoom() {
  sessionStorage.author = author
  document.title = byId('title').textContent = `#${room}`
  input('text').disabled = input('send').disabled = false

  const list = byId('posts')
  let maxShown = MAX_SHOWN_POSTS
  const firstPosition = () => Number(list.querySelector('li')?.value ?? 0)
  let lastingNotice = ''
  const client = joinRoom(room, author, (event) => {
    if (event.type === 'posts') {
      list.append(...event.posts.map(postItem))
      while (list.childElementCount > maxShown) list.firstElementChild?.remove()
    } else if (event.type === 'people') {
      const people = event.people.toSorted((a, b) => a.name.localeCompare(b.name))
      byId('count').textContent = `${event.count} here`
      byId('people').replaceChildren(...people.map(({ name, replica }) => item(name, replica)))
    } else if (event.type === 'caught-up') {
      showStatus('online', `Connected to ${event.replica} · room on ${event.heldBy}`)
      if (byId('notice').textContent !== lastingNotice) byId('notice').textContent = lastingNotice
    } else if (event.type === 'error') {
      byId('notice').textContent = event.message
      if (event.code === 'NO_SUCH_POST') {
        lastingNotice = event.message
        list.replaceChildren()
      }
    } else if (event.type === 'disconnected') {
      showStatus('offline', 'Reconnecting…')
    }
    byId('earlier').hidden = firstPosition() === 0
    showOutbox()
  })

  byId('earlier').addEventListener('click', async () => {
    const before = firstPosition()
    // Raised first, so that a new post does not displace the first one during the request.
    maxShown = Number.POSITIVE_INFINITY
    const posts = await readEarlier(room, before)
    if (!posts) byId('notice').textContent = 'The earlier posts could not be loaded. Try again.'
    // The list has changed if an earlier click was answered meanwhile.
    else if (firstPosition() === before) list.prepend(...posts.map(postItem))
    maxShown = list.childElementCount + MAX_SHOWN_POSTS
    byId('earlier').hidden = firstPosition() === 0
  })

  function showOutbox() {
    byId('outbox').replaceChildren(...client.outbox.map(({ text }) => item(author, 'sending…', text)))
  }

  byId('composer').addEventListener('submit', (event) => {
    event.preventDefault()
    const text = input('text').value.trim()
    if (text === '' || client.post(text)) input('text').value = ''
    else byId('notice').textContent = 'Too many unsent posts. Wait until they have been sent.'
    showOutbox()
    byId('log').scrollTop = 0 // the bottom, in a reversed column
  })
  addEventListener('beforeunload', (event) => {
    if (client.outbox.length > 0) event.preventDefault()
  })
}

/** @type {(state: string, text: string) => void} */
function showStatus(state, text) {
  byId('status').className = state
  // A screen reader would announce an unchanged status again.
  if (byId('status').textContent !== text) byId('status').textContent = text
}

/** @param {import('../src/rooms.js').Post} post */
function postItem({ author, position, text }) {
  return Object.assign(item(author, `#${position}`, text), { value: position })
}

/** @type {(name: string, detail: string, text?: string) => HTMLElement} */
function item(name, detail, text) {
  const row = document.createElement('li')
  row.classList.toggle('own', name === author)
  for (const [tag, textContent] of Object.entries({ bdi: name, small: detail, p: text }))
    if (textContent !== undefined) row.append(Object.assign(document.createElement(tag), { textContent }))
  return row
}
