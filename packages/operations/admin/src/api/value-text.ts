/** The JSON form of a value as text. A large map, set or ring is converted a few entries at a time. */
import type { AnyValueType } from '@hearsay/kv'
import type { JsonText } from '../http/json-text.ts'
import { sortInSteps } from '../pace.ts'
import { entriesField } from './edited-copy.ts'

/** Number of entries that are converted at once. */
const ENTRIES_PER_STEP = 128

/** Returns the text of `type.toJson(state)`, on one line unless `indent` is given. */
export function* valueText(type: AnyValueType, state: unknown, indent = ''): JsonText {
  const field = entriesField(type)
  const names = field === undefined ? [] : type.names(state)
  if (field === undefined || names.length <= ENTRIES_PER_STEP) {
    yield JSON.stringify(type.toJson(state), undefined, indent) ?? 'null'
    return
  }
  const sorted = yield* sortInSteps(names, (name) => name)
  const line = (depth: number): string => (indent === '' ? '' : `\n${indent.repeat(depth)}`)
  const colon = indent === '' ? ':' : ': '
  let separator = `{${line(1)}"${field}"${colon}{`
  for (let first = 0; first < sorted.length; first += ENTRIES_PER_STEP) {
    const part = type.toJson(type.only!(state, sorted.slice(first, first + ENTRIES_PER_STEP)))
    for (const [name, entry] of Object.entries(part[field])) {
      const text = JSON.stringify(entry, undefined, indent).replaceAll('\n', line(2))
      yield `${separator}${line(2)}${JSON.stringify(name)}${colon}${text}`
      separator = ','
    }
  }
  yield `${line(1)}}${line(0)}}`
}
