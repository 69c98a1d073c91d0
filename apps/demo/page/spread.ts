/** The chart of when the latest ring change reached each member, and by which route. */
import { duration } from '../src/duration.ts'
import type { DemoJson, SpreadJson } from '../src/page/state.ts'
import type { Arrival } from '../src/spread.ts'
import { byId, element, keeper, mark, say } from './dom.ts'
import { timedList } from './events.ts'
import { techniqueOf } from './settings.ts'

const routes: Readonly<Record<Arrival['route'], string>> = {
  local: 'made the change',
  direct: 'direct',
  'anti-entropy': 'direct, as a repair',
  gossip: 'gossip',
  'push-pull': 'push/pull',
  waiting: 'waiting …',
  killed: 'ended first',
  lost: 'never arrived',
}

const showBars = keeper<{ readonly arrival: Arrival; readonly share: number; readonly label: string }, HTMLElement>(
  byId('arrivals'),
  {
    key: ({ arrival }) => arrival.member,
    make: ({ arrival: { member } }) =>
      element(
        'li',
        { 'data-member': member },
        element('span', { class: 'name' }, member),
        element('span', { class: 'track' }, element('span', { class: 'bar' })),
        element('span', { class: 'outcome' }),
      ),
    update(row, { arrival, share, label }) {
      const time = 'afterMs' in arrival && arrival.route !== 'local' ? `${duration(arrival.afterMs)}, ` : ''
      mark(row, 'data-route', arrival.route)
      row.style.setProperty('--share', String(share))
      say(row.lastElementChild!, time + label)
    },
  },
)
const showEarlier = timedList(byId('earlier-spreads'), duration)

export function showSpread(state: DemoJson): void {
  const { spread, members, isStarting, settings, settingsText, earlierSpreads } = state
  const isStuck = spread !== undefined && techniqueOf(settings) === undefined
  const labels = {
    ...routes,
    ...(!spread && { waiting: '' }),
    ...(isStuck && { waiting: 'not sent' }),
    ...(settings.pushPullIntervalMs === 0 && { 'push-pull': 'on connecting' }),
  }
  const arrivals = spread?.arrivals ?? members.map(({ name }): Arrival => ({ member: name, route: 'waiting' }))
  const lengthOf = (arrival: Arrival): number =>
    'afterMs' in arrival ? arrival.afterMs : arrival.route === 'waiting' && !isStuck ? (spread?.elapsedMs ?? 0) : 0
  const endMs = roundUp(Math.max(1, ...arrivals.map(lengthOf)))
  showBars(arrivals.map((arrival) => ({ arrival, share: lengthOf(arrival) / endMs, label: labels[arrival.route] })))
  say(byId('axis-middle'), spread ? duration(endMs / 2) : '')
  say(byId('axis-end'), spread ? duration(endMs) : '')
  const idle = isStarting ? 'The members are starting …' : 'The ring has not been changed yet.'
  say(byId('spread-result'), spread ? resultOf(spread) : idle)
  const change = spread && `${spread.writer} made its ring instance ${spread.readOnly ? 'read-only' : 'writable'}.\n`
  say(byId('spread-change'), `${change ?? ''}Settings: ${settingsText}.`)
  const reason = reasonOf(state)
  say(byId('spread-reason'), reason)
  byId('spread-reason').hidden = reason === ''
  byId('earlier').hidden = earlierSpreads.length === 0
  showEarlier(earlierSpreads.map(({ lastAfterMs, conditions }) => ({ at: lastAfterMs, text: conditions })))
}

function resultOf({ arrivals, isLost, lastAfterMs }: SpreadJson): string {
  if (isLost) return 'The change is lost: no living member has it.'
  const count = arrivals.filter((arrival) => 'afterMs' in arrival).length
  const reached = `The change reached ${count} of ${arrivals.length} member${arrivals.length === 1 ? '' : 's'}`
  return lastAfterMs === undefined ? `${reached} so far.` : `${reached} in ${duration(lastAfterMs)}.`
}

/** Explains a change that does not arrive, or that arrives by a technique that is off. */
function reasonOf({ spread, settings, members }: DemoJson): string {
  const has = (route: Arrival['route']): boolean => spread?.arrivals.some((each) => each.route === route) ?? false
  const hasNoPushPull = settings.pushPullIntervalMs === 0
  if (has('waiting') && techniqueOf(settings) === undefined)
    return 'Gossip and push/pull are both off, so nothing carries the change. Turn one of them on.'
  if (has('waiting') && members.some(({ side }) => side > 0))
    return 'The change cannot cross the split. Heal the network.'
  if (has('push-pull') && hasNoPushPull)
    return 'Periodic push/pull is off, but members still swap their stores once when they connect, as after a heal.'
  return ''
}

/** Rounds up to 1, 2 or 5 times a power of ten. */
function roundUp(value: number): number {
  const power = 10 ** Math.floor(Math.log10(value))
  return power * [1, 2, 5, 10].find((factor) => factor * power >= value)!
}
