/** The ring card: the diagram of the selected ring and a table of its instances or partitions. */
import type { PartitionPictureJson } from '../src/overview/partition-picture.ts'
import type { RingPictureJson } from '../src/overview/ring-picture.ts'
import { byId, element, keeper, mark, say } from './dom.ts'
import { counted, percent } from './format.ts'
import { openingRing } from './ring-choice.ts'
import { partitionSegments, ringDrawing, type Segment, segments } from './ring-drawing.ts'
import type { State } from './state.ts'

type Picture = RingPictureJson | PartitionPictureJson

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
    const rings = [...state.rows.rings.values(), ...state.rows.partitionRings.values()].sort((left, right) =>
      left.key < right.key ? -1 : 1,
    )
    byId('rings').hidden = rings.length === 0
    const ring = rings.find(({ key }) => key === picked) ?? openingRing(rings, state.node?.findings)
    offer(choice, rings, ring)
    if (!ring) return
    const all = 'partitions' in ring ? partitionSegments(ring) : segments(ring, state.rows.members)
    summarize(ring, all)
    const arcs = ('effectiveArcs' in ring && ring.effectiveArcs) || ring.arcs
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
function offer(choice: HTMLSelectElement, rings: readonly Picture[], ring: Picture | undefined): void {
  const keys = rings.map(({ key }) => key)
  if (keys.join('\n') !== Array.from(choice.options, ({ value }) => value).join('\n'))
    choice.replaceChildren(...keys.map((key) => element('option', { value: key }, key)))
  if (ring) choice.value = ring.key
}

function instancesSummary({ assumedHeartbeatTimeoutMs: timeoutMs }: RingPictureJson, all: readonly Segment[]): string {
  const zones = new Set(all.map(({ zone }) => zone).filter(Boolean)).size
  const gone = all.filter(({ tone }) => tone === 'dead').length
  return [
    counted(all.length, 'instance'),
    ...(zones > 0 ? [counted(zones, 'zone')] : []),
    ...(gone > 0 ? [`${gone} down`] : []),
    ...(timeoutMs ? [`assuming a heartbeat timeout of ${timeoutMs / 1000} s or more`] : []),
  ].join(', ')
}

const partitionsSummary = ({ partitions }: PartitionPictureJson): string =>
  `${counted(partitions.length, 'partition')}, ${partitions.filter(({ state }) => state === 'Active').length} active`

/** The card's words for each kind of ring, by the ID of their element. */
const wording = {
  instance: {
    'ring-first': 'Instance',
    'ring-second': 'Zone',
    'ring-last': 'Serves',
    'ring-legend': "Outside: the instance that serves each key range. Inside: each instance's total share",
    'ring-link': 'View or forget instances',
  },
  partition: {
    'ring-first': 'Partition',
    'ring-second': 'Owners',
    'ring-last': 'Receives',
    'ring-legend': "Outside: the partition that each key range is written to. Inside: each partition's total share",
    'ring-link': 'View or change partitions',
  },
}

function summarize(ring: Picture, all: readonly Segment[]): void {
  const noun = 'partitions' in ring ? 'partition' : 'instance'
  const summary = 'partitions' in ring ? partitionsSummary(ring) : instancesSummary(ring, all)
  for (const [id, text] of Object.entries(wording[noun])) say(byId(id), text)
  say(byId('ring-summary'), summary)
  byId('rings').classList.toggle('zoneless', !all.some(({ zone }) => zone !== ''))
  byId('rings').classList.toggle('partitions', noun === 'partition')
  mark(byId('ring-link'), 'href', `rings/${encodeURIComponent(ring.key)}`)
  say(byId('ring-count'), String(all.length))
  say(byId('ring-noun'), all.length === 1 ? noun : `${noun}s`)
  mark(byId('ring-table'), 'aria-label', `${wording[noun]['ring-first']}s of the ring`)
  mark(byId('ring-picture'), 'aria-label', `Ring ${ring.key}: ${summary}; shares are in the table`)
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
  { zone, owners, ownership, covered, colour, condition, tone }: Segment,
  largest: number,
): void {
  const [name, where, how, share] = row.children
  mark(name!.firstElementChild!, 'class', colour)
  say(where!, owners ?? zone)
  say(how!, condition)
  mark(how!, 'class', `state ${tone}`)
  // A dead instance keeps its tokens, but serves none of their keys.
  const isServing = owners === undefined ? tone !== 'dead' : ownership > 0
  say(share!.firstElementChild!, isServing ? percent(ownership) : 'none')
  mark(
    share!,
    'title',
    isServing || covered === 0 ? '' : `Its tokens own ${percent(covered)}, which other instances serve`,
  )
  const bar = share!.lastElementChild!.firstElementChild as HTMLElement
  bar.style.width = `${isServing ? (100 * ownership) / largest : 0}%`
}
