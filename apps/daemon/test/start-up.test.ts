// Tests how much code `hearsay` loads before a command that only calls the HTTP API can run.
import { build } from 'esbuild'
import { expect, it } from 'vitest'
import { commands } from '../tsup.commands.ts'

it('hearsay kv get loads a tenth of the bundle at most, and nothing of a member or a server', async () => {
  const { metafile } = await build({ ...commands, write: false })
  const { outputs } = metafile
  const loaded = new Set(['dist/hearsay.js'])
  for (const file of loaded)
    for (const { path, kind, external } of outputs[file]!.imports)
      if (kind === 'import-statement' && !external) loaded.add(path)
  const sizeOf = (files: Iterable<string>): number => [...files].reduce((sum, file) => sum + outputs[file]!.bytes, 0)
  const sources = [...loaded].flatMap((file) => Object.keys(outputs[file]!.inputs))

  expect(sources).toContainEqual(expect.stringContaining('cli/src/api-commands.ts'))
  expect(sources.filter((source) => /\/(membership|kv|ring|hono|yaml|@prometheus-io)\//.test(source))).toEqual([])
  expect(sizeOf(loaded)).toBeLessThan(sizeOf(Object.keys(outputs)) / 10)
})
