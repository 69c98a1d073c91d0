/** Makes text from users and peers safe for logs and terminals. */

/**
 * Characters that can end a line, control a terminal, or hide or reorder text: C0 and C1 controls, format characters
 * such as the bidirectional controls, unpaired surrogates, and the line and paragraph separators.
 */
export const controlCharacters: RegExp = /[\p{Cc}\p{Cf}\p{Cs}\u2028\u2029]/gu

/**
 * Characters of a message or a value that a log or a table shows. Longer text is truncated, and its length is shown.
 */
export const MAX_PRINTED_LENGTH = 2048

/** Replaces control characters with JSON's `\uXXXX` escapes. JSON without indentation keeps its meaning. */
export const escapeControls = (text: string): string =>
  text.replace(controlCharacters, (character) => character.split('').map(escapeCodeUnit).join(''))

const escapeCodeUnit = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`

/** Truncates long text between two code points, and appends its full length. */
export const truncated = (text: string, maxLength: number = MAX_PRINTED_LENGTH): string =>
  text.length <= maxLength
    ? text
    : `${text.slice(0, maxLength).replace(/[\ud800-\udbff]$/, '')}… (${text.length} characters)`

/** Returns a value as one line of bounded length, without control characters. */
export const printable = (value: unknown): string => escapeControls(truncated(String(value ?? '')))

/** Like {@link printable}, for text whose line breaks are intended. */
export const printableLines = (text: string): string => text.split('\n').map(printable).join('\n')

/** Like `JSON.stringify`, but also escapes the control characters that JSON allows in strings. */
export const printableJson = (value: unknown): string => escapeControls(JSON.stringify(value) ?? 'null')
