// A misspelt name of any length is reported at once, and briefly.
import { expect, it } from 'vitest'
import { OptionProblems } from '../src/validation/options.ts'

it('reports an unknown name of 1 MB without comparing its characters', () => {
  const problems = new OptionProblems()
  const original = String.prototype.charCodeAt
  let reads = 0
  String.prototype.charCodeAt = function (index) {
    reads++
    return original.call(this, index)
  }
  try {
    problems.names({ ['x'.repeat(1_000_000)]: 1, timeuotMs: 1 }, { timeoutMs: true, signal: true })
  } finally {
    String.prototype.charCodeAt = original
  }
  expect(problems.all.map(({ message }) => message)).toEqual([
    'no such option; there are timeoutMs, signal',
    'no such option; did you mean timeoutMs?',
  ])
  expect(problems.all[0]!.path.length).toBeLessThan(300)
  // The short name accounts for some reads, which shows that they are counted.
  expect(reads).toBeGreaterThan(0)
  expect(reads).toBeLessThan(1000)
})
