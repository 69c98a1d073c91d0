/** Polls the demo's state, and sends it the visitor's actions. */
import type { Action } from '../src/actions.ts'
import type { DemoJson } from '../src/page/state.ts'
import { byId, say } from './dom.ts'

const POLL_INTERVAL_MS = 150
/** Time without a response after which the contact counts as lost. */
const POLL_TIMEOUT_MS = 5000
/** How long the reason for a refused action stays visible. */
const PROBLEM_MS = 8000

let problemTimer: ReturnType<typeof setTimeout> | undefined

/** Calls `show` with each new state, or with `undefined` while the demo does not respond. */
export async function poll(show: (state: DemoJson | undefined) => void): Promise<never> {
  for (;;) {
    const state = await fetch('state', { signal: AbortSignal.timeout(POLL_TIMEOUT_MS) })
      .then((response) => (response.ok ? (response.json() as Promise<DemoJson>) : undefined))
      .catch(() => undefined)
    show(state)
    await new Promise((resolve) => setTimeout(resolve, state ? POLL_INTERVAL_MS : POLL_TIMEOUT_MS))
  }
}

/** Sends an action, and displays the reason if it fails. */
export async function perform(action: Action): Promise<void> {
  showProblem('')
  try {
    const headers = { 'content-type': 'application/json' }
    const response = await fetch('actions', { method: 'POST', headers, body: JSON.stringify(action) })
    if (!response.ok) showProblem(`Not done: ${((await response.json()) as { detail: string }).detail}.`)
  } catch {
    showProblem('The demo did not respond.')
  }
}

function showProblem(text: string): void {
  say(byId('problem'), text)
  clearTimeout(problemTimer)
  if (text !== '') problemTimer = setTimeout(() => showProblem(''), PROBLEM_MS)
}
