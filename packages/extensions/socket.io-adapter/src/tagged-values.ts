/**
 * A tagged representation of values that can be encoded as JSON with binary attachments. It preserves types that a
 * custom Socket.IO parser may support and JSON does not: dates, `undefined`, non-finite numbers, big integers, binary
 * types, maps and sets. Every array in this representation starts with a type tag.
 */

/** Maximum nesting depth of a value. It also stops the traversal of a circular value. @limit */
export const MAX_VALUE_DEPTH = 200

const Tag = { array: 0, object: 1, undefined: 2, number: 3, bigint: 4, date: 5, binary: 6, map: 7, set: 8 } as const

/** The allowlist of classes that may be constructed from a received name. */
const VIEWS = new Map<string, new (buffer: ArrayBuffer) => ArrayBufferView>(
  [
    DataView,
    Int8Array,
    Uint8Array,
    Uint8ClampedArray,
    Int16Array,
    Uint16Array,
    Int32Array,
    Uint32Array,
    Float32Array,
    Float64Array,
    BigInt64Array,
    BigUint64Array,
  ].map((view) => [view.name, view]),
)

/**
 * Converts a value to its tagged form. Instances of unsupported classes become their `toJSON` result or their own
 * enumerable properties.
 */
export function toTagged(value: unknown, depth = 0): unknown {
  switch (typeof value) {
    case 'string':
    case 'boolean':
      return value
    case 'number':
      if (Object.is(value, -0)) return [Tag.number, '-0']
      return Number.isFinite(value) ? value : [Tag.number, String(value)]
    case 'bigint':
      return [Tag.bigint, String(value)]
    case 'object':
      return value === null ? null : objectToTagged(value, depth, true)
    default:
      return [Tag.undefined]
  }
}

function objectToTagged(value: object, depth: number, callsToJson: boolean): unknown {
  assertDepth(depth)
  const inner = (item: unknown): unknown => toTagged(item, depth + 1)
  if (Array.isArray(value)) return [Tag.array, ...Array.from(value, inner)]
  if (Buffer.isBuffer(value)) return value
  if (value instanceof Date) return [Tag.date, String(value.getTime())]
  if (value instanceof ArrayBuffer) return [Tag.binary, 'ArrayBuffer', Buffer.from(value)]
  if (ArrayBuffer.isView(value)) {
    const name = (value as Uint8Array)[Symbol.toStringTag]
    return [Tag.binary, name, Buffer.from(value.buffer, value.byteOffset, value.byteLength)]
  }
  if (callsToJson && 'toJSON' in value && typeof value.toJSON === 'function') {
    const json: unknown = value.toJSON()
    return typeof json === 'object' && json !== null ? objectToTagged(json, depth, false) : toTagged(json)
  }
  if (value instanceof Map) return [Tag.map, ...[...value].flat().map(inner)]
  if (value instanceof Set) return [Tag.set, ...Array.from(value, inner)]
  const tagged: unknown[] = [Tag.object]
  for (const [key, item] of Object.entries(value)) if (typeof item !== 'function') tagged.push(key, inner(item))
  return tagged
}

/** The inverse of {@link toTagged}. Throws for an unknown tag. */
export function fromTagged(tagged: unknown, depth = 0): unknown {
  if (!Array.isArray(tagged)) return tagged
  const [tag, first, second] = tagged
  const items = (): unknown[] => {
    assertDepth(depth)
    return tagged.slice(1).map((item) => fromTagged(item, depth + 1))
  }
  switch (tag) {
    case Tag.array:
      return items()
    case Tag.object:
      return Object.fromEntries(pairsOf(items()))
    case Tag.undefined:
      return undefined
    case Tag.number:
      return Number(first)
    case Tag.bigint:
      return BigInt(first)
    case Tag.date:
      return new Date(Number(first))
    case Tag.binary:
      return binaryOf(first, second)
    case Tag.map:
      return new Map(pairsOf(items()))
    case Tag.set:
      return new Set(items())
    default:
      throw new RangeError('a value has an unknown tag')
  }
}

function binaryOf(name: string, bytes: unknown): ArrayBuffer | ArrayBufferView {
  if (!Buffer.isBuffer(bytes)) throw new TypeError('a binary value has no bytes')
  const { buffer } = new Uint8Array(bytes)
  return name === 'ArrayBuffer' ? buffer : new (VIEWS.get(name) ?? Uint8Array)(buffer)
}

const pairsOf = (items: readonly unknown[]): [unknown, unknown][] =>
  Array.from({ length: items.length >> 1 }, (_, index) => [items[2 * index], items[2 * index + 1]])

function assertDepth(depth: number): void {
  if (depth > MAX_VALUE_DEPTH)
    throw new RangeError(
      `a value is nested more than ${MAX_VALUE_DEPTH} levels deep. Check it for circular references.`,
    )
}
