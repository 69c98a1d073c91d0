/** Kinds of hand-written `load` and `save` that compare a version. */
import { type Database, fail } from './database.ts'

interface State {
  ops: number[]
  version: number
}

interface Callbacks<Own extends State> {
  load(key: string): Promise<Own>
  save(key: string, state: Own): Promise<boolean>
  /** The only method. */
  add(state: Own, op: number): unknown
  snapshot?(state: Own): unknown
  restore?(snapshot: never): Own
}

const versioned = (db: Database): Callbacks<State> => ({
  load: (key) => db.read(key).then(({ ops, version }) => ({ ops, version })),
  save: async (key, state) => (await db.replace(key, state.ops, { version: state.version })) && ++state.version > 0,
  add: ({ ops }, op) => ops.push(op),
})

/** Writes only the new calls, and does not put them back after a failure. */
const buffered = (db: Database, loadedCount: number): Callbacks<State & { pending: number[] }> => ({
  load: (key) => db.read(key).then(({ ops, version }) => ({ ops: ops.slice(-loadedCount), version, pending: [] })),
  save: async (key, state) =>
    (await db.append(key, state.pending.splice(0), { version: state.version })) && ++state.version > 0,
  add: ({ ops, pending }, op) => ops.push(op) + pending.push(op),
})

class Model {}

export const PROGRAMS = {
  'a version': versioned,
  'a version that is raised in advance': (db) => ({
    ...versioned(db),
    save: (key, state) => db.replace(key, state.ops, { version: state.version++ }),
  }),
  'a version that throws on a conflict': (db) => ({
    ...versioned(db),
    save: async (key, state) => (await versioned(db).save(key, state)) || fail(),
  }),
  'a class instance': (db) => ({
    ...versioned(db),
    load: async (key) => Object.assign(new Model(), await versioned(db).load(key)),
  }),
  'a snapshot of bytes': (db) => ({
    ...versioned(db),
    snapshot: ({ version, ops }) => Uint8Array.of(version, ...ops),
    restore: ([version, ...ops]: Uint8Array) => ({ version: version!, ops }),
  }),
  'a buffer': (db) => buffered(db, Number.POSITIVE_INFINITY),
  'a buffer and a truncating load': (db) => buffered(db, 2),
} satisfies Record<string, (database: Database) => Callbacks<State>>

export type ProgramName = keyof typeof PROGRAMS
