/** The ring card: the diagram of the selected ring and a table of its instances. */
import type { RingPictureJson } from '../src/overview/ring-picture.ts'
import { byId, element, keeper, mark, say } from './dom.ts'
import { counted, percent } from './format.ts'
import { openingRing } from './ring-choice.ts'
import { ringDrawing, type Segment, segments } from './ring-drawing.ts'
import type { State } from './state.ts'

/** Returns a function that renders the selected ring. */
export function ringView(state: State): () => void {
  const choice = byId('ring-choice') as HTMLSelectElement
  const drawing = byId('ring-drawing')
  let largest = 1
  const show = keeper<Segment, HTMLElement>(byId('ring-instances'), {
    key: ({ id }) => id,
    make: ({ id }) => instanceRow(id, highlight),
    update: (row, segment) => updateRow(row, segment, largest),
  })

  /** Dims all arcs except those of one instance. `undefined` clears the highlight. */
  function highlight(id: string | undefined): void {
    drawing.classList.toggle('searching', id !== undefined)
    for (const arc of drawing.querySelectorAll('[data-of]'))
      arc.classList.toggle('found', arc.getAttribute('data-of') === id)
  }

  let drawn = ''
  let picked: string | undefined
  const render = (): void => {
    const rings = [...state.rows.rings.values()].sort((left, right) => (left.key < right.key ? -1 : 1))
    byId('rings').hidden = rings.length === 0
    const ring = rings.find(({ key }) => key === picked) ?? openingRing(rings, state.node?.findings)
    offer(choice, rings, ring)
    if (!ring) return
    const all = segments(ring, state.rows.members)
    summarize(ring, all)
    const arcs = ring.effectiveArcs ?? ring.arcs
    const looks = JSON.stringify([ring.key, arcs, all])
    if (looks === drawn) return
    drawn = looks
    largest = Math.max(1e-9, ...all.map(({ ownership }) => ownership))
    drawing.replaceChildren(...ringDrawing(all, arcs))
    show(all)
  }
  choice.addEventListener('change', () => {
    picked = choice.value
    render()
  })
  return render
}

/** Lists the rings, and selects the one that is shown. */
function offer(choice: HTMLSelectElement, rings: readonly RingPictureJson[], ring: RingPictureJson | undefined): void {
  const keys = rings.map(({ key }) => key)
  if (keys.join('\n') !== Array.from(choice.options, ({ value }) => value).join('\n'))
    choice.replaceChildren(...keys.map((key) => element('option', { value: key }, key)))
  if (ring) choice.value = ring.key
}

function summarize({ key, assumedHeartbeatTimeoutMs: timeoutMs }: RingPictureJson, all: readonly Segment[]): void {
  const zones = new Set(all.map(({ zone }) => zone).filter(Boolean)).size
  const gone = all.filter(({ tone }) => tone === 'dead').length
  const summary = [
    counted(all.length, 'instance'),
    ...(zones > 0 ? [counted(zones, 'zone')] : []),
    ...(gone > 0 ? [`${gone} down`] : []),
    ...(timeoutMs ? [`assuming a heartbeat timeout of ${timeoutMs / 1000} s or more`] : []),
  ].join(', ')
  say(byId('ring-summary'), summary)
  byId('rings').classList.toggle('zoneless', zones === 0)
  mark(byId('ring-link'), 'href', `rings/${encodeURIComponent(key)}`)
  say(byId('ring-count'), String(all.length))
  say(byId('ring-noun'), all.length === 1 ? 'instance' : 'instances')
  mark(byId('ring-picture'), 'aria-label', `Ring ${key}: ${summary}; shares are in the table`)
}

function instanceRow(id: string, highlight: (id: string | undefined) => void): HTMLElement {
  const bar = element('span', { class: 'share' }, element('span'))
  const row = element(
    'tr',
    {},
    element('th', { scope: 'row' }, element('i'), id),
    element('td', { class: 'quiet zone wide' }),
    element('td'),
    element('td', { class: 'number' }, element('span'), bar),
  )
  row.addEventListener('pointerenter', () => highlight(id))
  row.addEventListener('pointerleave', () => highlight(undefined))
  return row
}

function updateRow(
  row: HTMLElement,
  { zone, ownership, covered, colour, condition, tone }: Segment,
  largest: number,
): void {
  const [name, where, how, share] = row.children
  mark(name!.firstElementChild!, 'class', colour)
  say(where!, zone)
  say(how!, condition)
  mark(how!, 'class', `state ${tone}`)
  // A dead instance keeps its tokens, but serves none of their keys.
  const isServing = tone !== 'dead'
  say(share!.firstElementChild!, isServing ? percent(ownership) : 'none')
  mark(share!, 'title', isServing ? '' : `Its tokens own ${percent(covered)}, which other instances serve`)
  const bar = share!.lastElementChild!.firstElementChild as HTMLElement
  bar.style.width = `${isServing ? (100 * ownership) / largest : 0}%`
}
