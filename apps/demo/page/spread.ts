/** The chart of when the latest ring change reached each member, and by which route. */
import { duration } from '../src/duration.ts'
import type { DemoJson, SpreadJson } from '../src/page/state.ts'
import type { Arrival } from '../src/spread.ts'
import { byId, element, keeper, mark, say } from './dom.ts'
import { timedList } from './events.ts'

const routes: Readonly<Record<Arrival['route'], string>> = {
  local: 'made the change',
  direct: 'direct',
  'anti-entropy': 'direct, as a repair',
  gossip: 'gossip',
  'push-pull': 'push/pull',
  waiting: 'waiting …',
  killed: 'killed first',
  lost: 'never arrived',
}

const showBars = keeper<{ readonly arrival: Arrival; readonly share: number }, HTMLElement>(byId('arrivals'), {
  key: ({ arrival }) => arrival.member,
  make: ({ arrival: { member } }) =>
    element(
      'li',
      { 'data-member': member },
      element('span', { class: 'name' }, member),
      element('span', { class: 'track' }, element('span', { class: 'bar' })),
      element('span', { class: 'outcome' }),
    ),
  update(row, { arrival, share }) {
    const time = 'afterMs' in arrival && arrival.route !== 'local' ? `${duration(arrival.afterMs)}, ` : ''
    mark(row, 'data-route', arrival.route)
    row.style.setProperty('--share', String(share))
    say(row.lastElementChild!, time + routes[arrival.route])
  },
})
const showEarlier = timedList(byId('earlier-spreads'))

export function showSpread({ spread, members, isStarting, settingsText, earlierSpreads }: DemoJson): void {
  const arrivals = spread?.arrivals ?? members.map(({ name }): Arrival => ({ member: name, route: 'waiting' }))
  const lengthOf = (arrival: Arrival): number =>
    'afterMs' in arrival ? arrival.afterMs : arrival.route === 'waiting' ? (spread?.elapsedMs ?? 0) : 0
  const endMs = roundUp(Math.max(1, ...arrivals.map(lengthOf)))
  showBars(arrivals.map((arrival) => ({ arrival, share: lengthOf(arrival) / endMs })))
  say(byId('axis-middle'), spread ? duration(endMs / 2) : '')
  say(byId('axis-end'), spread ? duration(endMs) : '')
  const idle = isStarting ? 'The members are starting …' : 'The ring has not been changed yet.'
  say(byId('spread-result'), spread ? resultOf(spread) : idle)
  const change = spread && `${spread.writer} made its ring instance ${spread.readOnly ? 'read-only' : 'writable'}.\n`
  say(byId('spread-change'), `${change ?? ''}Settings: ${settingsText}.`)
  byId('earlier').hidden = earlierSpreads.length === 0
  showEarlier(earlierSpreads.map(({ lastAfterMs, conditions }) => ({ at: lastAfterMs, text: conditions })))
}

function resultOf({ arrivals, isLost, lastAfterMs }: SpreadJson): string {
  if (isLost) return 'The change is lost: no living member has it.'
  const count = arrivals.filter((arrival) => 'afterMs' in arrival).length
  const reached = `The change reached ${count} of ${arrivals.length} member${arrivals.length === 1 ? '' : 's'}`
  return lastAfterMs === undefined ? `${reached} so far.` : `${reached} in ${duration(lastAfterMs)}.`
}

/** Rounds up to 1, 2 or 5 times a power of ten. */
function roundUp(value: number): number {
  const power = 10 ** Math.floor(Math.log10(value))
  return power * [1, 2, 5, 10].find((factor) => factor * power >= value)!
}
