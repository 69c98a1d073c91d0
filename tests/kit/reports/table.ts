/** Tables in Markdown. */

/** The content of a table cell. A missing value is rendered as a dash. */
export type Cell = string | number | undefined

/** A column heading and its alignment. Default: right-aligned, for numbers. */
export type Column = string | { readonly heading: string; readonly align: 'left' | 'right' }

/** Renders a table. Every row must have one cell per column. */
export function table(columns: readonly Column[], rows: readonly (readonly Cell[])[]): string {
  const headings = columns.map((column) => (typeof column === 'string' ? column : column.heading))
  const left = columns.map((column) => typeof column !== 'string' && column.align === 'left')
  const texts = [headings, ...rows.map((row) => row.map(cellText))]
  const widths = headings.map((_, index) => Math.max(3, ...texts.map((row) => (row[index] ?? '').length)))
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell, index) => (left[index] ? cell.padEnd(widths[index]!) : cell.padStart(widths[index]!))).join(' | ')} |`
  const rule = widths.map((width, index) => (left[index] ? '-'.repeat(width) : `${'-'.repeat(width - 1)}:`))
  return [line(texts[0]!), line(rule), ...texts.slice(1).map(line)].join('\n')
}

/** Formats a number with `digits` significant digits, avoiding exponent notation where possible. */
export function figure(value: number, digits = 3): string {
  if (!Number.isFinite(value)) return '–'
  if (value === 0) return '0'
  const size = Math.abs(value)
  if (size < 1e-4) return value.toExponential(digits - 1)
  const decimals = Math.max(0, digits - 1 - Math.floor(Math.log10(size)))
  return value.toFixed(Math.min(decimals, 8))
}

/** Formats an integer with thousands separators. */
export const grouped = (value: number): string => Math.round(value).toLocaleString('en-US')

function cellText(cell: Cell): string {
  if (cell === undefined) return '–'
  return (typeof cell === 'number' ? figure(cell) : cell).replaceAll('|', '\\|')
}
