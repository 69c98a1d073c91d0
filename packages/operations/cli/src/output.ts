/** Output of commands: tables and JSON. */

import { styleText } from 'node:util'
import { printable, printableJson } from '@hearsay/runtime/internal'

export type Colour = 'red' | 'green' | 'yellow' | 'gray'

/** A table column. If `right` is set, its cells are right-aligned. */
export interface Column<Row> {
  readonly title: string
  readonly cell: (row: Row) => unknown
  readonly right?: boolean
  readonly colourOf?: (cell: string) => Colour | undefined
}

/** Maximum width of a table column. A wider cell affects only its own row. */
const MAX_WIDTH = 80

/** Formats rows as a table with headings. Control characters in cells are escaped. */
export function formatTable<Row>(rows: readonly Row[], columns: readonly Column<Row>[], colour = false): string {
  const cells = [
    columns.map((column) => column.title),
    ...rows.map((row) => columns.map(({ cell }) => printable(cell(row)))),
  ]
  const widths = columns.map((_, index) =>
    cells.reduce((widest, row) => Math.max(widest, Math.min(MAX_WIDTH, width(row[index] ?? ''))), 0),
  )
  return cells
    .map((row, rowIndex) => {
      const padded = columns.map(({ right, colourOf }, index) => {
        const cell = row[index] ?? ''
        const shown = colour && rowIndex > 0 ? painted(cell, colourOf?.(cell)) : cell
        const padding = ' '.repeat(Math.max(0, widths[index]! - width(cell)))
        return right ? padding + shown : shown + padding
      })
      return `${padded.join('  ').trimEnd()}\n`
    })
    .join('')
}

export const painted = (text: string, colour: Colour | undefined): string =>
  colour === undefined ? text : styleText(colour, text, { validateStream: false })

/** The colour of a member's or an instance's state. */
export function colourOfState(state: string): Colour | undefined {
  if (/^(alive|active)$/i.test(state)) return 'green'
  if (/^dead$/i.test(state)) return 'red'
  return /^left$/i.test(state) ? 'gray' : 'yellow'
}

export { printable }

const width = (text: string): number => [...text].length

/** Output options. If `json` is set, the API's JSON is printed on one line. */
export interface View {
  readonly json: boolean
  readonly colour: boolean
  /** Prints a warning on stderr. It does not change the exit status. */
  readonly warn: (message: string) => void
}

export const jsonLine = (answer: unknown): string => `${printableJson(answer)}\n`

/** Target line width of {@link prettyJson}. */
const WIDTH = 100

/** Formats a value as indented JSON. Arrays of primitives, such as tokens, are packed several items to a line. */
export function prettyJson(value: unknown, indent = ''): string {
  if (typeof value !== 'object' || value === null) return printableJson(value)
  const inner = `${indent}  `
  if (Array.isArray(value)) {
    if (value.length === 0) return '[]'
    const items = value.map((item) => prettyJson(item, inner))
    const isPlain = value.every((item) => typeof item !== 'object' || item === null)
    const lines = isPlain ? filled(items, WIDTH - inner.length) : items
    if (isPlain && lines.length === 1) return `[${lines[0]}]`
    return `[\n${lines.map((line) => inner + line).join(',\n')}\n${indent}]`
  }
  const members = Object.entries(value).map(
    ([name, item]) => `${inner}${printableJson(name)}: ${prettyJson(item, inner)}`,
  )
  return members.length === 0 ? '{}' : `{\n${members.join(',\n')}\n${indent}}`
}

function filled(items: readonly string[], width: number): string[] {
  const lines: string[] = []
  for (const item of items) {
    const last = lines.at(-1)
    if (last !== undefined && last.length + item.length + 3 <= width) lines[lines.length - 1] = `${last}, ${item}`
    else lines.push(item)
  }
  return lines
}
