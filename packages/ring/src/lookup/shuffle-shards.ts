/**
 * Shuffle sharding: selects a tenant's instances, using a port of Go's random number generator so that all programs
 * agree.
 */
import { Buffer } from 'node:buffer'
import { hash } from 'node:crypto'
import { encodeText } from '@hearsay/encoding'
import type { Topology } from './topology.ts'

/** Parameters of a shuffle shard. */
interface ShardRequest {
  readonly identifier: string
  /** Number of instances in the shard. 0 or less selects all. */
  readonly size: number
  /** Whether to select equally many instances from each zone. */
  readonly isZoneAware: boolean
  /** Start of the lookback window in Unix seconds, or `undefined` for current instances only. */
  readonly sinceS: number | undefined
  /** Whether to include read-only instances, however long ago they were writable. They do not count toward the size. */
  readonly hasReadOnly?: boolean
}

/**
 * Returns the sorted positions of the instances in a tenant's shard, or `undefined` if it is the whole ring. Repeatedly
 * starts at a random token and selects the next eligible instance not yet in the shard, separately for each zone. With
 * `sinceS`, instances that registered or changed `isReadOnly` since then do not count toward the size, so that the
 * instances they displaced are included too.
 */
export function drawShard(topology: Topology, request: ShardRequest): readonly number[] | undefined {
  const { size, sinceS, isZoneAware, hasReadOnly = false } = request
  if (size > 0 && sinceS !== undefined && isYoungerThan(topology, sinceS)) return undefined
  const shard = new ShardDraw(topology, sinceS ?? (hasReadOnly ? Number.POSITIVE_INFINITY : undefined), hasReadOnly)
  if (size <= 0) shard.takeAll()
  else if (!isZoneAware) shard.draw(new GoRandom(shardSeed(request.identifier)), size)
  else
    for (const [zone, name] of topology.zones.entries()) {
      const share = Math.ceil(size / topology.zones.length)
      if (share >= topology.counts(name).instances) shard.takeAll(zone)
      else shard.draw(new GoRandom(shardSeed(request.identifier, name)), share, zone)
    }
  return shard.positions.length === topology.names.length
    ? undefined
    : Array.from(Uint32Array.from(shard.positions).sort())
}

/** Whether every instance is known to have registered at or after `sinceS`. */
const isYoungerThan = ({ registeredAtS }: Topology, sinceS: number): boolean =>
  registeredAtS.length > 0 && registeredAtS.every((registered) => registered > 0 && registered >= sinceS)

/** A shard under construction. */
class ShardDraw {
  /** Positions of the selected instances, in selection order. */
  readonly positions: number[] = []
  readonly #topology: Topology
  readonly #sinceS: number | undefined
  readonly #hasReadOnly: boolean
  /** Per instance, 1 if it is in the shard. */
  readonly #isTaken: Uint8Array

  constructor(topology: Topology, sinceS: number | undefined, hasReadOnly: boolean) {
    this.#topology = topology
    this.#hasReadOnly = hasReadOnly
    this.#sinceS = sinceS
    this.#isTaken = new Uint8Array(topology.names.length)
  }

