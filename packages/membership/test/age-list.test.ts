// An `AgeList` stays sorted, and the queue's access pattern stays cheap. Random operations are compared with an array,
// and search steps are counted while old items are sent and new ones arrive.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { AgeList } from '../src/dissemination/broadcast-order.ts'

class Item {
  static looks = 0
  readonly id: number
  #newer: Item | undefined
  #older: Item | undefined

  constructor(id: number) {
    this.id = id
  }

  get newer(): Item | undefined {
    Item.looks++
    return this.#newer
  }

  set newer(newer: Item | undefined) {
    this.#newer = newer
  }

  get older(): Item | undefined {
    Item.looks++
    return this.#older
  }

  set older(older: Item | undefined) {
    this.#older = older
  }
}

describe('AgeList', () => {
  it('matches a sorted array under random operations', async () => {
    const step = fc.record({ does: fc.constantFrom('insert', 'insert', 'remove', 'newest'), number: fc.nat(300) })
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 150, size: 'max' }), (steps) => {
        const list = new AgeList<Item>()
        let plain: Item[] = []
        for (const { does, number } of steps) {
          if (does === 'insert') {
            if (plain.some(({ id }) => id === number)) continue
            const item = new Item(number)
            list.insert(item)
            plain.push(item)
          } else {
            const item = does === 'newest' ? list.newest : plain[number % Math.max(1, plain.length)]
            if (!item) continue
            list.remove(item)
            plain = plain.filter((each) => each !== item)
            expect([item.newer, item.older]).toEqual([undefined, undefined])
          }
          plain.sort((a, b) => b.id - a.id)
          expect(list.newest).toBe(plain[0])
          expect(list.oldest).toBe(plain.at(-1))
          expect([...list.newestFirst()]).toEqual(plain)
        }
      }),
    )
  })

  it('finds positions in few steps when old items are sent newest first while new ones arrive', () => {
    // Items awaiting their first transmission, in order of arrival. The list holds those already transmitted.
    const waiting: Item[] = []
    const list = new AgeList<Item>()
    let nextId = 0
    const arrive = (count: number): void => {
      for (let each = 0; each < count; each++) waiting.push(new Item(nextId++))
    }
    const send = (count: number): void => {
      for (let each = 0; each < count && waiting.length > 0; each++) list.insert(waiting.pop()!)
    }
    // Queue several batches of items, and transmit only part of each.
    for (let layer = 0; layer < 3; layer++) {
      arrive(4000)
      send(1000)
    }
    Item.looks = 0
    let sent = 0
    for (const burst of [1, 2, 5, 30])
      for (let packet = 0; packet < 200; packet++) {
        arrive(burst)
        send(burst + 8)
        sent += burst + 8
      }
    while (waiting.length > 0) {
      send(1)
      sent++
    }
    expect(Item.looks / sent).toBeLessThan(12)
  })
})
