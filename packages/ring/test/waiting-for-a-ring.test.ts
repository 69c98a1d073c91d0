// Checks that a wait resolves when its condition holds, and not earlier. The clock advances only while the test waits.
import { describe, expect, it } from 'vitest'
import type { RingDesc } from '../src/instances/ring-desc.ts'
import { operations } from '../src/lookup/operations.ts'
import { whenInState, whenStable } from '../src/lookup/ring-changes.ts'
import { RingView } from '../src/lookup/ring-view.ts'
import { at, I, ring } from './rings.ts'

/** Creates a ring source that switches to each version at the given time. */
function play(versions: Readonly<Record<number, RingDesc>>) {
  let now = 0
  const system = {
    now: () => now,
    arm: (delayMs: number, run: () => void) => {
      let isOff = false
      queueMicrotask(() => {
        if (isOff) return
        now += delayMs
        run()
      })
      return () => {
        isOff = true
      }
    },
  }
  const latest = () => Object.entries(versions).findLast(([from]) => Number(from) <= now)![1]
  return { system, source: { view: () => new RingView(latest(), at(1000)) } }
}

const a = I(1000, 'ACTIVE', [1])
const b = I(1000, 'JOINING', [2])
const active = I(1001, 'ACTIVE', [2])

describe('waiting for a ring', () => {
  it('whenInState resolves once the instance is in the state', async () => {
    const { system, source } = play({ 0: ring({ a }), 700: ring({ a, b }), 5000: ring({ a, b: active }) })
    await whenInState(source, 'b', 'ACTIVE', { system })
    expect(system.now()).toBeGreaterThanOrEqual(5000)
    expect(system.now()).toBeLessThanOrEqual(6000)
  })

  it('whenStable resolves once the ring has been unchanged for long enough, ignoring heartbeats', async () => {
    const beats = { 0: ring({ a }), 2500: ring({ a, b }), 4000: ring({ a: a.with({ timestamp: 1001 }), b }) }
    const { system, source } = play(beats)
    await whenStable(source, { minStableMs: 5000, system })
    expect(system.now()).toBeGreaterThanOrEqual(7500)
    expect(system.now()).toBeLessThanOrEqual(9500)
  })

  it('whenStable counts state transitions unless mindsStates is false, and only for instances that serve the operation', async () => {
    const versions = { 0: ring({ a, b }), 3000: ring({ a, b: active }) }
    const endsAt = async (options: object): Promise<number> => {
      const { system, source } = play(versions)
      await whenStable(source, { minStableMs: 5000, system, ...options })
      return system.now()
    }
    expect(await endsAt({})).toBeGreaterThanOrEqual(8000)
    expect(await endsAt({ mindsStates: false })).toBeLessThan(7000)
    expect(await endsAt({ mindsStates: false, operation: operations.write })).toBeGreaterThanOrEqual(8000)
  })

  it('rejects on timeout and on abort', async () => {
    const { system, source } = play({ 0: ring({ a }) })
    await expect(whenInState(source, 'b', 'ACTIVE', { system, timeoutMs: 3000 })).rejects.toMatchObject({
      code: 'WAIT_TIMED_OUT',
    })
    expect(system.now()).toBe(3000)
    const controller = new AbortController()
    const waits = whenInState(source, 'b', 'ACTIVE', { system, signal: controller.signal })
    controller.abort(new Error('enough'))
    await expect(waits).rejects.toThrow('enough')
  })
})
