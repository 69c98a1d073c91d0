/**
 * Reads the test vectors in tests/programs/interop/vectors, which record how five versions of memberlist handle the
 * same inputs.
 */
import { createHash } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { decodeText, fromHex, toHex } from '@hearsay/encoding'

/** A pinned version of memberlist, and the directory of its recorded vectors. */
export interface Library {
  readonly module: string
  readonly version: string
  readonly vectors: string
}

/** The representation of bytes in a vector: nil, hex, or a rule that generates them. */
export type BytesForm =
  | null
  | string
  | { readonly count: number; readonly fill: string }
  | { readonly lcg: number; readonly mask: number }
  | { readonly hex: string }

/** A digest that replaces bytes too long to store in a vector. */
export interface Digest {
  readonly sizeBytes: number
  readonly crc32: string
  readonly sha256: string
}

/** One recorded test vector, stored as one line of a file. */
export interface Vector {
  readonly id: string
  readonly lib: string
  // biome-ignore lint/suspicious/noExplicitAny: fields vary by kind of line; a wrong one fails the comparison
  readonly settings: Record<string, any>
  // biome-ignore lint/suspicious/noExplicitAny: as above
  readonly in: Record<string, any> & { readonly type: string }
  // biome-ignore lint/suspicious/noExplicitAny: as above
  readonly out: any
  readonly note?: string
}

const interop = join(import.meta.dirname, '../../../../tests/programs/interop')

/** All recorded library versions. */
export const libraries: readonly Library[] = JSON.parse(
  readFileSync(join(interop, 'go/vector-recorder/libraries.json'), 'utf8'),
)

const read = new Map<string, readonly Vector[]>()

/** Returns the vectors in one file of a library, such as `messages`, or an empty list if that file was not recorded. */
export function vectorsOf({ vectors }: Library, file: string): readonly Vector[] {
  const path = join(interop, 'vectors', vectors, `${file}.jsonl`)
  let lines = read.get(path)
  if (!lines) {
    const text = existsSync(path) ? readFileSync(path, 'utf8').trim() : ''
    lines = text === '' ? [] : text.split('\n').map((line) => JSON.parse(line) as Vector)
    read.set(path, lines)
  }
  return lines
}

const byType = new Map<string, readonly Vector[]>()

/** Returns the vectors with the given input type. Throws if there are none, since the test would then be vacuous. */
export function vectorsOfType(library: Library, file: string, type: string): readonly Vector[] {
  const key = `${library.vectors}/${file}/${type}`
  const lines = byType.get(key) ?? vectorsOf(library, file).filter(({ in: { type: each } }) => each === type)
  byType.set(key, lines)
  if (lines.length === 0) throw new Error(`${library.vectors} has no recording of ${type}`)
  return lines
}

/** Decodes the recorded representation of bytes. */
export function bytesOf(form: BytesForm): Uint8Array | null {
  if (form === null) return null
  if (typeof form === 'string') return fromHex(form)
  if ('hex' in form) return fromHex(form.hex)
  if ('lcg' in form) return generated(form.lcg, form.mask)
  return new Uint8Array(form.count).fill(Number.parseInt(form.fill, 16))
}

/** Decodes a recorded string, which is stored as bytes if it is not valid UTF-8. */
export const textOf = (form: string | Exclude<BytesForm, null>): string =>
  typeof form === 'string' ? form : decodeText(bytesOf(form)!)

/** Converts bytes to their recorded representation for comparison: hex, or a digest if they are long. */
export const formOf = (bytes: Uint8Array): string | Digest =>
  bytes.length <= LONGEST_HEX_BYTES ? toHex(bytes) : digestOf(bytes)

const LONGEST_HEX_BYTES = 4096

const digestOf = (bytes: Uint8Array): Digest => ({
  sizeBytes: bytes.length,
  crc32: crc32(bytes).toString(16).padStart(8, '0'),
  sha256: createHash('sha256').update(bytes).digest('hex'),
})

/** The generator of the recorded inputs. */
function generated(count: number, mask: number): Uint8Array {
  const bytes = new Uint8Array(count)
  let x = 1
  for (let at = 0; at < count; at++) {
    x = (Math.imul(x, 1103515245) + 12345) & 0x7fffffff
    bytes[at] = (x >> 16) & mask
  }
  return bytes
}
