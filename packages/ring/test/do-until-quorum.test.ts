// Checks on virtual time that doUntilQuorum behaves like dskit's DoUntilQuorum, returns or cleans up every result once,
// and leaves no call running.
import { getEventListeners } from 'node:events'
import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { doBatch } from '../src/requests/batch.ts'
import {
  type CallContext,
  doMultiUntilQuorum,
  doUntilQuorum,
  type QuorumOptions,
  type Replicas,
} from '../src/requests/quorum.ts'
import { settle, VirtualSystem } from './virtual-store.ts'

interface Server {
  readonly id: string
  readonly zone: string
}
/** Creates a server whose zone is the first letter of its id: `a1` is in zone a. */
const server = (id: string): Server => ({ id, zone: id[0]! })
const inZones = (maxUnavailableZones: number, ...ids: string[]): Replicas<Server> => ({
  instances: ids.map(server),
  maxErrors: 0,
  maxUnavailableZones,
})
const alike = (maxErrors: number, ...ids: string[]): Replicas<Server> => ({ instances: ids.map(server), maxErrors })

/**
 * An instance's response delay in milliseconds, and whether it succeeds. A `deaf` instance ignores its abort signal.
 */
interface Answer {
  readonly afterMs: number
  readonly fails?: boolean
  readonly deaf?: boolean
}

it('gives each call a context that keeps its signal when it is spread', async () => {
  const copies: CallContext[] = []
  await doUntilQuorum({ replicas: alike(0, 'a1'), call: (_, context) => copies.push({ ...context }) })
  expect(copies).toMatchObject([{ replicaCount: 1, signal: { aborted: true, reason: { code: 'RESULT_NOT_NEEDED' } } }])
})

/** Simulated instances on virtual time, with an event log. */
class Replies {
  readonly system = new VirtualSystem()
  readonly log: string[] = []
  readonly cleaned: string[] = []
  readonly contexts = new Map<string, CallContext>()
  readonly #answers: Readonly<Record<string, Answer>>

  constructor(answers: Readonly<Record<string, Answer>>) {
    this.#answers = answers
  }

  options(more: Partial<QuorumOptions<Server, string>> = {}): QuorumOptions<Server, string> {
    return {
      system: this.system,
      call: (instance, context) => this.#call(instance, context),
      cleanup: (result) => this.cleaned.push(result),
      ...more,
    }
  }

  /** Advances time by `afterMs` and returns the outcome. */
  async end(outcome: Promise<string[]>, afterMs = 100_000): Promise<unknown> {
    let end: unknown = 'open'
    outcome.then(
      (results) => (end = results),
      (error: unknown) => (end = error instanceof Error ? error.message : error),
    )
    await this.system.advance(afterMs)
    return end
  }

  #call({ id }: Server, context: CallContext): Promise<string> {
    const { afterMs, fails = false, deaf = false } = this.#answers[id] ?? { afterMs: Number.POSITIVE_INFINITY }
    this.log.push(`${this.system.time}:${id}`)
    this.contexts.set(id, context)
    return new Promise((resolve, reject) => {
      this.system.arm(afterMs, () => (fails ? reject(new Error(`no ${id}`)) : resolve(id)))
      if (!deaf) context.signal.addEventListener('abort', () => reject(new Error(`aborted ${id}`)))
    })
  }
}

const sortZones = (zones: string[]): string[] => zones.sort()

