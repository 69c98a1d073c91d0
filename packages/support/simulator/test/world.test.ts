import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { SimulatorError } from '../src/errors.ts'
import { World } from '../src/world.ts'

describe('World, the virtual-time scheduler', () => {
  it('runs events by time, and simultaneous events in scheduling order', async () => {
    await fc.assert(
      fc.property(fc.array(fc.tuple(fc.nat(50), fc.boolean()), { maxLength: 200 }), (asked) => {
        const world = new World()
        const done: number[] = []
        const cancels = asked.map(([delayMs], index) => world.schedule(delayMs, () => void done.push(index)))
        for (const [index, [, cancelled]] of asked.entries()) if (cancelled) cancels[index]!()
        const expected = asked
          .map(([delayMs, cancelled], index) => ({ delayMs, cancelled, index }))
          .filter(({ cancelled }) => !cancelled)
          .sort((a, b) => a.delayMs - b.delayMs || a.index - b.index)
          .map(({ index }) => index)
        expect(world.pendingCount).toBe(expected.length)
        world.run(50)
        expect(done).toEqual(expected)
        expect(world.eventCount).toBe(expected.length)
        expect(world.now).toBe(50)
      }),
    )
  })

  it('keeps the order when events are scheduled and cancelled during a run', async () => {
    await fc.assert(
      fc.property(fc.iterator(fc.nat(30), { minLength: Number.POSITIVE_INFINITY }), (draws) => {
        const next = (): number => draws.next().value as number
        const world = new World()
        const times: number[] = []
        let latest: (() => void) | undefined
        const act = (): void => {
          times.push(world.now)
          if (times.length > 300) return
          const cancel = world.schedule(next() / 7, act)
          if (next() % 3 === 0) latest?.()
          if (next() % 2 === 0) world.schedule(next(), act)
          latest = cancel
        }
        for (let count = 0; count < 5; count++) world.schedule(next(), act)
        world.run(10_000)
        expect(times).toEqual([...times].sort((a, b) => a - b))
      }),
    )
  })

  it('does not cancel another event that has reused a slot', () => {
    const world = new World()
    let second = false
    const cancel = world.schedule(1, () => {})
    world.run(1)
    world.schedule(1, () => {
      second = true
    })
    cancel()
    world.run(5)
    expect(second).toBe(true)
  })

  it('runs up to and including the given time', () => {
    const world = new World()
    const done: string[] = []
    world.schedule(10, () => {
      done.push('at')
      world.schedule(0, () => void done.push('at once'))
      world.schedule(0.1, () => void done.push('after'))
    })
    world.run(10)
    expect(done).toEqual(['at', 'at once'])
  })

  it('runs afterIo callbacks only after all other events at that instant', () => {
    const world = new World()
    const done: string[] = []
    world.schedule(1, () => {
      world.afterIo(() => {
        done.push('soon')
        world.schedule(0, () => void done.push('arrived'))
        world.afterIo(() => void done.push('soon again'))
      })
      world.schedule(0, () => void done.push('same instant'))
    })
    world.schedule(1, () => void done.push('same time'))
    world.run(1)
    expect(done).toEqual(['same time', 'same instant', 'soon', 'arrived', 'soon again'])
  })

  it('rounds times up, never down, so that timers are never early', () => {
    const world = new World()
    const random = world.random('delays')
    for (let count = 0; count < 1000; count++) {
      const due = world.now + random() * 3
      world.schedule(due - world.now, () => expect(world.now).toBeGreaterThanOrEqual(due))
      world.run(world.now + random())
    }
  })

  it('rounds a delay below its resolution up to one tick', () => {
    const world = new World()
    world.run(32_959.5)
    let calls = 0
    const again = () => {
      if (++calls < 100) world.schedule(2 ** -40, again)
    }
    world.schedule(2 ** -40, again)
    world.run(world.now)
    expect(calls).toBe(0)
    world.run(world.now + 1)
    expect(calls).toBe(100)
  })

  it('stops when a condition holds, or at the limit', () => {
    const world = new World()
    let count = 0
    const tick = (): void => {
      count++
      world.schedule(10, tick)
    }
    world.schedule(10, tick)
    expect(world.runUntil(() => count === 5, 1000)).toBe(true)
    expect(world.now).toBe(50)
    expect(world.runUntil(() => count === 500, 1000)).toBe(false)
    expect(world.now).toBe(1000)
  })

  it('generates the same random numbers for the same labels, independently of other generators', () => {
    const draw = (labels: readonly (string | number)[], before: number): number[] => {
      const world = new World({ seed: 5 })
      const other = world.random('other')
      for (let count = 0; count < before; count++) other()
      const random = world.random(...labels)
      return Array.from({ length: 5 }, random)
    }
    expect(draw(['node', 1], 0)).toEqual(draw(['node', 1], 17))
    const different = [['node', 1], ['node', 2], ['node', '1'], ['node1'], ['nod', 'e1'], []].map((labels) =>
      draw(labels, 0).join(),
    )
    expect(new Set(different).size).toBe(different.length)
    expect(new World({ seed: 6 }).random('node', 1)()).not.toBe(new World({ seed: 5 }).random('node', 1)())
  })

  it('generates uniformly distributed random numbers', () => {
    const random = new World().random('even')
    const counts = new Array<number>(16).fill(0)
    for (let count = 0; count < 160_000; count++) counts[Math.floor(random() * 16)]!++
    // Each bucket expects 10,000 samples, with a standard deviation of 97.
    for (const count of counts) expect(Math.abs(count - 10_000)).toBeLessThan(600)
  })

  it('rejects invalid delays, and being run from inside an event', () => {
    const world = new World()
    const code = (run: () => void): string | undefined => {
      try {
        run()
      } catch (error) {
        return error instanceof SimulatorError ? error.code : String(error)
      }
      return undefined
    }
    expect(code(() => world.schedule(Number.NaN, () => {}))).toBe('BAD_TIME')
    expect(code(() => world.schedule(Number.POSITIVE_INFINITY, () => {}))).toBe('BAD_TIME')
    let inside: string | undefined
    world.schedule(1, () => {
      inside = code(() => world.run(5))
    })
    world.run(2)
    expect(inside).toBe('RUNNING')
  })
})

