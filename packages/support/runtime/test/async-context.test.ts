import { AsyncLocalStorage } from 'node:async_hooks'
import { describe, expect, it } from 'vitest'
import { detached } from '../src/async/async-context.ts'
import { nodeClock } from '../src/time/system.ts'

const tenant = new AsyncLocalStorage<string>()
const current = (): string | undefined => tenant.getStore()

describe('detached', () => {
  it('runs outside the async context of the caller, and restores it afterwards', () => {
    expect(tenant.run('a', () => [detached(current), current()])).toEqual([undefined, 'a'])
  })

  it('does not inherit an async context that an enclosing or earlier detached call has set', () => {
    expect(detached(() => tenant.run('a', () => detached(current)))).toBeUndefined()
    detached(() => tenant.enterWith('b'))
    expect([detached(current), current()]).toEqual([undefined, undefined])
  })

  it('does not inherit the async context in which the module was loaded', async () => {
    const secondCopy = new URL('../src/async/async-context.ts?copy', import.meta.url).href
    const loaded: { detached: typeof detached } = await tenant.run('a', () => import(secondCopy))
    expect(loaded.detached).not.toBe(detached)
    expect(loaded.detached(current)).toBeUndefined()
  })
})

describe('nodeClock', () => {
  it('runs timers outside the context of the caller that set them', async () => {
    const seen = tenant.run('a', () => [
      new Promise((resolve) => nodeClock.arm(0, () => resolve(current()))),
      new Promise((resolve) => nodeClock.afterIo(() => resolve(current()))),
    ])
    expect(await Promise.all(seen)).toEqual([undefined, undefined])
  })
})
