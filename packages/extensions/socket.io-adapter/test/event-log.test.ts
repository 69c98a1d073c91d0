// Goal: a server finds exactly the events that a client missed on another server, or refuses. Method: two servers get
// the events of several senders in different orders, and the result is compared with a set difference.

import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { DeliveryOrder, updateOf } from '../src/recovery/delivery-order.ts'
import { EventLog, type LoggedEvent, MAX_REMEMBERED_SENDERS } from '../src/recovery/event-log.ts'
import { ExpiringTable } from '../src/recovery/expiring-table.ts'

const event = (sender: string, sequence: number, text = ''): LoggedEvent => ({
  sender,
  sequence,
  nsp: '/',
  rooms: [],
  except: [],
  encoding: 'json',
  parts: [text],
})

const numbered = (senders: readonly string[]): LoggedEvent[] =>
  senders.map((sender, index) => event(sender, senders.slice(0, index + 1).filter((each) => each === sender).length))

const idOf = ({ sender, sequence }: LoggedEvent): string => `${sender}${sequence}`

const twoOrders = fc
  .array(fc.constantFrom('a', 'b', 'c'), { minLength: 1, maxLength: 30, size: 'max' })
  .chain((senders) => fc.tuple(fc.constant(senders), fc.shuffledSubarray(senders, { minLength: senders.length })))

it("the event log returns a client's missed events if it still has all of them, and undefined otherwise", async () => {
  await fc.assert(
    fc.property(twoOrders, fc.nat(), fc.nat(), fc.integer({ min: 1, max: 40 }), ([one, two], at, cut, capacity) => {
      const [ofFirst, ofSecond] = [numbered(one), numbered(two)]
      const first = new EventLog(Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY)
      const order = new DeliveryOrder(ofFirst.length)
      const shared = cut % ofFirst.length
      for (const each of ofFirst.slice(0, shared)) first.append(each)
      order.apply(updateOf(first, 'complete'))
      for (const each of ofFirst.slice(shared)) first.append(each)
      order.apply(updateOf(first, shared))
      const second = new EventLog(capacity, Number.POSITIVE_INFINITY)
      for (const each of ofSecond) second.append(each)

      const got = ofFirst.slice(0, (at % ofFirst.length) + 1)
      const { seen } = order.locate(got.at(-1)!.sender, got.at(-1)!.sequence)!
      const missed = ofSecond.map(idOf).filter((id) => !got.map(idOf).includes(id))
      const kept = ofSecond.slice(-capacity).map(idOf)
      expect(second.split(seen)?.missed.map(idOf)).toEqual(missed.every((id) => kept.includes(id)) ? missed : undefined)
    }),
    { numRuns: runs(1000) },
  )
})

it('recovery finds no offset across a sequence gap, or after a lost delivery-order update', () => {
  const log = new EventLog(10, 1e6)
  const order = new DeliveryOrder(10)
  log.append(event('a', 1))
  order.apply(updateOf(log, 'complete'))
  log.append(event('b', 1))
  log.append(event('a', 2))
  order.apply(updateOf(log, 2))
  expect(order.locate('a', 1)).toBeDefined()
  expect(order.locate('a', 2)).toBeUndefined()

  log.append(event('a', 4))
  expect(log.has('a', 2)).toBe(false)
  expect(log.split(new Map(Object.entries({ a: 2, b: 1 })))).toBeUndefined()
  expect(log.append(event('a', 4))).toBe(false)
})

it('the event log limits the size of its events and the number of senders', () => {
  const log = new EventLog(1000, 100_000)
  for (let sender = 0; sender < 2 * MAX_REMEMBERED_SENDERS; sender++)
    log.append(event(`${sender}`, 1, 'x'.repeat(9000)))
  expect(log.from(0)).toHaveLength(10)
  expect(log.dropped.size).toBe(MAX_REMEMBERED_SENDERS)
})

it('the session table drops expired sessions, and evicts the oldest when it is full', () => {
  let now = 0
  const table = new ExpiringTable<string>({ now: () => now }, 10)
  expect([table.set('a', 'A', 4, 100), table.set('b', 'B', 4, 200), table.set('c', 'C', 4, 300)]).toEqual([0, 0, 1])
  now = 200
  expect(['a', 'b', 'c'].map((key) => table.get(key))).toEqual([undefined, undefined, 'C'])
  expect(table.set('d', 'D', 6, 50)).toBe(0)
  expect(table.entries()).toEqual([
    ['c', 'C', 100],
    ['d', 'D', 50],
  ])
})
