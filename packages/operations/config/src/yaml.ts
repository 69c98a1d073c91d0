/** Reads YAML as Go's decoders do. */

import { shortened } from '@hearsay/runtime/internal'
import {
  Composer,
  type CST,
  type Document,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  type Pair,
  visit,
} from 'yaml'
import { indentContinuations } from './yaml-continuations.ts'
import { finish, type Skipping, type Steps, scanYaml } from './yaml-scan.ts'
import type { Entry, Value } from './yaml-value.ts'

const nothing: Value = { kind: 'nothing' }

interface YamlProblem {
  readonly line: number
  readonly message: string
}

interface Yaml {
  readonly root: Value
  /** Whether the text has further documents, which are not read. */
  readonly hasMore: boolean
  readonly problems: readonly YamlProblem[]
  readonly lineOf: (offset: number) => number
  readonly hasSyntaxError?: boolean
}

/** Parses the first YAML document in a text. */
export const readYaml = (text: string): Yaml => finish(readYamlInSteps(text))

/** @param isSkipped Selects the top-level blocks that are only checked. The result may lack some of their entries. */
export function* readYamlInSteps(text: string, isSkipped?: Skipping['isSkipped']): Steps<Yaml> {
  const asWritten = yield* parseYaml(text, isSkipped)
  if (!asWritten.hasSyntaxError) return asWritten
  const indentedText = yield* indentContinuations(text)
  if (indentedText === text) return asWritten
  const indented = yield* parseYaml(indentedText, isSkipped)
  // Report syntax errors against the original text, which locates an unclosed bracket or quote more accurately.
  return indented.hasSyntaxError ? asWritten : { ...indented, lineOf: asWritten.lineOf }
}

function compose(tokens: readonly CST.Token[]): Document.Parsed[] {
  const { stackTraceLimit } = Error
  // Every token may cause an error, whose stack trace would take most of the time and memory.
  Reflect.set(Error, 'stackTraceLimit', 0)
  try {
    // `uniqueKeys` takes quadratic time, so duplicate keys are detected separately.
    return [...new Composer({ uniqueKeys: false, logLevel: 'silent' }).compose(tokens)]
  } finally {
    Reflect.set(Error, 'stackTraceLimit', stackTraceLimit)
  }
}

/**
 * Returns only the first syntax error, since the rest follow from it. Go allows a comment without a preceding space,
 * and the parser recovers from that error correctly.
 */
const syntaxErrorOf = (document: Document.Parsed | undefined) =>
  document?.errors.find(({ message }) => !message.startsWith('Comments must be separated'))

