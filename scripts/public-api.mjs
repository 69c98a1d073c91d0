// Reads the exports of the published packages with the TypeScript compiler.

import { join, relative } from 'node:path'
import ts from 'typescript'
import { root } from './lock.mjs'
import { published } from './packages/published.mjs'

/** Returns a checkout's entry points, such as `@hearsay/kv/contract`, with their exports and the type checker. */
export function publicApi(checkout = root) {
  const entries = new Map()
  for (const { folder, name, exports = {} } of published(checkout))
    for (const [path, conditions] of Object.entries(exports)) {
      const source = conditions['@hearsay/source']
      if (source) entries.set(name + path.slice(1), join(folder, source))
    }
  const config = ts.readConfigFile(join(root, 'tsconfig.base.json'), ts.sys.readFile)
  const { options } = ts.parseJsonConfigFileContent(config.config, ts.sys, root)
  options.paths = Object.fromEntries(Array.from(entries, ([name, path]) => [name, [path]]))
  const program = ts.createProgram([...entries.values()], options)
  const checker = program.getTypeChecker()
  const symbolsOf = (path) =>
    checker
      .getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(path)))
      .sort((a, b) => (a.name < b.name ? -1 : 1))
  return {
    checker,
    exports: new Map([...entries].sort().map(([name, path]) => [name, symbolsOf(path)])),
  }
}

/** Resolves an export alias to the declared symbol. */
export const declared = (checker, exported) =>
  exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported

/** Whether the symbol is declared in this project rather than in a library. */
export function isOwn(symbol) {
  const [declaration] = symbol?.declarations ?? []
  const from = declaration && relative(root, declaration.getSourceFile().fileName)
  return Boolean(from && !from.includes('node_modules'))
}

/** Whether a member or signature is tagged as internal, which keeps it out of the published declarations. */
export function isInternal({ declaration, declarations = declaration ? [declaration] : [] }) {
  const isTagged = (each) => ts.getJSDocTags(each).some(({ tagName }) => tagName.text === 'internal')
  return declarations.length > 0 && declarations.every(isTagged)
}
