// Goal: an editor shows each deprecation. It reads the built declarations, from which the build drops the comments of
// re-exports.
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import ts from 'typescript'
import { expect, it, onTestFinished } from 'vitest'
import { writeDeclarations } from '../../tsup.declarations.ts'

const root = join(import.meta.dirname, '..', '..')

/** The export lists of a module that have a `@deprecated` tag before them or in them. */
function taggedExportLists(text: string): string[] {
  if (!text.includes('@deprecated')) return []
  const { statements } = ts.createSourceFile('module.ts', text, ts.ScriptTarget.Latest)
  return statements
    .filter(ts.isExportDeclaration)
    .map(({ pos, end }) => text.slice(pos, end))
    .filter((list) => list.includes('@deprecated'))
}

it('taggedExportLists finds a deprecation tag before or inside an export list, but not on a declaration', () => {
  expect(taggedExportLists("/** @deprecated */\nexport * from './a.ts'")).toHaveLength(1)
  expect(taggedExportLists("export { /** @deprecated */ a as b } from './a.ts'")).toHaveLength(1)
  expect(taggedExportLists("/** @deprecated */\nexport const b = 1\nexport * from './a.ts'")).toEqual([])
})

it('no export list has a @deprecated tag', () => {
  const files = ['packages', 'apps']
    .flatMap((parent) => readdirSync(join(root, parent)).map((name) => join(root, parent, name, 'src')))
    .flatMap((folder) => ts.sys.readDirectory(folder, ['.ts']))
  expect(files.length).toBeGreaterThan(100)
  const tagged = files.filter((file) => taggedExportLists(readFileSync(file, 'utf8')).length > 0)
  expect(tagged.map((file) => relative(root, file))).toEqual([])
})

it('the built declarations keep deprecation tags, only on deprecated names', () => {
  const outDir = mkdtempSync(join(tmpdir(), 'hearsay-declarations-'))
  onTestFinished(() => rmSync(outDir, { recursive: true, force: true }))
  writeDeclarations(['src/index.ts', 'src/internal.ts'], join(root, 'packages', 'kv'), outDir)

  const [index, internal] = [join(outDir, 'index.d.ts'), join(outDir, 'internal.d.ts')]
  const program = ts.createProgram([index, internal], { noLib: true, types: [] })
  const checker = program.getTypeChecker()
  const deprecatedIn = (file: string): string[] =>
    checker
      .getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(file)!)!)
      .filter((symbol) =>
        (symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol)
          .getJsDocTags()
          .some(({ name }) => name === 'deprecated'),
      )
      .map(({ name }) => name)
  expect(deprecatedIn(index)).toEqual(
    expect.arrayContaining(['KvMachine', 'KvPair', 'MAX_FOREIGN_BYTES', 'ForeignPair']),
  )
  expect(deprecatedIn(index)).not.toContain('MAX_UNDECLARED_BYTES')
  expect(deprecatedIn(internal)).toEqual([])
})
