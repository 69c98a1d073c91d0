// Goal: under process and network faults, confirmed writes survive, removed entries stay removed, and all stores
// converge. Method: three dskit and three hearsay processes write, remove and delete at random under real faults, and
// every snapshot of every store is checked. HEARSAY_KV_MINUTES=10 selects the long run, whose figures are in
// tests/measurements/network-faults.md.

import { announcedSeed } from '@hearsay/test-kit/chance.ts'
import { beforeAll, describe, expect, it } from 'vitest'
import type { Operation } from '../src/chaos/kv/operation.ts'
import { longPlan, shortPlan } from '../src/chaos/kv/plan.ts'
import { losing, reviving } from '../src/chaos/kv/plant.ts'
import { type KvRun, playKv } from '../src/chaos/kv/run.ts'
import type { View } from '../src/chaos/kv/view.ts'
import { ourKvMember } from '../src/chaos/our-build.ts'

const minutes = Number(process.env.HEARSAY_KV_MINUTES ?? 0)
const seed = announcedSeed()
/** Minimum number of updates: 1,000 per minute in the long run. The short run is mostly startup and shutdown. */
const leastUpdates = minutes > 0 ? minutes * 1000 : 500
/**
 * Timeout of the run. The last fault may start at the end of the run, and is followed by waits for confirmations and
 * convergence.
 */
const limitMs = minutes * 60_000 + 480_000

let run: KvRun

beforeAll(async () => {
  const ourProgram = await ourKvMember()
  run = await playKv(
    minutes > 0
      ? { ourProgram, seed, plan: longPlan, seconds: minutes * 60 }
      : { ourProgram, seed, plan: () => shortPlan },
  )
  console.log(JSON.stringify({ scenario: 'kv', ...run.finding }))
}, limitMs)

describe('six stores under random writes, removals, deletions, kills, restarts and partitions', () => {
  it('have the same entries at the end', () => {
    expect(run.finding.differences).toEqual([])
    expect(run.finding.agreedMs).toBeDefined()
    expect(run.finding.held.entries).toBeGreaterThan(50)
  })

  it('lose no confirmed change, and resurrect no removed entry', () => {
    expect(run.finding.problems).toEqual([])
    expect(run.finding.tally.all).toMatchObject({ lost: 0, resurrected: 0 })
  })

  it('confirm at least 95 % of all changes', () => {
    const { updates, confirmed, byGo } = run.finding.tally.all!
    expect(updates).toBeGreaterThanOrEqual(leastUpdates)
    expect(byGo).toBeGreaterThan(0)
    expect(confirmed / updates).toBeGreaterThanOrEqual(0.95)
  })
})

describe('the consistency checker on a real run', () => {
  const planted = (
    wanted: (operation: Operation, view: View) => boolean,
    edit: (view: View, operation: Operation) => View,
  ): string[] => {
    // Picks a member that has the entry, because one that restarted since may have lost it.
    const [[member, view, operation] = []] = [...run.views].flatMap(([name, held]) => {
      const last = run.judge.operations.findLast((each) => each.confirmed && wanted(each, held))
      return last ? [[name, held, last] as const] : []
    })
    if (!member || !view || !operation) throw new Error('nothing was done that could be undone')
    const views = new Map(run.views).set(member, edit(view, operation))
    const found = run.judge.conclude(views, run.atMs)
    return found.flatMap(({ kind, where, operation: about }) => (about === operation && where === member ? [kind] : []))
  }
  const entryOf = ({ key, name }: Operation, view: View) => view.get(key)?.entries.get(name)

  it('detects an injected loss', () => {
    const isThere = (operation: Operation, view: View) =>
      operation.kind === 'write' &&
      view.get(operation.key)?.deletedAtMs === undefined &&
      entryOf(operation, view)?.timestamp === operation.timestamp &&
      entryOf(operation, view)?.isTombstone === false
    expect(planted(isThere, losing)).toEqual(['lost'])
  })

  it('detects an injected resurrection of a removed entry', () => {
    const isRemoved = (operation: Operation, view: View) =>
      operation.kind === 'remove' &&
      entryOf(operation, view)?.timestamp === operation.timestamp &&
      entryOf(operation, view)?.isTombstone === true
    expect(planted(isRemoved, reviving)).toEqual(['resurrected'])
  })

  it('detects an injected resurrection of a deleted key', () => {
    const isDeleted = (operation: Operation, view: View) =>
      operation.kind === 'delete' && view.get(operation.key)?.deletedAtMs !== undefined
    expect(planted(isDeleted, reviving)).toEqual(['resurrected'])
  })
})
