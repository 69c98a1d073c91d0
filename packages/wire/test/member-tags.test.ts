import { fromHex, toHex } from '@hearsay/encoding'
import { expect, it } from 'vitest'
import { decodeMemberTags, encodeMemberTags } from '../src/member-tags.ts'

const marker = 'c1687374'

it('member tags are a marker followed by a MessagePack map', () => {
  const hex = `${marker}81a16101`
  expect(toHex(encodeMemberTags({ a: 1 }, (message) => new Error(message)))).toBe(hex)
  expect(decodeMemberTags(fromHex(hex))).toEqual({ a: 1 })
})

it.each([
  ['nothing', ''],
  ['another marker', 'c168737581a16101'],
  ['a truncated map', `${marker}81`],
  ['a number', `${marker}01`],
  ['nil', `${marker}c0`],
  ['an array', `${marker}9101`],
  ['bytes', `${marker}c40101`],
  ['a date', `${marker}d6ff00000001`],
])('metadata that holds %s has no tags', (_content, hex) => {
  expect(decodeMemberTags(fromHex(hex))).toStrictEqual({})
})
