/** Commands that an operator pastes into a shell. Their words come from the network. */

/** A word that a shell reads as exactly this text, and that has no control characters. */
function shellWord(text: string): string {
  if (/^[\w@+:,./-][\w@+:,./=-]*$/.test(text)) return text
  // Within single quotes, fish still interprets a backslash.
  if (/^[ -~]*$/.test(text) && !/['\\]/.test(text)) return `'${text}'`
  // No quote remains inside, so a shell without $'…' also reads one harmless word.
  const escaped = Array.from(Buffer.from(text), (byte) =>
    /[\w./-]/.test(String.fromCharCode(byte)) ? String.fromCharCode(byte) : `\\x${byte.toString(16).padStart(2, '0')}`,
  )
  return `$'${escaped.join('')}'`
}

/** `options`: names and values. An operand that looks like an option comes after `--`. */
export function commandLine(
  command: string,
  options: readonly (readonly [string, string])[],
  operands: readonly string[],
): string {
  const flags = options.map(([name, value]) => `--${name}=${shellWord(value)}`)
  const words = operands.map(shellWord)
  const rest = operands.some((operand) => operand.startsWith('-')) ? [...flags, '--', ...words] : [...words, ...flags]
  return [command, ...rest].join(' ')
}
