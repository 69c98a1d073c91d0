/** Helpers for scripted histories, with fake stores whose contents the test controls. */
import type { Violation } from '@hearsay/simulator'
import { type KvSetting, RunHistory } from '../../src/kv/history.ts'
import type { KvChecker, KvLaw } from '../../src/kv/laws/law.ts'
import type { Change, Confirmation, Depths, StoreView } from '../../src/kv/observer.ts'
import type { Contents, Mark, Reading, Removal } from '../../src/kv/reading.ts'

export const KEPT_MS = 60_000
const START_MS = 1_000_000

export const nothing: Contents = { marks: [], removals: [] }

/** A fake store whose state the test sets directly. */
export class FakeStore implements StoreView {
  readonly member: string
  readonly life: number
  readonly writer: string
  readonly clockMs = 0
  isUp = true
  isGossiping = () => true
  waiting: Depths = { local: 0, relayed: 0, queuedBytes: 0, inboxPairs: 0, inboxBytes: 0 }
  readonly entries = new Map<string, Reading>()

  constructor(member: string, life = 0) {
    this.member = member
    this.life = life
    this.writer = `${member}/${life}`
  }

  keys(): readonly string[] {
    return [...this.entries.keys()]
  }

  read(key: string): Reading | undefined {
    return this.entries.get(key)
  }

  depths(): Depths {
    return this.waiting
  }
}

export const mark = (rank: number, name = 'x', line = ''): Mark => ({ name, line, rank })
export const removal = (rank: number, name = 'x', line = '', buriedAtMs = START_MS + rank): Removal => ({
  name,
  line,
  rank,
  buriedAtMs,
})

/** Creates a reading with the given marks and optional overrides. */
export const reading = (marks: readonly Mark[], more: Partial<Reading> = {}): Reading => ({
  marks,
  removals: [],
  version: 1,
  deletedAtMs: undefined,
  shown: marks.map(({ name, line, rank }) => `${name}${line}${rank}`).join(),
  ...more,
})

/** The fake stores `a`, `b` and `c`, observed by one invariant. */
export class KvHistory {
  readonly a = new FakeStore('a')
  readonly b = new FakeStore('b')
  readonly c = new FakeStore('c')
  readonly history: RunHistory
  readonly law: KvChecker

  constructor(law: KvLaw, setting: Partial<KvSetting> = {}) {
    this.history = new RunHistory({
      tombstoneMs: KEPT_MS,
      obsoleteMs: KEPT_MS,
      skewMs: 0,
      keys: 2,
      names: 2,
      writers: 1,
      inboxPairsPerKey: 4,
      stickyKeys: new Set(),
      ...setting,
    })
    this.law = law(this.history)
    this.at(0)
  }

  /** Advances the time to `nowMs`. */
  at(nowMs: number): this {
    this.history.nowMs = nowMs
    this.history.wallMs = START_MS + nowMs
    return this
  }

  /** Sets a store's value, and notifies the invariant. */
  changed(store: FakeStore, next: Reading, more: Partial<Change> = {}): this {
    store.entries.set('k', next)
    this.history.changed({ store, key: 'k', origin: 'remote', change: next, reading: next })
    this.law.changed?.({ store, key: 'k', origin: 'remote', change: next, reading: next, ...more })
    return this
  }

  /** Gives all stores the same initial value. */
  everywhere(next: Reading): this {
    for (const store of [this.a, this.b, this.c]) store.entries.set('k', next)
    return this
  }

  edited(store: FakeStore, change: Contents, removes = false, names: readonly string[] = ['x'], seen = nothing): this {
    const edit = { store, key: 'k', seen, change, removes, names: new Set(names) }
    this.history.edited(edit)
    this.law.edited?.(edit)
    return this
  }

  /** Reports to `a` that the marks have propagated to `b`. */
  confirmed(marks: readonly Mark[], more: Partial<Confirmation> = {}): this {
    this.law.confirmed?.({
      store: this.a,
      key: 'k',
      fraction: 0.5,
      marks,
      removals: [],
      isDeletion: false,
      sinceMs: 10,
      proven: [{ store: this.b, isKnown: true }],
      unprovenCount: 1,
      ...more,
    })
    return this
  }

  looked(store: FakeStore): this {
    this.law.looked?.(store)
    return this
  }

  /** Ends the run and returns the violations. The invariant must have been evaluated at least once. */
  end(stores: readonly FakeStore[] = [this.a, this.b, this.c]): readonly Violation[] {
    this.law.end?.(stores)
    if (this.law.evaluations === 0) throw new Error(`${this.law.name} was never put to the test`)
    return this.law.violations
  }
}