describe('doUntilQuorum', () => {
  it('calls two of three zones, replaces a failed zone with the third, and ignores a second error in the failed zone', async () => {
    const set = inZones(1, 'a1', 'a2', 'a3', 'b1', 'c1')
    const scene = new Replies({
      a1: { afterMs: 10, fails: true },
      a2: { afterMs: 20, fails: true, deaf: true },
      a3: { afterMs: 1000 },
      b1: { afterMs: 1000 },
      c1: { afterMs: 1000 },
    })
    const outcome = doUntilQuorum({ replicas: set, ...scene.options({ minimizeRequests: true, sortZones }) })
    expect(await scene.end(outcome, 15)).toBe('open')
    expect(['a1', 'a2', 'a3', 'b1'].map((id) => scene.contexts.get(id)!.signal.aborted)).toEqual([
      true,
      true,
      true,
      false,
    ])
    expect(await scene.end(outcome)).toEqual(['b1', 'c1'])
    expect(scene.log).toEqual(['0:a1', '0:a2', '0:a3', '0:b1', '10:c1'])
  })

  it('calls one replacement zone per failed zone, however many errors it has', async () => {
    const fails = { fails: true, deaf: true }
    const scene = new Replies({
      a1: { afterMs: 10, ...fails },
      a2: { afterMs: 20, ...fails },
      a3: { afterMs: 30, ...fails },
    })
    const set = inZones(2, 'a1', 'a2', 'a3', 'b1', 'c1', 'd1')
    const outcome = doUntilQuorum({ replicas: set, ...scene.options({ minimizeRequests: true, sortZones }) })
    expect(await scene.end(outcome)).toBe('open')
    expect(scene.log).toEqual(['0:a1', '0:a2', '0:a3', '0:b1', '10:c1'])
  })

  it('with hedging, calls one more zone each second until all have been called', async () => {
    const scene = new Replies({})
    const options = scene.options({ minimizeRequests: true, hedgeAfterMs: 1000, sortZones })
    const outcome = doUntilQuorum({ replicas: inZones(2, 'a1', 'b1', 'c1', 'd1'), ...options })
    expect(await scene.end(outcome, 10_000)).toBe('open')
    expect(scene.log).toEqual(['0:a1', '0:b1', '1000:c1', '2000:d1'])
  })

  it('returns the results of the required number of zones, and cleans up the others', async () => {
    const scene = new Replies({
      a1: { afterMs: 10 },
      a2: { afterMs: 50 },
      b1: { afterMs: 20 },
      c1: { afterMs: 30 },
      c2: { afterMs: 90, deaf: true },
    })
    const outcome = doUntilQuorum({ replicas: inZones(1, 'c2', 'b1', 'a2', 'a1', 'c1'), ...scene.options() })
    expect(await scene.end(outcome)).toEqual(['b1', 'a2', 'a1'])
    expect(scene.cleaned).toEqual(['c1', 'c2'])
  })

  it('rejects immediately on a terminal error, and calls no further instance', async () => {
    const scene = new Replies({ a1: { afterMs: 10, fails: true } })
    const options = scene.options({ minimizeRequests: true, sortZones, isTerminal: () => true })
    const outcome = doUntilQuorum({ replicas: inZones(1, 'a1', 'b1', 'c1'), ...options })
    expect(await scene.end(outcome)).toBe('no a1')
    expect(scene.log).toEqual(['0:a1', '0:b1'])
    expect(scene.contexts.get('b1')!.signal.aborted).toBe(true)
  })

  it('calls one more instance per error and per hedging delay when failures are counted by instance', async () => {
    const scene = new Replies({ a: { afterMs: 10, fails: true }, b: { afterMs: 10, fails: true } })
    const fails = { afterMs: 10, fails: true }
    const all = new Replies({ a: fails, b: fails, c: fails, d: fails, e: fails })
    const minimal = { minimizeRequests: true, hedgeAfterMs: 1000 }
    const slow = doUntilQuorum({ replicas: alike(2, 'v', 'w', 'x', 'y', 'z'), ...scene.options(minimal) })
    expect(await scene.end(slow, 10_000)).toBe('open')
    expect(scene.log.map((line) => line.split(':')[0])).toEqual(['0', '0', '0', '1000', '2000'])
    expect(
      await all.end(doUntilQuorum({ replicas: alike(2, 'a', 'b', 'c', 'd', 'e'), ...all.options(minimal) })),
    ).toMatch('no ')
    expect(all.log.map((line) => line.split(':')[0])).toEqual(['0', '0', '0', '10', '10'])
  })

  it("rejects with the signal's reason, and cleans up earlier and later results", async () => {
    const scene = new Replies({ a: { afterMs: 10 }, b: { afterMs: 50, deaf: true } })
    const controller = new AbortController()
    const options = scene.options({ signal: controller.signal })
    const outcome = doUntilQuorum({ replicas: alike(0, 'a', 'b', 'c'), ...options })
    await scene.system.advance(20)
    controller.abort('enough')
    expect(await scene.end(outcome)).toBe('enough')
    expect(scene.cleaned).toEqual(['a', 'b'])
    expect(await scene.end(doUntilQuorum({ replicas: alike(0, 'x'), ...options }))).toBe('enough')
    expect(scene.contexts.has('x')).toBe(false)
  })

  it('keeps the signals of results alive with keepSignals, until each is aborted', async () => {
    const scene = new Replies({ a: { afterMs: 1 }, b: { afterMs: 2 }, c: { afterMs: 3 } })
    const controller = new AbortController()
    const options = scene.options({ signal: controller.signal, keepSignals: true })
    expect(await scene.end(doUntilQuorum({ replicas: alike(1, 'a', 'b', 'c'), ...options }))).toEqual(['a', 'b'])
    const state = (): boolean[] => ['a', 'b', 'c'].map((id) => scene.contexts.get(id)!.signal.aborted)
    expect(state()).toEqual([false, false, true])
    scene.contexts.get('a')!.abort()
    expect(state()).toEqual([true, false, true])
    controller.abort()
    expect(state()).toEqual([true, true, true])
  })

  it("leaves no listener on the caller's signal", async () => {
    const scene = new Replies({ a: { afterMs: 1 }, b: { afterMs: 2, fails: true }, c: { afterMs: 3 } })
    const { signal } = new AbortController()
    const listeners = (): number => getEventListeners(signal, 'abort').length
    const ask = (maxErrors: number, keepSignals = false) =>
      scene.end(doUntilQuorum({ replicas: alike(maxErrors, 'a', 'b', 'c'), ...scene.options({ signal, keepSignals }) }))
    expect([await ask(1), listeners()]).toEqual([['a', 'c'], 0])
    expect([await ask(0), listeners()]).toEqual(['no b', 0])
    expect([await ask(1, true), listeners()]).toEqual([['a', 'c'], 1])
    for (const id of ['a', 'c']) scene.contexts.get(id)!.abort()
    expect(listeners()).toBe(0)
    await doBatch({
      ring: { instances: [{ address: 'a' }], get: () => ({ instances: [{ address: 'a' }], maxErrors: 0 }) },
      keys: [{ token: 1 }],
      send: () => {},
      signal,
    })
    expect(listeners()).toBe(0)
  })

  it('passes the number of replicas to each call', async () => {
    const replicaCounts: number[] = []
    const call = (_: Server, { replicaCount }: CallContext): number => replicaCounts.push(replicaCount)
    await doUntilQuorum({ replicas: alike(1, 'a', 'b', 'c'), call, minimizeRequests: true })
    expect(replicaCounts).toEqual([3, 3])
  })

  it('rejects invalid options', async () => {
    const invalid = { code: 'OPTION_INVALID' }
    const { options } = { options: new Replies({}).options() }
    const replicas = alike(0, 'a')
    await expect(doUntilQuorum({ replicas, ...options, hedgeAfterMs: -1 })).rejects.toMatchObject(invalid)
    await expect(
      doUntilQuorum({ replicas: { ...replicas, maxErrors: 1, maxUnavailableZones: 0 }, ...options }),
    ).rejects.toMatchObject(invalid)
    const loses = { minimizeRequests: true, sortZones: () => [] }
    await expect(doUntilQuorum({ replicas: inZones(0, 'a1'), ...options, ...loses })).rejects.toMatchObject(invalid)
    await expect(doMultiUntilQuorum({ replicaSets: [], ...options })).rejects.toMatchObject(invalid)
  })
})

