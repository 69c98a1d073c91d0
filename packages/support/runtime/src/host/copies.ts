/**
 * Support for several copies of these packages in one process, as caused by bundlers or duplicated dependencies. Each
 * copy has its own classes and module state, so shared state is stored under symbols from the global registry.
 */

/**
 * The layout version of the classes passed to {@link brandValue}, and of the objects in them. One copy reads values
 * created by another, so increment it whenever their members or the meaning of a member change. Copies with different
 * layouts reject each other's values.
 */
const LAYOUT = 2

/** The suffix of every COPY_INCOMPATIBLE error message. */
export const INCOMPATIBLE_COPY =
  'this process has loaded two versions of hearsay, whose values cannot be mixed; install one version of all @hearsay packages, or import the value types from the package that created the node'

interface Class {
  readonly prototype: object
}

/**
 * The class name and layout version of a branded value. All versions read it, so neither its shape nor its symbol may
 * change.
 */
interface Mark {
  readonly name: string
  readonly layout: number
}

const MARK: unique symbol = Symbol.for('hearsay.mark')

const isOrdinaryInstance = Function.prototype[Symbol.hasInstance]

/**
 * Makes `instanceof target` true for instances of any class with the same brand. Subclasses keep the default behaviour.
 */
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
 * Makes `instanceof` recognize the values of this class from every copy with the same layout. Call it in a static
 * block. A method must not read a `#private` member of an argument without checking that it has one.
 */
export function brandValue(target: Class, name: string): void {
  brand(target, Symbol.for(`hearsay.value.${name}.${LAYOUT}`))
  Object.defineProperty(target.prototype, MARK, { value: { name, layout: LAYOUT } satisfies Mark })
}

const markOf = (value: unknown): Mark | undefined => (value as { readonly [MARK]?: Mark } | undefined)?.[MARK]

/** Returns whether two values come from incompatible versions of hearsay. Returns false for any other kind of value. */
export function areIncompatible(a: unknown, b: unknown): boolean {
  const first = markOf(a)
  const second = markOf(b)
  return first !== undefined && second !== undefined && first.layout !== second.layout
}

/** Returns a singleton shared by all copies in the process. Changing its shape requires a new `name`. */
export function processWide<T extends object>(name: string, create: () => T): T {
  const registry = globalThis as Record<symbol, T | undefined>
  const key = Symbol.for(`hearsay.state.${name}`)
  registry[key] ??= create()
  return registry[key]
}