  /** Selects all eligible instances in one zone or in the whole ring. */
  takeAll(zone?: number): void {
    for (let position = 0; position < this.#isTaken.length; position++)
      if (this.#isIn(position, zone) && this.#isAllowed(position)) this.#take(position)
  }

  /** Randomly selects eligible instances until `size` of them count toward the shard size, or none is left. */
  draw(random: GoRandom, size: number, zone?: number): void {
    const { index, owners } = this.#topology
    let left = this.#allowedCount(zone)
    for (let drawn = 0; drawn < size && left > 0; drawn++) {
      let at = index.after(random.uint32())
      for (let isDone = false; !isDone && left > 0; at = at + 1 === owners.length ? 0 : at + 1) {
        const position = owners[at]!
        if (this.#isTaken[position] === 1 || !this.#isIn(position, zone) || !this.#isAllowed(position)) continue
        this.#take(position)
        left--
        isDone = this.#isCounted(position)
      }
    }
  }

  /** Returns the number of eligible instances with tokens in one zone or in the whole ring. */
  #allowedCount(zone: number | undefined): number {
    const { zones, held } = this.#topology
    const { writable, withTokens } = this.#topology.counts(zone === undefined ? undefined : zones[zone]!)
    if (this.#sinceS === undefined || writable === withTokens) return writable
    let count = 0
    for (let position = 0; position < held.length; position++)
      if (held[position]!.length > 0 && this.#isIn(position, zone) && this.#isAllowed(position)) count++
    return count
  }

  #take(position: number): void {
    this.#isTaken[position] = 1
    this.positions.push(position)
  }

  #isIn(position: number, zone: number | undefined): boolean {
    return zone === undefined || this.#topology.zoneOf[position] === zone
  }

  /**
   * Whether an instance is eligible. A read-only instance is eligible only if it may have been writable within the
   * lookback window.
   */
  #isAllowed(position: number): boolean {
    if (this.#hasReadOnly || this.#topology.isReadOnly[position] === 0) return true
    if (this.#sinceS === undefined) return false
    const changedAt = this.#topology.readOnlyChangedAtS[position]!
    return changedAt === 0 || changedAt >= this.#sinceS
  }

  #isCounted(position: number): boolean {
    if (this.#sinceS === undefined) return true
    const { registeredAtS, isReadOnly, readOnlyChangedAtS } = this.#topology
    return (
      registeredAtS[position]! < this.#sinceS &&
      isReadOnly[position] === 0 &&
      readOnlyChangedAtS[position]! < this.#sinceS
    )
  }
}

/**
 * The 607 64-bit words that Go's `math/rand` mixes into every seed, big-endian. `test/go-random-table.ts` derives them
 * from their definition, which is too slow to do at run time.
 */
const ENCODED = [
  'xfdKM+uY/+rAe0pBupZfWxNexRPLga8PSgT7XKdDleun6IMcdxDPjn1d5OiPN8HDYyHPd0P/halCywZVap/5YW4myNFA6NfSSadRHzQR+qBx7XdJ',
  'IqZQVZ1cn8Zf6i1cP72rOUoBQ2hw+jNZaZI0C64Q+07OpmoC95+8qYu80YqX98yxLqOArAGR15TK8ysbP2oyNCTjLK/GQsySHwEUK6Eihp9P84Bo',
  'pbGjESevOSBbB6T5vcKdlmoqlzwpgSWGaqQz2/d6UuGDlCFuO4rJntuAqcVRW5l8A8Py7/PL92mmteQx7v8hDA7IUzSZKVP1LmoUMt8Q0em95GKZ',
  'WdGxSWeZTDh2OHlRDhXUYVWbrmO9v5bE6dKgd7BPYoZq2iDzIZDaFkbbl79QcYc8GDKVej47UDoZ2pBLM+OIpfLHhSi+xwusGdDodwAlaXD4G/By',
  '99GKFPZPqIakbvl4tNRzTHgv8VcxJ6eOACQbCtWb66baxUlZH+lbL2GV+vKITC05VpwrvbDvNF0Li2A5UIziHu8VdnBUNdK7HV6QCvXx2PcekC0Y',
  'fX/UN38ie3yP4Ot5OHkOYgHru5hEgY6seSLhcQZY1sVQ2tNAhL+4lMxylpqnhVFB47MpvZyzFVaxuudGPKCQBPlob0kMUBRtflCHac012P+TWslw',
  '3pgYtKoVVNhN8379ZDPaoPWR6a0FsuBWF2frC9v4Pim4JHKSU1KZ8rrmRZdaXkzr7Op4FVw7wytOKV5TV6zobouQappPrbsI/VAIavZEY8mtA4Ws',
  '/RnW/Lvm1KXh0Tqf/AmfM7ebA5zZeCIkhAxaNRdOOLxF1RrPU/gvn1TeTj7hDfoKh7PvDuoJ2ex7Q5dpUZ7Dx8xMUBELR5kPxBPj1T8H4H7Pzlvi',
  'pdLQuLcZIr5FHuofyHzHYchQXt738dbd+27XjgAc6QXXzAo2RPRouhTCMdsuRCnQ4hzNmpCUPdNmSGn1KI/C0d3Fb2BOFo+1QVHkq7Cx+vbslkfo',
  'zqe5J3anQhh9vmHegHeNQEl4DjyScURGwmzkE2VHW8AZ53ALDgh4HWDYbRefDw/p1fVx4EduYr8ziG5XjHEM/1JOtOYk6FalnjiZpVSffItXgxia',
  'mAhTnAYCABS4/FnuslFUZ/OP/4uEmaYU9aYr5zo9UiJQi4KDK0xIOPUQn8doL/je0xyt8VzFPwzBcgUJQGtYJukAcVIQvJb6BwT+NTbTk/vGXJtu',
  'zK77SouvxzCSvkAZB/C1mdd4ieoY3gpJuPpYmy8XTnHJgw/wtHC3gKJnhd0gprdhI7FivpHvvSTNxYMi+3u3UCazJiPQPRyvmh8E0KXw+Qm8rukh',
  'Rqp87Z0cjgv82KeeemK2+TrEzwW86D8URcV5oAigN8RAU4iOUnkS0PiPoLIon3sXUfuvXSACvdqK5AOoEspHhA1+ojcyn6RQyz8EvwK28gjHlmQ+',
  'ijntM/2S157XW2QZIWghyLJY6KzpPTr/e0bpMTawhYz8tytqrl48n+f/EWcq9MOVORzCpebE/Qdv63Z2UO+1+zHt53NtfyQzWdv8rnGT50A0Dg/b',
  'j/Ufc6TG3ZKUU0tu+hypZsBqckUg1w1BMM0WvRkSBZKNRWtYDCzW3FxivA1qhCnvSHROqbjpOV4Y7xSCXISu4UoeMrc6ceI0D+5vJ8RSKMBGTi47',
  '4NLkoSO7Z/SC4WAIDxG1QegkcyeuffkMfSqv11Th9JYULDkaHUAO9iX6QnSZBpZmEM6eEyJFWTTXwcza5kFCObfakiC0n5CR9idVVoKRaz1kKIq9',
  'n1LQoccGb6BkKmZs+4zwoYydmB2wY62DY9+iYVi2fkrOPP426+zC37bk6yulU2T/b9IXng13F9G5caK3NiJH29vlzyXVEMU7kw8orXNzUmFald0B',
  'BH/rizCtsUBzWLRaf7RHdnhMEIMbIOj06wdUBtwnX0C2x8DZcy343aZ7Dye2JjevxITIhWHJhkmDi/Yx3wYf7jAnf1iV0yIFLawUVXrTBIbkeK7p',
  'MmciH0rO0UVHmAcFLDVmuKgCU1CnfqC5Qhp+wvwWnNNXJzqwUSmnALrk9/txn0PyHFvYV+i4v0ja1ZQYaXHzWT9Riq2cQnAUTEPDuMyOghiYH7pW',
  'b5LftwesqsVUNcCsX7CIEDjLvI/yQ7VVbL66c2MUnzA755/U9qreQx9xJHVM0qVXtsvCSyG8aXXBad5yyveM9Ax2gTTxPN1iShIVn9Vz0AQbOQ0+',
  'aeqL2Tut6AZXi689eM1h8jMYqTp/aJ3JLadQHL2+UjVbbUSMm7ESAANlZspm8jG0uJ5R6eK3N+RwRodUHJtozyjfKKNdKTfJi/6ydWlEsLUpwkFD',
  'wiNOnPT9eU+NAgaPBZDwaN8V5X3krZitq43ACUFVsYKBlKQGzkYwJ9T/dD/TBiMRaOwIRa4BmEmGwMM5zGGYNlaYDlq2tLISrz0FGnCq8UpwbOF6',
  'NUfLyZXeOkBiArjZ6ehWX4pJ6hgd26w0U6e8uShTzkGiqhMlRqFvOtbBZmNLyShikv9qzryToHF6QDKAqWzqUVoYO4+BZlokIitMgNLA5GSFnj1N',
  'WLo6prmig4nLL+Vjg6IMuJUS/uTL1pGwYbMMvYg5uvjzrJ8JXd8Ds+3RxLj2JpTEy4LtCdDGA7mHm9NghVja94BCZlfIf9sbYp4yq9d5ONUWhi/h',
  '4zpWlidZ7AAFG8gvF0uQ2as7XevK0lyGqHZr0N2bNdtCXya2g8oUh108K0CgdvZTdGTpinL41jQvAt0+6k54QUCXf+hCUnh3+/Aa1JIrHWLKlZwq',
  'i07qKWnKfKEQUzgCazZJY1cke9l/fAdkXKeyMrjGP6UK42d7oLf9dHA5R9gjH7Gg3IzgeRa2M0K3yW53zTmpCdfmgCcUJ2hbGcrs3ZycbNKOkbdN',
  'kcH7eQ4NOlR+Z9O9uBu2EdOW/A2J9uIRRX6s+7BJ6yId4Zeb9WVN1V1DbKdYXSjK09fihjIY2Xkvp748z50WRR+3p+F7nsywKysfztkpwoLYWpA3',
  'XmQxDcszahYRIn29Y2kl9br4cM1D4NAlS4RxXggOxXV3IZJHF17kD1j72XE9eMw2W6284YSVoHaDkDKVj4nA0zlqO1Njm6gciNiIpj+vjZx3XKeB',
  '6sQNP1GdKJMB/jHYx999xANtgAM4fdbbjAYh92giCpdZ1qjMeggnByrqVyr4RnVgHJEBNsn9+cPHPt3+EROF4nntuaKmo4ff1VbRetzF9vv3Jwn5',
  'ayijx1UtafBCjc5qnLu0vpqSwhZPN672yvQcXdNDERDN16mYPHwd5bPMHcoEgxGnYl6r2V7kHLQMqB4sQzhbaOUdv/zTah9w1Pmi/8rqzLknsMtc',
  'P92uQWPgEOQOf1RSqMke4H5hMVRYlwzLi4IcCxAFTHXERM8R+YQGCCU2t6dgL2tNMxeG1aEm+X/Jqc1wg3Lbk9fnWgdUJFHapOWhDShlkQSQJOvL',
  '+LjmrwgTfDOA8yUjMqMRGKleQl+9ZAthQIArHpZ+PNDxKxxfAxCJ6H+6uafxG/uzuj4IQTt/w60NHNNrv7L02Wi3WcNMhHVWSQXSAuCoCypiNvqD',
  'hqW4ZxqDOuN5YIgo64/ljQMry59XIecXEtIk5dx+Ft4p5ouCUeDUlSvASnUIywijhfg1pkgynSVNJ5n3l+wZqEQ6rcB28u0QiTV94nfkZxeveQeu',
  'tjydbCfOa+AE21s1m78CKNlb8diuMeF7JeGzYyPpQp6VfbkllQ5fqzx+aCUq6jZxv59ZM7LS70M5MhAsDX7SHsd/yMHqXxKA9I5iRxe3R83zEa5C',
  '4AEGDqn6g46sp1CMW8z8hKOqoIQ/BPlj+Un3pOjr06Uih2ve/UHfbMEkck8H5p58v0cN8j1aprQpmDUgmfWQuBHMkPRYlWU9A1UNoaso+NF4Qsxc',
  'Kxs02wi3mzaUrIQAv3LVC4T5biyUcHn46wj1kGlstyGCBQhy1Ihbyaw21adsuIi1ef6X4WKUghBSBOT9PO95CBa5NwG9p3omvhNlVvuPhhMU3ago',
  'CKK3uAOuW8/TyKke0DIxQIcAAaC4Z+w+5PbB+bCT3eWOCGvsvAuDeJ51UZfAb/zHJGcF7jTyBPjHknWC1RYmTLPhe6R1RhM8oz8RG1yqtOKiPY4W',
  'FEMlXkjxKLNE0IGcbNEi+zmrIE1cKRC/I482qpCurBDgX5u6nVS2sA/kKsroj2Q4eg/Ny8RaIF8BRzYJx2jtjra4yC3yJZINQ/0jrCW9rVqKgXlk',
  'fryc77kBWqs8HuePpOpzPeMOhdF1eSKkYRI9xeCB/iHchsEQeWdOZokYlz+5Grn7ANTuVcptjCrVAEdtUhW1tfxQaLPi6m0qIF2pEN0jy4WXm14R',
  'Np93WyvIcnR9ZerXlrqDqirBneeiJYcQ06Br1QK8+9kWk0PniO7NmSRrYnMjSzAbLTwDAjxhCV0JMey/wfvq4lPkRJib+NVuOdKIEO8CXjJ1hSdw',
  'O4HYO8alsm10Djrxc1ina1oEkWEMIXg3sjTATulwe7ro1nSBzxLDJD3BqAcS3hTflkbNBWJl5AXJ7VuF/l3iI8A05jCVFMoApVyxqeo16b2DWF2s',
  'FBjPTMa/5rZ65x367d5qgJWEFZiMR4B0pmEI00n0+yhJJgHEbB8emmXnrLhEw/Ig4KOjX8RCJ5esFg1+qb7VWhGtLBUpvb4s3lKsjaJIbtAWOPsM',
  'e+kf3Y+iUFhtBslKIRjPUL4Z8rn8tknlbaMQ0N3v5wKdtNYZf+docKGo6W3UhOtjooA9/YL4WRY6GgpE12RMRholGIu1Uqpi+j6rGMYgvREz0k9O',
  '3RDqmThtOSVlNsxsYH51nvsroeiSHrs9fGxgcZa6awiPhmkvsr0q6ur+0nm3DMLe86sQrCscEoSwttsr19TE21u9/5I/W4GQoKAkHht59kV+YM+u',
  'oFwxjJQYHpE0gKZxsDPj1XV5lV77uqdVJ3fJ9tDGsNcqDyHC9mYsQ8KGtLxFhpu8PeJmschu0kkFlkeO6AlCxW/TYYsu5q4bPwgHOj5d6ncOeEfQ',
  'HW5xr80fga/E+6r+JL5xxgd4yUAdwrbfBGqWIdCUTpOVD2zP4sdnBB6jQAdSG/nJIGV2xoZreivXcV5Repd1PIx5NkFS2qwZeEpl5AfTEQt8c/fr',
  'pmsnP7zEKbcWMC3IWnVUCshA03AKVuTe1odTA/zQW/+rvu0GpeMliHWKZSb4Y2o6Ab562ujmIDjJtL7HW8T0Ctx6ac4Kn8HD+T+FPArbqmS+SLhl',
  'jjnVtlIzzIjzB8uFgfSMVmdG5ATm5ysvPhERkm7jrV17QzPVO+v4Cr9E414yTz36KZY3LKYJANWE0ylPz7OXB9PgF8jTPNEJClbyN/rhesflYF1D',
  'yMAQbw6tRBmJu6gDeypgvmmZmDwSplV9KeyyidT8Y1HcTj7DCIiNIiSSGIx8EVanR2UCeBz4WhCOXV2zscELRBW/9mI7qR63cWoou6PwnGXX9HYH',
  'yS8w8Z4EkHg0h52tphHFl5XbcJmadMdDFXWKo1NtTEARbzI5UlOaxYetl9AfGhZ18olZw4xtePVhnoMkKvHP5WPv960/nSIS5clLHX4CPUZ7N7Yf',
  '+qt2ravu6WvP+V3Zkmti0TqieKYhctt2mYKr5RnIyGc0whGN8fWFfvpzdrZAE2yAmKfQTKKa3i9tnxSwTXfnfks9rQSL7UehTJ7l5JMdMjG69Oul',
  'Q/M9Cnk6r6Bzc9kmmG6mD+azmjLjHzRPZmNh5vIcvtxEwEnLxPdSoOteVAOvG5nifUEFIFknQKDluMPdBPxOpftEbJetblh/R6/npt5ULBN7g4Sk',
  'Kg/8D3swHlyCBUcwCl2K9NPGOcIIfcB5CkZ8qHCaK7biQrtrtNo23mB5sFMeyQN2BYzPmNwYQ/eEF7QXsBGuweze3U/w3WQbjDeHKCNJ6DLV8LuI',
  'Fufo+4W2UEgP2ML0fUWqc092C21ZYkKFU9IIFEAOK6AZaOfEB34ZuaP3YAAdF1WPYWQDDHl1MUjA5sWfmnfS8u872ENmbriNhwHhb1Vy5840KIZo',
  '642CsVSR1gd3wmWnGuu+VElH3d1vPp4HYo3+Y1x5VYYiZz451D/5m2N+CG3HjPUi7jfjZp9+nGaS17tHpK/oOB+eq9/b4re9Mk/KavK1wdFZ5KFS',
  'UlsbKXyR0QqNdXQOzHxTOn/KldgSZvv3c4ax22iaZrpG0cO9S9ZxsSS1cBosQ/0Knq7ATVgUMRfk4WVVg1jFuxJIrCOq9ne9gOMKxfyZciek8H+P',
  'qEjMXZyw4VBkCnEesOSbQWT8v6Adyjl4mAqrL/9rx4Q5XGdQqkLmXih/6kyWlfP0lRY2F0n2QorJd9WSmZ8hlMRRZtn2k1/4p/UDoo9DHKlR06PD',
  'Ub4Q7PV54IAWKJbp5bXpOFsgKCT7uh5KWbDGDKjeZVgpqrIH4d4EjceLOC50U1qWzHrf135XoZtzXvA7OaAKOjHAJcY=',
].join('')

/** The upper and the lower half of each word. */
export const goConstants: { readonly high: Int32Array; readonly low: Int32Array } = decoded()

function decoded() {
  const bytes = Buffer.from(ENCODED, 'base64')
  const high = new Int32Array(bytes.length / 8)
  const low = new Int32Array(bytes.length / 8)
  for (let word = 0; word < high.length; word++) {
    high[word] = bytes.readInt32BE(word * 8)
    low[word] = bytes.readInt32BE(word * 8 + 4)
  }
  return { high, low }
}

/*
 * Go's `math/rand` is an additive lagged Fibonacci generator over 607 words, seeded by a small multiplicative
 * generator.
 */

/** Modulus of the seeding generator, and therefore of seeds. It is a Mersenne prime. */
const MODULUS = 2 ** 31 - 1
const MULTIPLIER = 48_271
/** Substitute for the seed 0, which is a fixed point of the seeding generator. */
const SEED_FOR_ZERO = 89_482_311
/** Number of outputs of the seeding generator discarded before the first word. */
const DISCARDED = 20

const WORDS = 607
const LAG = 273

/**
 * For each state word, the power of the multiplier that advances the seeding generator to the first of the word's three
 * outputs.
 */
const leaps = leapsToWords()

/**
 * Go's seeded random number generator. Go initializes all 607 state words up front, which takes longer than computing a
 * small shard, so this class computes the two words for each of the first 273 numbers on demand.
 */
export class GoRandom {
  readonly #seed: number
  #drawn = 0
  /** The full generator state, built when the 274th number is requested. */
  #words: Words | undefined

  /** `seed` must be a result of {@link reduceSeed}. */
  constructor(seed: number) {
    this.#seed = seed
  }

  /** Returns the next 32-bit number, like Go's `Uint32`. */
  uint32(): number {
    const draw = ++this.#drawn
    if (draw > LAG) {
      this.#words ??= new Words(this.#seed, LAG)
      return this.#words.next()
    }
    // The first 273 numbers depend only on the initial state words, so they can be computed directly from the seed.
    const fed = WORDS - LAG - draw
    const tapped = WORDS - draw
    const first = firstNumber(this.#seed, fed)
    const second = afterNumber(first)
    const otherFirst = firstNumber(this.#seed, tapped)
    const otherSecond = afterNumber(otherFirst)
    const low = lowHalf(second, fed) + lowHalf(otherSecond, tapped)
    return drawOf(highHalf(first, second, fed) + highHalf(otherFirst, otherSecond, tapped), low)
  }
}

/** Reduces a 64-bit seed (`high` signed, `low` unsigned) to a {@link GoRandom} seed from 1 to 2^31 - 2. */
export function reduceSeed(high: number, low: number): number {
  // 2^32 is congruent to 2 modulo 2^31 - 1.
  const rest = (2 * high + low) % MODULUS
  if (rest === 0) return SEED_FOR_ZERO
  return rest < 0 ? rest + MODULUS : rest
}

/** The full generator state, advanced past the first `drawn` random numbers. */
class Words {
  readonly #high = new Int32Array(WORDS)
  readonly #low = new Uint32Array(WORDS)
  #tap = 0
  #feed = WORDS - LAG

  constructor(seed: number, drawn: number) {
    for (let word = 0; word < WORDS; word++) {
      const first = firstNumber(seed, word)
      const second = afterNumber(first)
      this.#high[word] = highHalf(first, second, word)
      this.#low[word] = lowHalf(second, word)
    }
    for (let draw = 0; draw < drawn; draw++) this.next()
  }

  next(): number {
    this.#tap = this.#tap === 0 ? WORDS - 1 : this.#tap - 1
    this.#feed = this.#feed === 0 ? WORDS - 1 : this.#feed - 1
    const low = this.#low[this.#feed]! + this.#low[this.#tap]!
    const high = this.#high[this.#feed]! + this.#high[this.#tap]!
    this.#low[this.#feed] = low
    this.#high[this.#feed] = high + carryOf(low)
    return drawOf(high, low)
  }
}

const carryOf = (low: number): number => (low >= 2 ** 32 ? 1 : 0)

/** Returns bits 62 to 31 of the sum of two 64-bit words, given the sums of their upper and lower halves. */
const drawOf = (high: number, low: number): number => (((high + carryOf(low)) << 1) | ((low | 0) >>> 31)) >>> 0

/**
 * Computes a word's upper half. A word is the XOR of a constant and three 31-bit numbers shifted left by 40, 20 and 0
 * bits.
 */
const highHalf = (first: number, second: number, word: number): number =>
  (first << 8) ^ (second >>> 12) ^ goConstants.high[word]!

const lowHalf = (second: number, word: number): number =>
  ((second << 20) ^ afterNumber(second) ^ goConstants.low[word]!) >>> 0

/** Returns the first of the three outputs of the seeding generator that make up a state word. */
function firstNumber(seed: number, word: number): number {
  const leap = leaps[word]!
  // The product has up to 62 bits and JavaScript numbers have 53, so it is computed in two halves.
  return remainder(remainder(seed * (leap >>> 16)) * 65_536 + seed * (leap & 0xffff))
}

/** Returns the next output of the seeding generator. */
function afterNumber(number: number): number {
  return remainder(number * MULTIPLIER)
}

/** Reduces a value below 2^53 - 2^31 modulo 2^31 - 1. */
function remainder(product: number): number {
  const above = Math.floor(product / 2 ** 31)
  const sum = product - above * MODULUS
  return sum >= MODULUS ? sum - MODULUS : sum
}

function leapsToWords(): Uint32Array {
  const all = new Uint32Array(WORDS)
  let power = 1
  for (let step = 0; step <= DISCARDED; step++) power = afterNumber(power)
  for (let word = 0; word < WORDS; word++) {
    all[word] = power
    power = afterNumber(afterNumber(afterNumber(power)))
  }
  return all
}

/**
 * Returns dskit's {@link GoRandom} seed for a tenant's shard in a zone: the first eight bytes of the MD5 of the
 * identifier, which is followed by a zero byte and the zone name if the zone has one.
 */
export function shardSeed(identifier: string, zone = ''): number {
  const digits = hash('md5', encodeText(zone === '' ? identifier : `${identifier}\0${zone}`), 'hex')
  return reduceSeed(Number.parseInt(digits.slice(0, 8), 16) | 0, Number.parseInt(digits.slice(8, 16), 16))
}
