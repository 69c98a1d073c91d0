import { expect, it } from 'vitest'
import { boundaryProblems } from '../boundary.mjs'

const layers = {
  'packages/kv': { encoding: 'any', ring: 'type' },
  'packages/ring': {},
  'packages/support/encoding': {},
  'packages/extensions/messaging': { kv: 'any' },
}
const folders = Object.keys(layers)

it('lets the core import the core and the support packages, and an extension import the core', () => {
  expect(boundaryProblems(folders, layers)).toEqual([])
})

it.each(['packages/kv', 'packages/support/encoding'])('keeps even the types of an extension out of %s', (folder) => {
  const problems = boundaryProblems(folders, { ...layers, [folder]: { messaging: 'type' } })
  expect(problems).toEqual([expect.stringMatching(`^${folder}: .*@hearsay/messaging`)])
})

it('reports a package that has no rules, and a sixth core package', () => {
  const problems = boundaryProblems([...folders, 'packages/extensions/map', 'packages/http'], {
    ...layers,
    'packages/http': {},
  })
  expect(problems).toEqual([expect.stringMatching('map: add it'), expect.stringMatching('http: is not core')])
})
