/** Decoded values that readers share, and that none of them can change for the others. */
import { decodeValue, type PlainValue } from './msgpack.ts'

/** The objects that were made for one reader, because they contain dates or bytes. */
const readerCopies = new WeakSet<object>()

/** Freezes a value deeply. Returns false if it has dates or bytes, which freezing does not protect. */
function freeze(value: PlainValue | undefined): boolean {
  if (typeof value !== 'object' || value === null) return true
  if (value instanceof Uint8Array || value instanceof Date) return false
  let isImmutable = true
  for (const item of Array.isArray(value) ? value : Object.values(value)) if (!freeze(item)) isImmutable = false
  Object.freeze(value)
  return isImmutable
}

/** Copies the dates and bytes in a frozen value, and the objects that contain them. */
function forOneReader(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (value instanceof Uint8Array) return value.slice()
  if (value instanceof Date) return Object.freeze(new Date(value))
  let copy: object | undefined
  for (const [name, item] of Object.entries(value)) {
    const own = forOneReader(item)
    if (Object.is(own, item)) continue
    copy ??= Array.isArray(value) ? [...value] : { ...value }
    Reflect.set(copy, name, own)
  }
  if (copy) readerCopies.add(Object.freeze(copy))
  return copy ?? value
}

/** Whether `value` is what a read of `stored` returned, given that both have the same contents. */
export const isReadOf = (value: unknown, stored: unknown): boolean =>
  typeof value === 'object' && value !== null && (value === stored || readerCopies.has(value))

export class SharedValue {
  /** The frozen value. Its dates and bytes must not reach the application. */
  readonly decoded: PlainValue
  readonly #isImmutable: boolean

  constructor(bytes: Uint8Array) {
    this.decoded = decodeValue(bytes)
    this.#isImmutable = freeze(this.decoded)
  }

  /** Returns the frozen value: always the same object, unless it has dates or bytes. */
  read(): unknown {
    return this.#isImmutable ? this.decoded : forOneReader(this.decoded)
  }
}
