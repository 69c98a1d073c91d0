import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { NEIGHBOURS, Overlay } from '../src/connections/overlay.ts'

const named = (count: number) => Array.from({ length: count }, (_, index) => `m${String(index).padStart(5, '0')}`)
const viewOf = (self: string, all: readonly string[], previous?: Overlay) =>
  new Overlay(
    self,
    all.filter((name) => name !== self),
    previous,
  )

it('Overlay.spans() returns exactly the other members whose names are in the given range', async () => {
  const name = fc.stringMatching(/^[a-d]{0,3}$/)
  await fc.assert(
    fc.property(fc.uniqueArray(name, { minLength: 1 }), name, name, (all, from, to) => {
      const overlay = viewOf(all[0]!, all)
      const isInRange = (each: string) => (from <= to ? from <= each && each < to : from <= each || each < to)
      const spans = overlay.spans({ from, to })
      const found = spans.flatMap(({ start, end }) => overlay.members.slice(start, end))
      expect(found.sort()).toEqual(all.slice(1).filter(isInRange).sort())
      // A forwarded subrange must not contain the sender, or the broadcast could loop.
      for (const span of spans)
        expect(
          viewOf('other', all)
            .spans(span)
            .flatMap(({ start, end }) => viewOf('other', all).members.slice(start, end)),
        ).not.toContain(all[0])
    }),
    { numRuns: runs(500) },
  )
})

it('the overlay is a full mesh in a small cluster, and selects few peers in a very large one', () => {
  for (const size of [1, 2, NEIGHBOURS + 1, 2 * NEIGHBOURS + 1])
    expect(viewOf('m00000', named(size)).peerNames()).toEqual(named(size).slice(1))
  for (let size = 34; size < 300; size++) {
    const { peers } = viewOf('m00000', named(size))
    expect(peers.every((position, index) => position < size - 1 && position > (peers[index - 1] ?? -1))).toBe(true)
  }
  expect(viewOf('m00000', named(65_536)).peers.length).toBeLessThanOrEqual(50)
})

it('a join replaces about one overlay connection of each neighbouring member, and none to distant peers', () => {
  const before = named(1000)
  const after = [...before, 'm00500a']
  let replacedCount = 0
  for (const self of before.filter((_, index) => index % 10 === 0)) {
    const previous = viewOf(self, before)
    const known = new Set(previous.peerNames())
    replacedCount += viewOf(self, after, previous)
      .peerNames()
      .filter((name) => !known.has(name)).length
  }
  expect(replacedCount).toBeLessThanOrEqual(4)
})