function* parseYaml(text: string, isSkipped: Skipping['isSkipped'] | undefined): Steps<Yaml> {
  const lines = new LineCounter()
  const lineOf = (offset = 0) => lines.linePos(offset).line
  /** Errors that the parser accepts but Go's decoders reject: duplicate keys, and aliases without an anchor. */
  const problems: YamlProblem[] = []
  /** The keys that were removed from each skipped block, by the block's offset. */
  const skippedKeys = new Map<number | undefined, Set<string>>()
  let broken: ReturnType<typeof syntaxErrorOf>

  /** Reports duplicate keys, and returns the node that each alias refers to. */
  function inspect(document: Document.Parsed): Map<unknown, Node | undefined> {
    const anchors = new Map<string, Node>()
    const targets = new Map<unknown, Node | undefined>()
    visit(document, {
      Node(_, node) {
        if (isAlias(node)) targets.set(node, anchors.get(node.source))
        else if (node.anchor) anchors.set(node.anchor, node)
        if (!isMap(node)) return
        const keys = skippedKeys.get(node.range?.[0]) ?? new Set()
        for (const { key } of node.items) {
          if (!isScalar(key) || key.value === '<<') continue
          // Compare the source text of keys, as Go does, so that tenant IDs such as 1 and 01 are distinct.
          const written = `${typeof key.value} ${key.source}`
          if (keys.has(written))
            problems.push({
              line: lineOf(key.range?.[0]),
              message: `${shortened(String(key.source))} appears twice in the same block`,
            })
          keys.add(written)
        }
      },
    })
    return targets
  }
  const check: Skipping['check'] = (tokens, offset) => {
    const [part] = compose(tokens)
    skippedKeys.getOrInsertComputed(offset, () => new Set())
    broken = syntaxErrorOf(part)
    if (part && problems.length === 0) inspect(part)
    return broken === undefined
  }

  const { tokens, danglingAliases, exceeded } = yield* scanYaml(text, lines, isSkipped && { isSkipped, check })
  if (exceeded)
    return {
      root: nothing,
      hasMore: false,
      problems: [{ line: lineOf(exceeded.offset), message: exceeded.message }],
      lineOf,
    }
  const documents = broken ? [] : compose(tokens)
  const [document] = documents
  const hasMore = documents.length > 1
  broken ??= syntaxErrorOf(document)
  if (broken) {
    const line = lineOf(broken.pos[0])
    const message = syntaxProblem(broken, text.slice(lines.lineStarts[line - 1]).split('\n', 1)[0]!)
    return { root: nothing, hasMore, problems: [{ line, message }], lineOf, hasSyntaxError: true }
  }
  if (document === undefined) return { root: nothing, hasMore, problems, lineOf }
  const targets = inspect(document)
  for (const { name, offset } of danglingAliases)
    problems.push({ line: lineOf(offset), message: `there is no anchor &${shortened(name)}` })
  problems.sort((a, b) => a.line - b.line)

  const followed = (node: unknown): unknown => (isAlias(node) ? targets.get(node) : node)
  /** All aliases of a node have the same value. */
  const values = new Map<unknown, Value>()
  function read(node: unknown): Value {
    const target = followed(node)
    return values.getOrInsertComputed(target, () => valueOfNode(target))
  }
  function valueOfNode(target: unknown): Value {
    if (isMap(target)) return { kind: 'block', entries: () => entriesOf(target, new Set()) }
    if (isSeq(target)) return { kind: 'list', items: () => target.items.map(read) }
    if (!isScalar(target) || target.value === null) return nothing
    const isQuoted = target.type !== undefined && target.type !== 'PLAIN'
    const written = isQuoted ? undefined : target.source
    return {
      kind: 'scalar',
      text: written ?? String(target.value),
      isQuoted,
      isString: typeof target.value === 'string',
    }
  }
  /**
   * Returns a mapping's entries. Its own keys override merged ones (`<<`). `merged` holds the visited mappings, to stop
   * cycles.
   */
  function entriesOf(block: { readonly items: readonly Pair[] }, merged: Set<unknown>): readonly Entry[] {
    merged.add(block)
    const entries = new Map<string, Entry>()
    const others: unknown[] = []
    for (const { key: keyNode, value } of block.items) {
      const name = followed(keyNode)
      const key = isScalar(name) ? (name.source ?? String(name.value)) : String(keyNode)
      if (key !== '<<') {
        const line = lineOf((keyNode as Node | null)?.range?.[0])
        const end = (value as Node | null)?.range?.[1]
        entries.set(key, {
          key,
          line,
          lastLine: end === undefined ? line : lineOf(text[end - 1] === '\n' ? end - 1 : end),
          value: read(value),
        })
      } else {
        const target = followed(value)
        others.push(...(isSeq(target) ? target.items.map(followed) : [target]))
      }
    }
    for (const other of others)
      if (isMap(other) && !merged.has(other))
        for (const entry of entriesOf(other, merged)) entries.getOrInsert(entry.key, entry)
    return [...entries.values()]
  }

  const isOurs = ({ key }: Pair) => isScalar(key) && key.value === 'memberlist'
  const [ours, ...later] = documents.map(({ contents }) => (isMap(contents) ? contents.items.find(isOurs) : undefined))
  const unread = ours ? undefined : later.find((pair) => pair !== undefined)
  if (unread) {
    const message = 'memberlist: is in a later YAML document, and only the first is read; remove the --- before it'
    problems.push({ line: lineOf((unread.key as Node).range?.[0]), message })
  }
  return { root: read(document.contents), hasMore, problems, lineOf }
}

export const NOT_YAML = 'is not YAML'

function syntaxProblem({ code, message }: { readonly code: string; readonly message: string }, line: string): string {
  if (/\{\{/.test(line)) return 'is a template; render it first'
  if (code === 'TAB_AS_INDENT') return 'begins with a tab; YAML must be indented with spaces'
  return `${NOT_YAML}: ${shortened(message.split('\n', 1)[0]!.trimEnd())}`
}
