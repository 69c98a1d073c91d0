/** The form in which snapshots appear in `console.log` and `JSON.stringify`. */

interface InspectOptions {
  readonly maxArrayLength?: number | null
}
type Inspect = (value: unknown, options: object) => string
type Class<Self> = { readonly prototype: Self }

/**
 * Makes `JSON.stringify` show `fields`. The method is left out of the class's type, so that copies such as
 * `{ ...instance, serves }` stay assignable to it.
 */
export function serializeAs<Self>({ prototype }: Class<Self>, fields: (self: Self) => object): void {
  Object.defineProperty(prototype, 'toJSON', {
    writable: true,
    configurable: true,
    value(this: Self): object {
      return fields(this)
    },
  })
}

/** Makes `JSON.stringify` and `console.log` show `fields`. The latter shows at most `maxListed` items of a list. */
export function printAs<Self>(
  type: Class<Self>,
  name: string,
  fields: (self: Self) => object,
  maxListed: number = Number.POSITIVE_INFINITY,
): void {
  serializeAs(type, fields)
  Object.defineProperty(type.prototype, Symbol.for('nodejs.util.inspect.custom'), {
    value(this: Self, depth: number | null, options: InspectOptions, inspect: Inspect): string {
      if (depth !== null && depth < 0) return `[${name}]`
      const maxArrayLength = Math.min(options.maxArrayLength ?? maxListed, maxListed)
      return `${name} ${inspect(fields(this), { ...options, depth, maxArrayLength })}`
    },
  })
}
