/**
 * Mutants: members and stores with one thing wrong. A comment `// mutant: NAME` marks the line of production code that a mutant
 * changes, at its end or on the line above. What is changed is found by its syntax, so the line may be reworded and moved.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import ts from 'typescript'

export interface Mutant {
  readonly name: string
  /** What is wrong with it, for a person. */
  readonly wrong: string
  /** The name in the comment that marks the line. */
  readonly at: string
  readonly change: Change
  /** The invariant that must catch it. Default: any. */
  readonly invariant?: string
}

/** Finds what to replace among the syntax that begins on the marked line, the outermost first. */
export type Change = (nodes: readonly ts.Node[]) => Replacement | undefined

interface Replacement {
  readonly node: ts.Node
  readonly text: string
}

/** A file of production code with a change made. */
export interface MutatedFile {
  readonly path: string
  readonly source: string
}

/** A file of production code, and the names in the comments that mark its lines. */
export interface MarkedFile extends MutatedFile {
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

/** The file that a mutant changes, with the change made. Throws when its line is not marked exactly once. */
export function mutate(files: readonly MarkedFile[], { name, at, change }: Mutant): MutatedFile {
  const places = files.flatMap((file) => file.marks.filter((mark) => mark === at).map(() => file))
  const [file] = places
  if (!file || places.length > 1)
    throw new Error(`mutant "${name}": "// mutant: ${at}" is there ${places.length} times`)
  const { path, source } = file
  const replacement = change(nodesAt(path, source, at))
  if (!replacement) throw new Error(`mutant "${name}": nothing to change in the line marked "${at}" in ${path}`)
  const { node, text } = replacement
  return { path, source: source.slice(0, node.getStart()) + text + source.slice(node.end) }
}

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

/** Leaves the statement out. */
export const drop: Change = (nodes) => replace(nodes.find(ts.isStatement), () => ';')

/** Runs the statement twice. */
export const repeat: Change = (nodes) => replace(nodes.find(ts.isStatement), (text) => `${text}\n${text}`)

/** Takes the condition of an `if`, a `while` or a `? :` for given. */
export const condition =
  (value: boolean): Change =>
  (nodes) => {
    for (const node of nodes) {
      if (ts.isIfStatement(node) || ts.isWhileStatement(node)) return replace(node.expression, () => `${value}`)
      if (ts.isConditionalExpression(node)) return replace(node.condition, () => `${value}`)
    }
    return undefined
  }

/** Puts another operator in the place of one. */
export const operator =
  (from: string, to: string): Change =>
  (nodes) =>
    replace(nodes.find(isOperation(from))?.operatorToken, () => to)

/** Leaves out an operator and what is to its right. */
export const leftOf =
  (sign: string): Change =>
  (nodes) => {
    const operation = nodes.find(isOperation(sign))
    return replace(operation, () => operation!.left.getText())
  }

/** Takes an argument of the last call in the line for what the call returns. */
export const argument =
  (index: number): Change =>
  (nodes) => {
    const call = nodes.filter(ts.isCallExpression).at(-1)
    return replace(call, () => call!.arguments[index]!.getText())
  }

/**
 * Changes the value that the line returns, assigns, iterates over, or passes to a call as the last argument; in a line that goes on with an
 * expression, that part of it. `alter` becomes code of the mutant: it sees the value and nothing around it. Without a parameter it replaces
 * the expression, which is then not evaluated.
 */
export const value =
  <T>(alter: (value: T) => unknown): Change =>
  (nodes) =>
    replace(
      nodes.map(valueAt).find((found) => found !== undefined),
      (text) => `(${alter})(${alter.length > 0 ? text : ''})`,
    )

/** Puts other code in the place of that value. It sees what the line sees. */
export const code =
  (text: string): Change =>
  (nodes) =>
    replace(
      nodes.map(valueAt).find((found) => found !== undefined),
      () => text,
    )

function valueAt(node: ts.Node): ts.Expression | undefined {
  if (ts.isReturnStatement(node) || ts.isForOfStatement(node)) return node.expression
  if (ts.isVariableDeclaration(node) || ts.isPropertyAssignment(node)) return node.initializer
  if (ts.isExpressionStatement(node)) {
    const { expression } = node
    return ts.isCallExpression(expression) ? expression.arguments.at(-1) : (expression as ts.BinaryExpression).right
  }
  return ts.isExpression(node) ? node : undefined
}

const replace = (node: ts.Node | undefined, by: (text: string) => string): Replacement | undefined =>
  node && { node, text: by(node.getText()) }
