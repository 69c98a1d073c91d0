/** Generates random identifiers from an injected source, so that simulations are reproducible. */

/** Returns `count` random hexadecimal digits. */
export const hexDigits = (source: { random(): number }, count: number): string =>
  Array.from({ length: count }, () => Math.floor(source.random() * 16).toString(16)).join('')

/** Returns a version 4 UUID. */
export function uuid(source: { random(): number }): string {
  const variant = (8 + Math.floor(source.random() * 4)).toString(16)
  const digits = (count: number): string => hexDigits(source, count)
  return `${digits(8)}-${digits(4)}-4${digits(3)}-${variant}${digits(3)}-${digits(12)}`
}
