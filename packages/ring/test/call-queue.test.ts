// Tests the bounds on the wait of calls that have no timeout.
import { expect, it } from 'vitest'
import { CallQueue, MAX_RUNNING_CALL_WEIGHT, MAX_UNTIMED_CALLS } from '../src/requests/call-queue.ts'
import { VirtualSystem } from './virtual-store.ts'

it('a call beyond the bound waits for 30 s, until the queue is shorter again', () => {
  const delays: number[] = []
  const queue = new CallQueue({
    now: () => 0,
    arm: (delayMs) => {
      delays.push(delayMs)
      return () => {}
    },
  })
  const lane = queue.tryAcquire(MAX_RUNNING_CALL_WEIGHT)!
  const wait = () => void queue.acquire(1, undefined, undefined)
  wait()
  delays.length = 0
  for (let count = 1; count < MAX_UNTIMED_CALLS; count++) wait()
  expect(delays).toEqual([])
  wait()
  expect(delays).toEqual([30_000])
  queue.release(lane, 1, true)
  wait()
  expect(delays).toEqual([30_000])
})

it('waits end in small groups once no call has succeeded for 30 s', async () => {
  const system = new VirtualSystem()
  const queue = new CallQueue(system)
  const lane = queue.tryAcquire(2 * MAX_RUNNING_CALL_WEIGHT)!
  let endedCount = 0
  const wait = () => void queue.acquire(1024, undefined, undefined).then((given) => given ?? endedCount++)
  for (let count = 0; count < 3000; count++) wait()
  await system.advance(20_000)
  queue.release(lane, 1, true)
  await system.advance(20_000)
  queue.release(lane, 1, false)
  await system.advance(9900)
  expect(endedCount).toBe(0)
  await system.advance(100)
  expect(endedCount).toBe(1024)
  // A call that arrives during the outage has its own 30 s.
  wait()
  await system.advance(500)
  // Each second of the stall has started one call.
  expect([endedCount, queue.hasWaiting]).toEqual([3000 - 50, true])
})
