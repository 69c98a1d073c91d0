/**
 * Go's YAML decoders accept any indentation inside brackets and quotes, whereas the YAML standard requires more than
 * that of the key.
 */
import { CST, Lexer } from 'yaml'

/** Maximum number of spaces added to a YAML line that continues a list, a block or a string in brackets or quotes. */
const MAX_ADDED_INDENT = 64

interface Token {
  readonly type: ReturnType<typeof CST.tokenType>
  readonly start: number
  readonly end: number
}

/** Yields the tokens from `offset` on, except plain and block scalars, whose text may resemble any other token. */
function* tokensFrom(text: string, offset: number): Generator<Token> {
  let end = offset
  let isScalar = false
  for (const source of new Lexer().lex(text.slice(offset))) {
    const type: Token['type'] = isScalar ? null : CST.tokenType(source)
    const start = end
    isScalar = type === 'scalar'
    // `scalar`, `doc-mode` and `flow-error-end` are lexer markers that occupy no space in the text.
    if (!isScalar && type !== 'doc-mode' && type !== 'flow-error-end') end += source.length
    if (type !== null) yield { type, start, end }
  }
}

const opens = ({ type }: Token): boolean => type === 'flow-seq-start' || type === 'flow-map-start'
const closes = ({ type }: Token): boolean => type === 'flow-seq-end' || type === 'flow-map-end'
const isQuoted = ({ type }: Token): boolean => type === 'single-quoted-scalar' || type === 'double-quoted-scalar'

/**
 * Returns the end offset of the bracketed or quoted value at `offset`. It is lexed as its own document, which needs no
 * indentation.
 */
function endOfValue(text: string, offset: number): number | undefined {
  let depth = 0
  for (const token of tokensFrom(text, offset)) {
    if (token.type === 'flow-error-end') break
    depth += Number(opens(token)) - Number(closes(token))
    if (depth === 0 && (closes(token) || isQuoted(token))) return token.end
  }
  return undefined
}

function startOfValue(text: string, offset: number): number | undefined {
  for (const token of tokensFrom(text, offset)) if (opens(token) || isQuoted(token)) return token.start
  return undefined
}

/** Indents the lines that continue a value in brackets or quotes. Values and line numbers stay the same. */
export function indentContinuations(text: string): string {
  let indented = ''
  let done = 0
  for (let start = startOfValue(text, 0); start !== undefined; start = startOfValue(text, done)) {
    const end = endOfValue(text, start)
    if (end === undefined) break
    const before = text.slice(Math.max(0, start - MAX_ADDED_INDENT), start)
    const indent = ' '.repeat(before.length - before.lastIndexOf('\n') - 1)
    indented += text.slice(done, start) + text.slice(start, end).replaceAll('\n', `\n${indent}`)
    done = end
  }
  return indented + text.slice(done)
}
