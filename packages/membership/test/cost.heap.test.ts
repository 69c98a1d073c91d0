// The cost of an operation does not depend on the size of the collection. Each test compares two sizes.

import { countSteps } from '@hearsay/test-kit/steps.ts'
import { Part } from '@hearsay/wire'
import { describe, expect, it } from 'vitest'
import { BroadcastQueue } from '../src/dissemination/broadcast-queue.ts'
import { EndpointIndex } from '../src/table/endpoint-index.ts'

const limits = { control: 9, local: 9, relayed: 9, user: 9 }
const [FEW, MANY] = [1000, 4000]

/** Returns 1 for a constant cost, 4 for a linear one, and up to 16 for a quadratic one. */
const grows = (measured: (count: number) => number): number => measured(MANY) / measured(FEW)

/** Names of equal length put all control items in one list. */
const nameOf = (index: number): string => `member-${10_000 + index}`

function filled(count: number, key: (index: number) => string = (index) => `k${index}`): BroadcastQueue {
  const queue = new BroadcastQueue()
  for (let index = 0; index < count; index++) {
    queue.control(index, new Part({ type: 'dead', incarnation: 1, node: nameOf(index), from: 'x' }))
    const payload = new Uint8Array(40 + (index % 50))
    queue.payload({ key: key(index), names: [`i${index}`], version: 1, class: 'relayed', payload })
  }
  return queue
}

describe('a broadcast queue with many items', () => {
  it('inserts, replaces and stops items at a constant cost per item', () => {
    expect(grows((count) => countSteps(() => filled(count)))).toBeLessThan(4.5)
    expect(grows((count) => countSteps(() => filled(count, () => 'one key')))).toBeLessThan(4.5)
    const renewed = (count: number): number => {
      const queue = filled(count)
      return countSteps(() => {
        for (let index = 0; index < count; index++)
          queue.control(index, new Part({ type: 'suspect', incarnation: 1, node: nameOf(index), from: 'x' }))
      })
    }
    expect(grows(renewed)).toBeLessThan(4.5)
    const forgotten = (count: number): number => {
      const queue = filled(count)
      return countSteps(() => {
        for (let index = 0; index < count; index++) queue.dropControl(index)
      })
    }
    expect(grows(forgotten)).toBeLessThan(4.5)
    const stopped = (count: number): number => {
      const queue = filled(count)
      return countSteps(() => queue.stop())
    }
    expect(grows(stopped)).toBeLessThan(4.5)
  })

  it('fills a packet at a cost nearly independent of the item count, even when nothing fits', () => {
    for (const budget of [1400, 60, 20]) {
      const packet = (count: number): number => {
        const queue = filled(count)
        // Many items have been sent once, so that the packet's items move into long lists.
        for (let sent = 0; sent < count / 2;) sent += queue.fill(1400, 2, 255, 0.2, limits).length
        return countSteps(() => queue.fill(budget, 2, 255, 0.2, limits))
      }
      expect(grows(packet)).toBeLessThan(1.5)
    }
    const oversize = (count: number): number => {
      const queue = filled(count)
      const take = () => queue.takeOversize(1400, limits, new Set())
      expect(take()).toBeUndefined()
      return countSteps(take)
    }
    expect(grows(oversize)).toBeLessThan(1.5)
  })
})

it('the endpoint index removes one of many records at one endpoint without examining the others', () => {
  const removeAll = (count: number): number => {
    const index = new EndpointIndex(() => 7)
    for (let record = 0; record < count; record++) index.add(record)
    const steps = countSteps(() => {
      for (let record = 0; record < count; record++) index.remove(record)
    })
    expect(index.find(7, () => true)).toBe(-1)
    return steps
  }
  expect(grows(removeAll)).toBeLessThan(4.5)
})
