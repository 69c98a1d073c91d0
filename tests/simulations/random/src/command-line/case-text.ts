/** Reads a printed case from the command line, or from a file if the argument starts with `@`. */
import { readFileSync } from 'node:fs'
import { type Form, misfit } from './form.ts'
import { UsageError } from './usage-error.ts'

/** Parses a case and validates it against `form`. */
export function readCaseText<Case>(text: string, form: Form<Case>): Case {
  const found = parse(text.startsWith('@') ? read(text.slice(1)) : text)
  const wrong = misfit(found, form)
  if (wrong === undefined) return found as Case
  throw new UsageError(
    `--case must be a case as it was printed${wrong && `; of this one "${wrong}" is missing or wrong`}`,
  )
}

function read(file: string): string {
  try {
    return readFileSync(file, 'utf8')
  } catch (error) {
    throw new UsageError(`--case cannot be read: ${(error as Error).message}`)
  }
}

function parse(json: string): unknown {
  try {
    return JSON.parse(json)
  } catch (error) {
    throw new UsageError(`--case is no JSON: ${(error as Error).message}`)
  }
}
