/** The store's ring: the live page's diagram with a dot for each key, and each member's share. */
import { percent } from '@hearsay/admin/page/format.ts'
import { ringDrawing, type Segment, segments } from '@hearsay/admin/page/ring-drawing.ts'
import type { DemoJson } from '../src/page/state.ts'
import type { KeyJson } from '../src/page/store-state.ts'
import { byId, element, keeper, mark, say, shape } from './dom.ts'

/** Distance of the keys' dots from the centre, in the units of the diagram's `viewBox`. */
const DOT_RADIUS = 105

const showShares = keeper<Segment, HTMLElement>(byId('shares'), {
  key: ({ id }) => id,
  make: ({ id }) => element('li', { 'data-member': id }, element('i'), `${id} `, element('span')),
  update(row, { ownership, colour, condition, tone }) {
    mark(row.firstElementChild!, 'class', colour)
    say(row.lastElementChild!, { alive: percent(ownership), suspect: condition, dead: 'down' }[tone])
    mark(row.lastElementChild!, 'class', tone === 'alive' ? 'quiet' : `state ${tone}`)
  },
})

const showDots = keeper<KeyJson, SVGElement>(byId('ring-keys'), {
  key: ({ key }) => key,
  make({ key, position }) {
    const dot = shape('circle', { cy: -DOT_RADIUS, r: 3.5, transform: `rotate(${360 * position})` })
    dot.appendChild(shape('title', {})).append(key)
    return dot
  },
  update: (dot, key) => dot.classList.toggle('moved', key.to.length > 0),
})

let drawn = ''

export function showRing({ store: { ring, keys } }: DemoJson): void {
  showDots(keys)
  if (drawn === JSON.stringify(ring ?? null)) return
  drawn = JSON.stringify(ring ?? null)
  // With `handover`, a member keeps its ranges until a move has given them to others, even if it is dead.
  const all = (ring ? segments(ring.picture, new Map()) : []).map(
    (segment): Segment => ({ ...segment, ownership: segment.covered }),
  )
  byId('ring-drawing').replaceChildren(...ringDrawing(all, ring?.picture.arcs ?? []))
  showShares(all)
  say(byId('ring-count'), String(all.length))
  say(byId('ring-noun'), all.length === 1 ? 'member' : 'members')
  say(byId('shares-title'), ring ? `Shares, as ${ring.member} sees them` : 'Shares')
}
