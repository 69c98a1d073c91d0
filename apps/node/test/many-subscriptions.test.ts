// The work of a delivery does not depend on the number of subscriptions.
import { AsyncLocalStorage } from 'node:async_hooks'
import { expect, it, onTestFinished, vi } from 'vitest'
import { cluster, soon } from './nodes.ts'

const SUBSCRIPTIONS = 20_000

it(`creates no async context for a repeated delivery to ${SUBSCRIPTIONS} subscriptions`, async () => {
  const [node] = await cluster('a')
  const topic = node!.topic('news')
  let deliveries = 0
  await Promise.all(Array.from({ length: SUBSCRIPTIONS }, () => topic.subscribe(() => void deliveries++)))
  await topic.publish(1)
  await soon(() => expect(deliveries).toBe(SUBSCRIPTIONS))

  const run = vi.spyOn(AsyncLocalStorage.prototype, 'run')
  onTestFinished(() => run.mockRestore())
  await topic.publish(2)
  await soon(() => expect(deliveries).toBe(2 * SUBSCRIPTIONS))
  expect(run.mock.calls.length).toBeLessThan(10)
})
