/**
 * Go's YAML decoders accept any indentation inside brackets and quotes, whereas the YAML standard requires more than
 * that of the key.
 */
import { CST, Lexer } from 'yaml'
import { type Steps, TOKENS_PER_STEP } from './yaml-scan.ts'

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

/** Returns the first token from `offset` on that passes `test`. */
function* findToken(text: string, offset: number, test: (token: Token) => boolean): Steps<Token | undefined> {
  let count = 0
  for (const token of tokensFrom(text, offset)) {
    if (test(token)) return token
    if (++count % TOKENS_PER_STEP === 0) yield
  }
  return undefined
}

/**
 * Returns the end offset of the bracketed or quoted value at `offset`. It is lexed as its own document, which needs no
 * indentation.
 */
function* endOfValue(text: string, offset: number): Steps<number | undefined> {
  let depth = 0
  const last = yield* findToken(text, offset, (token) => {
    depth += Number(opens(token)) - Number(closes(token))
    return token.type === 'flow-error-end' || (depth === 0 && (closes(token) || isQuoted(token)))
  })
  return last?.type === 'flow-error-end' ? undefined : last?.end
}

/** Indents the lines that continue a value in brackets or quotes. Values and line numbers stay the same. */
export function* indentContinuations(text: string): Steps<string> {
  let indented = ''
  let done = 0
  let pausedAt = 0
  for (;;) {
    const start = (yield* findToken(text, done, (token) => opens(token) || isQuoted(token)))?.start
    const end = start === undefined ? undefined : yield* endOfValue(text, start)
    if (start === undefined || end === undefined) return indented + text.slice(done)
    const before = text.slice(Math.max(0, start - MAX_ADDED_INDENT), start)
    const indent = ' '.repeat(before.length - before.lastIndexOf('\n') - 1)
    // Empty lines need no indentation.
    indented += text.slice(done, start) + text.slice(start, end).replace(/\n(?!\n)/g, `\n${indent}`)
    done = end
    // A token has at least one character.
    if (done - pausedAt < TOKENS_PER_STEP) continue
    pausedAt = done
    yield
  }
}
