// Checks that doBatch settles like dskit's DoBatch, and runs its cleanup once.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { PartitionRingDesc, partition } from '../src/partitions/partition-ring-desc.ts'
import { activePartitionBatchRing, PartitionRingView } from '../src/partitions/partition-ring-view.ts'
import { type BatchRing, doBatch } from '../src/requests/batch.ts'
import type { Replicas } from '../src/requests/quorum.ts'
import { partitionTokens } from '../src/tokens/tokens.ts'
import { settle } from './virtual-store.ts'

interface Server {
  readonly address: string
}
const server = (address: string): Server => ({ address })
const status = (code: number): Error => Object.assign(new Error(String(code)), { code })

/** Creates a stub ring in which every key has the same replicas. */
const ringOf = (set: Replicas<Server>): BatchRing<Server> => ({ instances: set.instances, get: () => set })
const three = ringOf({ instances: ['a', 'b', 'c'].map(server), maxErrors: 1 })

/** Starts a batch whose replicas respond in the order that the test chooses. */
function begin(ring: BatchRing<Server>, numbers: readonly number[] = [1], signal?: AbortSignal) {
  const replicas = new Map<string, { resolve(): void; reject(error: Error): void }>()
  const told: string[] = []
  const batch = doBatch({
    ring,
    keys: numbers.map(String),
    signal,
    send: ({ address }, indexes) => {
      told.push(`${address}:${indexes.join()}`)
      return new Promise<void>((resolve, reject) => replicas.set(address, { resolve, reject }))
    },
    cleanup: () => told.push('cleanup'),
  })
  let end: unknown
  batch.then(
    () => (end = 'ok'),
    (error: unknown) => (end = error instanceof Error ? error.message : error),
  )
  return {
    told,
    /** Responds with `ok` or an error code, and returns the batch's outcome so far. */
    async answer(address: string, outcome: 'ok' | number): Promise<unknown> {
      if (outcome === 'ok') replicas.get(address)!.resolve()
      else replicas.get(address)!.reject(status(outcome))
      await settle()
      return end
    },
    async ended(): Promise<unknown> {
      await settle()
      return end
    },
  }
}

