/** Concatenates length-prefixed parts into one input, which the Go side splits again. */
export function oneAfterTheOther(parts: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(parts.reduce((sum, each) => sum + 4 + each.length, 0))
  const view = new DataView(bytes.buffer)
  let at = 0
  for (const each of parts) {
    view.setUint32(at, each.length)
    bytes.set(each, at + 4)
    at += 4 + each.length
  }
  return bytes
}

/** Encodes numbers as big-endian 32-bit integers. */
export function bigEndian(numbers: ArrayLike<number>): Uint8Array {
  const bytes = new Uint8Array(4 * numbers.length)
  const view = new DataView(bytes.buffer)
  for (let index = 0; index < numbers.length; index++) view.setUint32(4 * index, numbers[index]!)
  return bytes
}
