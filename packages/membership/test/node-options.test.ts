// The membership options that nodes share: tags, encryption keys and the zone.
import { OptionProblems } from '@hearsay/runtime/internal'
import { checkEncryptionKeys, encryptionOf, MAX_KEYS } from '@hearsay/wire/internal'
import { expect, it } from 'vitest'
import { checkZone, zonePlace } from '../src/api/zone-options.ts'
import { checkTags } from '../src/options/member-tags.ts'

const key = new Uint8Array(16)
const large = { text: 'x'.repeat(490) }
const tags = (options: object) => (problems: OptionProblems) => checkTags(problems, options)
const keys = (value: unknown) => (problems: OptionProblems) => checkEncryptionKeys(problems, value, 'keys')
const zone = (value: unknown) => (problems: OptionProblems) => checkZone(problems, value, 'routing')

it.each([
  ['accepts no tags', tags({})],
  ['accepts tags that just fit', tags({ tags: large })],
  ['accepts empty tags with metadata', tags({ tags: {}, meta: key })],
  ['rejects tags with metadata', tags({ tags: large, meta: key }), /^tags cannot be combined/],
  ['rejects a list of tags', tags({ tags: ['api'] }), /^tags must be a plain object/],
  [
    'counts the zone towards the tags',
    tags({ tags: large, zoneAwareRouting: { zone: 'z'.repeat(16) } }),
    /with the zone/,
  ],
  ['accepts the maximum number of keys', keys(Array(MAX_KEYS).fill(key))],
  ['rejects more keys', keys(Array(MAX_KEYS + 1).fill(key)), /^keys must be at most/],
  ['rejects a key outside a list', keys(key), /^keys must be base64 text, or a list/],
  ['rejects a short key', keys([key, key.slice(1)]), /^keys\[1\] has 15 bytes/],
  [
    'rejects a text key without showing it',
    keys(['sixteen letters.']),
    /^keys\[0\] is not base64; generate a key with `[^`]*`$/,
  ],
  ['accepts a bridge', zone({ zone: 'a', role: 'bridge' })],
  ['requires a zone', zone({}), /^routing.zone/],
  ['rejects an unknown role', zone({ zone: 'a', role: 'relay' }), /^routing.role/],
])('validation %s', (_, check, expected = /^$/) => {
  const problems = new OptionProblems()
  check(problems)
  expect(problems.all.map(({ path, message }) => `${path} ${message}`).join()).toMatch(expected)
})

it('by default a node enforces encryption in both directions, and is no bridge', () => {
  expect(encryptionOf({ encryptionKeys: [key] })).toMatchObject({ verifyIncoming: true, verifyOutgoing: true })
  expect(zonePlace({ zone: 'a' })).toEqual({ zone: 'a', role: 1 })
})
