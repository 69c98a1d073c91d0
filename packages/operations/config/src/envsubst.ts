/** The `${…}` expressions of Loki and Tempo, which behave as in the Go library `drone/envsubst` v1.0.3. */
import type { Environment } from './flags/flag.ts'

/** Maximum nesting of variables in a configuration file, as in `${A:-${B}}`. */
const MAX_VARIABLE_DEPTH = 32

/** An evaluated expression. */
export interface Substitution {
  readonly value: string
  /** The offset after the expression. */
  readonly end: number
  /** The name of the variable, if it has neither a value nor a default. */
  readonly missing?: string | undefined
}

const HEAD = /\$\{(#?)([\p{L}\p{Nd}_]+)(:[-=?+]|=|:|,,?|\^\^?|##?|%%?|\/[/#%]?|)/uy

/** Matches an escape sequence, which stands for its second character. */
export const ESCAPE: RegExp = /\$\$|\\[\\/]/

/** Evaluates the expression that starts at `start`. Returns `undefined` if it is malformed. */
export function evaluate(text: string, start: number, environment: Environment, depth = 0): Substitution | undefined {
  HEAD.lastIndex = start
  const [head, length, name = '', operator = ''] = HEAD.exec(text) ?? []
  if (!head || depth > MAX_VARIABLE_DEPTH) return undefined
  const isReplacement = operator.startsWith('/')
  const separator = isReplacement || operator === ':' ? operator[0] : undefined
  const operands = ['']
  let at = start + head.length
  while (text[at] !== '}') {
    if (at >= text.length || /^[,^]*$/.test(operator)) return undefined
    let part: Substitution | undefined = { value: text[at]!, end: at + 1 }
    if (text.startsWith('${', at)) part = evaluate(text, at, environment, depth + 1)
    else if (isReplacement && ESCAPE.test(text.slice(at, at + 2))) part = { value: text[at + 1]!, end: at + 2 }
    else if (text[at] === separator && operands.length === 1) {
      operands.push('')
      part = { value: '', end: at + 1 }
    }
    if (!part) return undefined
    operands[operands.length - 1] += part.value
    at = part.end
  }
  if (isReplacement && operands.length === 1) return undefined
  const [value, end] = [variableIn(environment, name), at + 1]
  if (length) return { value: String(Buffer.byteLength(value)), end }
  // Unlike a shell, the library also treats `:?` and `:+` as defaults.
  if (/^(=|:.)$/.test(operator)) return { value: value || operands[0]!, end }
  return { value: transform(value, operator, operands), end, missing: value ? undefined : name }
}

/** Returns the value of a variable, or `''` if it is unset. */
export const variableIn = (environment: Environment, name: string): string =>
  (Object.hasOwn(environment, name) && environment[name]) || ''

function transform(value: string, operator: string, [first = '', second]: readonly string[]): string {
  const caseEnd = operator.length === 1 ? 1 : value.length
  switch (operator[0]) {
    case ',':
      return value.slice(0, caseEnd).toLowerCase() + value.slice(caseEnd)
    case '^':
      return value.slice(0, caseEnd).toUpperCase() + value.slice(caseEnd)
    case ':':
      if (![first, second ?? '0'].every((operand) => /^[-+]?\d+$/.test(operand))) return value
      return value.slice(Number(first)).slice(0, Number(second ?? value.length))
    case '#':
      return withoutPrefix(value, first, operator === '##')
    case '%':
      return reversed(withoutPrefix(reversed(value), reversed(first), operator === '%%'))
    case '/':
      return replaced(value, operator, first, second ?? '')
    default:
      return value
  }
}

function replaced(value: string, operator: string, search: string, replacement: string): string {
  if (operator === '/') return value.replace(search, () => replacement)
  if (operator === '//') return value.replaceAll(search, () => replacement)
  if (replacement === '') return value
  if (operator === '/#') return value.startsWith(search) ? replacement + value.slice(search.length) : value
  return value.endsWith(search) ? value.slice(0, -search.length) + replacement : value
}

const reversed = (text: string): string => [...text].reverse().join('')

/** Removes the shortest or longest non-empty prefix that matches a glob. A malformed glob matches nothing. */
function withoutPrefix(value: string, glob: string, isLongest: boolean): string {
  const source = glob.replace(/\[[^\]]*\]?|\*+|\\?./gs, (token) => {
    if (token.startsWith('[')) return token
    if (token.startsWith('*')) return '.*'
    return token === '?' ? '.' : token.slice(-1).replace(/\W/, '\\$&')
  })
  const lengths = Array.from({ length: value.length }, (_, index) => (isLongest ? value.length - index : index + 1))
  try {
    const pattern = new RegExp(`^${source}$`, 's')
    return value.slice(lengths.find((length) => pattern.test(value.slice(0, length))))
  } catch {
    return value
  }
}
