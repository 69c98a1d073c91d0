/** Fuzzes the stream reader with hostile chunks. */
import { Flatness } from './flatness.ts'
import type { StageOptions } from './packet-stage.ts'
import { Progress } from './progress.ts'
import { Random } from './random.ts'
import { checkStream } from './stream-check.ts'
import { StreamSource } from './stream-source.ts'

/** Number of streams between two checks of the deadline and of memory. */
const BATCH = 64
/** Every Nth stream is also read as a single chunk, which must give the same result. */
const COMPARE_EVERY = 4

/** Runs `count` hostile chunks, and returns the report lines. Throws a `Finding` on failure. */
export function runStreams({ seed, count, untilMs, subject, say }: StageOptions): readonly string[] {
  const source = new StreamSource(new Random(seed))
  const progress = new Progress('chunks', say)
  const flatness = new Flatness('streams', count)
  let done = 0
  while (done < count && performance.now() < untilMs) {
    for (let index = 0; index < BATCH && done < count; index++) {
      const stream = source.next()
      const { result, chunks } = checkStream(subject, stream, stream.kind === 'long' || index % COMPARE_EVERY === 0)
      done += chunks
      progress.count('streams')
      progress.count(result.kind === 'failed' ? result.drop.reason : result.kind)
    }
    progress.at(done)
    flatness.at(done)
  }
  return [progress.summary(done), flatness.judge()]
}
