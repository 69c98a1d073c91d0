// Goal: this test fails at once when a mutant can no longer be made from the production code.
import { join } from 'node:path'
import { transform } from 'esbuild'
import { describe, expect, it } from 'vitest'
import { locate, markedFiles, withSwitches } from '../src/mutants/mutant.ts'
import { targets } from '../src/mutants/targets.ts'
import { routeSwitches } from '../src/routes/switches.ts'

const groups = { ...targets, routes: { mutants: routeSwitches, sources: ['packages/kv/src'] } }

const filesIn = (folders: Iterable<string>) =>
  [...folders].flatMap((folder) => markedFiles(join(import.meta.dirname, '../../..', folder)))

describe.each(Object.entries(groups))('the mutants of the target %s', (_, { mutants, sources }) => {
  const files = filesIn(sources)

  it.each(mutants)('$name can be applied to the source', async (mutant) => {
    const mutation = locate(files, mutant)
    expect(mutation.text).not.toBe(mutation.node.getText())
    await transform(withSwitches(mutation.file.source, [mutation]), { loader: 'ts' })
  })
})

it('every mutant marker in the source is used', () => {
  const all = Object.values(groups)
  const used = new Set(all.flatMap(({ mutants }) => mutants.map(({ at }) => at)))
  const marks = filesIn(new Set(all.flatMap(({ sources }) => sources))).flatMap(({ marks }) => marks)
  expect(marks.filter((mark) => !used.has(mark))).toEqual([])
})
