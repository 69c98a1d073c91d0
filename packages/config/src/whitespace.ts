/**
 * Repairs whitespace that editors, web pages and chat programs put into YAML, and that makes a parser miss keys without
 * an error.
 */

import type { WarningCode } from '@hearsay/runtime'

/** The warning code for unusual whitespace in a configuration file. */
export const WHITESPACE_CODE: WarningCode = 'HEARSAY_CONFIG_WHITESPACE'

/** Unicode spaces that look like an ASCII space, and zero-width characters. */
const WIDE = '\u00a0\u2000-\u200a\u202f\u205f\u3000'
const INVISIBLE = '\u200b\u2060\ufeff'
const BLANK = `[ ${WIDE}${INVISIBLE}]`
/**
 * Matches the part of a line before its value: indentation, dashes and a key. Spaces within a value are left unchanged.
 */
const BEFORE_VALUE = new RegExp(`^(?:-?${BLANK})*(?:[\\w.-]+${BLANK}*:${BLANK}*)?`)
const IS_BLANK = new RegExp(BLANK)

/** A text whose line endings and spaces have been normalized. */
export interface RepairedText {
  readonly text: string
  /** The first line, counted from 1, in which a space was replaced. */
  readonly oddSpaceLine: number | undefined
}

export function repairWhitespace(text: string): RepairedText {
  // Go's decoders also treat a lone CR as a line ending. CRLF needs no repair.
  const lines = text.split(/\n|\r(?!\n)/)
  const repaired = lines.map(repairLine)
  const index = repaired.findIndex((line, at) => line !== lines[at])
  return { text: repaired.join('\n'), oddSpaceLine: index < 0 ? undefined : index + 1 }
}

function repairLine(line: string): string {
  const start = BEFORE_VALUE.exec(line)![0].length
  let end = line.length
  while (end > start && (line[end - 1] === '\r' || IS_BLANK.test(line[end - 1]!))) end--
  return plainSpaces(line.slice(0, start)) + line.slice(start, end) + plainSpaces(line.slice(end))
}

const wide = new RegExp(`[${WIDE}]`, 'g')
const invisible = new RegExp(`[${INVISIBLE}]`, 'g')
const plainSpaces = (text: string): string => text.replace(wide, ' ').replace(invisible, '')
