/** Splits YAML into a syntax tree in steps, and enforces the limits while it does. */
import { CST, Lexer, type LineCounter, Parser } from 'yaml'

/** Maximum nesting depth of the blocks and lists in a YAML file. @limit */
const MAX_YAML_DEPTH = 64

/**
 * Maximum number of keys, values, punctuation marks, spaces and line ends in a YAML file, apart from the tenants of a
 * runtime file. That is about 60,000 lines.
 * @limit
 */
const MAX_YAML_TOKENS = 400_000

/** Maximum number of characters of one key, value or comment in a YAML file. @limit */
const MAX_YAML_VALUE_LENGTH = 1024 * 1024

/**
 * Maximum number of characters in a YAML file, apart from the tenants of a runtime file. The parser needs about 32
 * bytes for each character in double quotes.
 * @limit
 */
const MAX_YAML_LENGTH = 4 * 1024 * 1024

/** Number of characters after which the parser pauses even if they hold few tokens. */
const CHARACTERS_PER_STEP = 64 * 1024

/** Number of tokens between two pauses, which take a few milliseconds to parse. */
export const TOKENS_PER_STEP = 4096

/** A computation that pauses regularly, so that its caller can let other work run. */
export type Steps<Result> = Generator<void, Result, void>

/** Runs all steps without a pause. */
export function finish<Result>(steps: Steps<Result>): Result {
  for (let step = steps.next(); ; step = steps.next()) if (step.done) return step.value
}

/** The top-level blocks whose entries need to be checked, but not kept. */
export interface Skipping {
  readonly isSkipped: (key: string) => boolean
  /** Receives some entries of the block at `offset` as a document of their own. Returns false to end the scan. */
  readonly check: (tokens: readonly CST.Token[], offset: number) => boolean
}

export interface Scan {
  readonly tokens: readonly CST.Token[]
  /** The aliases of the first document that follow no anchor of their name. */
  readonly danglingAliases: readonly { readonly name: string; readonly offset: number }[]
  /** The limit at which the scan ended. */
  readonly exceeded?: { readonly offset: number; readonly message: string }
}

export function* scanYaml(text: string, lines: LineCounter, skipping: Skipping | undefined): Steps<Scan> {
  const parser = new Parser(lines.addNewLine)
  lines.addNewLine(0)
  const tokens: CST.Token[] = []
  const anchors = new Set<string>()
  const danglingAliases: { name: string; offset: number }[] = []
  const scan = { tokens, danglingAliases }
  const keptCounts = new WeakMap<CST.Token, number>()
  let isFirstDocument = true
  let isScalar = false
  let readCount = 0
  let droppedCount = 0
  let droppedLength = 0
  let pausedAt = 0
  const exceeding = (offset: number, message: string): Scan => ({ ...scan, exceeded: { offset, message } })
  for (const source of new Lexer().lex(text)) {
    const { offset } = parser
    if (source.length > MAX_YAML_VALUE_LENGTH)
      return exceeding(
        offset,
        `has too long a value: the limit is ${MAX_YAML_VALUE_LENGTH} characters (MAX_YAML_VALUE_LENGTH)`,
      )
    for (const token of parser.next(source)) {
      tokens.push(token)
      if (token.type === 'document') isFirstDocument = false
    }
    const type: ReturnType<typeof CST.tokenType> = isScalar ? null : CST.tokenType(source)
    // The lexer announces a scalar with a marker, since its text may resemble any other token.
    isScalar = type === 'scalar'
    if (isScalar) continue
    if (type === 'anchor') anchors.add(source.slice(1))
    else if (type === 'alias' && isFirstDocument && !anchors.has(source.slice(1)))
      danglingAliases.push({ name: source.slice(1), offset })
    // The stack begins with the document.
    if (parser.stack.length > MAX_YAML_DEPTH + 1 && CST.isCollection(parser.stack.at(-1)))
      return exceeding(offset, `is nested too deeply: the limit is ${MAX_YAML_DEPTH} levels (MAX_YAML_DEPTH)`)
    if (++readCount - droppedCount > MAX_YAML_TOKENS)
      return exceeding(
        offset,
        `is too long: the limit is ${MAX_YAML_TOKENS} keys, values and separators (MAX_YAML_TOKENS)`,
      )
    if (parser.offset - droppedLength > MAX_YAML_LENGTH)
      return exceeding(offset, `is too long: the limit is ${MAX_YAML_LENGTH} characters (MAX_YAML_LENGTH)`)
    if (readCount % TOKENS_PER_STEP !== 0 && parser.offset - pausedAt < CHARACTERS_PER_STEP) continue
    pausedAt = parser.offset
    const block = skipping && isFirstDocument ? skippedBlock(parser.stack, skipping) : undefined
    const entries = block ? takeFinished(block, keptCounts) : []
    if (skipping && block && entries.length > 0) {
      droppedCount += sizeOf(entries)
      droppedLength += sizeOf(entries, (text) => text.length)
      const directives = tokens.filter(({ type }) => type === 'directive')
      const document = { ...(parser.stack[0] as CST.Document), value: blockOf(block, entries) }
      if (!skipping.check([...directives, document], block.offset)) return scan
    }
    yield
  }
  tokens.push(...parser.end())
  return scan
}

