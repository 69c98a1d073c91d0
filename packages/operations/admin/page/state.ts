/** The page's copy of the overview, updated row by row from the server's stream. */
import type { ApplicationJson } from '../src/overview/application.ts'
import type { NodeJson, OverviewJson, UpdateJson } from '../src/overview/overview.ts'
import { keyOfRow, type ListName, rowKeys } from '../src/overview/rows.ts'

/** All data that the page can display. Rows are in order of arrival. */
export interface State {
  node: NodeJson | undefined
  application: ApplicationJson
  readonly rows: { readonly [List in ListName]: Map<string, OverviewJson[List][number]> }
}

/** The name of a part of the state, used to report what changed. */
export type Part = ListName | 'node' | 'application'

const lists = Object.keys(rowKeys) as ListName[]

/** Returns the state before the first overview has arrived. */
export const emptyState = (): State => ({
  node: undefined,
  application: {},
  rows: Object.fromEntries(lists.map((list) => [list, new Map()])) as unknown as State['rows'],
})

/** Replaces the state with a full overview. Returns all parts as changed. */
export function reset(state: State, overview: OverviewJson): ReadonlySet<Part> {
  for (const list of lists) state.rows[list].clear()
  state.application = {}
  apply(state, overview)
  return new Set<Part>([...lists, 'node', 'application'])
}

/** Applies an update to the state. Returns the parts that changed. */
export function apply(state: State, update: UpdateJson): ReadonlySet<Part> {
  const parts = new Set<Part>()
  if (update.node) {
    state.node = update.node
    parts.add('node')
  }
  if (update.application) {
    state.application = update.application
    parts.add('application')
  }
  for (const list of lists) {
    const rows = state.rows[list] as Map<string, object>
    for (const key of update.gone?.[list] ?? []) {
      rows.delete(key)
      parts.add(list)
    }
    for (const row of update[list] ?? []) {
      rows.set(keyOfRow(list, row), row)
      parts.add(list)
    }
  }
  return parts
}
