/** The notice that the demo injects faults by itself, with its switch. */
import type { Action } from '../src/actions.ts'
import type { DemoJson } from '../src/page/state.ts'
import { perform } from './client.ts'
import { byId, onPress, say } from './dom.ts'

const notice = byId('autoplay')
const toggle = byId('autoplay-toggle')

onPress(toggle, () => perform({ do: notice.classList.contains('playing') ? 'stop-playing' : 'play' }))

export function showAutoplay({ isAutomatic, upcoming }: DemoJson): void {
  notice.classList.toggle('playing', isAutomatic)
  say(toggle, isAutomatic ? 'Stop autoplay' : 'Start autoplay')
  say(byId('autoplay-state'), isAutomatic ? 'The demo kills members by itself.' : 'You are in control.')
  const seconds = Math.max(1, Math.ceil((upcoming?.inMs ?? 0) / 1000))
  const next = upcoming ? `In ${seconds} s, ${describe(upcoming.action)}.` : 'It begins when they are up.'
  say(byId('autoplay-next'), isAutomatic ? next : 'Nothing fails unless you say so.')
}

function describe(action: Action): string {
  if (action.do === 'write') return `${action.member} writes a key`
  if (action.do === 'change-ring') return `${action.member} changes the ring`
  return `it ${action.do}s ${'member' in action ? action.member : 'the network'}`
}