type Block = CST.BlockMap | CST.FlowCollection

const isBlock = (token: CST.Token | undefined): token is Block =>
  token?.type === 'block-map' || (token?.type === 'flow-collection' && token.start.type === 'flow-map-start')

const isComma = ({ type }: CST.SourceToken): boolean => type === 'comma'

/** Returns the top-level block that is being parsed, if it is skipped and no alias can refer to it. */
function skippedBlock([, root, block]: readonly CST.Token[], { isSkipped }: Skipping): Block | undefined {
  if (!isBlock(root) || !isBlock(block)) return undefined
  const { start, key, sep } = root.items.at(-1) ?? {}
  const name = CST.resolveAsScalar(key, false, () => {})?.value
  return name !== undefined && isSkipped(name) && Number.isFinite(sizeOf([start, sep])) ? block : undefined
}

/**
 * Removes and returns the entries that the parser has finished, except those with anchors. The first entry stays too,
 * so that the commas of a block in braces remain valid. `keptCounts` has the number of entries that stayed earlier.
 */
function takeFinished(block: Block, keptCounts: WeakMap<CST.Token, number>): CST.CollectionItem[] {
  const items: CST.CollectionItem[] = block.items
  const from = keptCounts.get(block) ?? 1
  // The parser may still attach comments to the last two.
  const finished = items.splice(from, items.length - 2 - from)
  const stays = (item: CST.CollectionItem): boolean =>
    !item.key || !Number.isFinite(sizeOf(item)) || (block.type === 'flow-collection' && !item.start.some(isComma))
  const kept = new Set(finished.filter(stays))
  items.splice(from, 0, ...kept)
  keptCounts.set(block, from + kept.size)
  return finished.filter((item) => !kept.has(item))
}

/** Returns a complete block that is written like `block`, and has only `entries`. */
function blockOf(block: Block, entries: CST.CollectionItem[]): CST.Token {
  if (block.type === 'block-map') return { ...block, items: entries as CST.BlockMap['items'] }
  const items = entries.map((item, index) =>
    index === 0 ? { ...item, start: item.start.toSpliced(item.start.findIndex(isComma), 1) } : item,
  )
  return { ...block, items, end: [{ ...block.start, type: 'flow-map-end', source: '}' }] }
}

/**
 * Returns the total size of the tokens in a part of the syntax tree, by default their number, or `Infinity` if one of
 * them is an anchor.
 */
function sizeOf(part: unknown, sizeOfToken = (_text: string): number => 1): number {
  if (typeof part !== 'object' || part === null) return 0
  if ('type' in part && part.type === 'anchor') return Number.POSITIVE_INFINITY
  let size = 'source' in part ? sizeOfToken(String(part.source)) : 0
  for (const inner of Array.isArray(part) ? part : Object.values(part)) size += sizeOf(inner, sizeOfToken)
  return size
}
