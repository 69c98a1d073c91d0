/** Decodes text files in the encodings that common editors and shells produce. */

/**
 * Decodes UTF-8 or UTF-16, with or without a byte order mark. Without one, UTF-16 is recognised by the zero byte of its
 * first character, as in YAML. With `fatal`, throws a `TypeError` for invalid bytes; otherwise they become U+FFFD.
 */
export function decodeTextFile(bytes: Uint8Array, { fatal }: { readonly fatal: boolean }): string {
  const [first, second] = bytes
  const isLittleEndian = (first === 0xff && second === 0xfe) || (first !== 0 && second === 0)
  const isBigEndian = (first === 0xfe && second === 0xff) || (first === 0 && second !== 0)
  return new TextDecoder(isLittleEndian ? 'utf-16le' : isBigEndian ? 'utf-16be' : 'utf-8', { fatal }).decode(bytes)
}
