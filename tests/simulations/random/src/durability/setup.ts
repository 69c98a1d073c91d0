/** The application and deployment of one run, which its seed determines. */
import { pick } from '../harness/pick.ts'
import type { shapes } from './shapes.ts'

export const LEVELS = ['memory', 'saved', 'durable'] as const
export type Level = (typeof LEVELS)[number]

export const WRITTEN_KEYS: readonly string[] = ['a', 'b', 'c', 'd', 'e'].map((name) => `room-${name}`)
export const KEYS: readonly string[] = [...WRITTEN_KEYS, 'read-only']
/** The key on which durable calls set a value. */
export const SETTING_KEY = 'setting'

export interface Setup {
  readonly level: Level
  readonly shape: keyof typeof shapes
  /** How the result of `load` differs from what was saved. */
  readonly rows: 'exact' | 'added fields' | 'truncated'
  readonly hostCount: number
  /** Whom members join: all addresses, the first one, or the first one while that member itself has no seeds. */
  readonly seeds: 'all' | 'first' | 'first, which has none'
  /** When a conditional `save` increments the version in the state. With `none`, saves are unconditional. */
  readonly versioning: 'none' | 'before the write' | 'after the write'
  /** How `save` reports a database error. Keyv resolves `false`. */
  readonly onError: 'throw' | 'false'
  /** Whether `onConflict` merges the copies. Otherwise there is no such callback. */
  readonly merges: boolean
  readonly saveIntervalMs: number | undefined
  readonly idleMs: number | undefined
  /** A limit that the rooms soon outgrow, or the default. */
  readonly maxSnapshotBytes: number | undefined
}

/** `rowRandom` is a separate sequence, so that recorded seeds keep their episodes. */
export function randomSetup(level: Level, random: () => number, rowRandom: () => number): Setup {
  const isConditional = level === 'durable' || (level === 'saved' && random() < 0.6)
  return {
    level,
    rows: level === 'memory' ? 'exact' : pick(rowRandom, ['exact', 'exact', 'added fields', 'truncated']),
    hostCount: pick(random, [1, 2, 2, 2, 2, 3, 3, 3, 4, 5]),
    seeds: pick(random, ['all', 'all', 'first', 'first', 'first, which has none']),
    versioning: isConditional ? pick(random, ['before the write', 'after the write', 'after the write']) : 'none',
    onError: isConditional ? 'throw' : pick(random, ['throw', 'false']),
    merges: random() < 0.4,
    saveIntervalMs: level === 'saved' ? pick(random, [undefined, undefined, 1000]) : undefined,
    idleMs: level === 'memory' ? undefined : pick(random, [undefined, 2000, 8000]),
    maxSnapshotBytes: random() < 0.1 ? 24 : undefined,
    shape: pick(random, ['log', 'balance', 'queue']),
  }
}
