/** Entry point of the live page: subscribes to the overview stream and renders each update. */
import type { OverviewJson, UpdateJson } from '../src/overview/overview.ts'
import { applicationView } from './application.ts'
import { byId, mark, say } from './dom.ts'
import { glanceView, showVerdict } from './glance.ts'
import { membersView } from './members.ts'
import { ringView } from './ring.ts'
import { apply, emptyState, type Part, reset } from './state.ts'
import { changesView, keysView } from './store.ts'
import { timelineView } from './timeline.ts'
import { contactLost } from './verdict.ts'

const state = emptyState()
const showGlance = glanceView(state)
const views: readonly (readonly [render: () => void, parts: readonly Part[]])[] = [
  [membersView(state), ['node', 'members']],
  [applicationView(state), ['application']],
  [ringView(state), ['node', 'rings', 'partitionRings', 'members']],
  [keysView(state), ['node', 'keys']],
  [changesView(state), ['changes']],
  [timelineView(state), ['events']],
]

/** Silence after which the member counts as lost. It sends an update every second. */
const SILENCE_TIMEOUT_MS = 5000
/** Silence after which the stream is replaced, because a broken connection may never report an error. */
const STREAM_TIMEOUT_MS = 30_000
const RETRY_DELAY_MS = 2000

let stream: EventSource | undefined
let silence: ReturnType<typeof setTimeout> | undefined
let retry: ReturnType<typeof setTimeout> | undefined
let receivedAtMs = Date.now()

function showConnection(status: 'open' | 'closed' | 'waiting'): void {
  say(byId('connection'), { open: 'live', closed: 'disconnected; reconnecting', waiting: 'connecting' }[status])
  mark(byId('connection'), 'class', status === 'waiting' ? '' : status)
  document.documentElement.classList.toggle('waiting', status === 'waiting')
  document.documentElement.classList.toggle('outdated', status === 'closed')
}

function onContactLost(): void {
  showConnection('closed')
  showVerdict(contactLost(receivedAtMs))
}

function restartTimers(): void {
  clearTimeout(silence)
  clearTimeout(retry)
  silence = setTimeout(onContactLost, SILENCE_TIMEOUT_MS)
  retry = setTimeout(connect, STREAM_TIMEOUT_MS)
}

function onReceived(changed: ReadonlySet<Part>): void {
  receivedAtMs = Date.now()
  restartTimers()
  showConnection('open')
  // The status is always drawn, because it may still say that contact is lost.
  showGlance()
  for (const [render, parts] of views) if (parts.some((part) => changed.has(part))) render()
}

function connect(): void {
  stream?.close()
  restartTimers()
  stream = new EventSource('api/v1/overview')
  stream.addEventListener('overview', ({ data }) => onReceived(reset(state, JSON.parse(data) as OverviewJson)))
  stream.addEventListener('update', ({ data }) => onReceived(apply(state, JSON.parse(data) as UpdateJson)))
  stream.addEventListener('error', () => {
    onContactLost()
    // Browsers do not reconnect after a response that is not an event stream, such as a 503 while the node starts.
    if (stream?.readyState === EventSource.CLOSED) setTimeout(reconnect, RETRY_DELAY_MS)
  })
}

/** Closes the stream, and withdraws the status, which the tab's title would otherwise keep showing. */
function suspend(): void {
  stream?.close()
  clearTimeout(silence)
  clearTimeout(retry)
  showConnection('waiting')
  showVerdict({ tone: 'calm', headline: 'Not updated in the background', detail: '' })
}

/** Reloads the page if the session has ended, which shows the sign-in form. A stream does not reveal its status. */
async function reconnect(): Promise<void> {
  const response = await fetch('./', { method: 'HEAD' }).catch(() => undefined)
  if (response?.status === 401) location.reload()
  else if (!document.hidden) connect()
}

// Browsers limit the connections per server, so a hidden page closes its stream.
document.addEventListener('visibilitychange', () => {
  if (document.hidden) suspend()
  else connect()
})
connect()
