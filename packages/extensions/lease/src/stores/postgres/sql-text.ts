/** Turns values and table names into SQL. A message with several statements cannot have parameters. */
import { OptionProblems } from '@hearsay/runtime/internal'
import { LeaseError } from '../../errors.ts'

export const DEFAULT_TABLE = 'hearsay_leases'
/** Maximum length of a schema or table name, in bytes. PostgreSQL truncates longer identifiers. */
const MAX_IDENTIFIER_BYTES = 63

/**
 * Converts a string to a hex-encoded SQL expression, which is safe from injection under any session encoding and escape
 * settings.
 */
export const text = (value: string): string =>
  `convert_from(decode('${Buffer.from(value).toString('hex')}', 'hex'), 'UTF8')`

export const integer = (value: number): string => String(Math.ceil(Number(value)))

export const textArray = (values: readonly string[]): string => `ARRAY[${values.map(text).join(', ')}]::text[]`

/** The schema, if there is one, and the name of a table. */
export function partsOf(table: string): readonly string[] {
  const parts = String(table).split('.')
  const problems = new OptionProblems()
  problems.require(parts.length <= 2, 'table', 'must be a table name or schema.table')
  for (const part of parts) problems.text(part, 'each part of table', 1, MAX_IDENTIFIER_BYTES)
  problems.require(!table.includes('\0'), 'table', 'must not contain a NUL character')
  const [problem] = problems.all
  if (problem) throw new LeaseError('CONFIG_INVALID', `postgresLeases: ${problem.path} ${problem.message}`)
  return parts
}

export const quoted = (parts: readonly string[]): string =>
  parts.map((part) => `"${part.replaceAll('"', '""')}"`).join('.')
