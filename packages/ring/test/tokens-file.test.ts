// Checks that tokens files use dskit's format, and that corrupt files and those of other instances are rejected.
import { describe, expect, it } from 'vitest'
import { RingError } from '../src/errors.ts'
import { formatTokensFile, parseTokensFile } from '../src/tokens/tokens.ts'

const parsed = (text: string): number[] => [...parseTokensFile('ingester-1', text)]

function refusal(text: string): RingError {
  try {
    parsed(text)
  } catch (error) {
    if (error instanceof RingError) return error
    throw error
  }
  throw new Error(`${text} was taken`)
}

describe('a tokens file', () => {
  it("is parsed into sorted, unique tokens, in both hearsay's and dskit's format", () => {
    expect(parsed('{"tokens":[5,1]}')).toEqual([1, 5])
    expect(parsed('{"tokens":[5,1,4294967295,5,0]}')).toEqual([0, 1, 5, 4294967295])
    expect(parsed('{"tokens":null}')).toEqual([])
    expect(parsed(formatTokensFile('ingester-1', Uint32Array.of(1, 5)))).toEqual([1, 5])
  })

  it.each([
    ['', 'JSON'],
    ['{"tokens":[1,2', 'JSON'],
    ['[1,2]', '$: not an object'],
    ['{}', '$.tokens: missing'],
    ['{"tokens":[1,4294967296]}', '$.tokens[1]: not an integer from 0 to 4294967295: 4294967296'],
    ['{"tokens":[-1]}', '$.tokens[0]'],
    ['{"tokens":["7"]}', '$.tokens[0]'],
  ])('with content %j is rejected with an error that names the instance and the location', (text, place) => {
    const { code, message } = refusal(text)
    expect(code).toBe('TOKENS_FILE_DAMAGED')
    expect(message).toContain('"ingester-1"')
    expect(message).toContain(place)
  })

  it('of another instance is rejected with an error that names both instances', () => {
    const { code, message } = refusal(formatTokensFile('ingester-2', Uint32Array.of(7)))
    expect(code).toBe('TOKENS_FILE_FOREIGN')
    expect(message).toBe(
      'the tokens file belongs to "ingester-2", not "ingester-1". Give each instance its own file, or delete it if that instance is gone',
    )
  })
})
