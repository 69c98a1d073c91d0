/** Minimal schema validation for plain data that was typed or edited by hand. */

/** A predicate that validates one field. */
export type Field = (value: unknown) => boolean

/** Validators for the fields of an object. Extra fields are ignored. */
export type Form<Data> = { readonly [Name in keyof Data]-?: Field }

/** Returns the name of the first invalid field, or `''` if `data` is not an object. */
export function misfit(data: unknown, form: Readonly<Record<string, Field>>): string | undefined {
  if (typeof data !== 'object' || data === null) return ''
  return Object.keys(form).find((name) => !form[name]!((data as Record<string, unknown>)[name]))
}

/** Accepts a finite number that is at least `least`. */
export const atLeast =
  (least: number): Field =>
  (value) =>
    Number.isFinite(value) && (value as number) >= least
/** Accepts a safe integer that is at least `least`. */
export const whole =
  (least = 0): Field =>
  (value) =>
    Number.isSafeInteger(value) && (value as number) >= least
/** Accepts a boolean. */
export const flag: Field = (value) => typeof value === 'boolean'
/** Accepts one of the given strings. */
export const among =
  (...words: readonly string[]): Field =>
  (value) =>
    words.includes(value as string)
/** Accepts an array whose elements all satisfy `field`. */
export const listOf =
  (field: Field): Field =>
  (value) =>
    Array.isArray(value) && value.every(field)
/** Accepts `undefined` or a value that satisfies `field`. */
export const maybe =
  (field: Field): Field =>
  (value) =>
    value === undefined || field(value)
