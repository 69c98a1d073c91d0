import { fromHex, toHex } from '@hearsay/encoding'
import { expect } from 'vitest'
import { describePacketDifference, type ExplainOptions } from '../src/dump/format.ts'

/** Asserts that two packets are equal. On failure, the message describes the fields in which they differ. */
export function expectSameBytes(
  actual: Uint8Array,
  expectedHex: string,
  options: ExplainOptions = {},
  where = '',
): void {
  if (toHex(actual) !== expectedHex)
    expect.fail(`${where}\n${describePacketDifference(fromHex(expectedHex), actual, options)}`)
}
