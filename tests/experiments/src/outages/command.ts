/** `npm run simulate -- outages`: checks that one member's broken network does not harm the others. */
import { timeText } from '../delivery/history.ts'
import { runCommand } from '../nodes/seeds.ts'
import { drawOutageCase } from './case.ts'
import type { OutageViolation } from './invariants.ts'
import { outageTrial } from './trial.ts'

const replayUsage = '  --seed S      instead: one run, with its case and its trace of member events, warnings and gaps'

/** Returns 0 if no invariant was violated. */
export const run = (args: readonly string[]): Promise<number> =>
  runCommand(
    { command: 'outages', replayUsage, trial: (seed) => outageTrial(drawOutageCase(seed)), described, replay },
    args,
  )

const described = ({ checker, atMs, what }: OutageViolation): string => `${checker} at ${timeText(atMs)}: ${what}`

async function replay(seed: number): Promise<number> {
  const each = drawOutageCase(seed)
  const { violations, lines, digest } = await outageTrial(each)
  console.log(JSON.stringify(each))
  for (const { atMs, text } of lines) console.log(`${timeText(atMs).padStart(10)}  ${text}`)
  for (const violation of violations) console.log(`VIOLATED ${described(violation)}`)
  console.log(`digest ${digest}, ${violations.length} invariants were violated`)
  return violations.length > 0 ? 1 : 0
}
