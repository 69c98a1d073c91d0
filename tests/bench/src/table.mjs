// Formats result rows for a terminal and for Markdown pages.

import { formatAim, verdictOf } from './guards.mjs'

const cellsOf = (row) => [
  row.group,
  row.item,
  amount(row.goNs, row.unit),
  amount(row.hearsayNs, row.unit),
  row.ratio.toFixed(3),
  `${row.low.toFixed(3)} – ${row.high.toFixed(3)}`,
  formatAim(row),
  verdictOf(row),
]
const headings = (interval) => ['group', 'item', 'Go', 'hearsay', 'ratio', interval, 'aim', 'met?']

/** Formats a value with its unit. Durations are scaled and shown with three digits. */
export function amount(ns, of) {
  if (of !== 'ns') return `${ns.toFixed(0)} ${of}`
  const [value, unit] = ns < 1000 ? [ns, 'ns'] : ns < 1e6 ? [ns / 1e3, 'µs'] : [ns / 1e6, 'ms']
  return `${value < 10 ? value.toFixed(2) : value < 100 ? value.toFixed(1) : value.toFixed(0)} ${unit}`
}

/** Lines for a terminal. */
export const terminalTable = (rows, interval) =>
  aligned([headings(interval), ...rows.map(cellsOf)], (column) => column > 1)

/** Lines with aligned columns; text to the left, numbers to the right. */
export function aligned(lines, isNumber) {
  const widths = widthsOf(lines)
  return lines.map((line) =>
    line
      .map((cell, column) => (isNumber(column) ? cell.padStart(widths[column]) : cell.padEnd(widths[column])))
      .join('  '),
  )
}

/**
 * Drops the last two columns, the target and whether it is met. They are for developers, and published pages give only
 * the figures.
 */
export const withoutTargets = (lines) => lines.map((cells) => cells.slice(0, -2))

/** Lines of a Markdown table for a published page. */
export const markdownTable = (rows, interval) =>
  markdown(withoutTargets([headings(interval), ...rows.map(cellsOf)]), (column) => column > 1)

/** Lines of a Markdown table; the first of `lines` is its heading. */
export function markdown(lines, isNumber) {
  const widths = widthsOf(lines)
  const row = (cells) =>
    `| ${cells.map((cell, column) => (isNumber(column) ? cell.padStart(widths[column]) : cell.padEnd(widths[column]))).join(' | ')} |`
  const rule = widths.map((width, column) => `${'-'.repeat(width - 1)}${isNumber(column) ? ':' : '-'}`)
  return [row(lines[0]), row(rule), ...lines.slice(1).map(row)]
}

const widthsOf = (lines) => lines[0].map((_, column) => Math.max(3, ...lines.map((line) => line[column].length)))
