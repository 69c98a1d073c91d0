/**
 * A process may hold several copies of these packages: a bundler duplicates them, or two dependencies bring their own. Each copy has its own
 * classes and its own module state, so what copies must agree on is kept under symbols of the global registry.
 */

/**
 * The layout of the classes that are given to {@link brandValue}, and of the objects in them. Code of one copy reads the values of another one,
 * so raise it with any change to their members, or to the meaning of one. Copies with different layouts refuse each other's values.
 */
const LAYOUT = 1

/** The end of the message of each COPY_INCOMPATIBLE error. */
export const INCOMPATIBLE_COPY =
  'this process has loaded two versions of hearsay, whose values cannot be mixed; install one version of all @hearsay packages, or import the value types from the package that created the node'

interface Class {
  readonly prototype: object
}

/** Every version reads this of every other one, so neither it nor its symbol may change. */
interface Mark {
  readonly name: string
  readonly layout: number
}

const MARK: unique symbol = Symbol.for('hearsay.mark')

const isOrdinaryInstance = Function.prototype[Symbol.hasInstance]

/** Makes `instanceof` true for all that inherits from a class with this brand. Subclasses keep the ordinary rule. */
function brand(target: Class, key: symbol): void {
  Object.defineProperty(target.prototype, key, { value: true })
  Object.defineProperty(target, Symbol.hasInstance, {
    configurable: true,
    value(this: unknown, candidate: unknown): boolean {
      if (isOrdinaryInstance.call(this, candidate)) return true
      return (
        this === target &&
        typeof candidate === 'object' &&
        candidate !== null &&
        key in candidate &&
        !Object.hasOwn(candidate, key)
      )
    },
  })
}

/** Makes `instanceof` recognize the errors of this class from every copy, of any version. Call it in a static block. */
export function brandError(target: Class, name: string): void {
  brand(target, Symbol.for(`hearsay.error.${name}`))
}

/**
 * Makes `instanceof` recognize the values of this class from every copy with the same layout. Call it in a static block. A method must not
 * read a `#private` member of an argument without checking that it has one.
 */
export function brandValue(target: Class, name: string): void {
  brand(target, Symbol.for(`hearsay.value.${name}.${LAYOUT}`))
  Object.defineProperty(target.prototype, MARK, { value: { name, layout: LAYOUT } satisfies Mark })
}

const markOf = (value: unknown): Mark | undefined => (value as { readonly [MARK]?: Mark } | undefined)?.[MARK]

/** Whether two values are from versions that cannot be mixed. False for all that is not a value of hearsay. */
export function areIncompatible(a: unknown, b: unknown): boolean {
  const first = markOf(a)
  const second = markOf(b)
  if (first && second) return first.layout !== second.layout
  const mark = first ?? second
  if (mark === undefined) return false
  // Version 0.1.0 has no marks, so only the name of the class tells. Bundlers decorate names.
  const name: unknown = Object(first ? b : a).constructor?.name
  return typeof name === 'string' && name.replace(/^_|\$?\d+$/g, '') === mark.name
}

/** One object for all copies in the process. Its shape is fixed with its name: another shape needs another name. */
export function processWide<T extends object>(name: string, create: () => T): T {
  const registry = globalThis as Record<symbol, T | undefined>
  const key = Symbol.for(`hearsay.state.${name}`)
  registry[key] ??= create()
  return registry[key]
}
