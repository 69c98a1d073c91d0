/** Repairs whitespace that editors, web pages and chat programs put into YAML, and that makes a parser miss keys without an error. */

import type { WarningCode } from '@hearsay/runtime'

/** The code of warnings about such whitespace. */
export const WHITESPACE_CODE: WarningCode = 'HEARSAY_CONFIG_WHITESPACE'

/** Spaces that look like the ASCII one, and characters without a width. */
const WIDE = '\u00a0\u2000-\u200a\u202f\u205f\u3000'
const INVISIBLE = '\u200b\u2060\ufeff'
const BLANK = `[ ${WIDE}${INVISIBLE}]`
/** The part of a line before its value: indentation, dashes and a key. Spaces within a value are the user's. */
const BEFORE_VALUE = new RegExp(`^(?:-?${BLANK})*(?:[\\w.-]+${BLANK}*:${BLANK}*)?`)
const IS_BLANK = new RegExp(BLANK)

/** A text with ordinary line ends and spaces. */
export interface RepairedText {
  readonly text: string
  /** The first line, counted from 1, in which a space was replaced. */
  readonly oddSpaceLine: number | undefined
}

export function repairWhitespace(text: string): RepairedText {
  // Go's decoders take CR for a line end, too. CRLF needs no repair.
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
