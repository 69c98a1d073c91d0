// Goal: the ring owner of a lease's name wins it, if it asks within its head start. Method: the production `Leases` on
// virtual time, because a pause of a real process between the members' calls can outlast the head start.
import { createLeases, memoryLeases } from '@hearsay/lease'
import { describe, expect, it } from 'vitest'
import { Timeline } from '../src/ticks/timeline.ts'

const names = ['m0', 'm1', 'm2', 'm3']

/** Returns the members in the order in which they held the lease. The owner asks `lateMs` after the others. */
async function holders(owner: string, lateMs: number, jitter: number): Promise<string[]> {
  const timeline = new Timeline()
  const system = { now: () => timeline.now, arm: timeline.after.bind(timeline), random: () => jitter }
  const store = memoryLeases(system)
  const order: string[] = []
  for (const name of names) {
    const ring = { owner: (key: string) => ({ isLocal: key === name }) }
    const leases = createLeases({ store, holder: name, ring, system })
    timeline.after(name === owner ? lateMs : 0, () => void leases.run(owner, () => order.push(name)))
  }
  await timeline.runUntil(1000)
  return order
}

describe.each([0, 0.999])('with a jitter of %d, the ring owner of a lease name', (jitter) => {
  it.each([0, 19])('gets a free lease before the others if it asks %d ms after them', async (lateMs) => {
    for (const owner of names) {
      const order = await holders(owner, lateMs, jitter)
      expect([order[0], order.toSorted()]).toEqual([owner, names])
    }
  })

  it('does not keep the others waiting if it asks much later', async () => {
    expect(await holders('m0', 500, jitter)).toEqual([expect.any(String), expect.any(String), expect.any(String), 'm0'])
  })
})