describe('doMultiUntilQuorum', () => {
  it('requires a quorum of each set, and returns the results in order of arrival', async () => {
    const scene = new Replies({ a: { afterMs: 20 }, b: { afterMs: 10 }, c: { afterMs: 30 } })
    const outcome = doMultiUntilQuorum({ replicaSets: [alike(0, 'a'), alike(1, 'b', 'c')], ...scene.options() })
    expect(await scene.end(outcome)).toEqual(['b', 'a'])
  })

  it('leaves no listener on the signal when a later set is invalid', async () => {
    const { signal } = new AbortController()
    const replicaSets = [alike(0, 'a'), { ...alike(1, 'b'), maxUnavailableZones: 0 }]
    const outcome = doMultiUntilQuorum({ replicaSets, signal, call: () => 'unused' })
    await expect(outcome).rejects.toMatchObject({ code: 'OPTION_INVALID' })
    expect(getEventListeners(signal, 'abort')).toEqual([])
  })

  it('aborts all sets when one fails, and cleans up their results', async () => {
    const scene = new Replies({ a: { afterMs: 10 }, b: { afterMs: 20, fails: true }, c: { afterMs: 30, deaf: true } })
    const sets = [alike(0, 'a'), alike(0, 'b'), alike(0, 'c')]
    const outcome = doMultiUntilQuorum({ replicaSets: sets, ...scene.options({ keepSignals: true }) })
    expect(await scene.end(outcome)).toBe('no b')
    expect(scene.cleaned.sort()).toEqual(['a', 'c'])
    for (const { signal } of scene.contexts.values()) expect(signal.aborted).toBe(true)
  })
})

