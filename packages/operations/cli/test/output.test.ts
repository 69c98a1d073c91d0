// Tests that JSON output cannot control a terminal, and still parses to the same value.
import { expect, it } from 'vitest'
import { jsonLine, prettyJson } from '../src/output.ts'

it.each([jsonLine, prettyJson])(
  'JSON format %# escapes C1 and bidirectional controls without changing the value',
  (format) => {
    const value = { 'a\x9b2J': ['\u202e', '\u2028', '\u{e0041}'] }
    const text = format(value)
    expect(text).toMatch(/^[ -~\n]+$/)
    expect(JSON.parse(text)).toEqual(value)
  },
)
