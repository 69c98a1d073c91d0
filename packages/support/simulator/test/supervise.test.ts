import { expect, it } from 'vitest'
import { World } from '../src/index.ts'

const sleep = (world: World, ms: number): Promise<void> => new Promise((resolve) => world.schedule(ms, resolve))
const forgotten = { code: 'NOT_ADVANCING', message: expect.stringContaining('world.finish') }

it('rejects when the test awaits virtual time that nothing advances', async () => {
  const world = new World()
  await expect(world.supervise(() => sleep(world, 10))).rejects.toMatchObject(forgotten)
})

it('still does so after calls that have resolved or rejected', async () => {
  const world = new World()
  const test = world.supervise(async () => {
    await world.advance(5)
    await world.until(() => false, 5).catch(() => {})
    await sleep(world, 10)
  })
  await expect(test).rejects.toMatchObject({ ...forgotten, message: expect.stringContaining('at 10 virtual ms') })
})

it('passes a correct test, even if it blocks the thread between its calls', async () => {
  const world = new World()
  const now = await world.supervise(async () => {
    const started = sleep(world, 10)
    await Promise.resolve()
    await world.finish(started)
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20)
    await new Promise((resolve) => process.nextTick(resolve))
    await world.advance(5)
    return world.now
  })
  expect(now).toBe(15)
})

it("rejects with the test's own error", async () => {
  const error = new Error('expected 1 to be 2')
  await expect(new World().supervise(() => Promise.reject(error))).rejects.toBe(error)
})
