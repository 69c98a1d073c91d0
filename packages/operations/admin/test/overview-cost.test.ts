// Tests that the live page's work follows the changes, and is spread over turns of the event loop.
import { describe, expect, it, vi } from 'vitest'
import { FieldMemory, MAX_COMPARED_ENTRIES, MAX_REMEMBERED_FIELDS } from '../src/overview/changes.ts'
import { MAX_SHOWN_KEYS } from '../src/overview/latest-keys.ts'
import type { OverviewJson } from '../src/overview/overview.ts'
import { MAX_STEPS_PER_TURN } from '../src/pace.ts'
import { lastWriterMap, register, setUp } from './fake-node.ts'
import { ManualSystem } from './manual-system.ts'
import { conversions, fill, keyOf, reads } from './work.ts'

const KEYS = 8 * MAX_STEPS_PER_TURN

async function withKeys(count: number) {
  const system = new ManualSystem()
  const { call, node } = setUp({ system })
  await fill(node, count)
  const overview = async () => (await (await call('/api/v1/overview')).json()) as OverviewJson
  return { system, node, overview }
}

describe('the live page beside many keys', () => {
  it('reads the store over many turns when it opens, and only the shown keys in each tick', async () => {
    const { system, node, overview } = await withKeys(KEYS)
    const work = reads(node)
    const first = await overview()
    expect([first.node.keyCount, first.keys.length]).toEqual([KEYS, MAX_SHOWN_KEYS])
    await node.kv.update(keyOf(KEYS - 1), register, (value) => value.set('new'))
    await work.settled()
    expect(work.mostInOneTurn).toBeLessThan(3 * MAX_STEPS_PER_TURN)

    const searches = vi.spyOn(node.kv, 'latestKeys')
    const before = work.total
    system.pass(1000)
    expect(work.total - before).toBeLessThan(2 * MAX_SHOWN_KEYS)
    expect(searches).not.toHaveBeenCalled()
    // The change was made while the baseline was being read.
    const { changes, keys } = await overview()
    expect(changes[0]!.fields).toMatchObject([{ path: 'value', before: expect.any(String), after: '"new"' }])
    expect(keys.map(({ key }) => key)).toContain(keyOf(KEYS - 1))
  })

  it('handles a burst of changes over many turns', async () => {
    const { node, overview } = await withKeys(KEYS)
    const work = conversions(node, register)
    await overview()
    await fill(node, 2 * KEYS)
    await work.settled()
    expect(work.total).toBeGreaterThanOrEqual(2 * KEYS)
    expect(work.mostInOneTurn).toBeLessThan(3 * MAX_STEPS_PER_TURN)
  })

  it('shows the latest remaining keys after the newer ones are deleted', async () => {
    const { system, node, overview } = await withKeys(1000)
    const work = reads(node)
    await overview()
    const byAge = node.kv.entries().sort((left, right) => right.updatedAt - left.updatedAt)
    for (const { key } of byAge.slice(0, 700)) await node.kv.delete(key)
    await work.settled()
    system.pass(1000)
    const shown = await overview()
    expect(shown.node.keyCount).toBe(300)
    expect(shown.keys.map(({ updatedAt }) => Date.parse(updatedAt))).toEqual(
      byAge.slice(700, 700 + MAX_SHOWN_KEYS).map(({ updatedAt }) => Math.floor(updatedAt)),
    )
  })

  it('counts the entries of a very large change instead of comparing them', async () => {
    const { system, node, overview } = await withKeys(0)
    await overview()
    const work = conversions(node, lastWriterMap)
    const names = Array.from({ length: MAX_COMPARED_ENTRIES + 1 }, (_, index) => keyOf(index))
    await node.kv.update('map', lastWriterMap, (map) => names.reduce((all, name) => all.set(name, 1), map))
    await work.settled()
    system.pass(1000)
    expect((await overview()).changes).toMatchObject([{ key: 'map', routine: false, fields: [], more: names.length }])
    expect(work.total).toBe(0)
  })

  it('evicts a cached value without visiting the other keys', () => {
    const memory = new FieldMemory()
    const value = [
      { path: '', name: '', fields: new Map(Array.from({ length: 100 }, (_, index) => [`f${index}`, '1'])) },
    ]
    const capacity = MAX_REMEMBERED_FIELDS / 100
    for (let index = 0; index < 2 * capacity; index++) memory.learn(keyOf(index), value)
    const deletions = vi.spyOn(memory, 'delete')
    memory.learn('one more', value)
    expect(deletions.mock.calls).toEqual([[keyOf(capacity)]])
  })
})
