// A member never starts below an incarnation that it has used before, regardless of the clock and the store. Runs
// members on virtual time with an in-memory store that can be slow, failing or corrupt.
import { describe, expect, it } from 'vitest'
import type { Memberlist } from '../src/api/memberlist.ts'
import { INCARNATIONS_AHEAD, SAVE_INTERVAL_MS } from '../src/io/incarnation.ts'
import { clockIncarnation } from '../src/types/clock-incarnation.ts'
import type { IncarnationStore } from '../src/types/incarnation-store.ts'
import { MAX_INCARNATION } from '../src/types/tuning.ts'
import { World } from './virtual-world.ts'

const code = (error: unknown) => (error as { code: unknown }).code
const text = (words: string): Uint8Array => new TextEncoder().encode(words)
const clock = clockIncarnation(Date.UTC(2026, 0, 1))

class MemoryStore implements IncarnationStore {
  saved: number | undefined
  readonly saves: number[] = []
  failing = false

  constructor(saved?: number) {
    this.saved = saved
  }

  async load(): Promise<number | undefined> {
    if (this.failing) throw new Error('disk on fire')
    return this.saved
  }

  async save(incarnation: number): Promise<void> {
    if (this.failing) throw new Error('disk on fire')
    this.saved = incarnation
    this.saves.push(incarnation)
  }
}

/** Starts a member with the given store and wall clock time. */
async function started(store: IncarnationStore, wallMs?: number, world = new World()) {
  const system = world.system()
  const logged: string[] = []
  const log = (message: string): void => void logged.push(message)
  const logger = { debug: log, info: log, warn: log, error: log }
  const member = world.member('a', world.network(), {
    incarnationStore: store,
    logger,
    system: wallMs === undefined ? system : { ...system, wallNow: () => wallMs },
  })
  await world.finish(member.start())
  return { world, member, logged }
}

describe('the first incarnation', () => {
  it.each<[string, number | undefined, number | undefined, number]>([
    ['comes from the clock when none was saved', undefined, undefined, clock],
    ['is the clock when that is ahead of what was saved', clock - 100, undefined, clock],
    ['is one above what was saved when the clock went back', clock + 1000, undefined, clock + 1001],
    ['is one above what was saved when the clock has not advanced', clock, undefined, clock + 1],
    ['is one above what was saved when the clock is before 2020', 500, Date.UTC(1999, 0, 1), 501],
    ['is 1 when the clock is before 2020 and nothing was saved', undefined, Date.UTC(1970, 0, 1), 1],
    ['is 1 when the clock returns NaN', undefined, Number.NaN, 1],
    ['is capped at MAX_INCARNATION', MAX_INCARNATION, undefined, MAX_INCARNATION],
  ])('%s', async (_name, saved, wallMs, first) => {
    const store = new MemoryStore(saved)
    const { member } = await started(store, wallMs)
    expect(member.self.incarnation).toBe(first)
    // The incarnation is saved before any peer can receive it.
    expect(store.saves).toEqual([Math.min(MAX_INCARNATION, first + INCARNATIONS_AHEAD)])
  })

  it('is always higher than in earlier runs, even with a frozen clock', async () => {
    const store = new MemoryStore()
    const seen: number[] = []
    for (let run = 0; run < 5; run++) {
      const { world, member } = await started(store)
      seen.push(member.self.incarnation)
      await world.finish(member.updateMeta(text(`${run}`)))
      await world.finish(member.updateMeta(text(`${run} again`)))
      seen.push(member.self.incarnation)
      await world.finish(member.close())
    }
    expect(seen).toEqual([...new Set(seen)].sort((a, b) => a - b))
  })

  it.each([-1, 1.5, Number.NaN, MAX_INCARNATION + 1, 'many' as never])(
    'fails the start, and is not overwritten, if the saved value is %s',
    async (saved) => {
      const store = new MemoryStore(saved)
      await expect(started(store)).rejects.toMatchObject({
        code: 'INCARNATION_STORE',
        message: expect.stringContaining('load() must return undefined or an integer'),
      })
      expect(store.saves).toEqual([])
    },
  )

  it('comes from the clock when the store returns null', async () => {
    const { member } = await started(new MemoryStore(null as never))
    expect(member.self.incarnation).toBe(clock)
  })

  it('is logged as an error when the incarnations are exhausted', async () => {
    const { logged } = await started(new MemoryStore(MAX_INCARNATION))
    expect(logged).toContainEqual(expect.stringContaining('choose another name'))
  })

  it('fails with a code and a cause before the member listens when the store is broken', async () => {
    const store = new MemoryStore()
    store.failing = true
    const world = new World()
    const member = world.member('a', world.network(), { incarnationStore: store })
    const error = await world.finish(member.start().catch((thrown: Error) => thrown))
    expect(error).toMatchObject({ code: 'INCARNATION_STORE', cause: { message: 'disk on fire' } })
    expect(() => member.address).toThrow()
    await world.finish(member.close())
    expect(world.pendingCount).toBe(0)
  })

  it('starts nothing when the member closes while it is being loaded', async () => {
    const world = new World()
    let answer: (saved: number) => void = () => {}
    const store: IncarnationStore = {
      load: () =>
        new Promise((resolve) => {
          answer = resolve
        }),
      save: async () => {},
    }
    const member = world.member('a', world.network(), { incarnationStore: store })
    const starting = member.start().catch(code)
    await world.finish(member.close())
    answer(7)
    expect(await world.finish(starting)).toBe('CLOSED')
    expect(world.pendingCount).toBe(0)
  })
})

