/** The cards that list the store's keys and their recent changes. */
import type { KeyJson } from '../src/api/key-list.ts'
import type { ChangeJson, FieldJson } from '../src/overview/changes.ts'
import { byId, element, keeper, mark, say } from './dom.ts'
import { bytes, clock, count, counted } from './format.ts'
import type { State } from './state.ts'

/** Returns a function that renders the list of keys. */
export function keysView(state: State): () => void {
  const show = keeper<KeyJson, HTMLTableRowElement>(byId('key-rows'), {
    key: ({ key }) => key,
    make: ({ key }) =>
      element(
        'tr',
        {},
        element('th', { scope: 'row' }, element('a', { href: linkTo(key) }, key), element('small')),
        element('td', { class: 'number' }),
        element('td', { class: 'number' }),
      ),
    update: (row, { codec, size, deleted, updatedAt }) => {
      const [name, weight, when] = row.children
      mark(row, 'class', deleted ? 'deleted' : '')
      say(name!.lastElementChild!, codec)
      say(weight!, deleted ? 'deleted' : bytes(size))
      say(when!, clock(updatedAt))
    },
  })
  return () => {
    const keys = [...state.rows.keys.values()].sort((left, right) => (left.key < right.key ? -1 : 1))
    const total = state.node?.keyCount ?? keys.length
    say(
      byId('key-counts'),
      total > keys.length ? `the ${keys.length} most recently changed of ${count(total)}` : counted(total, 'key'),
    )
    byId('keys').classList.toggle('empty', total === 0)
    show(keys)
  }
}

/** Returns the relative URL that shows a key's value. */
const linkTo = (key: string): string => `memberlist?viewKey=${encodeURIComponent(key)}&format=json-pretty`

/** Returns a function that renders the recent changes. */
export function changesView(state: State): () => void {
  const show = keeper<ChangeJson, HTMLLIElement>(byId('change-rows'), { key: ({ id }) => id, make: changeItem })
  return () => {
    const changes = [...state.rows.changes.values()].reverse()
    byId('change-none').hidden = changes.length > 0
    // Heartbeats are listed after all other changes.
    show([...changes.filter(({ routine }) => !routine), ...changes.filter(({ routine }) => routine)])
  }
}

function changeItem({ key, codec, at, origin, deleted, routine, fields, more }: ChangeJson): HTMLLIElement {
  const head = element(
    'p',
    {},
    element('strong', {}, key),
    element('span', { class: 'quiet' }, ` ${origins[origin] ?? origin} `),
    element('time', { datetime: at, class: 'quiet' }, clock(at)),
  )
  if (deleted) return element('li', {}, head, element('p', {}, element('del', {}, 'The key was deleted.')))
  if (routine) {
    const about = fields.map(({ entry }) => entry || 'the value').join(', ')
    return element(
      'li',
      { class: 'routine' },
      head,
      element(
        'p',
        { class: 'quiet' },
        codec === 'ringDesc' ? `heartbeat of ${about}` : `${about} written again, unchanged`,
      ),
    )
  }
  const list = element('dl', {}, ...byEntry(fields).map((its) => entryItem(its, origin)))
  return element(
    'li',
    {},
    head,
    list,
    ...(more > 0 ? [element('p', { class: 'quiet' }, `and ${counted(more, 'more field')}`)] : []),
  )
}

const origins: Readonly<Record<string, string>> = {
  local: 'changed locally',
  remote: 'changed remotely',
  expiry: 'expired',
}

/** Groups fields by the entry that contains them. */
function byEntry(fields: readonly FieldJson[]): readonly (readonly FieldJson[])[] {
  const entries = new Map<string, FieldJson[]>()
  for (const field of fields) entries.set(field.entry, [...(entries.get(field.entry) ?? []), field])
  return [...entries.values()]
}

/** Renders an entry's name, its writer, and the old and new values of its fields. */
function entryItem(fields: readonly FieldJson[], origin: string): HTMLElement {
  const { entry, name, writer } = fields[0]!
  const isPlain = fields.length === 1 && name === ''
  // An expired entry still names the member that last wrote it.
  const by = writer && origin !== 'expiry' ? [element('span', { class: 'quiet' }, ` by ${writer}`)] : []
  return element(
    'div',
    isPlain ? { class: 'line' } : {},
    element('dt', {}, entry || 'value', ...(isPlain ? [] : by)),
    ...fields.map((field) => element('dd', {}, ...fieldParts(field), ...(isPlain ? by : []))),
  )
}

function fieldParts({ name, before, after, removed, unit }: FieldJson): readonly (HTMLElement | string)[] {
  const shown = (value: string) =>
    unit && Number(value) > 0 ? clock(Number(value) * (unit === 's' ? 1000 : 1)) : value || '""'
  return [
    ...(name === '' ? [] : [element('span', { class: 'quiet' }, `${name} `)]),
    ...(before === undefined ? [] : [element('del', {}, shown(before)), ' ']),
    removed ? element('span', { class: 'quiet' }, 'removed') : element('ins', {}, shown(after)),
  ]
}
