/** Generates random plain data, often at the boundaries between MessagePack formats. */
import { MAX_VALUE_DEPTH } from '@hearsay/encoding/internal'
import type { Random } from './random.ts'

/** `__proto_^` is one flipped bit from the name that must be refused. */
const commonKeys = ['', 'id', 'type', 'user', '0', 'constructor', '__proto_^', 'größe']
const oddCharacters = ['\0', '\x7f', '\x80', 'é', '\u0800', '\ufeff', '\ufffd', '😀']
const textLengths = [0, 1, 15, 16, 17, 31, 32, 33, 64, 65, 255, 256]
const MAX_BRANCHING_DEPTH = 3

export function randomValue(random: Random): unknown {
  if (!random.oneIn(100)) return randomTree(random, 0)
  let nested: unknown = randomLeaf(random)
  for (let depth = 0; depth < MAX_VALUE_DEPTH; depth++) nested = random.oneIn(2) ? [nested] : { a: nested }
  return nested
}

function randomTree(random: Random, depth: number): unknown {
  if (depth >= MAX_BRANCHING_DEPTH || !random.oneIn(1 + 2 * depth)) return randomLeaf(random)
  const length = random.oneIn(10) ? 14 + random.below(4) : random.below(5)
  const items = Array.from({ length }, () => randomTree(random, depth + 1))
  if (random.oneIn(2)) return items
  return Object.fromEntries(items.map((item) => [random.oneIn(2) ? random.pick(commonKeys) : randomText(random), item]))
}

function randomLeaf(random: Random): unknown {
  const sign = random.oneIn(2) ? 1 : -1
  switch (random.below(9)) {
    case 0:
      return random.pick([null, true, false, Number.NaN, Number.POSITIVE_INFINITY, 2 ** 53, -(2 ** 53)])
    case 1:
      return sign * random.edge() - random.below(2)
    case 2:
      return sign * random.edge() * 2 ** (random.below(60) - 20)
    case 3:
      return BigInt[sign > 0 ? 'asUintN' : 'asIntN'](64, (BigInt(random.edge()) << BigInt(random.below(40))) - 1n)
    case 4:
      return new Date(sign * random.edge() * random.pick([1, 1000, 1001, 2_000_000]))
    case 5:
      return random.bytes(random.pick(textLengths))
    case 6:
      return `${randomText(random)}\ud83d`
    default:
      return randomText(random)
  }
}

function randomText(random: Random): string {
  const length = random.oneIn(4) ? random.pick(textLengths) : random.below(18)
  const ascii = String.fromCharCode(...random.bytes(length).map((byte) => 0x20 + (byte % 0x5f)))
  if (!random.oneIn(4)) return ascii
  const at = random.oneIn(2) ? 0 : random.below(length)
  return ascii.slice(0, at) + random.pick(oddCharacters) + ascii.slice(at)
}
