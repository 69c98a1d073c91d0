/**
 * Codecs between small protobuf messages and plain objects. Unknown fields are preserved and written after the known
 * ones.
 */
import { ByteWriter, FieldReader, FieldWriter, RepeatedUint32 } from '@hearsay/encoding'
import { concatBytes } from '@hearsay/encoding/internal'
import { MapField, writeField } from './encode.ts'
import { type Int64, tokenList } from './instance-desc.ts'

interface Kinds {
  int32: number
  int64: Int64
  bool: boolean
  text: string
  /** A packed token list, sorted and deduplicated when decoded. */
  tokens: Uint32Array
}
const defaults: Kinds = { int32: 0, int64: 0, bool: false, text: '', tokens: new Uint32Array(0) }

/** The number and the kind of each field, in ascending order of the numbers. */
type Fields = Readonly<Record<string, readonly [number: number, kind: keyof Kinds]>>

/** A decoded message with the fields `F`. */
export type ProtobufRecord<F extends Fields> = { readonly [Name in keyof F]: Kinds[F[Name][1]] } & {
  /** Encoded fields unknown to this version, as received. */
  readonly unknown: Uint8Array
}

/** The encoder and decoder of one message type. */
export interface RecordCodec<Value> {
  /** The message with every field at its default. */
  readonly empty: Value
  /** Encodes canonically: fields in ascending order, with defaults omitted. */
  encode(value: Value): Uint8Array
  /** Decodes a message. Throws `DecodeError`. */
  decode(bytes: Uint8Array): Value
}

/** The codec of a message with these fields. */
export function recordCodec<const F extends Fields>(fields: F): RecordCodec<ProtobufRecord<F>> {
  const all = Object.entries(fields).map(([name, [number, kind]]) => ({ name, number, kind }))
  const known = new Map(all.map((field) => [field.number, field]))
  const empty = {
    ...Object.fromEntries(all.map(({ name, kind }) => [name, defaults[kind]])),
    unknown: new Uint8Array(0),
  }
  return {
    empty: empty as ProtobufRecord<F>,
    encode(value) {
      const values = value as Readonly<Record<string, Kinds[keyof Kinds]>>
      // The buffer is sized for everything except long strings, so that growing it never copies the tokens.
      const tokenCount = all.reduce(
        (sum, { name, kind }) => sum + (kind === 'tokens' ? (values[name] as Uint32Array).length : 0),
        0,
      )
      const out = new FieldWriter(new ByteWriter(64 + 5 * tokenCount + value.unknown.length))
      for (const { name, number } of all) writeField(out, number, values[name]!)
      out.raw(value.unknown)
      return out.finish()
    },
    decode(bytes) {
      const reader = new FieldReader(bytes)
      const found: Record<string, unknown> = { ...empty }
      const unknown: Uint8Array[] = []
      const tokens = new Map<string, RepeatedUint32>()
      while (reader.next()) {
        const field = known.get(reader.number)
        if (field === undefined) {
          reader.skip()
          unknown.push(reader.raw())
        } else if (field.kind === 'tokens') {
          tokens.getOrInsertComputed(field.name, () => new RepeatedUint32()).read(reader)
        } else found[field.name] = field.kind === 'int64' ? reader.integer() : reader[field.kind]()
      }
      for (const [name, list] of tokens) found[name] = tokenList(list.finish())
      if (unknown.length > 0) found.unknown = concatBytes(unknown)
      return found as ProtobufRecord<F>
    },
  }
}

/** Reads a protobuf map entry. An absent key gives `missing`, and an absent value gives empty bytes. */
export function readMapEntry<Key>(fields: FieldReader, readKey: (fields: FieldReader) => Key, missing: Key) {
  let key = missing
  let value: Uint8Array = new Uint8Array(0)
  while (fields.next()) {
    if (fields.number === MapField.key) key = readKey(fields)
    else if (fields.number === MapField.value) value = fields.bytes()
    else fields.skip()
  }
  return { key, value }
}
