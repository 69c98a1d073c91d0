/** The data model of a dump, and the conversion of message bodies to dump entries. */

import { ByteReader, DecodeError, decodeText } from '@hearsay/encoding'
import { readBytes, readKey, readMapHeader, skipValue } from '@hearsay/encoding/internal'
import { controlCharacters } from '@hearsay/runtime/internal'
import { canonicalIp, formatAddress } from '../address.ts'
import type { DropReason } from '../drop.ts'
import type { LabelMode } from '../label.ts'
import { type BodyCodec, type Bytes, type Field, readValue, type Versions } from '../schema.ts'

/** Maximum number of entries in one dump. Later bytes are still checked for problems. */
export const MAX_DUMP_ENTRIES = 20_000
/** Maximum number of problems listed in one dump. */
export const MAX_DUMP_PROBLEMS = 1000

/** One field or section of the dumped bytes. */
export interface DumpEntry {
  /** Start offset within `layer`, or within the input if there is no layer. */
  readonly offset: number
  /** Size including nested entries, except those in other layers. */
  readonly sizeBytes: number
  /** Nesting depth, starting at 0. */
  readonly depth: number
  readonly name: string
  /** Human-readable value with control characters escaped. Empty if the name says enough. */
  readonly value: string
  /**
   * A view of the bytes that belong to this entry alone. Together, the entries of a layer cover all of its bytes.
   * Absent for headings.
   */
  readonly bytes?: Uint8Array
  /** The decrypted or decompressed buffer that contains the entry: `decrypted`, `expanded`, `expanded 2`, … */
  readonly layer?: string
}

/** Why bytes would be rejected, including the reasons of dskit's TCP transport. */
export type DumpReason = DropReason | 'frame-malformed' | 'digest-mismatch'

/** A part of the input that a member would reject. */
export interface DumpProblem {
  readonly reason: DumpReason
  /** Best-known offset of the problem, interpreted as in {@link DumpEntry}. */
  readonly offset: number
  readonly layer?: string
  readonly detail: string
}

export interface Dump {
  readonly kind: 'packet' | 'stream'
  readonly sizeBytes: number
  /** The entries in byte order. A parent precedes its nested entries. */
  readonly entries: readonly DumpEntry[]
  /** Number of entries omitted beyond {@link MAX_DUMP_ENTRIES}. */
  readonly omittedEntries: number
  /** The reasons why the input would be rejected. Empty if a member with the same settings would accept all of it. */
  readonly problems: readonly DumpProblem[]
  /** Number of problems omitted beyond {@link MAX_DUMP_PROBLEMS}. */
  readonly omittedProblems: number
}

/** Options common to all dump functions. */
export interface DumpOptions {
  /**
   * The receiver's label, which is the associated data of encrypted messages. Default: the label found in the input.
   */
  readonly label?: string | undefined
  /** Which labels are accepted. Default `ignore`. */
  readonly labelMode?: LabelMode | undefined
  /** Decryption keys, primary key first. A key of invalid length throws a `KeyringError`. Default none. */
  readonly keys?: readonly Uint8Array[] | undefined
  /** Whether to report plaintext as a problem when keys are given. Default true, as for a member. */
  readonly verifyIncoming?: boolean | undefined
  /** Use `dskit` for input captured from dskit's TCP transport, which adds its own header and digest. Default none. */
  readonly framing?: 'none' | 'dskit' | undefined
  /** Maximum size of decompressed data. Default 40 MiB, as for a member. */
  readonly maxDecompressedBytes?: number | undefined
}

type Mutable<T> = { -readonly [Property in keyof T]: T[Property] }

/** A dump entry whose size and value may still be updated. */
export type OpenEntry = Mutable<DumpEntry>

/** Collects the entries and problems of one dump, up to their limits. */
export class DumpBuilder {
  // Invariant: each entry and problem is either listed or counted as omitted, and is omitted only if its list is at its
  // limit. No layer name is returned twice.
  readonly dump: Mutable<Dump> & { entries: DumpEntry[]; problems: DumpProblem[] }
  /** The writer for top-level entries of the input. */
  readonly writer: EntryWriter
  readonly #layers = new Map<string, number>()

  constructor(kind: Dump['kind'], bytes: Uint8Array) {
    this.dump = { kind, sizeBytes: bytes.length, entries: [], omittedEntries: 0, problems: [], omittedProblems: 0 }
    this.writer = new EntryWriter(this, bytes, undefined, 0)
  }

  /**
   * Whether the entry limit has been reached. Further entries are only counted, so their values need not be formatted.
   */
  get isFull(): boolean {
    return this.dump.entries.length >= MAX_DUMP_ENTRIES
  }

  add(entry: DumpEntry): void {
    if (this.isFull) this.dump.omittedEntries++
    else this.dump.entries.push(entry)
  }