const anyAnswer = fc.record({ afterMs: fc.integer({ min: 1, max: 30 }), fails: fc.boolean(), deaf: fc.boolean() })
const anySet = fc.record({
  answers: fc.array(fc.tuple(fc.constantFrom('a', 'b', 'c', 'd'), anyAnswer), { minLength: 1, maxLength: 8 }),
  mayFail: fc.nat(3),
  countsZones: fc.boolean(),
  minimizeRequests: fc.boolean(),
  hedgeAfterMs: fc.constantFrom(0, 5),
  abortAfterMs: fc.option(fc.nat(30)),
})

describe('doUntilQuorum with random replication sets', () => {
  it('settles with a quorum or a decisive error, and returns or cleans up each result once', async () => {
    await fc.assert(
      fc.property(anySet, async ({ answers, mayFail, countsZones, abortAfterMs, ...asking }) => {
        const ids = answers.map(([zone], index) => `${zone}${index}`)
        const plan = Object.fromEntries(ids.map((id, index) => [id, answers[index]![1]]))
        const scene = new Replies(plan)
        const controller = new AbortController()
        if (abortAfterMs !== null) scene.system.arm(abortAfterMs, () => controller.abort('enough'))
        const replicas = countsZones ? inZones(mayFail, ...ids) : alike(mayFail, ...ids)
        const end = await scene.end(
          doUntilQuorum({ replicas, ...scene.options({ ...asking, signal: controller.signal }) }),
        )
        await settle()

        const returned = Array.isArray(end) ? (end as string[]) : []
        const asked = [...scene.contexts.keys()]
        const made = asked.filter(
          (id) => !plan[id]!.fails && (plan[id]!.deaf || returned.includes(id) || scene.cleaned.includes(id)),
        )
        expect([...returned, ...scene.cleaned].sort()).toEqual(made.sort())
        for (const { signal } of scene.contexts.values()) expect(signal.aborted).toBe(true)

        const zones = new Set(ids.map((id) => id[0]))
        const needed = Math.max(0, (countsZones ? zones.size : ids.length) - mayFail)
        if (Array.isArray(end)) {
          expect(returned).toEqual(ids.filter((id) => returned.includes(id)))
          if (countsZones) {
            const complete = new Set(returned.map((id) => id[0]))
            expect(complete.size).toBe(needed)
            expect(returned).toEqual(ids.filter((id) => complete.has(id[0])))
          } else expect(returned).toHaveLength(needed)
        } else if (end === 'enough') expect(abortAfterMs).not.toBeNull()
        else {
          const failed = ids.filter((id) => plan[id]!.fails)
          const count = countsZones ? new Set(failed.map((id) => id[0])).size : failed.length
          expect(end).toMatch(/^no /)
          expect(count).toBeGreaterThan(mayFail)
        }
        if (asking.minimizeRequests && asking.hedgeAfterMs === 0) {
          const first = scene.log.filter((line) => line.startsWith('0:'))
          if (!countsZones) expect(first).toHaveLength(needed)
          else expect(new Set(first.map((line) => line[2])).size).toBe(needed)
        }
      }),
      { numRuns: runs(200) },
    )
  })
})
