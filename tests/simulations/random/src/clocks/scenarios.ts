/** Scripted cases that random faults seldom reach. They are checked against the same model. */
import { type ClocksCase, HOUR_MS, type Key, MINUTE_MS, SETTLE_MS, type Step } from './case.ts'
import { drawClocksCase } from './draw.ts'

const key: Key = 'map/1'
const write = (member: number, ttlMs?: number, part = 'a'): Step => ({
  kind: 'write',
  member,
  key,
  part,
  lifetime: ttlMs ? { ttlMs } : {},
})
const clock = (member: number, offsetMs: number): Step => ({ kind: 'clock', member, offsetMs })
const leave = (member: number): Step => ({ kind: 'leave', member })
const start = (member: number): Step => ({ kind: 'start', member })
const cutOff = (...members: number[]): Step => ({ kind: 'partition', members })
const spread: Step = { kind: 'wait', ms: 4000 }
const settle: Step = { kind: 'wait', ms: SETTLE_MS + 4000 }

const add: Step = { kind: 'write', member: 1, key: 'counter/1', part: 'a', lifetime: {} }
const compact: Step = { kind: 'compact', member: 0, key: 'counter/1' }
const oneWay: Step = { kind: 'partition', members: [1], outage: 'inbound' }
const gossip: Step = { kind: 'wait', ms: 1500 }
/** Frequent reads, which catch a wrong value that the next exchange repairs. */
const watchClosely = Array.from({ length: 200 }, (): Step => ({ kind: 'wait', ms: 100 }))
/** Member 1 keeps adding while a compaction cannot reach it. */
const compactedOneWay = [add, spread, oneWay, compact, add, gossip]
const custom = (member: number): Step => ({ kind: 'write', member, key: 'custom/1', part: 'a', lifetime: {} })

const written = (size: number, ...steps: Step[]): ClocksCase => ({ seed: 1, size, hasDataDir: true, steps })

export const clockScenarios = {
  // The only copy of a value is saved and restored while the clock is hours behind.
  'slow-restart': written(
    2,
    leave(1),
    write(0),
    clock(0, -8 * HOUR_MS),
    write(0, undefined, 'b'),
    leave(0),
    start(0),
    clock(0, 0),
  ),
  // A member deletes a key while it is alone and hours ahead, and the key is rewritten after the correction.
  'future-deletion': written(
    2,
    write(0),
    spread,
    leave(1),
    settle,
    clock(0, 2 * HOUR_MS),
    { kind: 'delete', member: 0, key },
    clock(0, 0),
    start(1),
    settle,
    write(1),
    settle,
  ),
  // A clock is set back to before a deletion whose tombstone it has purged, and then the deleted entry arrives.
  'clock-before-deletion': written(
    2,
    write(0),
    spread,
    cutOff(1),
    { kind: 'remove', member: 0, key, part: 'a' },
    settle,
    clock(0, -SETTLE_MS - 8000),
    cutOff(),
    settle,
  ),
  // Entries that are dated after a fast clock expire, a slow clock still shows the last one, and the entry is
  // rewritten.
  'rewrite-after-expiry': written(
    3,
    clock(0, 25 * MINUTE_MS),
    clock(2, -2 * MINUTE_MS),
    write(0),
    spread,
    write(1, 10_000),
    write(1, 11_000),
    settle,
    write(1),
    settle,
  ),
  // Like the previous case, but in a key that the member with the fast clock has deleted.
  'rewrite-in-deleted-key': written(
    3,
    clock(0, 25 * MINUTE_MS),
    clock(2, -2 * MINUTE_MS),
    write(0),
    spread,
    { kind: 'delete', member: 0, key },
    settle,
    write(1, 10_000),
    write(1, 11_000),
    spread,
    cutOff(2),
    settle,
    settle,
    write(1),
    cutOff(),
    settle,
  ),
  // A fast clock expires and purges its own write, which the other member still shows, and rewrites it after the
  // correction.
  'rewrite-after-purge': written(
    2,
    clock(0, 10 * MINUTE_MS),
    write(0, 10_000),
    spread,
    cutOff(0),
    settle,
    clock(0, 0),
    write(0),
    cutOff(),
    settle,
  ),
  // A fast clock expires a count, and is corrected before it purges it.
  'early-count-expiry': written(
    2,
    { kind: 'write', member: 0, key: 'counter/1', part: 'a', lifetime: { ttlMs: 118_000 } },
    clock(1, 2 * MINUTE_MS),
    spread,
    clock(1, 0),
    settle,
  ),
  // Three cases depend on message order. These world seeds produce the orders that expose their bugs.
  'missed-addition': { ...drawClocksCase(694), seed: 1 },
  'add-during-clear': { ...drawClocksCase(893), seed: 4 },
  'corrected-clock': { ...drawClocksCase(3, 4), seed: 7 },
  // A counter is compacted twice during an outage. In the second case, the writer learns of the first compaction.
  'unseen-compactions': written(2, ...compactedOneWay, cutOff(1), add, settle, compact, add, cutOff(), ...watchClosely),
  'seen-compaction': written(
    3,
    ...compactedOneWay,
    cutOff(1),
    spread,
    add,
    cutOff(0),
    settle,
    settle,
    compact,
    settle,
    cutOff(),
  ),
  // The later of two concurrent writes repeats the value that its member has.
  'repeated-value': written(2, write(0), spread, cutOff(1), write(1), spread, {
    kind: 'rewrite',
    member: 0,
    key,
    part: 'a',
  }),
  // The last member to stop has a write of a custom type, and starts after the other has used its old snapshot.
  'old-custom-snapshot': written(
    2,
    custom(0),
    spread,
    leave(0),
    custom(1),
    leave(1),
    settle,
    start(0),
    settle,
    settle,
    start(1),
  ),
  // A member misses a removal and a write for longer than the retention.
  'missed-removal': written(
    2,
    write(0),
    spread,
    cutOff(1),
    { kind: 'remove', member: 0, key, part: 'a' },
    write(0, undefined, 'b'),
    settle,
  ),
} satisfies Record<string, ClocksCase>
