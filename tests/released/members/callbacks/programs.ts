/** Kinds of hand-written `load` and `save`. */
import { type Database, fail } from './database.ts'

interface Callbacks<State> {
  load(key: string): Promise<State>
  save(key: string, state: State): Promise<unknown>
  /** The only method. */
  add(state: State, op: number): unknown
  onConflict?(key: string, kept: State, discarded: State): unknown
  snapshot?(state: State): unknown
  restore?(snapshot: never): State
  durable?: boolean
}

/** Called once per process. */
type Program = (database: Database) => Callbacks<object>
type List = { ops: number[] }

const callbacks = <State extends object>(given: Callbacks<State>) => given

/** A state that has all its calls, and merges them after a conflict. */
function list<State extends List>(given: Omit<Callbacks<State>, 'add'>, touch?: (state: State) => unknown) {
  const add = (state: State, op: number) => {
    touch?.(state)
    state.ops.push(op)
  }
  const onConflict = (_: string, kept: State, { ops }: State) => {
    for (const op of ops) if (!kept.ops.includes(op)) add(kept, op)
  }
  return callbacks<State>({ add, onConflict, ...given })
}

/** A sum has one digit per call, so that it still shows which were lost or doubled. */
const BASE = 64
const sumOf = (ops: number[]) => ops.reduce((sum, op) => sum + BASE ** op, 0)
const opsOf = (sum: number, op = 0): number[] =>
  sum > 0 ? [...Array(sum % BASE).fill(op), ...opsOf(Math.floor(sum / BASE), op + 1)] : []

const orUndo = <T>(write: Promise<T>, undo: () => unknown) =>
  write.catch((error: unknown) => {
    undo()
    throw error
  })

const whole = (db: Database) =>
  list({ load: async (key) => ({ ops: (await db.read(key)).ops }), save: (key, { ops }) => db.replace(key, ops) })

const versioned = (db: Database) =>
  list({
    load: (key) => db.read(key).then(({ ops, version }) => ({ ops, version })),
    save: async (key, state) => (await db.replace(key, state.ops, { version: state.version })) && ++state.version > 0,
  })

const versionInRow = (db: Database) =>
  list({ load: versioned(db).load, save: (key, { ops, version }) => db.replace(key, ops, { version }) })

const fenced = (db: Database) =>
  list({
    load: (key) => db.read(key).then(({ ops, token }) => ({ ops, token })),
    save: (key, { ops, token }) => db.replace(key, ops, { token }),
  })

const flagged = (db: Database, save: (key: string, state: List & { isDirty: boolean }) => Promise<unknown>) =>
  list(
    {
      load: async (key) => ({ ops: (await db.read(key)).ops, isDirty: false }),
      save: async (key, state) => !state.isDirty || save(key, state),
    },
    (state) => (state.isDirty = true),
  )

const buffered = (db: Database, save: (key: string, pending: number[]) => Promise<unknown>, prototype?: object) =>
  callbacks({
    load: async (key): Promise<List & { pending: number[] }> =>
      Object.setPrototypeOf({ ops: (await db.read(key)).ops, pending: [] }, prototype ?? Object.prototype),
    save: (key, { pending }) => save(key, pending),
    add: ({ ops, pending }, op) => ops.push(op) + pending.push(op),
  })

const puttingBack = (write: (key: string, ops: number[]) => Promise<unknown>) => (key: string, pending: number[]) => {
  const taken = pending.splice(0)
  return orUndo(write(key, taken), () => pending.unshift(...taken))
}

const counter = (db: Database, save: (key: string, state: { delta: number }) => Promise<unknown>) =>
  callbacks({
    load: async (key) => ({ total: sumOf((await db.read(key)).ops), delta: 0 }),
    save: (key, state) => save(key, state),
    add(state, op) {
      state.total += sumOf([op])
      state.delta += sumOf([op])
    },
  })

function etagByKey(db: Database) {
  const etags = new Map<string, number>()
  return list({
    async load(key) {
      const { ops, version } = await db.read(key)
      etags.set(key, version)
      return { ops }
    },
    async save(key, { ops }) {
      const version = etags.get(key) ?? -1
      return (await db.replace(key, ops, { version })) && etags.set(key, version + 1)
    },
  })
}

class Model {}

