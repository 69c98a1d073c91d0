/** Shrinks a failing sequence to a short one that still shows a difference. */
import type { Sequence } from './steps.ts'

/** Maximum number of shrink attempts. It can be high, because runs are fast and failures rare. */
const MAX_ATTEMPTS = 600

/** Removes steps and push/pull entries for as long as the sequence still fails. */
export async function shrink(sequence: Sequence, fails: (candidate: Sequence) => Promise<boolean>): Promise<Sequence> {
  let best = sequence
  let attempts = 0
  const isBetter = async (candidate: Sequence): Promise<boolean> => {
    if (attempts >= MAX_ATTEMPTS) return false
    attempts++
    if (!(await fails(candidate))) return false
    best = candidate
    return true
  }
  for (let size = Math.ceil(best.steps.length / 2); size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    for (let at = best.steps.length - size; at >= 0; at -= size)
      await isBetter({ ...best, steps: best.steps.toSpliced(at, size) })
  }
  for (let at = 0; at < best.steps.length; at++)
    for (const step of simpler(best.steps[at]!)) await isBetter({ ...best, steps: best.steps.with(at, step) })
  return best
}

/** Returns variants of the step with one element removed. */
function simpler(step: Sequence['steps'][number]): readonly Sequence['steps'][number][] {
  if (step.op === 'packet' && step.messages.length > 1)
    return step.messages.map((message) => ({ ...step, messages: [message] }))
  if (step.op === 'state')
    return step.state.entries.map((_, at) => {
      return { ...step, state: { ...step.state, entries: step.state.entries.toSpliced(at, 1) } }
    })
  return []
}
