/** The members card: a grid of status markers, and a table with one row per member. */
import type { MemberJson } from '../src/api/members.ts'
import { duration } from '../src/text.ts'
import { byId, element, keeper, mark, say } from './dom.ts'
import { count } from './format.ts'
import type { State } from './state.ts'

/** Sort order of the member states. Members that need attention come first. */
const order: Readonly<Record<MemberJson['state'], number>> = { dead: 0, suspect: 1, alive: 2, left: 3 }
const states = ['alive', 'suspect', 'dead', 'left'] as const

/** Returns a function that renders the members card. */
export function membersView(state: State): () => void {
  const search = byId('member-search') as HTMLInputElement
  const field = byId('member-field')
  const showField = keeper<MemberJson, HTMLElement>(field, {
    key: ({ name }) => name,
    make: ({ name }) => element('i', { title: name }),
    update: (made, member) => mark(made, 'class', member.state),
  })
  const showRows = keeper<MemberJson, HTMLTableRowElement>(byId('member-rows'), {
    key: ({ name }) => name,
    make: ({ name }) =>
      element(
        'tr',
        {},
        element('th', { scope: 'row' }, name),
        element('td'),
        element('td', { class: 'quiet wide' }),
        element('td', { class: 'number' }),
      ),
    update: (made, member) => {
      const [name, status, address, roundTrip] = made.children
      mark(name!, 'class', member.name === state.node?.name ? 'self' : '')
      mark(status!, 'class', `state ${member.state}`)
      say(status!, member.state)
      say(address!, `${member.addr.includes(':') ? `[${member.addr}]` : member.addr}:${member.port}`)
      say(roundTrip!, member.rttMs === null || member.state === 'dead' ? '–' : duration(member.rttMs))
    },
  })
  const render = (): void => {
    const members = [...state.rows.members.values()].sort(
      (left, right) => order[left.state] - order[right.state] || (left.name < right.name ? -1 : 1),
    )
    const counts = states.flatMap((each) => {
      const number = members.filter((member) => member.state === each).length
      return number > 0 ? [`${count(number)} ${each}`] : []
    })
    say(byId('member-counts'), counts.join(', '))
    field.classList.toggle('crowd', members.length > 150)
    mark(field, 'aria-label', `Status of each member: ${counts.join(', ')}`)
    showField([...members].sort((left, right) => (left.name < right.name ? -1 : 1)))
    const sought = search.value.trim().toLowerCase()
    const found = members.filter(({ name, addr }) => name.toLowerCase().includes(sought) || addr.startsWith(sought))
    showRows(found)
    byId('member-none').hidden = found.length > 0
    search.parentElement!.hidden = members.length < 12 && sought === ''
  }
  search.addEventListener('input', render)
  return render
}
