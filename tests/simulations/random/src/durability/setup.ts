/** The application and deployment of one run, which its seed determines. */
import { pick } from '../harness/pick.ts'
import type { shapes } from './shapes.ts'

/** Whether the state has no `save`, or has one. */
export const LEVELS = ['memory', 'saved'] as const
export type Level = (typeof LEVELS)[number]

export const WRITTEN_KEYS: readonly string[] = ['a', 'b', 'c', 'd', 'e'].map((name) => `room-${name}`)
export const KEYS: readonly string[] = [...WRITTEN_KEYS, 'read-only']
/** The key on which calls set a value, if the state has `save`. */
export const SETTING_KEY = 'setting'

export interface Setup {
  readonly level: Level
  readonly shape: keyof typeof shapes
  /** How the result of `load` differs from what was saved. */
  readonly rows: 'exact' | 'added fields' | 'truncated'
  readonly hostCount: number
  /** Whom members join: all addresses, the first one, or the first one while that member itself has no seeds. */
  readonly seeds: 'all' | 'first' | 'first, which has none'
  /** When `save` increments the version in the state. */
  readonly versioning: 'before the write' | 'after the write'
  /** Whether a state with `save` also sets `durable`, which must make no difference. */
  readonly setsDurable: boolean
  /** Whether `reads` lists the method that only reads. Otherwise its result must be as current as the row. */
  readonly listsReads: boolean
  /** Whether `onConflict` merges the copies of a state without `save`. Otherwise there is no such callback. */
  readonly merges: boolean
  readonly idleMs: number | undefined
  /** A limit that the rooms soon outgrow, or the default. */
  readonly maxSnapshotBytes: number | undefined
}

/** `rowRandom` is a separate sequence, so that recorded seeds keep their episodes. */
export function randomSetup(level: Level, random: () => number, rowRandom: () => number): Setup {
  return {
    level,
    rows: level === 'memory' ? 'exact' : pick(rowRandom, ['exact', 'exact', 'added fields', 'truncated']),
    hostCount: pick(random, [1, 2, 2, 2, 2, 3, 3, 3, 4, 5]),
    seeds: pick(random, ['all', 'all', 'first', 'first', 'first, which has none']),
    versioning: pick(rowRandom, ['before the write', 'after the write', 'after the write']),
    setsDurable: random() < 0.5 && level === 'saved',
    listsReads: rowRandom() < 0.5,
    merges: random() < 0.4 && level === 'memory',
    idleMs: level === 'memory' ? undefined : pick(random, [undefined, 2000, 8000]),
    maxSnapshotBytes: random() < 0.1 ? 24 : undefined,
    shape: pick(random, ['log', 'balance', 'queue']),
  }
}
