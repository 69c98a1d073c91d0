/**
 * Derives the constants of Go's seeded generator from their definition: the state of an additive lagged Fibonacci
 * generator after 7.8 * 10^12 steps from a simple start. It jumps ahead: with y(n) = y(n-607) + y(n-273), y(k+N) is the
 * sum of r_j * y(k+j), where r is X^N modulo X^607 - X^334 - 1.
 */
const LAG = 607
const TAP = 273
const STEPS = 7_800_000_000_000n
const WORD = (1n << 64n) - 1n

/**
 * Bits per coefficient when a polynomial is packed into one big integer. The coefficients of a product stay below
 * 2^138.
 */
const SLOT = 144n
const SLOT_MASK = (1n << SLOT) - 1n

export function constantsOfGo(): bigint[] {
  const history = startingHistory()
  const jump = powerOfX(STEPS)
  // Computes y(N + m) for m = -606 ... 0, each as a linear combination of 607 consecutive values of the initial
  // sequence.
  const table = new Array<bigint>(LAG)
  for (let m = -(LAG - 1); m <= 0; m++) {
    let sum = 0n
    for (let j = 0; j < LAG; j++) sum += jump[j]! * history[m + j + LAG - 1]!
    table[placeOf(m + Number(STEPS % BigInt(LAG)))] = sum & WORD
  }
  return table
}

/** Returns y(-606) ... y(606). The first 607 are the initial state, and the rest follow from the recurrence. */
function startingHistory(): bigint[] {
  let x = 1n
  const next = (): bigint => {
    x = (x * 48271n) % 2147483647n
    return x
  }
  for (let discarded = 0; discarded < 20; discarded++) next()
  const start = Array.from({ length: LAG }, () => (next() << 20n) ^ (next() << 10n) ^ next())
  const history: bigint[] = []
  for (let n = -(LAG - 1); n <= 0; n++) history.push(start[placeOf(n)]!)
  while (history.length < 2 * LAG - 1) history.push((history.at(-LAG)! + history.at(-TAP)!) & WORD)
  return history
}

/** Returns the state index of the generator's n-th number. */
const placeOf = (n: number): number => (((334 - n) % LAG) + LAG) % LAG

/** The coefficients of X^exponent modulo X^607 - X^334 - 1. */
function powerOfX(exponent: bigint): bigint[] {
  let power = [1n, ...new Array<bigint>(LAG - 1).fill(0n)]
  for (const bit of exponent.toString(2)) {
    power = reduced(squared(power))
    if (bit === '1') power = reduced([0n, ...power])
  }
  return power
}

function squared(polynomial: readonly bigint[]): bigint[] {
  const hex = polynomial.map((coefficient) => coefficient.toString(16).padStart(Number(SLOT) / 4, '0'))
  const packed = BigInt(`0x${hex.reverse().join('')}`)
  const digits = (packed * packed).toString(16).padStart((2 * LAG - 1) * (Number(SLOT) / 4), '0')
  const width = Number(SLOT) / 4
  return Array.from(
    { length: 2 * LAG - 1 },
    (_, at) =>
      BigInt(`0x${digits.slice(digits.length - (at + 1) * width, digits.length - at * width)}`) & SLOT_MASK & WORD,
  )
}

function reduced(polynomial: bigint[]): bigint[] {
  for (let at = polynomial.length - 1; at >= LAG; at--) {
    const coefficient = polynomial[at]!
    polynomial[at - TAP] = (polynomial[at - TAP]! + coefficient) & WORD
    polynomial[at - LAG] = (polynomial[at - LAG]! + coefficient) & WORD
  }
  return polynomial.slice(0, LAG)
}
