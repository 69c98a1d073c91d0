// Reads the exports of the published packages with the TypeScript compiler.

import { join, relative } from 'node:path'
import ts from 'typescript'
import { root } from '../bootstrap/checkout.mjs'
import { published } from '../release/published.mjs'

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

/**
 * Compares the public entry points with the names that the manual shows. `missingTypes` has, for each public name, the
 * types in its signatures that no public entry point exports. Generic aliases are exempt, because they only derive a
 * type from others.
 */
export function surfaceProblems(shownNames) {
  const { checker, exports } = publicApi()
  const all = [...exports]
    .filter(([entry]) => !entry.includes('/internal'))
    .flatMap(([entry, symbols]) => symbols.map((each) => ({ entry, name: each.name, symbol: declared(checker, each) })))
  const shown = all.filter(({ name }) => shownNames.has(name)).map(({ symbol }) => symbol)
  const needed = withReferencedTypes(checker, shown)
  const surplus = all.filter(({ symbol }) => !needed.has(symbol))
  const isType = ({ symbol }) => symbol.flags & ts.SymbolFlags.Type
  const label = ({ entry, name }) => `${name} in ${entry}`

  const importable = new Set(all.map(({ symbol }) => symbol))
  const isGenericAlias = ({ declarations: [node] }) => ts.isTypeAliasDeclaration(node) && node.typeParameters
  const missingTypes = {}
  for (const symbol of importable)
    for (const type of referencedTypes(checker, symbol).inSignatures)
      if (!importable.has(type) && !isGenericAlias(type))
        missingTypes[symbol.name] = [...(missingTypes[symbol.name] ?? []), type.name].sort()
  return {
    unshownValues: surplus.filter((each) => !isType(each)).map(label),
    unneededTypes: surplus.filter(isType).map(label),
    missingTypes,
  }
}

/**
 * Returns this project's named types that the published declaration of `symbol` refers to. `inSignatures` holds those
 * that it names as the type of a parameter or result of a function, constructor or method.
 */
function referencedTypes(checker, symbol) {
  const all = new Set()
  const inSignatures = new Set()
  const visited = new Set()
  const add = (found) => {
    const target = found && declared(checker, found)
    if (!isOwn(target) || !target.declarations.some(isNamedType)) return undefined
    all.add(target)
    return target
  }

  function visitNode(node) {
    if (ts.isBlock(node) || isHidden(node)) return
    const name = ts.isExpressionWithTypeArguments(node) ? node.expression : node.typeName
    const target = name && add(checker.getSymbolAtLocation(name))
    if (target && isInSignature(node)) inSignatures.add(target)
    if (ts.isTypeQueryNode(node)) visitType(checker.getTypeAtLocation(node))
    const isInferred = !node.type && (node.initializer || (node.body && !ts.isConstructorDeclaration(node)))
    if (isInferred) visitType(checker.getTypeAtLocation(node))
    ts.forEachChild(node, (child) => {
      if (child !== node.initializer) visitNode(child)
    })
  }

  function visitType(type) {
    if (visited.has(type)) return
    visited.add(type)
    const isReference = type.objectFlags & ts.ObjectFlags.Reference
    for (const each of type.aliasTypeArguments ?? (isReference ? checker.getTypeArguments(type) : [])) visitType(each)
    if (add(type.aliasSymbol) || add(type.symbol)) return
    for (const each of type.types ?? []) visitType(each)
    if (!isOwn(type.symbol)) return
    const signatures = type.getCallSignatures()
    for (const each of [...type.getProperties(), ...signatures.flatMap(({ parameters }) => parameters)])
      visitType(checker.getTypeOfSymbol(each))
    for (const each of signatures) visitType(each.getReturnType())
  }

  for (const declaration of symbol.declarations) visitNode(declaration)
  return { all, inSignatures }
}

/** Returns the symbols, and every type that they refer to directly or indirectly. */
function withReferencedTypes(checker, symbols) {
  const reached = new Set(symbols)
  // Iterating over a Set also visits the elements that are added during the loop.
  for (const symbol of reached) for (const type of referencedTypes(checker, symbol).all) reached.add(type)
  return reached
}

const isNamedType = (node) =>
  ts.isInterfaceDeclaration(node) || ts.isTypeAliasDeclaration(node) || ts.isClassDeclaration(node)

/** Whether the published declarations omit the node. A private constructor can still declare public properties. */
function isHidden(node) {
  if (node.name && ts.isPrivateIdentifier(node.name)) return true
  if (isPrivate(node)) return !ts.isConstructorDeclaration(node)
  const implementsOverloads = node.body && node.symbol?.declarations.filter(({ kind }) => kind === node.kind).length > 1
  return implementsOverloads || (node.jsDoc && isInternal({ declaration: node }))
}

const isPrivate = (node) => node.modifiers?.some(({ kind }) => kind === ts.SyntaxKind.PrivateKeyword)

/** Whether the node is the type of a parameter or result, possibly in a union, an array or a promise. */
function isInSignature({ parent }) {
  const isWrapper =
    ts.isUnionTypeNode(parent) ||
    ts.isArrayTypeNode(parent) ||
    ts.isTypeOperatorNode(parent) ||
    parent.typeName?.text === 'Promise'
  if (isWrapper) return isInSignature(parent)
  const owner = ts.isParameter(parent) ? parent.parent : parent
  return ts.isFunctionLike(owner) && !isPrivate(owner)
}
