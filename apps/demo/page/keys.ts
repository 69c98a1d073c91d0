/** The form that writes a key, and each value of each key with the members that have it. */
import { MAX_TEXT_LENGTH } from '../src/actions.ts'
import type { DemoJson } from '../src/page/state.ts'
import { perform } from './client.ts'
import { byId, element, field, keeper, offerMembers, onSubmit, say } from './dom.ts'

interface Copy {
  readonly key: string
  readonly value: string
  readonly holders: string[]
}

const form = byId('key-form') as HTMLFormElement
const text = (name: string): string => field(form, name).value

for (const name of ['key', 'value']) field(form, name).maxLength = MAX_TEXT_LENGTH
onSubmit(form, () => perform({ do: 'write', member: text('member'), key: text('key'), value: text('value') }))

const idOf = (key: string, value: string): string => JSON.stringify([key, value])

const showCopies = keeper<Copy, HTMLElement>(byId('copies'), {
  key: ({ key, value }) => idOf(key, value),
  make: ({ key, value }) =>
    element(
      'li',
      {},
      element('span', {}, `${key} = `, element('strong', {}, value)),
      ' ',
      element('span', { class: 'quiet' }),
    ),
  update: (row, { holders }) => say(row.lastElementChild!, `on ${holders.join(', ')}`),
})

export function showKeys({ members }: DemoJson): void {
  const copies = new Map<string, Copy>()
  for (const { name, values } of members)
    for (const [key, value] of values) {
      const copy = copies.get(idOf(key, value)) ?? { key, value, holders: [] }
      copy.holders.push(name)
      copies.set(idOf(key, value), copy)
    }
  showCopies([...copies.values()].sort((one, other) => one.key.localeCompare(other.key)))
  offerMembers(form, members)
}
