// Goal: the check of the merged log finds a job that ran twice at the same time, also after a process was killed.
import { expect, it } from 'vitest'
import { doubleRuns, quietTimes, withExits } from '../src/check-log.js'

const report = (at, by, hash) => ({ at, by, event: 'ring', hash, working: [] })
/** One job's run of 100 ms. */
const run = (at, by, name = `${by}${at}`) => [
  { at, by, event: 'start', job: 'job-1', run: name },
  { at: at + 100, by, event: 'end', job: 'job-1', run: name },
]
const log = (...entries) => withExits(entries.flat().sort((a, b) => a.at - b.at))
const agreed = [report(0, 'a', 'x'), report(0, 'b', 'x')]
const busy = (by, until) => Array.from({ length: until / 500 }, (_, index) => run(index * 500, by)).flat()

it('the log check reports overlapping runs only while all processes agree on the ring', () => {
  expect(doubleRuns(log(agreed, run(2500, 'a'), run(2550, 'b'), run(3000, 'a')))).toHaveLength(1)
  expect(doubleRuns(log(agreed, run(2500, 'a'), run(2600, 'b'), run(3000, 'a')))).toEqual([])
  expect(doubleRuns(log(agreed, run(1500, 'a'), run(1550, 'b'), run(3000, 'a')))).toEqual([])
  expect(doubleRuns(log(agreed, report(2400, 'b', 'y'), run(2500, 'a'), run(2550, 'b'), run(5000, 'a')))).toEqual([])
})

it('the log check includes runs of a process that reported no ring, and ignores an end without a start', () => {
  expect(doubleRuns(log(agreed, run(2500, 'a'), run(2550, 'c'), run(3000, 'a')))).toHaveLength(1)
  expect(doubleRuns(log(agreed, run(2500, 'a').slice(1), run(3000, 'a')))).toEqual([])
})

it('the log check continues with the remaining processes after one is killed', () => {
  const killed = log(agreed, run(1000, 'b'), busy('a', 10_000), report(2000, 'a', 'y'))
  expect(quietTimes(killed)).toEqual([[4000, 9600]])
  expect(doubleRuns(log(killed, run(8000, 'c')))).toHaveLength(1)
})