describe('an application on virtual time', () => {
  it('settles promises before the clock advances', async () => {
    const world = new World()
    const pause = (ms: number): Promise<void> => new Promise((resolve) => void world.schedule(ms, resolve))
    const application = async (): Promise<number> => {
      await pause(1000)
      await pause(0)
      await Promise.resolve()
      await pause(500)
      return world.now
    }
    expect(await world.finish(application())).toBe(1500)
    await world.advance(100)
    expect(world.now).toBe(1600)
    await expect(world.until(() => false, 50)).rejects.toMatchObject({ code: 'TIMED_OUT' })
  })

  it('resolves the configured DNS names', async () => {
    const world = new World()
    world.names.set('members.internal', ['10.0.0.1'])
    const { resolver } = world.system('app')
    expect(await resolver.addresses('members.internal')).toEqual(['10.0.0.1'])
    await expect(resolver.addresses('elsewhere')).rejects.toMatchObject({ code: 'ENOTFOUND' })
  })
})

describe('virtual time limits:', () => {
  const never = new Promise<never>(() => {})
  const worldWithAnEvent = (): World => {
    const world = new World()
    world.schedule(20, () => {})
    return world
  }

  it('a wait without a limit fails when no events remain', async () => {
    const world = worldWithAnEvent()
    expect(world.runUntil(() => false, Number.POSITIVE_INFINITY)).toBe(false)
    expect(world.now).toBe(20)
    for (const waiting of [
      world.until(() => false, Number.POSITIVE_INFINITY),
      world.finish(never, Number.POSITIVE_INFINITY),
    ])
      await expect(waiting).rejects.toMatchObject({ code: 'TIMED_OUT' })
    expect(world.now).toBe(20)
  })

  it('run rejects an infinite or non-numeric time', async () => {
    const world = worldWithAnEvent()
    for (const ms of [Number.POSITIVE_INFINITY, Number.NaN, 1e300, '10' as never]) {
      expect(() => world.run(ms)).toThrow(expect.objectContaining({ code: 'BAD_TIME' }))
      await expect(world.advance(ms)).rejects.toMatchObject({ code: 'BAD_TIME' })
    }
    expect(() => world.runUntil(() => false, Number.NaN)).toThrow(expect.objectContaining({ code: 'BAD_TIME' }))
    await expect(world.until(() => false, Number.NaN)).rejects.toMatchObject({ code: 'BAD_TIME' })
    await expect(world.finish(never, Number.NaN)).rejects.toMatchObject({ code: 'BAD_TIME' })
    expect(world.now).toBe(0)
  })

  it('a wait that times out advances the clock as far as a run does', async () => {
    const world = worldWithAnEvent()
    await expect(world.until(() => false, 500)).rejects.toMatchObject({ code: 'TIMED_OUT' })
    expect(world.now).toBe(500)
  })

  it('an event cannot run its own world, even during advance() or until()', async () => {
    const world = new World()
    const inside: unknown[] = []
    const tryIt = (): void => {
      try {
        world.run(100)
      } catch (error) {
        inside.push((error as SimulatorError).code)
      }
    }
    world.schedule(1, tryIt)
    await world.advance(10)
    world.schedule(1, tryIt)
    await world.until(() => inside.length === 2)
    expect(inside).toEqual(['RUNNING', 'RUNNING'])
    expect(world.now).toBe(11)
    world.run(20)
    expect(world.now).toBe(20)
  })
})
