/** The timeline card: suspicions, refutations, joins and leaves, newest first. */
import { names } from '../src/text.ts'
import { byId, element, keeper } from './dom.ts'
import { clock } from './format.ts'
import { type Entry, timeline } from './sentence.ts'
import type { State } from './state.ts'

/** Returns a function that renders the timeline. */
export function timelineView(state: State): () => void {
  const show = keeper<Entry, HTMLLIElement>(byId('event-rows'), {
    // The key includes the type and the member count, so that an entry is rendered again when a later event changes it.
    key: ({ id, type, members }) => `${id} ${type} ${members.length}`,
    make: ({ type, at, members, what, why }) =>
      element(
        'li',
        { class: type },
        element('time', { datetime: at }, clock(at)),
        element(
          'p',
          {},
          element('strong', {}, members.length > 4 ? `${members.length} members` : names(members)),
          ` ${what}`,
          ...(members.length > 4 ? [element('small', {}, names(members, 8))] : []),
          ...(why === '' ? [] : [element('small', {}, why)]),
        ),
      ),
  })
  return () => {
    const entries = timeline([...state.rows.events.values()])
    byId('event-none').hidden = entries.length > 0
    show(entries)
  }
}
