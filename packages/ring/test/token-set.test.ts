import { expect, it } from 'vitest'
import { TokenSet } from '../src/tokens/token-set.ts'

it('a token set contains exactly the tokens of its lists', () => {
  // The set is large enough that absent tokens share buckets with present ones.
  const all = Uint32Array.from({ length: 12_000 }, (_, index) => Math.imul(index * index + index, 48_271)).sort()
  const lists = [all.filter((_, at) => at % 6 === 0), all.filter((_, at) => at % 6 === 1), Uint32Array.of(2 ** 32 - 1)]
  const expected = new Set(lists.flatMap((list) => [...list]))
  const set = new TokenSet([new Uint32Array(0), ...lists])
  expect(set.commonWith(all)).toEqual([...all].filter((token) => expected.has(token)))
  expect([set.has(0), set.has(2 ** 32 - 1), set.has(-1), new TokenSet([]).has(0)]).toEqual([true, true, false, false])
})
