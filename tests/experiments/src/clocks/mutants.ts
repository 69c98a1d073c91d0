/** Mutants of the store's time handling. The clock simulation must catch each of them. */
import { code, condition, drop, leftOf, type Mutant } from '../mutants/mutant.ts'

export const clockMutants: readonly Mutant[] = [
  {
    name: 'expiry not revisited',
    wrong: 'a count that a fast clock has expired stays hidden after the correction',
    at: 'revisit-expiry',
    change: code('false'),
  },
  {
    name: 'purged tombstones forgotten',
    wrong: 'after a clock was set back, a write is stamped before tombstones that it has purged',
    at: 'stamp-after-purged',
    change: code('0'),
  },
  {
    name: 'future not restored',
    wrong: 'a restart drops saved values that are dated far ahead of the clock',
    at: 'restore-future',
    change: code('asUnixMs(Math.max(_wallNow, _savedAt))'),
  },
  {
    name: 'refused deletion kept',
    wrong: 'a deletion from the far future stays in the log, and takes effect when its time comes',
    at: 'drop-refused',
    change: drop,
  },
  {
    name: 'deadline from the stamp',
    wrong: 'a count that is stamped after a deletion from a fast clock lives that much longer',
    at: 'deadline-from-stamp',
    change: code('ttlMs ? expiryOf(ttlMs, context.stampMs) : 0'),
  },
  {
    name: 'count not restored',
    wrong: 'a deleted count that is written back is dropped',
    at: 'count-write-back',
    change: code('[from, checked]'),
  },
  {
    name: 'log ignored by writes',
    wrong: 'a write is not stamped after the logged deletion of its part',
    at: 'stamp-after-log',
    change: code('keyDeletedAt'),
  },
  {
    name: 'set expiry believed',
    wrong: 'a fast clock expires set elements for all members',
    at: 'believe-set-expiry',
    change: condition(false),
  },
  {
    name: 'element not restored',
    wrong: 'a deleted set element that is written back is dropped',
    at: 'add-write-back',
    change: condition(false),
  },
  {
    name: 'longest replacement decides',
    wrong: 'a replaced value may return until the longest of its replacements has expired',
    at: 'latest-replacement',
    change: code('writtenAtMs * LIFETIME_STEPS + LIFETIME_STEPS - 1'),
  },
  {
    name: 'tombstone purged before its stamp',
    wrong: 'the tombstone of an expiry is purged while new writes are still stamped before it',
    at: 'outlast-stamp',
    change: code('this.expiresAtMs ?? this.timestampMs'),
  },
  {
    name: 'old stamp written back',
    wrong: 'a deleted value that is written back keeps its timestamp, and is deleted again',
    at: 'stamp-write-back',
    change: leftOf('&&'),
  },
  {
    name: 'expiry believed',
    wrong: 'a fast clock expires registers and map entries for all members',
    at: 'undo-expiry',
    change: condition(false),
  },
  {
    name: 'no comparison after a step',
    wrong: 'a member whose clock is corrected does not fetch what it has refused or expired',
    at: 'resync-after-step',
    change: drop,
  },
  {
    name: 'deleted key purged early',
    wrong: 'a deleted key is purged with tombstones that are dated ahead of the clock',
    at: 'purge-future-tombstones',
    change: leftOf('&&'),
  },
  {
    name: 'ordered by a wrong clock',
    wrong: 'a member orders its writes by its own clock, however far that is from the majority',
    at: 'order-by-cluster',
    change: condition(true),
  },
  {
    name: 'log follows the clock back',
    wrong: 'after a clock was set back, its member ignores the log records that it had accepted',
    at: 'log-time-set-back',
    change: code('this.times.plausibleNow'),
  },
  {
    name: 'due record not applied',
    wrong: 'a record that was not yet in effect when its data arrived is never applied',
    at: 'pending-records',
    change: drop,
  },
  {
    name: 'correction without the new addition',
    wrong: 'an element that was added again vanishes on a member that missed the addition',
    at: 'correction-with-addition',
    change: code('correction'),
  },
  {
    name: 'removal waits for its date',
    wrong: 'a removal by a fast clock is not applied until correct clocks reach its time',
    at: 'future-removal',
    change: code('timeoutMs > 0 && wallNow - atMs >= timeoutMs / 2'),
  },
  {
    name: 'reset count sent alone',
    wrong: 'an add that is concurrent with a clear is logged as cleared',
    at: 'cleared-with-count',
    change: drop,
  },
]
