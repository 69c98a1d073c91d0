/** Items with a TTL. The store's state machine runs on virtual time, so that no two expiries share any work. */
import assert from 'node:assert/strict'
import { lastWriterMap, orSet, register, type ValueType } from '@hearsay/kv'
import { KvMachine } from '@hearsay/kv/src/replica/machine.ts'
import { asUnixMs } from '@hearsay/kv/src/types/system.ts'
import { type Collection, type Collections, editedIndex } from '../collection.ts'

const START_MS = 1_700_000_000_000
const RETENTION_MS = 4
/** Time between two expiries, in which the first item is also removed from memory. */
const GAP_MS = 10
const YEAR_MS = 365 * 86_400_000

const expiring = <State>(
  items: string,
  type: ValueType<State>,
  edit: (name: string, ttlMs: number) => { readonly key: string; readonly state: State },
): Collection => ({
  items,
  size: 50_000,
  async prepare(size) {
    const machine = new KvMachine({ leftIngestersTimeoutMs: RETENTION_MS, obsoleteEntriesTimeoutMs: RETENTION_MS })
    let now = 0
    const handle = (input: Parameters<KvMachine['handle']>[0]) => machine.handle(input, now, asUnixMs(START_MS + now))
    const write = (at: number, ttlMs: number) =>
      handle({ kind: 'write', mode: 'merge', codecId: type.codecId, expectedVersion: 0, ...edit(`n${at}`, ttlMs) })
    const expire = (turn: number): void => {
      write(editedIndex(turn, size), 1)
      const end = now + GAP_MS
      for (let next = machine.nextDeadline(); next && next.at <= end; next = machine.nextDeadline()) {
        now = next.at
        handle({ kind: 'deadline' })
      }
      now = end
    }

    handle({ kind: 'declare', type })
    for (let at = 0; at < size; at++) write(at, YEAR_MS + at)
    expire(0)
    assert.equal([...machine.entries()].flatMap((entry) => entry.type.names(entry.state)).length, size - 1)
    return { 'write, expire and purge one': expire }
  },
})

export const expiry: Collections = {
  'key-expiry': expiring('keys with a TTL', register, (key, ttlMs) => ({
    key,
    state: register.empty().set(1, { ttlMs }),
  })),
  'map-expiry': expiring('map entries with a TTL', lastWriterMap, (name, ttlMs) => ({
    key: 'map',
    state: lastWriterMap.empty().set(name, 1, { ttlMs }),
  })),
  'set-expiry': expiring('set elements with a TTL', orSet, (name, ttlMs) => ({
    key: 'set',
    state: orSet.empty().add(name, { ttlMs }),
  })),
}
