// Forged members fill the table of a member. Memory stays bounded, no healthy member is held dead, and every refusal is counted.
import { describe, expect, it } from 'vitest'
import { MAX_MEMBERS } from '../src/protocol/tuning.ts'
import { alive, allAlive, besieged, FORGED_NAMES, flood, heapBytes, suspect, views } from './forged-messages.ts'

/** 4 · log10(65,536) probe intervals, six times that without confirmations, and a little for the answer. */
const LONGEST_SUSPICION_S = 120

describe('a storm of forged messages', () => {
  it('of invented members fills the table and no more: memory is bounded, healthy members live, refusals are counted', async () => {
    const { world, members, lost, stranger } = await besieged()
    const [a] = members
    const empty = heapBytes()
    await flood(world, stranger, a.address, FORGED_NAMES, (index) => alive(index))
    const full = heapBytes()
    const admitted = Math.min(FORGED_NAMES, MAX_MEMBERS - 3)
    expect(a.metrics().members).toBe(3 + admitted)
    expect(a.metrics().ignored['too-many-members'] ?? 0).toBe(FORGED_NAMES - admitted)
    // A record, its index, and the announcement that is passed on.
    expect((full - empty) / admitted).toBeLessThan(2048)
    await flood(world, stranger, a.address, FORGED_NAMES, (index) => alive(FORGED_NAMES + index))
    expect(heapBytes() / full).toBeLessThan(1.1)
    expect(a.metrics().members).toBe(MAX_MEMBERS)
    expect(a.metrics().ignored['too-many-members']).toBe(2 * FORGED_NAMES + 3 - MAX_MEMBERS)
    expect(a.metrics().drops).toEqual({})
    await world.pass(2000)
    expect(lost).toEqual([])
    expect(views(members)).toEqual(allAlive(members))
  })

  // What a member says of itself waits behind all the rest in the queue, until it leads each packet.

  it('against all members, behind a full table, kills no healthy member', async () => {
    const { world, members, lost, stranger } = await besieged()
    const [a] = members
    await flood(world, stranger, a.address, FORGED_NAMES, (index) => alive(index))
    await flood(world, stranger, a.address, FORGED_NAMES, (index) => suspect(`forged-${index}`, 1))
    for (const { address } of members)
      await flood(world, stranger, address, 3, (index) => {
        const { name, self } = members[index]!
        return suspect(name, self.incarnation + 1)
      })
    // Among so many names a refutation seldom meets the few who wait for it. Whoever still does asks the accused before
    // the verdict: the time of the longest suspicion has to pass, and nobody may have been lost.
    const isCalm = (): boolean => views(members).join() === allAlive(members).join()
    for (let seconds = 0; seconds < LONGEST_SUSPICION_S && !isCalm(); seconds++) await world.pass(1000)
    expect(lost).toEqual([])
    expect(views(members)).toEqual(allAlive(members))
  })
})
