/** Expands environment variables in a configuration file before it is parsed, by the rules of the file's program. */
import { ESCAPE, evaluate, type Substitution, variableIn } from './envsubst.ts'
import type { Environment } from './flags/flag.ts'

/**
 * How far to search backwards from a variable for the start of a comment. Bounds the work on very long lines with many
 * variables.
 */
const MAX_COMMENT_LENGTH = 256

/**
 * A set of expansion rules. Loki and Tempo use `envsubst`. `mixed` also expands a `$NAME` that is set, and `either`
 * adds hearsayd's `${NAME:default}` to that.
 */
export type VariableSyntax = 'hearsay' | 'mimir' | 'envsubst' | 'mixed' | 'either'

/** A variable that has neither a value nor a default, and was expanded to the empty string. */
export interface MissingVariable {
  readonly name: string
  /** Whether the variable is unset, as opposed to set but empty. */
  readonly isUnset: boolean
  /** Whether the variable is in a comment, that is, after a `#` on its line. */
  readonly isComment: boolean
  /** The variable's offset in the expanded text. */
  readonly offset: number
}

export interface Expansion {
  readonly text: string
  readonly missing: readonly MissingVariable[]
  /** The values that the environment supplied, with their offsets in the expanded text. */
  readonly supplied: readonly { readonly value: string; readonly offset: number }[]
  /** Whether the text is meant to be expanded: outside comments, it has `${NAME…}` or a `$NAME` that is set. */
  readonly isIntended: boolean
  /** The line of a malformed expression, at which the expansion stopped. */
  readonly malformedLine?: number
}

interface Rules {
  /** Matches an expression, or its beginning. */
  readonly pattern: RegExp
  substitute(match: RegExpExecArray, environment: Environment): Substitution | undefined
}

const MIXED = new RegExp(`${ESCAPE.source}|\\$\\{|\\$(?<name>[A-Za-z_]\\w*)`)

const rules: Readonly<Record<VariableSyntax, Rules>> = {
  hearsay: {
    pattern: /\$\{([^{}:\s]+)(?::[-=]?([^}]*))?\}|\$([A-Za-z_]\w*)/,
    substitute: valueOrDefault,
  },
  // Go's `os.Expand` also treats a digit or a special character of the shell as a name, and drops an unclosed `${`.
  mimir: {
    pattern: /\$\{([^}:]*)(?::([^}]*))?\}|\$([-*#$@!?\d]|\w+)|\$\{/,
    substitute(match, environment) {
      const substitution = valueOrDefault(match, environment)
      // Mimir joins the lines of a value, which would otherwise break the YAML around it.
      return { ...substitution, value: substitution.value.replaceAll('\n', '') }
    },
  },
  envsubst: {
    pattern: new RegExp(`${ESCAPE.source}|\\$\\{`),
    substitute: ({ 0: token, index, input }, environment) =>
      token === '${' ? evaluate(input, index, environment) : { value: token[1]!, end: index + 2 },
  },
  mixed: {
    pattern: MIXED,
    substitute: (match, environment) =>
      match.groups?.name
        ? { value: variableIn(environment, match.groups.name) || match[0], end: match.index + match[0].length }
        : rules.envsubst.substitute(match, environment),
  },
  either: {
    pattern: new RegExp(`\\$\\{(\\w+):(?![-=?+])([^}]*)\\}|${MIXED.source}`),
    substitute: (match, environment) => (match[1] ? rules.hearsay : rules.mixed).substitute(match, environment),
  },
}

function valueOrDefault(match: RegExpExecArray, environment: Environment): Substitution {
  const [written, braced, fallback, bare] = match
  const name = braced ?? bare ?? ''
  const value = variableIn(environment, name) || fallback
  return { value: value ?? '', end: match.index + written.length, missing: value === undefined ? name : undefined }
}

export function expandVariables(written: string, syntax: VariableSyntax, environment: Environment): Expansion {
  const pattern = new RegExp(rules[syntax].pattern, 'g')
  const missing: MissingVariable[] = []
  const supplied: Expansion['supplied'][number][] = []
  let text = ''
  let end = 0
  let isIntended = false
  for (let match = pattern.exec(written); match; match = pattern.exec(written)) {
    const { index } = match
    const substitution = rules[syntax].substitute(match, environment)
    if (!substitution)
      return { text, missing, supplied, isIntended: false, malformedLine: written.slice(0, index).split('\n').length }
    const { value, missing: name } = substitution
    const isComment = /(^|\s)#[^\n]*$/.test(written.slice(Math.max(0, index - MAX_COMMENT_LENGTH), index))
    text += written.slice(end, index)
    if (name) missing.push({ name, isUnset: environment[name] === undefined, isComment, offset: text.length })
    const [, brace, variable] = /^\$(\{?)([a-z_]\w*)/i.exec(written.slice(index, substitution.end)) ?? []
    const isSupplied = Boolean(variable && variableIn(environment, variable))
    if (isSupplied) supplied.push({ value, offset: text.length })
    text += value
    end = substitution.end
    pattern.lastIndex = end
    isIntended ||= !isComment && (isSupplied || Boolean(brace))
  }
  return { text: text + written.slice(end), missing, supplied, isIntended }
}
