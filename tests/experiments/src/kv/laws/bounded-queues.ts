import { MAX_INBOX_BYTES } from '@hearsay/kv'
import { MAX_QUEUED_BYTES } from '@hearsay/membership/internal'
import { kvLaw } from './law.ts'

/**
 * Relayed changes that may be queued per entry name. Changes with overlapping sets of names do not always supersede
 * each other.
 */
const RELAYED_PER_NAME = 2

/** Full states that a process may read in one turn before it merges the first. Each contains every key once. */
const STATES_AT_ONCE = 32

export const boundedQueues = kvLaw(
  {
    name: 'bounded-queues',
    law: 'Newer changes take the place of older ones in the queue, the inbox keeps its bounds, and tombstones go when their time is over',
  },
  (history, check) => {
    const { keys, names, writers, inboxPairsPerKey, tombstoneMs, skewMs } = history.setting
    // An edit affects either one entry name or all names of a key.
    const mostLocal = keys * (names + 1)
    const mostRelayed = RELAYED_PER_NAME * keys * (names + writers)
    return {
      looked(store) {
        const { local, relayed, queuedBytes, inboxPairs, inboxBytes } = store.depths()
        check(
          local <= mostLocal && relayed <= mostRelayed && queuedBytes <= MAX_QUEUED_BYTES,
          store,
          () => `${local} changes of its own and ${relayed} others wait, ${queuedBytes} bytes, for ${keys} keys`,
        )
        check(
          inboxPairs <= keys * (inboxPairsPerKey + STATES_AT_ONCE) && inboxBytes <= MAX_INBOX_BYTES,
          store,
          () => `${inboxPairs} pairs of ${inboxBytes} bytes wait to be merged`,
        )
      },
      changed({ store, key, reading, origin }) {
        // The tombstone's timestamp comes from another clock, and both clocks have millisecond resolution.
        const limit = Math.floor(history.wallMs) - tombstoneMs - 2 * skewMs
        const old = origin === 'local' || origin === 'remote' ? reading.removals : []
        // The removal record of an entry that was added again does not count as a tombstone.
        for (const { name, line, buriedAtMs } of old)
          if (!reading.marks.some((mark) => mark.name === name && mark.line === line))
            check(buriedAtMs >= limit, store, () => `${key}: ${name} was removed ${history.wallMs - buriedAtMs} ms ago`)
      },
    }
  },
)
