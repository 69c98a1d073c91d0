/**
 * Fuzzes the plain data codec with intact and damaged values. Its results and errors must match those of the reference
 * codec.
 */
import { isDeepStrictEqual } from 'node:util'
import { equalBytes } from '@hearsay/encoding/internal'
import { referenceDecode, referenceEncode } from '@hearsay/encoding/src/plain-data/reference.ts'
import { Damage } from './damage.ts'
import { type Evidence, Finding } from './finding.ts'
import { Flatness } from './flatness.ts'
import type { StageOptions } from './packet-stage.ts'
import { Progress } from './progress.ts'
import { Random } from './random.ts'
import type { Subject } from './subject.ts'
import { randomValue } from './value-source.ts'

/** Number of values between two checks of the deadline and of memory. */
const BATCH = 256
/**
 * Padding around each input. An out-of-bounds read would decode it as a value or as text, and complete a truncated
 * input.
 */
const MARGIN = new Uint8Array(16).fill(0x61)

/** A codec rejection. It does not extend `Error`, because capturing stack traces would dominate the run time. */
class Refusal {
  readonly message: string

  constructor(message: string) {
    this.message = message
  }
}
const invalid = (message: string): Error => new Refusal(message) as Error

/** Runs the value stage, and returns the report lines. Throws a `Finding` on failure. */
export function runValues({ seed, count, untilMs, subject, say }: StageOptions): readonly string[] {
  const random = new Random(seed)
  const damage = new Damage(random)
  const progress = new Progress('values', say)
  const flatness = new Flatness('values', count)
  let previous: Uint8Array = MARGIN
  let done = 0
  while (done < count && performance.now() < untilMs) {
    for (const end = Math.min(count, done + BATCH); done < end; done++) {
      const bytes = checkEncoding(subject, randomValue(random))
      const damaged = random.pick([
        () => damage.flip(bytes),
        () => damage.lie(bytes),
        () => damage.cut(bytes),
        () => damage.stretch(bytes),
        () => damage.splice(bytes, previous),
      ])()
      checkDecoding(subject, bytes)
      progress.count(checkDecoding(subject, damaged) instanceof Refusal ? 'damaged and refused' : 'damaged and read')
      previous = bytes
    }
    progress.at(done)
    flatness.at(done)
  }
  return [progress.summary(done), flatness.judge()]
}

function checkEncoding(subject: Subject, value: unknown): Uint8Array {
  const expected = referenceEncode(value, '$', invalid)
  const actual = outcomeOf(() => subject.encodeValue(value, '$', invalid), expected)
  if (actual instanceof Uint8Array && equalBytes(actual, expected)) return expected
  throw new Finding('wrong-message', 'a value is not encoded as by the reference codec', evidenceOf(expected))
}

/** Returns the value or the refusal. Throws a `Finding` unless it is that of the reference codec. */
export function checkDecoding(subject: Subject, input: Uint8Array): unknown {
  const embedded = Buffer.concat([MARGIN, input, MARGIN])
  const expected = outcomeOf(() => referenceDecode(input, invalid), input)
  const actual = outcomeOf(
    () => subject.decodeValue(embedded, MARGIN.length, MARGIN.length + input.length, invalid),
    input,
  )
  // The result must not refer to its input.
  embedded.fill(0)
  if (isDeepStrictEqual(actual, expected)) return actual
  throw new Finding('wrong-message', 'bytes are not decoded as by the reference codec', evidenceOf(input))
}

function outcomeOf(run: () => unknown, input: Uint8Array): unknown {
  try {
    return run()
  } catch (error) {
    if (error instanceof Refusal) return error
    throw new Finding('escape', `the codec threw ${error}`, evidenceOf(input), { cause: error })
  }
}

const evidenceOf = (input: Uint8Array): Evidence => ({ stage: 'values', input, as: 'as a value' })
