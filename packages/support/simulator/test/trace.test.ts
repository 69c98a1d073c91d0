import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { Cluster } from '../src/cluster.ts'
import type { ClusterOptions } from '../src/cluster-options.ts'
import type { SimNode } from '../src/node.ts'
import { Trace } from '../src/trace.ts'

const hashOf = (numbers: readonly number[]): string => {
  const trace = new Trace()
  for (const number of numbers) trace.number(number)
  return trace.hash()
}

describe('a trace', () => {
  it('changes with any change of a number or of the order', async () => {
    await fc.assert(
      fc.property(fc.array(fc.integer(), { minLength: 1, maxLength: 30 }), fc.nat(), fc.integer(), (all, at, other) => {
        const changed = [...all]
        changed[at % all.length] = other
        expect(hashOf(changed) === hashOf(all)).toBe(other === all[at % all.length])
        expect(hashOf([...all, 0])).not.toBe(hashOf(all))
        const turned = [...all].reverse()
        if (turned.join() !== all.join()) expect(hashOf(turned)).not.toBe(hashOf(all))
      }),
    )
  })

  it('depends on every input bit', () => {
    const hashes = Array.from({ length: 32 }, (_, bit) => hashOf([1 << bit, 5]))
    expect(new Set([...hashes, hashOf([0, 5])]).size).toBe(33)
  })

  it('distributes adjacent inputs evenly over all hash digits', () => {
    const hashes = Array.from({ length: 20_000 }, (_, index) => hashOf([index]))
    expect(new Set(hashes).size).toBe(hashes.length)
    for (let place = 0; place < 16; place++) {
      const digits = new Map<string, number>()
      for (const hash of hashes) digits.set(hash[place]!, (digits.get(hash[place]!) ?? 0) + 1)
      // Each digit is expected 1,250 times, with a standard deviation of 34.
      for (const count of digits.values()) expect(Math.abs(count - 1250)).toBeLessThan(220)
      expect(digits.size).toBe(16)
    }
  })

  it('distinguishes times that differ by one tick, even late in a run', () => {
    const at = (ticks: number): string => {
      const trace = new Trace()
      trace.begin(ticks, 0, 0)
      return trace.hash()
    }
    const late = 86_400_000 * 65_536
    expect(new Set([at(0), at(1), at(late), at(late + 1), at(late + 2 ** 32)]).size).toBe(5)
  })
})

describe('the trace of a cluster', () => {
  const hash = (run: (first: SimNode, second: SimNode) => void, options: ClusterOptions = {}, meta = 1): string => {
    const cluster = new Cluster(options)
    cluster.form(5, { meta: Uint8Array.of(meta) })
    run(cluster.nodes[0]!, cluster.nodes[1]!)
    cluster.run(3000)
    return cluster.trace.hash()
  }
  const differ = (...hashes: readonly string[]): void => expect(new Set(hashes).size).toBe(hashes.length)
  const nothing = (): void => {}

  it('covers member names and metadata, even if they are never sent', () => {
    const nameOf = (index: number): string => `peer-0000${index}`
    differ(hash(nothing), hash(nothing, { nameOf }), hash(nothing, {}, 2))
  })

  it('covers the content of messages, not only their length', () => {
    const say = (value: number) => Uint8Array.of(7, 7, 7, 7, value)
    differ(...[1, 2].map((value) => hash((node) => node.updateMeta(say(value)))))
    const send = (value: number, reliable: boolean) =>
      hash((node, { name: to }) => node.input({ kind: 'send', request: 9, to, payload: say(value), reliable }))
    differ(send(1, true), send(2, true), send(1, false), send(2, false))
    const item = { key: 'k', names: [], version: 1, class: 'user' } as const
    differ(
      ...[1, 2].map((value) =>
        hash((node) => node.input({ kind: 'broadcast', item: { ...item, payload: say(value) } })),
      ),
    )
  })
})
