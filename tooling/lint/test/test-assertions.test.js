import { expect, it } from 'vitest'
import { problemsOf } from '../test-assertions.mjs'

it.each([
  ["it('a', async () => { await node.leave() })", 'the test asserts nothing'],
  ["it.each([1, 2])('a', { timeout: 5 }, (n) => { work(n) })", 'the test asserts nothing'],
  ["const loop = () => loop(); it('a', () => loop())", 'the test asserts nothing'],
  ["it('a', () => { expect(1 === 2) })", '`expect` has no matcher'],
  ["it('a', () => { expect(value).toBeDefined })", 'the matcher is not called'],
  ["it('a', () => { expect(work()).rejects.toThrow() })", 'the assertion is not awaited'],
  ["it('a', () => { expect.poll(count).toBe(1) })", 'the assertion is not awaited'],
  ["describe('a', { retry: 3 }, () => {})", '`retry` hides failed assertions'],
])('reports %s', (code, problem) => {
  expect(problemsOf('a.test.ts', `\n${code}`)).toEqual([`a.test.ts:2: ${problem}`])
})

it.each([
  "it('a', async () => { await expect(work()).rejects.toThrow() })",
  "function check(n) { assert.ok(n) }; it('a', () => [1].map(check))",
  "it('a', () => waitFor('all agree', agree))",
  'for (const { name, run } of kit) it(name, run)',
])('accepts %s', (code) => {
  expect(problemsOf('a.test.ts', code)).toEqual([])
})
