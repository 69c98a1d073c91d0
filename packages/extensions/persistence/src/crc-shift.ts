/** CRC-32 arithmetic, to update a checksum without reading the unchanged bytes. */

/** The generator polynomial of CRC-32, and the polynomial x⁸. The highest bit is the constant term. */
const GENERATOR = 0xedb88320
const ONE_BYTE = 0x00800000

/** Multiplies a CRC remainder by x to the power of `8 * byteCount`, by repeated squaring. */
export function followedByZeros(remainder: number, byteCount: number): number {
  let result = remainder
  for (let power = ONE_BYTE, rest = byteCount; rest > 0; rest >>>= 1, power = multiply(power, power))
    if (rest & 1) result = multiply(result, power)
  return result
}

/** Multiplies two polynomials modulo the generator. */
function multiply(a: number, b: number): number {
  let product = 0
  for (let terms = a, shifted = b; terms !== 0; terms <<= 1) {
    if (terms & 0x80000000) product ^= shifted
    shifted = (shifted >>> 1) ^ (shifted & 1 ? GENERATOR : 0)
  }
  return product
}
