// Reads and rewrites the tables of Markdown pages.

import { markdown } from '@hearsay/bench/src/table.mjs'

const TABLE = /^\|.*(?:\n\|.*)+/gm

/** @param {string} table */
const rowsOf = (table) =>
  table.split('\n').map((line) =>
    line
      .split('|')
      .slice(1, -1)
      .map((cell) => cell.trim()),
  )

/**
 * Returns one cell, without a ratio in parentheses. Throws unless exactly one matches.
 *
 * @param {string} page
 * @param {{ section?: string, row: string[], column: string }} place The start of the section's heading, the first
 *   cells of the row, and the heading of the column.
 */
export function readCell(page, { section = '', row, column }) {
  const found = page
    .split(/^## /m)
    .filter((text) => text.startsWith(section))
    .flatMap((text) => (text.match(TABLE) ?? []).map(rowsOf))
    .flatMap(([headings, , ...rows]) =>
      rows
        .filter((cells) => row.every((cell, index) => cells[index] === cell))
        .flatMap((cells) => cells[headings.indexOf(column)] ?? []),
    )
  if (found.length !== 1) throw new Error(`${found.length} cells match row "${row.join(' | ')}" and column "${column}"`)
  return found[0].replace(/ \(.*×\)$/, '')
}

/**
 * Rewrites each row of the tables whose last column has this heading.
 *
 * @param {string} page
 * @param {string} lastHeading
 * @param {(cells: string[]) => string[]} rewrite
 */
export const rewriteRows = (page, lastHeading, rewrite) =>
  page.replace(TABLE, (table) => {
    const [headings, rule, ...rows] = rowsOf(table)
    if (headings.at(-1) !== lastHeading) return table
    return markdown([headings, ...rows.map(rewrite)], (column) => rule[column].endsWith(':')).join('\n')
  })