describe('doBatch', () => {
  it.each([
    [[429, 500, 429], '429'],
    [[500, 429, 500], '500'],
    [[429, 500, 'ok'], '500'],
    [[500, 'ok', 429], '429'],
    [['ok', 500, 'ok'], 'ok'],
  ] as const)('with replica responses %j settles with %s', async (answers, expected) => {
    const { answer, told } = begin(three)
    expect(await answer('a', answers[0])).toBeUndefined()
    expect(await answer('b', answers[1])).toBeUndefined()
    expect(await answer('c', answers[2])).toBe(expected)
    expect(told).toEqual(['a:0', 'b:0', 'c:0', 'cleanup'])
  })

  it('resolves before the last replicas respond, and cleans up after they do', async () => {
    const { answer, told } = begin(three)
    await answer('a', 'ok')
    expect(await answer('b', 'ok')).toBe('ok')
    expect(told).not.toContain('cleanup')
    expect(await answer('c', 500)).toBe('ok')
    expect(told.filter((each) => each === 'cleanup')).toHaveLength(1)
  })

  it('calls no instance if already aborted, and resolves immediately without keys', async () => {
    const cancelled = begin(three, [1], AbortSignal.abort('why'))
    expect([await cancelled.ended(), cancelled.told]).toEqual(['why', ['cleanup']])
    const empty = begin(three, [])
    expect([await empty.ended(), empty.told]).toEqual(['ok', ['cleanup']])
  })

  it("rejects with the signal's reason while replica calls continue", async () => {
    const controller = new AbortController()
    const { answer, told, ended } = begin(three, [1], controller.signal)
    controller.abort('enough')
    expect(await ended()).toBe('enough')
    for (const address of ['a', 'b', 'c']) expect(await answer(address, 'ok')).toBe('enough')
    expect(told.at(-1)).toBe('cleanup')
  })

  it('rejects and cleans up when there are no instances or a key has no replicas', async () => {
    const nobody = begin(ringOf({ instances: [], maxErrors: 0 }), [])
    expect([await nobody.ended(), nobody.told]).toEqual([expect.stringContaining('no instance'), ['cleanup']])
    const none = begin({ instances: [server('a')], get: () => ({ instances: [], maxErrors: 0 }) })
    expect([await none.ended(), none.told]).toEqual([expect.stringContaining('no replica'), ['cleanup']])
  })

  it('calls each address once, using the last instance with that address', async () => {
    const twins = [0, 1].map((turn) => ({ address: 'x', turn }))
    const ring = {
      instances: twins,
      get: (key: unknown) => ({ instances: [twins[Number(key)]!], maxErrors: 0 }),
    }
    const sent: unknown[] = []
    await doBatch({ ring, keys: ['0', '1'], send: ({ turn }, indexes) => sent.push([turn, indexes]) })
    expect(sent).toEqual([[1, [0, 1]]])
  })

  it('routes keys to Active partitions', async () => {
    const at = (id: number, state: number) => partition({ id, state, tokens: partitionTokens(id) })
    const view = new PartitionRingView(PartitionRingDesc.empty.with([at(0, 2), at(1, 3), at(2, 2)], []))
    const keys = Array.from({ length: 50 }, (_, key) => `key-${key}`)
    const sent = new Map<number, readonly number[]>()
    const send = (to: { readonly partition: number }, indexes: readonly number[]) => sent.set(to.partition, indexes)
    await doBatch({ ring: activePartitionBatchRing(view), keys, send })
    expect([...sent].sort(([a], [b]) => a - b)).toEqual(
      view.groupByActivePartition(keys).map(({ partition, indexes }) => [partition, [...indexes]]),
    )
  })

  it('settles on the first response that determines the outcome', async () => {
    const sets = fc.array(fc.uniqueArray(fc.nat(4), { minLength: 1, maxLength: 4 }), { minLength: 1, maxLength: 4 })
    const answers = fc.array(fc.constantFrom('ok' as const, 'ok' as const, 400, 500), { minLength: 5, maxLength: 5 })
    await fc.assert(
      fc.property(sets, answers, fc.nat(2), async (keys, outcomes, mayFail) => {
        const maxErrors = (key: number): number => Math.min(mayFail, keys[key]!.length - 1)
        const ring = {
          instances: outcomes.map((_, index) => server(String(index))),
          get: (key: unknown) => ({
            instances: keys[Number(key)]!.map((index) => server(String(index))),
            maxErrors: maxErrors(Number(key)),
          }),
        }
        const { answer, told } = begin(ring, [...keys.keys()])
        const asked = [...new Set(keys.flat())].sort()
        const answered: number[] = []
        let expected: unknown
        for (const index of asked) {
          answered.push(index)
          const end = await answer(String(index), outcomes[index]!)
          expected ??= naiveEnd(keys, maxErrors, answered, outcomes)
          expect(end).toBe(expected)
        }
        expect(expected).toBeDefined()
        expect(told.filter((each) => each === 'cleanup')).toHaveLength(1)
      }),
    )
  })
})

/**
 * Recomputes the outcome from the responses so far. If the last response fails several keys, the first of them decides.
 */
function naiveEnd(
  keys: readonly (readonly number[])[],
  maxErrors: (key: number) => number,
  answered: readonly number[],
  outcomes: readonly ('ok' | number)[],
): string | undefined {
  const isDone = keys.map((replicas, key) => {
    const heard = answered.filter((index) => replicas.includes(index)).map((index) => outcomes[index]!)
    const count = (outcome: 'ok' | number): number => heard.filter((each) => each === outcome).length
    const isDoomed = count(400) > maxErrors(key) || count(500) > maxErrors(key)
    if (count('ok') >= replicas.length - maxErrors(key)) return 'ok'
    // Once all replicas have responded, the last error is reported.
    if (isDoomed || heard.length === replicas.length) return String(heard.findLast((each) => each !== 'ok'))
    return undefined
  })
  const failure = isDone.find((end) => end !== undefined && end !== 'ok')
  return failure ?? (isDone.every((end) => end === 'ok') ? 'ok' : undefined)
}
