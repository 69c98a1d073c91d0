/**
 * Validation with any library that implements Standard Schema (https://standardschema.dev), such as Zod, Valibot or
 * ArkType.
 */
import { needsZodWorkaround, runZod } from './zod.ts'

/** Maximum number of issues that a failed validation reports. */
const MAX_SCHEMA_ISSUES = 8
/** Maximum length of the description of one issue, in characters. */
const MAX_SCHEMA_ISSUE_LENGTH = 200

/** A schema of Zod, Valibot, ArkType or another library that implements Standard Schema, version 1. */
export interface StandardSchema<Input = unknown, Output = Input> {
  readonly '~standard': {
    readonly version: 1
    readonly vendor: string
    readonly validate: (value: unknown) => SchemaResult<Output> | Promise<SchemaResult<Output>>
    readonly types?: { readonly input: Input; readonly output: Output } | undefined
  }
}

interface SchemaIssue {
  readonly message: string
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined
}

type SchemaResult<Output> =
  { readonly value: Output; readonly issues?: undefined } | { readonly issues: readonly SchemaIssue[] }

/** The parsed value, or a description of why the schema rejected the input. */
export type Validation<Output> =
  { readonly ok: true; readonly value: Output } | { readonly ok: false; readonly problem: string }

export function isStandardSchema(value: unknown): value is StandardSchema {
  // ArkType's schemas are functions.
  const standard = (Object(value) as Partial<StandardSchema>)['~standard']
  return standard?.version === 1 && typeof standard.validate === 'function'
}

/** Validates a value. Returns a promise only if the schema is asynchronous, and throws what the schema throws. */
export function validate<Output>(
  schema: StandardSchema<unknown, Output>,
  value: unknown,
): Validation<Output> | Promise<Validation<Output>> {
  const standardValidate = () => schema['~standard'].validate(value)
  const result = needsZodWorkaround(schema) ? runZod(schema, value, standardValidate) : standardValidate()
  return 'then' in result ? Promise.resolve(result).then(toValidation) : toValidation(result)
}

function toValidation<Output>(result: SchemaResult<Output>): Validation<Output> {
  if (result.issues === undefined) return { ok: true, value: result.value }
  const described = Array.from(result.issues).slice(0, MAX_SCHEMA_ISSUES).map(describeIssue)
  const omitted = result.issues.length - described.length
  if (omitted > 0) described.push(`and ${omitted} more`)
  return { ok: false, problem: described.join('; ') }
}

function describeIssue({ message, path = [] }: SchemaIssue): string {
  const keys = Array.from(path, (segment) => String(typeof segment === 'object' ? segment.key : segment))
  const text = keys.length === 0 ? message : `${keys.join('.')}: ${message}`
  // Schema libraries quote the rejected input, which must not put control characters into a log or a terminal.
  return text.slice(0, MAX_SCHEMA_ISSUE_LENGTH).replace(/\p{Cc}/gu, ' ')
}
