// Goal: this test fails at once when a mutant can no longer be made from the production code.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { checkoutRoot } from '@hearsay/test-kit/releases.ts'
import { transform } from 'esbuild'
import { expect, it } from 'vitest'
import { mutantsByPackage, mutantsBySimulation } from '../src/mutants/catalog.ts'
import { locate, markedSources, withSwitches } from '../src/mutants/mutant.ts'
import { routeSwitches } from '../src/routes/switches.ts'

const files = markedSources()
const tested = Object.values(mutantsByPackage).flat()
const switches = [...Object.values(mutantsBySimulation).flat(), ...tested, ...routeSwitches]
const duplicates = (names: readonly string[]): string[] => names.filter((name, index) => names.indexOf(name) < index)

it.each(switches)('the mutant $name can be applied to the source', async (each) => {
  const mutation = locate(files, each)
  expect(mutation.text).not.toBe(mutation.node.getText())
  await transform(withSwitches(mutation.file.source, [mutation]), { loader: 'ts' })
})

it.each(tested)('the test that kills the mutant $name exists', ({ file, title }) => {
  expect(readFileSync(join(checkoutRoot(), file), 'utf8')).toContain(title)
})

it('mutant names are unique, so that a name activates one bug', () => {
  expect(duplicates(switches.map(({ name }) => name))).toEqual([])
})

it.each(Object.entries(mutantsBySimulation))('no invariant of %s has two mutants', (_, mutants) => {
  expect(duplicates(mutants.flatMap(({ invariants }) => invariants))).toEqual([])
})

it('every mutant marker in the source is used', () => {
  const used = new Set(switches.map(({ at }) => at))
  expect(files.flatMap(({ marks }) => marks).filter((mark) => !used.has(mark))).toEqual([])
})
