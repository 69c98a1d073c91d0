/** The single faults that each program goes through. */
import { type Database, fail } from './database.ts'

interface Scene {
  readonly db: Database
  crash(): void
  pause(ms: number): void
  partition(ms: number): void
  editRows(): void
}

/** Starts a fault. Returns how long the cluster has to run after the last call. */
type Fault = (scene: Scene) => number

const lasting =
  (ms: number, start: (scene: Scene, ms: number) => unknown): Fault =>
  (scene) => {
    start(scene, ms)
    return ms + 10_000
  }

/** Replaces the nth write of each key. */
const once = (ms: number, write: (commit: () => boolean, db: Database) => Promise<boolean>, nth = 1) =>
  lasting(ms, ({ db }) => {
    const counts = new Map<string, number>()
    db.intercept = (key) => {
      counts.set(key, (counts.get(key) ?? 0) + 1)
      return counts.get(key) === nth ? (commit) => write(commit, db) : undefined
    }
  })

/** Replaces all writes for some time. */
const during = (ms: number, write: (commit: () => boolean, ended: Promise<void>) => Promise<boolean>) =>
  lasting(ms, ({ db }) => {
    const ended = db.sleep(ms).then(() => (db.intercept = undefined))
    db.intercept = () => (commit) => write(commit, ended)
  })

const lock = (ms: number) => during(ms, (commit, ended) => ended.then(commit))

export const FAULTS = {
  'no fault': () => 0,
  'a failed write': once(0, fail),
  'a failed second write': once(0, fail, 2),
  'a lost reply': once(0, async (commit) => commit() && fail()),
  'a commit 25 s late': once(25_000, (commit, db) => {
    db.sleep(25_000)
      .then(commit)
      .catch(() => 'a duplicate key')
    return fail()
  }),
  'a write that fails after 15 s': once(15_000, (_, db) => db.sleep(15_000).then(fail)),
  'a write that never ends': once(300_000, () => new Promise(() => {})),
  'a lock of 15 s': lock(15_000),
  'a lock of 45 s': lock(45_000),
  'a lock of 100 s': lock(100_000),
  'a read-only database': during(20_000, fail),
  'an outage': lasting(20_000, async ({ db }, ms) => {
    await db.sleep(1000)
    db.isDown = true
    await db.sleep(ms)
    db.isDown = false
  }),
  'another writer': lasting(300_000, (scene) => scene.editRows()),
  'a crash': lasting(20_000, (scene) => scene.db.sleep(1000).then(scene.crash)),
  'a pause': lasting(20_000, (scene, ms) => scene.db.sleep(1000).then(() => scene.pause(ms))),
  'a partition': lasting(30_000, (scene, ms) => scene.db.sleep(1000).then(() => scene.partition(ms))),
} satisfies Record<string, Fault>

export type FaultName = keyof typeof FAULTS

/** The faults of the host that a deploy would replace. */
export const HOST_FAULTS: readonly FaultName[] = ['a crash', 'a pause', 'a partition']
