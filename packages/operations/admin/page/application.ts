/** The cards of the application: sharded states, requests, topics and presence. Unused ones are hidden. */
import type { ListJson } from '../src/overview/application.ts'
import type { RequestJson } from '../src/overview/requests.ts'
import type { HostJson, ShardedStateJson } from '../src/overview/sharded-states.ts'
import { byId, element, keeper, mark, say } from './dom.ts'
import { count, counted, rate } from './format.ts'
import type { State } from './state.ts'

interface Row {
  readonly name: string
  /** Shown after the name. */
  readonly note?: string
  readonly cells: readonly string[]
  /** The index of a cell that needs attention. */
  readonly alert?: number | false
}

/** Returns a function that renders the cards of the application. */
export function applicationView(state: State): () => void {
  const showRequests = tableView(byId('requests'))
  const showTopics = tableView(byId('topics'))
  const showPresence = tableView(byId('presence'))
  const showStates = statesView(state)
  return () => {
    const { shardedStates, requests, topics, presence } = state.application
    showCard('sharding', shardedStates)
    showStates(shardedStates?.rows ?? [])
    showCard('requests', requests)
    showRequests(
      (requests?.rows ?? []).map(({ name, side, perSecond, errors, p99 }) => ({
        name,
        note: side === 'caller' ? 'sent' : 'handled',
        cells: [rate(perSecond), count(errors), bucket(p99)],
        alert: errors > 0 && 1,
      })),
    )
    showCard(
      'topics',
      topics,
      topics && `Published per second: ${rate(topics.publishedPerSecond)}. Gaps since startup: ${count(topics.gaps)}.`,
    )
    showTopics(
      (topics?.rows ?? []).map(({ name, subscribers, receivedPerSecond, gaps }) => ({
        name,
        cells: [count(subscribers), rate(receivedPerSecond), count(gaps)],
        alert: gaps > 0 && 2,
      })),
    )
    showCard('presence', presence, presence && `Entries tracked by this node: ${count(presence.localEntries)}.`)
    showPresence((presence?.rows ?? []).map(({ name, keys }) => ({ name, cells: [count(keys)] })))
  }
}

function showCard(id: string, list: ListJson<unknown> | undefined, summary = ''): void {
  byId(id).hidden = list === undefined
  const omitted = list && list.count > list.rows.length ? `Showing ${list.rows.length} of ${count(list.count)}.` : ''
  say(byId(`${id}-summary`), `${omitted} ${summary}`.trim())
}

/** Returns a function that renders rows into the table in `parent`, sorted by name so that they stay in place. */
function tableView(parent: Element): (rows: readonly Row[]) => void {
  const key = ({ name, note = '' }: Row): string => `${name}\n${note}`
  const show = keeper<Row, HTMLTableRowElement>(parent.querySelector('tbody')!, {
    key,
    make: ({ name, note = '', cells }) =>
      element(
        'tr',
        {},
        element('th', { scope: 'row' }, element('bdi', { title: name }, name), ' ', element('small', {}, note)),
        ...cells.map(() => element('td')),
      ),
    update(made, { cells, alert }) {
      for (const [at, text] of cells.entries()) {
        say(made.cells[at + 1]!, text)
        mark(made.cells[at + 1]!, 'class', at === alert ? 'number state dead' : 'number')
      }
    },
  })
  return (rows) => {
    parent.querySelector<HTMLElement>('.scroll')!.hidden = rows.length === 0
    show(rows.toSorted((left, right) => key(left).localeCompare(key(right), 'en', { numeric: true })))
  }
}

function statesView(state: State): (states: readonly ShardedStateJson[]) => void {
  const template = (byId('sharded-state') as HTMLTemplateElement).content.firstElementChild!
  const tables = new WeakMap<Element, (rows: readonly Row[]) => void>()
  return keeper<ShardedStateJson, Element>(byId('sharded-states'), {
    key: ({ name }) => name,
    make({ name }) {
      const made = template.cloneNode(true) as Element
      say(made.querySelector('h3')!, name)
      mark(made.querySelector('.scroll')!, 'aria-label', `Hosts of ${name}`)
      tables.set(made, tableView(made))
      return made
    },
    update(made, { hosts, hostCount }) {
      const known = hosts.flatMap(({ figures }) => figures ?? [])
      const total = known.reduce((sum, { keys }) => sum + keys, 0)
      const part = known.length < hostCount ? `${known.length} of ` : ''
      say(made.querySelector('p')!, `${counted(total, 'key')} on ${part}${counted(hostCount, 'host')}`)
      tables.get(made)!(hosts.map((host) => hostRow(host, host.name === state.node?.name)))
    },
  })
}

const hostNotes = { ok: '', pending: '', unreachable: 'no response', unsupported: 'starting' }

function hostRow({ name, status, figures }: HostJson, isSelf: boolean): Row {
  const note = isSelf ? 'this node' : hostNotes[status]
  if (figures === undefined) return { name, note, cells: ['–', '–', '–', '–', '–'] }
  const { keys, callsPerSecond, errors, unsavedKeys, shardsIn, shardsOut } = figures
  const handovers = `${count(shardsIn)} / ${count(shardsOut)}`
  return {
    name,
    note,
    cells: [count(keys), rate(callsPerSecond), count(errors), count(unsavedKeys), handovers],
    alert: errors > 0 && 2,
  }
}

/** Formats a percentile as the bound of its bucket, because a histogram has no more precise value. */
function bucket(p99: RequestJson['p99']): string {
  if (p99 === undefined) return '–'
  const ms = p99.atMostMs ?? p99.aboveMs
  return `${p99.atMostMs === null ? '>' : '≤'} ${ms < 1000 ? `${ms} ms` : `${ms / 1000} s`}`
}
