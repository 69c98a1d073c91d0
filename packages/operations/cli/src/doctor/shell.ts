/** Builds commands for an operator to paste into a shell. Their arguments come from the network and must be quoted. */

/** Quotes text as a single shell word. The result contains no control characters. */
function shellWord(text: string): string {
  if (/^[\w@+:,./-][\w@+:,./=-]*$/.test(text)) return text
  // Within single quotes, fish still interprets a backslash.
  if (/^[ -~]*$/.test(text) && !/['\\]/.test(text)) return `'${text}'`
  // Quotes are hex-escaped too, so a shell that does not support $'…' still parses the result as one harmless word.
  const escaped = Array.from(Buffer.from(text), (byte) =>
    /[\w./-]/.test(String.fromCharCode(byte)) ? String.fromCharCode(byte) : `\\x${byte.toString(16).padStart(2, '0')}`,
  )
  return `$'${escaped.join('')}'`
}

/** The options of a command line. Those without a value are omitted. */
export type Options = readonly (readonly [name: string, value: string | undefined])[]

/** Builds a command line. If an operand starts with a dash, the operands follow `--`. */
export function commandLine(command: string, options: Options, operands: readonly string[]): string {
  const flags = options.flatMap(([name, value]) => (value === undefined ? [] : `--${name}=${shellWord(value)}`))
  const words = operands.map(shellWord)
  const rest = operands.some((operand) => operand.startsWith('-')) ? [...flags, '--', ...words] : [...words, ...flags]
  return [command, ...rest].join(' ')
}
