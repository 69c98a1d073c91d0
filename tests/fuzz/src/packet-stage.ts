/** Fuzzes packet decryption and decoding with hostile datagrams, at full speed. */

import { Flatness } from './flatness.ts'
import { checkPacket } from './packet-check.ts'
import { PacketSource } from './packet-source.ts'
import { Progress } from './progress.ts'
import { Random } from './random.ts'
import type { Subject } from './subject.ts'

/** The options of a stage. */
export interface StageOptions {
  readonly seed: number
  /** Number of inputs to run, such as packets or chunks. */
  readonly count: number
  /** Deadline on the `performance.now()` clock, at which the stage stops even if it is unfinished. */
  readonly untilMs: number
  readonly subject: Subject
  readonly say: (line: string) => void
}

/** Number of packets between two checks of the deadline and of memory. */
const BATCH = 256

/** Runs the packet stage, and returns the report lines. Throws a `Finding` on failure. */
export function runPackets({ seed, count, untilMs, subject, say }: StageOptions): readonly string[] {
  const source = new PacketSource(new Random(seed))
  const progress = new Progress('packets', say)
  const flatness = new Flatness('packets', count)
  let done = 0
  while (done < count && performance.now() < untilMs) {
    for (const end = Math.min(count, done + BATCH); done < end; done++) {
      const { messages, drops } = checkPacket(subject, source.next())
      if (messages.length > 0) progress.count('messages', messages.length)
      for (const { reason } of drops) progress.count(reason)
    }
    progress.at(done)
    flatness.at(done)
  }
  return [progress.summary(done), flatness.judge()]
}