export const PROGRAMS = {
  'the whole state': whole,
  'a field that is not stored': (db) =>
    list(
      {
        load: async (key) => ({ ...(await whole(db).load(key)), isBusy: false }),
        save: (k, s) => db.replace(k, s.ops),
      },
      (state) => (state.isBusy = !state.isBusy),
    ),
  'a class instance': (db) => ({
    ...whole(db),
    load: async (key) => Object.assign(new Model(), await whole(db).load(key)),
  }),
  'a snapshot of bytes': (db) => ({
    ...whole(db),
    snapshot: ({ ops }: List) => Uint8Array.from(ops),
    restore: (bytes: Uint8Array) => ({ ops: [...bytes] }),
  }),
  'false and defaults during an outage': (db) =>
    callbacks({
      load: async (key) => ({ seats: 1 + sumOf((await db.read(key).catch(() => ({ ops: [] }))).ops) }),
      save: (key, { seats }) => db.replace(key, opsOf(seats - 1)).catch(() => false),
      add: (state, op) => (state.seats += sumOf([op])),
    }),
  'a version': versioned,
  'a version that is raised in advance': (db) =>
    list({ load: versioned(db).load, save: (key, state) => db.replace(key, state.ops, { version: state.version++ }) }),
  'a version that throws on a conflict': (db) =>
    list({ load: versioned(db).load, save: async (key, state) => (await versioned(db).save(key, state)) || fail() }),
  'a version only in the row': versionInRow,
  'a method that writes the row': (db) =>
    callbacks({
      ...versioned(db),
      load: async (key) => ({ ...(await versioned(db).load(key)), key }),
      add: async (state: List & { version: number; key: string }, op) =>
        state.ops.push(op) && ((await versioned(db).save(state.key, state)) || fail()),
    }),
  'a fencing token': fenced,
  'an ETag by key': etagByKey,
  'a durable version': (db) => ({ ...versioned(db), durable: true }),
  'a durable version only in the row': (db) => ({ ...versionInRow(db), durable: true }),
  'a durable fencing token': (db) => ({ ...fenced(db), durable: true }),
  'a dirty flag': (db) =>
    flagged(db, async (key, state) => {
      await db.replace(key, state.ops)
      state.isDirty = false
    }),
  'a dirty flag that is cleared in advance': (db) =>
    flagged(db, (key, state) => {
      state.isDirty = false
      return orUndo(db.replace(key, state.ops), () => (state.isDirty = true))
    }),
  'a delta that is put back': (db) =>
    counter(db, (key, state) => {
      const { delta } = state
      state.delta = 0
      return orUndo(db.append(key, opsOf(delta)), () => (state.delta += delta))
    }),
  'a delta that is reset afterwards': (db) =>
    counter(db, async (key, state) => {
      await db.append(key, opsOf(state.delta))
      state.delta = 0
    }),
  'a negative delta': (db) =>
    callbacks<List & { delta: number }>({
      load: (key) => db.read(key).then(({ ops }) => ({ ops, delta: 0 })),
      async save(key, state) {
        const { ops, delta } = state
        state.delta = 0
        await orUndo(db.append(key, ops.slice(ops.length + delta)), () => (state.delta += delta))
      },
      add: (state, op) => state.ops.push(op) + state.delta--,
    }),
  'a cursor that is put back': (db) =>
    callbacks<List & { saved: number }>({
      load: (key) => db.read(key).then(({ ops }) => ({ ops, saved: ops.length })),
      save(key, state) {
        const { ops, saved } = state
        state.saved = ops.length
        return orUndo(db.append(key, ops.slice(saved)), () => (state.saved = saved))
      },
      add: ({ ops }, op) => ops.push(op),
    }),
  'a count and a time of saves': (db) =>
    list({
      load: async (key) => ({ ...(await whole(db).load(key)), saves: 100, savedAt: 0 }),
      save(key, state) {
        state.savedAt = Date.UTC(2026, 0, ++state.saves)
        return db.replace(key, state.ops)
      },
    }),
  'a buffer that is put back': (db) => buffered(db, puttingBack(db.append.bind(db))),
  'a buffer in a class instance': (db) => buffered(db, puttingBack(db.append.bind(db)), Model.prototype),
  'a buffer with a primary key': (db) =>
    buffered(
      db,
      puttingBack((key, taken) =>
        db.write(key, (ops) => (taken.some((op) => ops.includes(op)) ? fail() : [...ops, ...taken])),
      ),
    ),
  'a buffer that is not put back': (db) => buffered(db, (key, pending) => db.append(key, pending.splice(0))),
  'a buffer that ignores duplicates': (db) =>
    buffered(db, (key, pending) => {
      const taken = pending.splice(0)
      return db.write(key, (ops) => [...new Set([...ops, ...taken])])
    }),
  'a truncating load': (db) => ({
    ...buffered(db, puttingBack(db.append.bind(db))),
    load: async (key) => ({ ops: (await db.read(key)).ops.slice(-2), pending: [] }),
  }),
  'no transaction': (db) =>
    buffered(db, async (key, pending) => {
      for (; pending.length > 0; pending.shift()) await db.append(key, pending.slice(0, 1))
    }),
  'a durable result of 0 rows': (db) =>
    list({
      load: versioned(db).load,
      save: async (key, state) => (await versioned(db).save(key, state)) && { rowCount: 0 },
      durable: true,
    }),
  'an altering load': (db) =>
    list({
      load: async (key) => ({ ops: (await db.read(key)).ops.toSorted((a, b) => b - a) }),
      save: (key, { ops }) => db.replace(key, ops).catch(() => false),
    }),
  'a lagging load': (db) => {
    const replica = new Map<string, number[]>()
    return list({
      load: (key) => db.read(key).then(({ ops }) => ({ ops: [...(replica.get(key) ?? ops)] })),
      async save(key, state) {
        const ops = [...state.ops]
        void db.sleep(8000).then(() => replica.set(key, db.row(key).ops))
        return db.replace(key, ops).catch(() => false)
      },
    })
  },
} satisfies Record<string, Program>

export type ProgramName = keyof typeof PROGRAMS
