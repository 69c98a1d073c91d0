// Goal: a member reports that it was declared dead only for an incarnation that its own process has used.
import { expect, it } from 'vitest'
import { accusation, Bench, endpoint } from './harness.ts'

it('ignores the repeated death of a previous process that had a higher incarnation, but not its own', () => {
  const bench = new Bench({ name: 'n1' })
  const reports = (incarnation: number): boolean =>
    bench.hear(endpoint(2), accusation('dead', 1, incarnation)).some(({ kind }) => kind === 'declared-dead')
  expect([500, 500, 499, 501].map(reports)).toEqual([false, false, false, true])
})
