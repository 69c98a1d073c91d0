// Goal: every class and function that an entry point exports can be imported at run time. A type-only export compiles,
// but is missing at run time. Method: each type-only export is looked up among the values of the module that declares
// it.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, it } from 'vitest'

const root = join(import.meta.dirname, '..', '..')

/** The source file of each entry point. */
const entryPoints = ['packages', 'apps'].flatMap((parent) =>
  readdirSync(join(root, parent)).flatMap((folder) => {
    const manifest = join(root, parent, folder, 'package.json')
    if (!existsSync(manifest)) return []
    const { exports = {} }: { exports?: Record<string, Record<string, string>> } = JSON.parse(
      readFileSync(manifest, 'utf8'),
    )
    return Object.values(exports).flatMap(({ '@hearsay/source': source }) =>
      source ? [join(root, parent, folder, source)] : [],
    )
  }),
)

const typeExport = /^export\s+(type\s+)?\{([^}]*)\}\s+from\s+'([^']+)'/gm

it('no entry point exports a value as a type only', async () => {
  const hidden: string[] = []
  let typeCount = 0
  for (const file of entryPoints)
    for (const [, allTypes, list = '', from = ''] of readFileSync(file, 'utf8').matchAll(typeExport)) {
      const names = list.split(',').map((name) => name.trim())
      const types = names.flatMap(
        (name) => /^(?:type\s+)(\w+)/.exec(name)?.[1] ?? (allTypes ? name.split(' ')[0]! : []),
      )
      typeCount += types.length
      const values: object = await import(from.startsWith('.') ? join(dirname(file), from) : from)
      for (const name of types) if (name !== '' && name in values) hidden.push(`${name} in ${file.slice(root.length)}`)
    }
  expect(typeCount).toBeGreaterThan(100)
  expect(hidden).toEqual([])
}, 60_000)

it('every published package has the scripts that make `npm pack` produce a standalone tarball', () => {
  const scripts = ['packages', 'apps'].flatMap((parent) =>
    readdirSync(join(root, parent)).flatMap((folder) => {
      const file = join(root, parent, folder, 'package.json')
      const manifest = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : { private: true }
      return manifest.private ? [] : [[manifest.name, manifest.scripts.prepack, manifest.scripts.postpack]]
    }),
  )
  const command = 'node ../../scripts/pack.mjs'
  expect(scripts).toEqual(scripts.map(([name]) => [name, `${command} --before`, `${command} --after`]))
})
