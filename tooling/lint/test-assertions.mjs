// Checks that every test can fail: it has an assertion, each `expect` has a matcher and is awaited where needed, and no
// test asks Vitest to retry it. A lint check and not Vitest's `requireAssertions`, which knows neither node:assert,
// fast-check nor our waits.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import ts from 'typescript'
import { root } from '../bootstrap/checkout.mjs'
import { sourceFiles } from '../bootstrap/source-files.mjs'

/** Callees that assert. The last ones are helpers from other files that throw when their condition does not hold. */
const ASSERTIONS = [
  /^(expect|expectTypeOf|assert)\b/,
  /^fc\.assert$/,
  /^(waitFor|vi\.waitFor|vi\.waitUntil|world\.until)$/,
  /^(followGettingStarted|keepsHolderWhileClockIsSet)$/,
]

/** The problems of one test file, each as `file:line: text`. */
export function problemsOf(file, text) {
  const source = ts.createSourceFile(file, text, ts.ScriptTarget.Latest, true)
  const nodes = descendants(source)
  const helpers = nodes.filter((node) => ts.isFunctionDeclaration(node) || isFunctionVariable(node))

  /** Follows the functions of the same file that the code names. */
  const asserts = (code, seen = new Set()) =>
    descendants(code).some((node) => {
      if (ts.isCallExpression(node)) return ASSERTIONS.some((pattern) => pattern.test(node.expression.getText()))
      if (!ts.isIdentifier(node) || seen.has(node.text)) return false
      seen.add(node.text)
      return helpers.some((helper) => helper.name?.text === node.text && asserts(helper, seen))
    })

  const problemOf = (node) => {
    if (ts.isExpressionStatement(node) && firstNameOf(node.expression) === 'expect')
      return problemOfExpect(node.expression)
    if (!isDeclaration(node)) return undefined
    const rest = node.arguments.slice(1)
    const options = rest.find(ts.isObjectLiteralExpression)
    if (options?.properties.some(({ name }) => name?.getText() === 'retry')) return '`retry` hides failed assertions'
    // A test that is passed by name, as those of a test kit are, is checked where it is written.
    const bodies = rest.filter((each) => ts.isFunctionLike(each) || ts.isCallExpression(each))
    if (firstNameOf(node) === 'describe' || bodies.length === 0 || bodies.some((body) => asserts(body)))
      return undefined
    return 'the test asserts nothing'
  }

  return nodes.flatMap((node) => {
    const problem = problemOf(node)
    return problem ? [`${file}:${source.getLineAndCharacterOfPosition(node.getStart()).line + 1}: ${problem}`] : []
  })
}

/** `expression` is a whole statement that begins with `expect`, so it is not awaited. */
function problemOfExpect(expression) {
  if (!ts.isCallExpression(expression)) return 'the matcher is not called'
  const names = []
  for (let node = expression; node; node = node.expression)
    if (ts.isPropertyAccessExpression(node)) names.push(node.name.text)
  if (names.every((name) => name === 'soft' || name === 'poll')) return '`expect` has no matcher'
  if (names.some((name) => ['resolves', 'rejects', 'poll'].includes(name))) return 'the assertion is not awaited'
  return undefined
}

/** Whether the node is `it(…)`, `describe(…)`, or the outer call of `it.each(…)(…)`. */
const isDeclaration = (node) =>
  ts.isCallExpression(node) &&
  ['it', 'test', 'describe'].includes(firstNameOf(node)) &&
  !(ts.isCallExpression(node.parent) && node.parent.expression === node)

/** Whether the node declares a function variable, such as `const soon = () => …`. */
const isFunctionVariable = (node) =>
  ts.isVariableDeclaration(node) && node.initializer && ts.isFunctionLike(node.initializer)

/** Returns the leftmost identifier of an expression: `a` in `a.b(c).d()`. */
function firstNameOf(node) {
  if (ts.isIdentifier(node)) return node.text
  return ts.isCallExpression(node) || ts.isPropertyAccessExpression(node) ? firstNameOf(node.expression) : undefined
}

function descendants(node, all = []) {
  all.push(node)
  ts.forEachChild(node, (child) => void descendants(child, all))
  return all
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const files = sourceFiles(root).filter((file) => /\.test\.[jt]s$/.test(file))
  const problems = files.flatMap((file) => problemsOf(file, readFileSync(join(root, file), 'utf8')))
  for (const problem of problems) console.error(problem)
  console.log(`test assertions: ${files.length} files, ${problems.length} problems`)
  process.exit(problems.length === 0 ? 0 : 1)
}
