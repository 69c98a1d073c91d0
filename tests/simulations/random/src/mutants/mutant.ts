/**
 * A mutant is production code with one injected bug. A comment `// mutant: NAME` marks the line of production code that
 * a mutant changes, at its end or on the line above. The target is located by syntax, so the line may be edited and
 * moved.
 */

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { libraryFolders } from '@hearsay/bootstrap/package-folders.mjs'
import { checkoutRoot } from '@hearsay/test-kit/releases.ts'
import ts from 'typescript'

/** A change to one marked line, which is activated by its name. */
export interface Switch {
  readonly name: string
  /** The name in the comment that marks the line. */
  readonly at: string
  readonly change: Change
}

/** A case of a simulation. `trials.ts` defines which scenarios each simulation has. */
export interface CaseId {
  readonly seed: number
  readonly scenario?: string | undefined
}

/** An injected bug. Its `seed` is the first one to try, and the following ones are tried if it misses the bug. */
export interface Mutant<Invariant extends string = string> extends Switch, CaseId {
  /** A human-readable description of the injected bug. */
  readonly wrong: string
  /** The invariants that the bug must violate, each with some seed. No other mutant of the simulation names them. */
  readonly invariants: readonly [Invariant, ...Invariant[]]
}

/** Selects a replacement from the syntax nodes that begin on the marked line, which are passed outermost first. */
export type Change = (nodes: readonly ts.Node[]) => Replacement | undefined

interface Replacement {
  readonly node: ts.Node
  readonly text: string
}

/** A file of production code, and the names in the comments that mark its lines. */
export interface MarkedFile {
  readonly path: string
  readonly source: string
  readonly marks: readonly string[]
}

/** All marked files in a folder. */
export const markedFiles = (folder: string): readonly MarkedFile[] =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts'))
    .map((name) => {
      const path = join(folder, name)
      const source = readFileSync(path, 'utf8')
      return { path, source, marks: Array.from(source.matchAll(/\/\/ mutant: (\S+)/g), ([, mark]) => mark!) }
    })
    .filter(({ marks }) => marks.length > 0)

/** All marked files of the packages. */
export function markedSources(): readonly MarkedFile[] {
  const root = checkoutRoot()
  return libraryFolders(root).flatMap((folder) => markedFiles(join(root, folder, 'src')))
}

/** A mutant's replacement for one whole expression or statement. */
export interface Mutation extends Replacement {
  readonly name: string
  readonly file: MarkedFile
  /** Whether the code is outside any function, so that it may run only once, when its module loads. */
  readonly isStatic: boolean
}

/** Locates the code that a mutant changes. Throws unless its marker occurs exactly once. */
export function locate(files: readonly MarkedFile[], { name, at, change }: Switch): Mutation {
  const places = files.flatMap((file) => file.marks.filter((mark) => mark === at).map(() => file))
  const [file] = places
  if (!file || places.length > 1)
    throw new Error(`mutant "${name}": "// mutant: ${at}" is there ${places.length} times`)
  const { path, source } = file
  const replacement = change(nodesAt(path, source, at))
  if (!replacement) throw new Error(`mutant "${name}": nothing to change in the line marked "${at}" in ${path}`)
  return { ...replacement, name, file, isStatic: !ts.findAncestor(replacement.node.parent, ts.isFunctionLike) }
}

/** Declares what {@link withSwitches} refers to. The first argument of the program names the initial mutant. */
export const SWITCH_PRELUDE = 'globalThis.activeMutant = process.argv[2]; globalThis.switched = (value) => value;'

/**
 * Returns the source with all of its mutations, each of which takes effect only while `activeMutant` is its name.
 * One process can then run many mutants: bundling and warming up the JIT cost several times as much as a seed.
 */
export function withSwitches(source: string, mutations: readonly Mutation[]): string {
  const characters = source.split('')
  // Inner nodes come first, so that the switch of an outer node encloses theirs.
  for (const { name, node, text } of [...mutations].sort((a, b) => depth(b.node) - depth(a.node))) {
    const isActive = `activeMutant === ${JSON.stringify(name)}`
    // Without the call, a parenthesis at the start of a line would continue the preceding statement.
    const [before, after] = ts.isStatement(node)
      ? [`if (${isActive}) { ${text} } else { `, ' }']
      : [`switched(${isActive} ? (${text}) : (`, '))']
    characters[node.getStart()] = before + characters[node.getStart()]
    characters[node.end - 1] += after
  }
  return characters.join('')
}

