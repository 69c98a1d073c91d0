/** Rewrites the keys in a key file, and keeps its comments, its line endings and its encoding. */

import { isUtf8 } from 'node:buffer'
import { LINE_BREAK } from './whitespace.ts'

/** A line of a key file. `end` is its line break, which the last line may lack. */
interface Line {
  readonly text: string
  readonly end: string
}

/** Returns the text of the key on a line, or `''` if the line has only a comment or is blank. */
export const keyTextOf = (line: string): string => line.replace(/#.*/, '').trim()

/**
 * Returns the content of a key file, changed to hold `keys` in this order. A key moves with the comment on its line,
 * and the comment of a removed key stays.
 */
export function withKeys(content: Buffer, keys: readonly Uint8Array[]): Buffer {
  const { decode, encode } = codecOf(content)
  const whole = decode(content)
  const mark = whole.startsWith('\ufeff') ? '\ufeff' : ''
  const parts = whole.slice(mark.length).split(new RegExp(`(${LINE_BREAK.source})`))
  const newline = parts[1] ?? '\n'
  const lines: Line[] = []
  for (let at = 0; at < parts.length; at += 2)
    if (parts[at] !== '' || at + 1 < parts.length) lines.push({ text: parts[at]!, end: parts[at + 1] ?? newline })

  const keyOf = ({ text }: Line): Buffer => Buffer.from(keyTextOf(text), 'base64')
  const keyLines = keys.map((key) => lines.find((line) => keyOf(line).equals(key)))
  const pending = keys.map((key, index) => keyLines[index]?.text ?? key.toBase64())
  const kept = lines.map((line) => {
    if (keyLines.includes(line)) return pending.shift() + line.end
    if (keyTextOf(line.text) === '') return line.text + line.end
    return line.text.includes('#') ? line.text.slice(line.text.indexOf('#')) + line.end : ''
  })
  return encode(mark + [...kept, ...pending.map((text) => text + newline)].join(''))
}

/** Returns a conversion between bytes and text that restores every byte, including a byte order mark. */
function codecOf(content: Buffer): { decode(bytes: Buffer): string; encode(text: string): Buffer } {
  const mark = content.toString('hex', 0, 2)
  const encoding = mark === 'fffe' || mark === 'feff' ? 'utf16le' : isUtf8(content) ? 'utf8' : 'latin1'
  const ordered = (bytes: Buffer): Buffer => (mark === 'feff' ? Buffer.from(bytes).swap16() : bytes)
  return {
    decode: (bytes) => ordered(bytes).toString(encoding),
    encode: (text) => ordered(Buffer.from(text, encoding)),
  }
}