describe('a changed incarnation', () => {
  const change = async (world: World, member: Memberlist, times: number): Promise<void> => {
    for (let count = 0; count < times; count++) await world.finish(member.updateMeta(text(`${count}`)))
  }

  it('never exceeds the saved value, although not every change is written', async () => {
    const store = new MemoryStore()
    const { world, member } = await started(store)
    for (let seconds = 0; seconds < 100; seconds++) {
      await change(world, member, 10)
      await world.pass(1000)
      expect(store.saved).toBeGreaterThan(member.self.incarnation)
    }
    expect(store.saves.length).toBeLessThan(12)
    const { length } = store.saves
    await world.pass(SAVE_INTERVAL_MS * 10)
    expect(store.saves).toHaveLength(length)
  })

  it('is not used again after a crash, even if the clock went back', async () => {
    const store = new MemoryStore()
    const { world, member } = await started(store)
    await change(world, member, 200)
    const { saved } = store
    const { member: next } = await started(new MemoryStore(saved))
    expect(next.self.incarnation).toBeGreaterThan(member.self.incarnation)
    await world.finish(member.close())
  })

  it('is not written again if the store already has it', async () => {
    const store = new MemoryStore(MAX_INCARNATION)
    const { world, member } = await started(store)
    await world.pass(2 * SAVE_INTERVAL_MS)
    await world.finish(member.close())
    expect(store.saves).toEqual([MAX_INCARNATION])
  })

  it('is saved when the member closes', async () => {
    const store = new MemoryStore()
    const { world, member } = await started(store)
    await change(world, member, 3)
    await world.finish(member.leave())
    await world.finish(member.close())
    expect(store.saved).toBe(clock + 3)
    await world.pass(60_000)
    expect(world.pendingCount).toBe(0)
  })

  it('that cannot be saved is logged, counted and tried again', async () => {
    const store = new MemoryStore()
    const { world, member, logged } = await started(store)
    store.failing = true
    await change(world, member, 200)
    await world.pass(SAVE_INTERVAL_MS * 2)
    expect(member.metrics().incarnationSaveErrors).toBe(2)
    expect(logged).toContainEqual(expect.stringContaining('could not be saved'))
    store.failing = false
    await world.pass(SAVE_INTERVAL_MS)
    expect(store.saved).toBe(clock + 200 + INCARNATIONS_AHEAD)
  })

  it('is saved by one write at a time, and a store that hangs does not prevent closing', async () => {
    let running = 0
    let most = 0
    let first = true
    const store: IncarnationStore = {
      load: async () => undefined,
      save: () => {
        if (first) {
          first = false
          return Promise.resolve()
        }
        most = Math.max(most, ++running)
        return new Promise(() => {})
      },
    }
    const { world, member } = await started(store)
    await change(world, member, 200)
    await world.pass(SAVE_INTERVAL_MS * 5)
    expect([running, most]).toEqual([1, 1])
    await world.finish(member.close())
    await world.pass(60_000)
    expect(world.pendingCount).toBe(0)
  })
})
