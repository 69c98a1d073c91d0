/** Formats dumps for a terminal, and diffs two packets for test failure messages. */

import { styleText } from 'node:util'
import { equalBytes } from '@hearsay/encoding/internal'
import type { Dump, DumpEntry, DumpProblem } from './entries.ts'
import { dumpPacket, type PacketDumpOptions } from './packet.ts'
import { dumpStream } from './stream.ts'

export interface FormatOptions {
  /** Use ANSI terminal colours. Default false. */
  readonly colour?: boolean | undefined
  /** List the problems after the entries. Default true. */
  readonly problems?: boolean | undefined
}

const BYTES_PER_ROW = 8
const ROW_WIDTH = 3 * BYTES_PER_ROW - 1
/** Maximum number of rows shown for one dump entry. Further bytes are only counted. */
const MAX_ROWS = 4

const styles = { offset: 'dim', name: 'bold', layer: 'cyan', problem: 'red' } as const

/**
 * Formats a dump as lines such as `0000  f4 04 70 72 6f 64        label "prod"`, indented by depth, with a heading for
 * each additional layer.
 */
export function formatDump(dump: Dump, { colour = false, problems = true }: FormatOptions = {}): string {
  const paint = painter(colour)
  const lines: string[] = []
  let layer: string | undefined
  for (const entry of dump.entries) {
    const isHeading = entry.bytes === undefined && entry.layer !== layer && entry.name === entry.layer
    if (!isHeading && entry.layer !== layer)
      lines.push(paint('layer', heading(`${entry.layer ?? dump.kind}, continued`)))
    layer = entry.layer
    lines.push(...(isHeading ? [paint('layer', heading(titled(entry)))] : formatEntry(entry, paint)))
  }
  if (dump.omittedEntries > 0) lines.push(heading(`${dump.omittedEntries} more entries are not shown`))
  if (problems) {
    for (const problem of dump.problems) lines.push(paint('problem', formatProblem(problem)))
    if (dump.omittedProblems > 0) lines.push(paint('problem', `${dump.omittedProblems} more problems are not shown`))
  }
  return lines.map((line) => `${line}\n`).join('')
}

export function formatProblem({ reason, offset, layer, detail }: DumpProblem): string {
  const place = layer === undefined ? '' : ` of the ${layer} data`
  return `offset ${offset} (0x${hexOffset(offset)})${place}: ${detail} (${reason})`
}

export function formatEntry(entry: DumpEntry, paint: Painter = painter(false)): string[] {
  const { bytes, offset, depth, name } = entry
  const rows = bytes === undefined ? [''] : hexRows(bytes)
  const indent = ' '.repeat(2 * depth)
  return rows.map((row, index) => {
    const place = row.startsWith('…') ? '    ' : hexOffset(offset + BYTES_PER_ROW * index)
    const isBad = name === 'unreadable'
    const text = index > 0 ? '' : `${indent}${isBad ? paint('problem', titled(entry)) : titled(entry, paint)}`
    return `${paint('offset', place)}  ${row.padEnd(ROW_WIDTH)}  ${text}`.trimEnd()
  })
}

type Painter = (style: keyof typeof styles, text: string) => string

const painter =
  (colour: boolean): Painter =>
  (style, text) =>
    colour ? styleText(styles[style], text, { validateStream: false }) : text

const titled = ({ name, value }: DumpEntry, paint: Painter = painter(false)): string =>
  value === '' ? paint('name', name) : `${paint('name', name)} ${value}`

const heading = (text: string): string => `      -- ${text}`

const hexOffset = (offset: number): string => offset.toString(16).padStart(4, '0')

function hexRows(bytes: Uint8Array): string[] {
  const rows: string[] = []
  for (let at = 0; at < bytes.length; at += BYTES_PER_ROW) {
    if (rows.length === MAX_ROWS - 1 && bytes.length > MAX_ROWS * BYTES_PER_ROW) {
      rows.push(`… ${bytes.length - at} more`)
      break
    }
    rows.push(Array.from(bytes.subarray(at, at + BYTES_PER_ROW), byteText).join(' '))
  }
  return rows
}

/** Number of context entries shown before and after a difference. */
const CONTEXT_ENTRIES = 2
/** Maximum number of entries shown for each side of a difference. */
const MAX_DIFFERING_ENTRIES = 40

export interface ExplainOptions extends PacketDumpOptions {
  /** How to interpret the bytes. Default: the first kind that decodes without problems, or else `packet`. */
  readonly kind?: 'packet' | 'request' | 'reply' | undefined
}

