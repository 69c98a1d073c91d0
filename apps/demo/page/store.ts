/** The replicated store: its checked counts, what the latest change has moved, and where each key is. */
import { coloursFor } from '@hearsay/admin/page/colours.ts'
import { count, counted } from '@hearsay/admin/page/format.ts'
import type { DemoJson } from '../src/page/state.ts'
import type { KeyJson, StoreJson } from '../src/page/store-state.ts'
import { COPY_COUNT } from '../src/store/protocol.ts'
import { perform } from './client.ts'
import { byId, element, keeper, mark, onPress, say } from './dom.ts'
import { techniqueOf } from './settings.ts'

const STALE_RING =
  'Gossip and push/pull are off. Keys still move, but the ring and the letters shown here are out of date.'

const list = new Intl.ListFormat('en-GB')

onPress(byId('accept-loss'), () => perform({ do: 'accept-loss' }))

const showKeys = keeper<KeyJson & { readonly colourOf: (name: string) => string }, HTMLElement>(byId('store-keys'), {
  key: ({ key }) => key,
  make: ({ key }) =>
    element(
      'li',
      { 'data-key': key },
      element('span', { class: 'key' }, key),
      element('span', { class: 'holders', role: 'img' }),
      element('span', { class: 'fate' }),
    ),
  update(row, key) {
    const [, holders, fate] = row.children
    const label = `on ${key.holders.join(', ') || 'no member'}${key.behind.length > 0 ? `; ${behindText(key.behind)}` : ''}`
    if (holders!.ariaLabel !== label)
      holders!.replaceChildren(...key.holders.map((name) => element('i', { title: name }, name[0]!)))
    for (const [index, name] of key.holders.entries())
      mark(holders!.children[index]!, 'class', `${key.colourOf(name)}${key.behind.includes(name) ? ' behind' : ''}`)
    mark(holders!, 'aria-label', label)
    say(fate!, fateOf(key))
    mark(
      row,
      'class',
      key.lost > 0 ? 'lost' : key.unreadable > 0 ? 'unreadable' : key.from.length + key.to.length > 0 ? 'moved' : '',
    )
  },
})

export function showStore({ store, members, settings }: DemoJson): void {
  for (const name of ['acknowledged', 'readBack', 'lost', 'failed'] as const) say(byId(name), count(store[name]))
  mark(byId('lost'), 'class', store.lost > 0 ? 'dead' : store.unreadable > 0 ? 'suspect' : 'alive')
  say(byId('lost-label'), store.unreadable > 0 ? 'lost, as far as known' : 'lost')
  say(byId('store-change'), changeOf(store))
  const isSplit = members.some(({ side }) => side > 0)
  const trouble = troubleOf(store, isSplit) || (techniqueOf(settings) ? '' : STALE_RING)
  say(byId('store-trouble'), trouble)
  byId('store-notice').hidden = trouble === ''
  byId('accept-loss').hidden = store.blockers.length === 0
  say(byId('outcome'), [changeOf(store), trouble, `${counted(store.lost, 'write')} lost.`].filter(Boolean).join(' '))
  const colourOf = coloursFor(store.ring?.picture.instances.map(({ id }) => id) ?? [])
  showKeys(store.keys.map((key) => ({ ...key, colourOf })))
}

const behindText = (names: readonly string[]): string => `${list.format(names)} may lack writes`

function fateOf({ from, to, lost, unreadable }: KeyJson): string {
  const move = to.length > 0 ? `${from.join(', ')} → ${to.join(', ')}`.trim() : ''
  if (lost > 0) return move ? `${move}, ${count(lost)} lost` : `${counted(lost, 'write')} lost`
  if (unreadable > 0) return 'no quorum'
  return move || (from.length > 0 ? `was on ${from.join(', ')}` : '')
}

function changeOf({ isStarted, change, keys }: StoreJson): string {
  if (!isStarted) return 'The members are founding the ring …'
  if (!change) return 'Kill, stop or add a member to see which keys move.'
  const causes = [...new Set(change.causes.map(([, cause]) => cause))].map((cause) => {
    const names = change.causes.flatMap(([name, each]) => (each === cause ? name : []))
    return `${list.format(names)} ${names.length === 1 ? 'was' : 'were'} ${cause}`
  })
  const moved = keys.filter(({ to }) => to.length > 0).length
  const short = keys.filter(({ holders }) => holders.length < COPY_COUNT).length
  const lacking =
    short > 0 ? `${counted(short, 'key')} ${short === 1 ? 'has' : 'have'} fewer than ${COPY_COUNT} copies` : undefined
  if (change.isMoving) return `${causes.join(', ')}: ${lacking ?? 'handing keys over'} …`
  const result = moved > 0 ? `${moved} of ${keys.length} keys moved` : 'no key moved'
  return `${causes.join(', ')}: ${result}${lacking ? `, and ${lacking}` : ''}.`
}

/** Says why the store cannot serve or move keys, and what helps. */
function troubleOf({ isStarted, ring, blockers, change, unreadable, keys }: StoreJson, isSplit: boolean): string {
  if (isStarted && !ring) return 'No member is running. Restart one.'
  const reads = unreadable > 0 ? `No quorum for ${counted(unreadable, 'key')}: reads and writes fail. ` : ''
  const names = [...new Set(keys.flatMap(({ behind }) => behind))].sort()
  const lagging = names.length > 0 ? `${behindText(names)}. ` : ''
  if (isSplit && (reads + lagging !== '' || change?.isMoving)) return `${reads}${lagging}Heal the network.`
  if (blockers.length > 0)
    return `${reads}The handover waits for ${list.format(blockers)}, whose data was only in memory. Going on may lose writes.`
  return reads
}
