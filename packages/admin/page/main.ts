/** Entry point of the live page: subscribes to the overview stream and renders each update. */
import type { OverviewJson, UpdateJson } from '../src/overview/overview.ts'
import { applicationView } from './application.ts'
import { byId, mark, say } from './dom.ts'
import { glanceView } from './glance.ts'
import { membersView } from './members.ts'
import { ringView } from './ring.ts'
import { apply, emptyState, type Part, reset } from './state.ts'
import { changesView, keysView } from './store.ts'
import { timelineView } from './timeline.ts'

const state = emptyState()
const views: readonly (readonly [render: () => void, parts: readonly Part[]])[] = [
  [glanceView(state), ['node', 'members', 'events', 'traffic']],
  [membersView(state), ['node', 'members']],
  [applicationView(state), ['application']],
  [ringView(state), ['node', 'rings', 'members']],
  [keysView(state), ['node', 'keys']],
  [changesView(state), ['changes']],
  [timelineView(state), ['events']],
]

function draw(changed: ReadonlySet<Part>): void {
  for (const [render, parts] of views) if (parts.some((part) => changed.has(part))) render()
}

function connection(isOpen: boolean): void {
  say(byId('connection'), isOpen ? 'live' : 'disconnected; reconnecting')
  mark(byId('connection'), 'class', isOpen ? 'open' : 'closed')
}

let stream: EventSource | undefined
let retry: ReturnType<typeof setTimeout> | undefined

function disconnect(): void {
  clearTimeout(retry)
  stream?.close()
}

function connect(): void {
  disconnect()
  stream = new EventSource('api/v1/overview')
  stream.addEventListener('overview', ({ data }) => {
    connection(true)
    draw(reset(state, JSON.parse(data) as OverviewJson))
    document.documentElement.classList.remove('waiting')
  })
  stream.addEventListener('update', ({ data }) => draw(apply(state, JSON.parse(data) as UpdateJson)))
  stream.addEventListener('error', () => {
    connection(false)
    // Browsers do not reconnect after a response that is not an event stream, such as a 503 while the node starts.
    if (stream?.readyState === EventSource.CLOSED) retry = setTimeout(reconnect, 2000)
  })
}

/** Reloads the page if the session has ended, which shows the sign-in form. A stream does not reveal its status. */
async function reconnect(): Promise<void> {
  const response = await fetch('./', { method: 'HEAD' }).catch(() => undefined)
  if (response?.status === 401) location.reload()
  else if (!document.hidden) connect()
}

// Browsers limit the connections per server, so a hidden page closes its stream.
document.addEventListener('visibilitychange', () => {
  if (document.hidden) disconnect()
  else connect()
})
connect()