  fail(problem: DumpProblem): void {
    if (this.dump.problems.length >= MAX_DUMP_PROBLEMS) this.dump.omittedProblems++
    else this.dump.problems.push(problem)
  }

  /** Returns a unique layer name: `expanded`, `expanded 2`, … */
  layerName(name: string): string {
    const count = (this.#layers.get(name) ?? 0) + 1
    this.#layers.set(name, count)
    return count === 1 ? name : `${name} ${count}`
  }
}

/** Writes the dump entries of one layer at one depth. Offsets are relative to the layer. */
export class EntryWriter {
  readonly builder: DumpBuilder
  readonly bytes: Uint8Array
  readonly #layer: string | undefined
  readonly #depth: number

  constructor(builder: DumpBuilder, bytes: Uint8Array, layer: string | undefined, depth: number) {
    this.builder = builder
    this.bytes = bytes
    this.#layer = layer
    this.#depth = depth
  }

  /** Returns a writer for entries nested one level deeper. */
  nested(): EntryWriter {
    return new EntryWriter(this.builder, this.bytes, this.#layer, this.#depth + 1)
  }

  /** Adds an entry for the bytes from `start` to `end`. The caller may complete its size and value afterwards. */
  entry(start: number, end: number, name: string, value = ''): OpenEntry {
    const entry = {
      offset: start,
      sizeBytes: end - start,
      depth: this.#depth,
      name,
      value,
      ...(end > start ? { bytes: this.bytes.subarray(start, end) } : {}),
      ...this.#place(),
    }
    this.builder.add(entry)
    return entry
  }

  /** Like {@link entry}, but adds nothing for an empty range. */
  rest(start: number, end: number, name: string, value: string): void {
    if (end > start) this.entry(start, end, name, value)
  }

  /** Adds a heading for decrypted or decompressed bytes, and returns the writer for their entries. */
  layer(name: string, bytes: Uint8Array, value: string): EntryWriter {
    const layer = this.builder.layerName(name)
    this.builder.add({ offset: 0, sizeBytes: bytes.length, depth: this.#depth, name: layer, value, layer })
    return new EntryWriter(this.builder, bytes, layer, this.#depth + 1)
  }

  problem(reason: DumpReason, offset: number, detail: string): void {
    // Some decoder error messages quote received bytes, so they must be escaped.
    this.builder.fail({ reason, offset, detail: escapeControlCharacters(detail), ...this.#place() })
  }

  /** Reports a problem and marks the bytes from `start` to `end` as unreadable. */
  reject(reason: DumpReason, start: number, end: number, detail: string, offset = start): void {
    this.rest(start, end, 'unreadable', detail)
    this.problem(reason, offset, detail)
  }

  #place(): { layer?: string } {
    return this.#layer === undefined ? {} : { layer: this.#layer }
  }
}

const NIL = 0xc0
const stateNames = ['alive', 'suspect', 'dead', 'left']
const algorithmNames = ['LZW', 'snappy']
const addressKeys: ReadonlySet<string> = new Set(['Addr', 'SourceAddr', 'Target'])

/** Describes the top-level dump entry of a message. */
export interface Title {
  /** The offset of the type byte, or of the map if there is none. */
  readonly start: number
  readonly name: string
  readonly value?: string
}

/**
 * Adds an entry for a message and one for each of its fields, and returns the decoded message. For invalid input, it
 * adds entries for the readable fields and the unreadable remainder, then throws `DecodeError`.
 */
export function dumpBody<Body extends object>(
  writer: EntryWriter,
  reader: ByteReader,
  codec: BodyCodec<Body>,
  { start, name, value = '' }: Title,
): { readonly body: Body; readonly title: OpenEntry } {
  const bodyStart = reader.offset
  let at = bodyStart
  let title: OpenEntry | undefined
  try {
    const count = readMapHeader(reader)
    title = writer.entry(start, reader.offset, name, value)
    const inner = writer.nested()
    const seen = new Set<string>()
    for (let left = count; left > 0; left--) {
      at = reader.offset
      dumpField(inner, reader, codec, seen)
    }
    title.sizeBytes = reader.offset - start
    return { body: codec.read(new ByteReader(reader.bytes, bodyStart, reader.end)), title }
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error
    title ??= writer.entry(start, bodyStart, name, value)
    title.sizeBytes = reader.end - start
    writer.nested().rest(at, reader.end, 'unreadable', error.message)
    throw error
  }
}

function dumpField<Body extends object>(
  writer: EntryWriter,
  reader: ByteReader,
  codec: BodyCodec<Body>,
  seen: Set<string>,
): void {
  const start = reader.offset
  const name = readKey(reader)
  const field = codec.field(name)
  const valueStart = reader.offset
  if (field === undefined) {
    skipValue(reader)
    const size = bytesText(reader.offset - valueStart)
    return void writer.entry(start, reader.offset, quotedBytes(name), `unknown, ignored (${size} of value)`)
  }
  const value = readValue(reader, field.type)
  const text = writer.builder.isFull ? '' : valueText(field, value, reader, valueStart)
  writer.entry(start, reader.offset, field.key, seen.has(field.key) ? `${text} (duplicate: this one is used)` : text)
  seen.add(field.key)
}

function valueText({ key, type }: Field<never>, value: unknown, reader: ByteReader, start: number): string {
  const isNil = reader.bytes[start] === NIL
  switch (type) {
    case 'text':
      return isNil ? 'nil' : quoted(value as string)
    case 'bytes':
      if (addressKeys.has(key)) return ipText(value as Bytes)
      // An excerpt of compressed data is useless, so show only its size.
      return key === 'Buf' && value !== null ? bytesText((value as Uint8Array).length) : excerpt(value as Bytes)
    case 'hello':
      return excerpt(value as Bytes)
    case 'versions':
      return versionsText(value as Versions | null, readBytes(new ByteReader(reader.bytes, start, reader.end)))
    default:
      return `${numberText(key, value as number | boolean)}${isNil ? ' (nil)' : ''}`
  }
}

function numberText(key: string, value: number | boolean): string {
  if (key === 'State') return `${value} (${stateNames[value as number] ?? 'unknown, ignored'})`
  if (key === 'Algo') return `${value} (${algorithmNames[value as number] ?? 'unknown'})`
  return String(value)
}

// Human-readable formatting of values, with control characters escaped.

/** Maximum number of bytes of a value shown in a dump. */
export const MAX_EXCERPT_BYTES = 48

/** Formats a byte count: `1 byte`, `2 bytes`. */
export const bytesText = (count: number): string => `${count} ${count === 1 ? 'byte' : 'bytes'}`

/** Quotes and escapes a string, and truncates it if it is long. Invalid UTF-8 bytes are shown as `\x80`. */
export function quoted(text: string): string {
  // Truncate by code point, so that no surrogate pair is split.
  const start = [...text.slice(0, 2 * MAX_EXCERPT_BYTES)].slice(0, MAX_EXCERPT_BYTES).join('')
  const shown = `"${escapeControlCharacters(start.replace(/["\\]/g, '\\$&'))}"`
  return start.length === text.length ? shown : `${shown}… (${text.length} characters)`
}

/** Escapes invisible and control characters. */
export const escapeControlCharacters = (text: string): string => text.replace(controlCharacters, escaped)

function escaped(character: string): string {
  const point = character.codePointAt(0)!
  // `decodeText` represents an invalid UTF-8 byte as a lone surrogate in this range.
  if (point >= 0xdc80 && point <= 0xdcff) return `\\x${(point - 0xdc00).toString(16)}`
  return `\\u{${point.toString(16)}}`
}

/** Formats bytes as their count followed by an ASCII excerpt between vertical bars. */
export function excerpt(bytes: Bytes): string {
  if (bytes === null) return 'nil'
  if (bytes.length === 0) return 'empty'
  let shown = ''
  for (const byte of bytes.subarray(0, MAX_EXCERPT_BYTES))
    shown += byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : '.'
  return `${bytesText(bytes.length)} |${shown}|${bytes.length > MAX_EXCERPT_BYTES ? '…' : ''}`
}

/** Formats an IP address without a port. */
export function ipText(ip: Bytes): string {
  if (ip === null || ip.length === 0) return excerpt(ip)
  if (ip.length !== 4 && ip.length !== 16) return `${bytesText(ip.length)}, not an IP address`
  const text = formatAddress(ip, 0).replace(/^\[?(.*?)\]?:0$/, '$1')
  return ip.length === 16 && canonicalIp(ip).length === 4 ? `${text} (in 16 bytes)` : text
}

/** Formats a member's protocol versions. `raw` is the field from which they were decoded. */
export function versionsText(versions: Versions | null, raw: Bytes): string {
  if (versions === null) return raw === null ? 'nil' : `${bytesText(raw.length)}, too short: read as none`
  const { protocolMin, protocolMax, protocolCurrent, delegateMin, delegateMax, delegateCurrent } = versions
  const text = `protocol ${protocolMin}–${protocolMax}, speaks ${protocolCurrent}; delegate ${delegateMin}–${delegateMax}, speaks ${delegateCurrent}`
  return raw && raw.length > 6 ? `${text}; ${bytesText(raw.length - 6)} more, ignored` : text
}

export const quotedBytes = (bytes: Uint8Array): string => quoted(decodeText(bytes))

export const hex32 = (value: number): string => (value >>> 0).toString(16).padStart(8, '0')
