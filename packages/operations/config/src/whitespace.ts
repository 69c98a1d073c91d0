/**
 * Repairs whitespace that editors, web pages and chat programs put into YAML, and that makes a parser miss keys without
 * an error.
 */

/** The line breaks of Unicode. A YAML parser that knows only LF reads a file that begins with a comment as empty. */
export const LINE_BREAK = /\r\n|[\n\v\f\r\u0085\u2028\u2029]/
/** Matches spaces of any width, tabs and invisible characters. */
const BLANK = String.raw`[\t\p{Zs}\p{Default_Ignorable_Code_Point}]`
/**
 * Matches the part of a line before its value: indentation, dashes and a key. Spaces within a value are left unchanged.
 */
const BEFORE_VALUE = new RegExp(String.raw`^(?:-?${BLANK})*(?:["']?[\w.-]+["']?${BLANK}*:${BLANK}*)?`, 'u')
const IS_BLANK = new RegExp(BLANK, 'u')
/** Like `BLANK`, but without variation selectors, since a value may end with an emoji. */
const AFTER_VALUE = /[\t\p{Zs}\p{Cf}]/u

/** A text whose line endings and spaces have been normalized. */
export interface RepairedText {
  readonly text: string
  /** The first line, counted from 1, in which a space was replaced. */
  readonly oddSpaceLine: number | undefined
}

export function repairWhitespace(text: string): RepairedText {
  const lines = text.split(LINE_BREAK)
  const repaired = lines.map(repairLine)
  const index = repaired.findIndex((line, at) => line !== lines[at])
  return { text: repaired.join('\n'), oddSpaceLine: index < 0 ? undefined : index + 1 }
}

/** Whether a key contains whitespace other than a plain space, or a character that editors do not show. */
export const hasOddSpace = (key: string): boolean => IS_BLANK.test(key.replaceAll(' ', ''))

function repairLine(line: string): string {
  const start = BEFORE_VALUE.exec(line)![0].length
  // After a no-break space, a comment would become part of an unquoted value.
  const beforeComment = /^[^"'#]*\p{Zs}(?=#)/u.exec(line.slice(start))?.[0]
  const limit = beforeComment === undefined ? line.length : start + beforeComment.length
  let end = limit
  while (end > start && AFTER_VALUE.test(line[end - 1]!)) end--
  return (
    plainSpaces(line.slice(0, start)) + line.slice(start, end) + plainSpaces(line.slice(end, limit)) + line.slice(limit)
  )
}

const plainSpaces = (text: string): string =>
  text.replace(/\p{Zs}/gu, ' ').replace(/\p{Default_Ignorable_Code_Point}/gu, '')
