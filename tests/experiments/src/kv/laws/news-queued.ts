import type { Queued, StoreView } from '../observer.ts'
import type { Contents } from '../reading.ts'
import { kvLaw } from './law.ts'

const namesOf = ({ marks, removals }: Contents): Set<string> => new Set([...marks, ...removals].map(({ name }) => name))

export const newsQueued = kvLaw(
  {
    name: 'kv-news-queued',
    law: 'Whatever is new to a store is queued for gossip at once, unless it expired already or all others have connections: edits of its own apart from what it passes on, and under the names of what changed, so that it takes the place of older news',
  },
  (history, check) => {
    const last = new Map<StoreView, Map<string, Queued>>()
    const isOver = ({ marks, removals }: Contents): boolean =>
      marks.length === 0 && removals.some(({ buriedAtMs }) => !history.isKept(buriedAtMs, history.setting.tombstoneMs))
    return {
      queued(queued) {
        const own = last.get(queued.store) ?? new Map<string, Queued>()
        last.set(queued.store, own)
        own.set(queued.key, queued)
      },
      changed({ store, key, origin, change, reading }) {
        if (origin === 'expiry' || origin === 'snapshot' || isOver(change) || !store.isGossiping()) return
        const queued = last.get(store)?.get(key)
        const isDeletion = reading.deletedAtMs !== undefined
        const expected = origin === 'local' && !isDeletion ? 'local' : 'relayed'
        const isThere = queued?.version === reading.version && (isDeletion || queued.class === expected)
        check(
          isThere,
          store,
          () =>
            `version ${reading.version} of ${key}, ${origin}: queued last was ${queued?.version} as ${queued?.class}`,
        )
        if (!isThere) return
        const [names, changed] = [new Set(queued.names), namesOf(change)]
        // Watchers also learn of removals whose tombstones are too old to be replicated.
        const removals = change.removals.filter(({ buriedAtMs }) =>
          history.isKept(buriedAtMs, history.setting.tombstoneMs),
        )
        const replicated = namesOf({ ...change, removals })
        check(
          [...replicated].every((name) => names.has(name)) && [...names].every((name) => changed.has(name)),
          store,
          () => `${key}: queued as ${[...names].join(', ')}, and what changed is ${[...changed].join(', ')}`,
        )
      },
    }
  },
)