const depth = (node: ts.Node): number => (node.parent ? 1 + depth(node.parent) : 0)

function nodesAt(path: string, source: string, at: string): ts.Node[] {
  const lines = source.split('\n')
  const marked = lines.findIndex((line) => line.endsWith(`// mutant: ${at}`))
  const line = lines[marked]?.trimStart().startsWith('//') ? marked + 1 : marked
  const file = ts.createSourceFile(path, source, ts.ScriptTarget.Latest, true)
  const found: ts.Node[] = []
  const visit = (node: ts.Node): void => {
    if (file.getLineAndCharacterOfPosition(node.getStart()).line === line) found.push(node)
    ts.forEachChild(node, visit)
  }
  ts.forEachChild(file, visit)
  return found
}

const isOperation =
  (sign: string) =>
  (node: ts.Node): node is ts.BinaryExpression =>
    ts.isBinaryExpression(node) && node.operatorToken.getText() === sign

/** Removes the statement. */
export const drop: Change = (nodes) => replace(nodes.find(ts.isStatement), () => ';')

/** Runs the statement twice. */
export const repeat: Change = (nodes) => replace(nodes.find(ts.isStatement), (text) => `${text}\n${text}`)

/** Replaces the condition of an `if`, a `while` or a `? :` with a constant. */
export const condition =
  (value: boolean): Change =>
  (nodes) => {
    for (const node of nodes) {
      if (ts.isIfStatement(node) || ts.isWhileStatement(node)) return replace(node.expression, () => `${value}`)
      if (ts.isConditionalExpression(node)) return replace(node.condition, () => `${value}`)
    }
    return undefined
  }

/** Replaces an operator with another. */
export const operator =
  (from: string, to: string): Change =>
  (nodes) => {
    const operation = nodes.find(isOperation(from))
    return replace(operation, () => `${operation!.left.getText()} ${to} ${operation!.right.getText()}`)
  }

/** Removes an operator and its right operand. */
export const leftOf =
  (sign: string): Change =>
  (nodes) => {
    const operation = nodes.find(isOperation(sign))
    return replace(operation, () => operation!.left.getText())
  }

/** Replaces the last call on the line with one of its arguments. */
export const argument =
  (index: number): Change =>
  (nodes) => {
    const call = nodes.filter(ts.isCallExpression).at(-1)
    return replace(call, () => call!.arguments[index]!.getText())
  }

/**
 * Changes the value that the line returns, assigns, iterates over, spreads, or passes as the last argument. On a
 * continuation line, it changes that part of the expression. `alter` is inlined into the mutant: it cannot capture
 * variables. Without a parameter it replaces the expression, which is then not evaluated.
 */
export const value =
  <T>(alter: (value: T) => unknown): Change =>
  (nodes) =>
    replace(
      nodes.map(valueAt).find((found) => found !== undefined),
      (text) => `(${alter})(${alter.length > 0 ? text : ''})`,
    )

/**
 * Replaces the expression that {@link value} would select with source code, which can use the variables in scope on
 * that line.
 */
export const code =
  (text: string): Change =>
  (nodes) =>
    replace(
      nodes.map(valueAt).find((found) => found !== undefined),
      () => text,
    )

function valueAt(node: ts.Node): ts.Expression | undefined {
  if (ts.isReturnStatement(node) || ts.isForOfStatement(node) || ts.isSpreadElement(node)) return node.expression
  if (ts.isVariableDeclaration(node) || ts.isPropertyAssignment(node)) return node.initializer
  if (ts.isExpressionStatement(node)) {
    const { expression } = node
    return ts.isCallExpression(expression) ? expression.arguments.at(-1) : (expression as ts.BinaryExpression).right
  }
  return ts.isExpression(node) ? node : undefined
}

const replace = (node: ts.Node | undefined, by: (text: string) => string): Replacement | undefined =>
  node && { node, text: by(node.getText()) }