/** Dumps a packet or stream and formats it as text. */
export const explain = (bytes: Uint8Array, options: ExplainOptions = {}): string => formatDump(dumpAny(bytes, options))

/**
 * Describes the first byte at which two packets or stream messages differ, with the surrounding entries: `-` for
 * expected and `+` for actual. Returns an empty string if they are equal. Intended for test failure messages.
 */
export function describePacketDifference(
  expected: Uint8Array,
  actual: Uint8Array,
  options: ExplainOptions = {},
): string {
  if (equalBytes(expected, actual)) return ''
  const kind = options.kind ?? likelyKind(expected, options)
  const [before, after] = [expected, actual].map((bytes) => dumpAny(bytes, { ...options, kind })) as [Dump, Dump]
  const lines = [firstDifference(expected, actual, before), ...differingEntries(before.entries, after.entries)]
  for (const problem of after.problems) lines.push(`! ${formatProblem(problem)}`)
  return `${lines.join('\n')}\n`
}

function firstDifference(expected: Uint8Array, actual: Uint8Array, dump: Dump): string {
  let at = 0
  while (at < expected.length && at < actual.length && expected[at] === actual[at]) at++
  const sizes = expected.length === actual.length ? '' : `; ${actual.length} bytes instead of ${expected.length}`
  const place = pathTo(dump.entries, at)
  return `first difference at offset ${at} (0x${hexOffset(at)})${place}: ${byteText(actual[at])} instead of ${byteText(expected[at])}${sizes}`
}

const byteText = (byte: number | undefined): string =>
  byte === undefined ? 'the end' : byte.toString(16).padStart(2, '0')

/** Formats the path of the entries that contain the byte at `offset`, outermost first. */
function pathTo(entries: readonly DumpEntry[], offset: number): string {
  const names: string[] = []
  for (const entry of entries) {
    if (entry.layer !== undefined || entry.offset > offset || entry.offset + entry.sizeBytes <= offset) continue
    names[entry.depth] = entry.name
    names.length = entry.depth + 1
  }
  const path = names.filter((name) => name !== undefined)
  return path.length === 0 ? '' : `, in ${path.join(' > ')}`
}

function differingEntries(expected: readonly DumpEntry[], actual: readonly DumpEntry[]): string[] {
  const shorter = Math.min(expected.length, actual.length)
  let start = 0
  while (start < shorter && sameEntry(expected[start]!, actual[start]!)) start++
  let commonSuffix = 0
  while (commonSuffix < shorter - start && sameEntry(expected.at(-1 - commonSuffix)!, actual.at(-1 - commonSuffix)!))
    commonSuffix++
  return [
    ...marked('  ', expected.slice(Math.max(0, start - CONTEXT_ENTRIES), start)),
    ...marked('- ', expected.slice(start, expected.length - commonSuffix)),
    ...marked('+ ', actual.slice(start, actual.length - commonSuffix)),
    ...marked('  ', expected.slice(expected.length - commonSuffix).slice(0, CONTEXT_ENTRIES)),
  ]
}

/** Compares two entries but ignores their offsets, since one length change shifts all later offsets. */
const sameEntry = (a: DumpEntry, b: DumpEntry): boolean =>
  a.depth === b.depth &&
  a.name === b.name &&
  a.value === b.value &&
  a.layer === b.layer &&
  equalBytes(a.bytes ?? noBytes, b.bytes ?? noBytes)

const noBytes = new Uint8Array(0)

function marked(mark: string, entries: readonly DumpEntry[]): string[] {
  const lines = entries
    .slice(0, MAX_DIFFERING_ENTRIES)
    .flatMap((entry) => formatEntry(entry))
    .map((line) => mark + line)
  const hidden = entries.length - MAX_DIFFERING_ENTRIES
  return hidden > 0 ? [...lines, `${mark}… ${hidden} more`] : lines
}

const kinds = ['packet', 'request', 'reply'] as const

function dumpAny(bytes: Uint8Array, options: ExplainOptions): Dump {
  const { kind = likelyKind(bytes, options) } = options
  if (kind === 'packet') return dumpPacket(bytes, options)
  return dumpStream(bytes, { ...options, role: kind === 'request' ? 'acceptor' : 'initiator' })
}

const likelyKind = (bytes: Uint8Array, options: ExplainOptions): (typeof kinds)[number] =>
  kinds.find((kind) => dumpAny(bytes, { ...options, kind }).problems.length === 0) ?? 'packet'
