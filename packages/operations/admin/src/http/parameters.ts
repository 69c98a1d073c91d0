/** Checks the names in a query, a form or a JSON object, so that a request never means less than its sender thinks. */
import { noSuchOption, shown } from '@hearsay/runtime/internal'
import { ProblemError, readText } from './requests.ts'

/** Describes an unknown name, and suggests a similar one or lists the valid ones. */
export function noSuchName(kind: 'parameter' | 'field', name: string, known: readonly string[]): string {
  return known.length === 0 ? `this route has no ${kind}s` : noSuchOption(name, known).replace('option', kind)
}

/** Describes the first parameter that is unknown or has conflicting values. Returns `undefined` if there is none. */
export function ignoredParameter(given: URLSearchParams, known: readonly string[]): string | undefined {
  for (const [name, value] of given) {
    if (!known.includes(name)) return `${shown(name)}: ${noSuchName('parameter', name, known)}`
    if (value !== given.get(name)) return `${shown(name)} has several values: send it once`
  }
  return undefined
}

/** Reads a numeric parameter. Throws a {@link ProblemError} if it is invalid or out of range. */
export function wholeNumber(query: URLSearchParams, name: string, min: number, max: number): number | undefined {
  const given = query.get(name)
  if (given === null) return undefined
  if (!/^(0|[1-9]\d*)$/.test(given) || Number(given) < min || Number(given) > max)
    throw new ProblemError('query-invalid', `${name} must be a whole number from ${min} to ${max}: ${given}`)
  return Number(given)
}

/** Reads a boolean parameter. Throws a {@link ProblemError} if it is invalid. */
export function booleanOf(query: URLSearchParams, name: string): boolean | undefined {
  const given = query.get(name)
  if (given !== null && given !== 'true' && given !== 'false')
    throw new ProblemError('query-invalid', `${name} must be true or false`)
  return given === null ? undefined : given === 'true'
}

/** Reads a submitted form, without the CSRF placeholder of dskit's pages. Throws a {@link ProblemError}. */
export async function readForm(request: Request, maxBytes: number): Promise<URLSearchParams> {
  const form = new URLSearchParams(await readText(request, maxBytes))
  form.delete('csrf_token')
  return form
}

/** Throws a {@link ProblemError} if a form has a value that is unknown or ambiguous. */
export function assertKnownInForm(form: URLSearchParams, known: readonly string[]): void {
  const problem = ignoredParameter(form, known)
  if (problem !== undefined) throw new ProblemError('request-invalid', problem)
}
