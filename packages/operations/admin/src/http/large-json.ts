/** Parses a JSON request body whose bulk is one object with many members, over many turns of the event loop. */
import { inexactInSteps, TOKENS_PER_STEP } from './inexact-json.ts'
import { ProblemError, parseJson, refuseInexact } from './requests.ts'

/** A parsed document. */
export interface LargeJson {
  /** The document, in which the large object may be empty. */
  readonly json: unknown
  /** The members that were taken out of that object. */
  readonly members: readonly (readonly [string, unknown])[]
}

/**
 * Parses `text`, yielding after each member of the object in the top-level `field`. It accepts the same text as
 * `readJson`, and throws a {@link ProblemError} for any other.
 */
export function* parseInSteps(text: string, field: string): Generator<void, LargeJson> {
  const members: [string, unknown][] = []
  let count = 0
  let depth = 0
  let previous = ''
  /** The positions of the large object's opening brace, and of the delimiter before its current member. */
  let inside: { readonly open: number; delimiter: number } | undefined
  let rest = text
  // The closing quote is optional, so that an unterminated string is scanned only once.
  for (const { 0: token, index } of text.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"?|[[\]{},]/g)) {
    if (++count % TOKENS_PER_STEP === 0) yield
    if (token === '{' || token === '[') depth++
    else if (token === '}' || token === ']') depth--
    if (!inside && token === '{' && depth === 2 && previous === `"${field}"`) inside = { open: index, delimiter: index }
    else if (inside && (depth === 1 || (depth === 2 && token === ','))) {
      const found = Object.entries(parseJson(`{${text.slice(inside.delimiter + 1, index)}}`) as object)
      if (found.length === 0 && (depth === 2 || members.length > 0))
        throw new ProblemError('json-malformed', `a member is missing at position ${index}`, { path: '$' })
      members.push(...found)
      inside.delimiter = index
      if (depth === 1) {
        rest = text.slice(0, inside.open + 1) + text.slice(index)
        inside = undefined
        break
      }
      yield
    }
    previous = token
  }
  if (inside) throw new ProblemError('json-malformed', 'the body is truncated', { path: '$' })
  const json = parseJson(rest)
  refuseInexact(yield* inexactInSteps(text))
  return { json, members }
}
