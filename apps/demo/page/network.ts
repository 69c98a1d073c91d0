/** The picture of the members and their links, with the controls of the network. */
import type { DemoJson, MemberJson } from '../src/page/state.ts'
import { perform } from './client.ts'
import { byId, enable, keeper, mark, onPress, say, shape } from './dom.ts'
import { opinionOf, opinionsOf, worst } from './opinions.ts'

/** In the units of the picture's `viewBox`. */
const CENTRE = { x: 170, y: 105 }
/** The largest cluster whose members are drawn large enough for their names. */
const MAX_LABELLED_MEMBERS = 10

interface Placed {
  readonly member: MemberJson
  readonly x: number
  readonly y: number
}

for (const action of ['split', 'heal', 'add'] as const) onPress(byId(action), () => perform({ do: action }))

const showLinks = keeper<readonly [Placed, Placed], SVGElement>(byId('links'), {
  key: ([from, to]) => `${from.member.name} ${to.member.name}`,
  make: () => shape('path', {}),
  update(path, [from, to]) {
    mark(path, 'd', `M${from.x} ${from.y}L${to.x} ${to.y}`)
    const ends = [from.member, to.member]
    mark(path, 'class', worst(ends.flatMap((end) => opinionsOf(end, ends))))
  },
})

const showNodes = keeper<Placed & { readonly look: string; readonly isLabelled: boolean }, SVGElement>(byId('nodes'), {
  key: ({ member }) => member.name,
  make() {
    const group = shape('g', {})
    group.append(shape('circle', {}), shape('text', { dy: '0.35em' }))
    return group
  },
  update(group, { member, x, y, look, isLabelled }) {
    mark(group, 'transform', `translate(${x} ${y})`)
    mark(group, 'class', look)
    mark(group.firstElementChild!, 'r', isLabelled ? '21' : '9')
    say(group.lastElementChild!, isLabelled ? member.name : member.name.charAt(0))
  },
})

export function showNetwork({ members }: DemoJson): void {
  const isSplit = members.some(({ side }) => side > 0)
  const placed = members.map((member) => place(member, members))
  const pairs = placed.flatMap((from, index) => placed.slice(index + 1).map((to) => [from, to] as const))
  const isLabelled = members.length <= MAX_LABELLED_MEMBERS
  // A link stays until neither end counts on the other, which shows how long the detection of a failure takes.
  showLinks(pairs.filter(([from, to]) => countsOn(from.member, to.member) || countsOn(to.member, from.member)))
  showNodes(placed.map((each) => ({ ...each, look: each.member.condition, isLabelled })))
  byId('network').classList.toggle('split', isSplit)
  enable(byId('split'), !isSplit)
  enable(byId('heal'), isSplit)
}

const countsOn = (observer: MemberJson, other: MemberJson): boolean =>
  ['alive', 'suspect'].includes(opinionOf(observer, other))

/** Places the members on one ellipse, or on one for each side of a partition. */
function place(member: MemberJson, all: readonly MemberJson[]): Placed {
  const group = all.filter(({ side }) => side === member.side)
  const angle = (2 * Math.PI * group.indexOf(member)) / group.length
  const [offset, width] = member.side === 0 ? [0, 125] : [member.side === 1 ? -88 : 88, 55]
  const scale = group.length === 1 ? 0 : 1
  const x = CENTRE.x + offset + scale * width * Math.sin(angle)
  return { member, x: Math.round(x), y: Math.round(CENTRE.y - scale * 80 * Math.cos(angle)) }
}
