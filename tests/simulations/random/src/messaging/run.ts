/** Runs one case while capturing all exceptions, and shrinks failing cases. */
import { withFewerSteps } from '../command-line/fewer-steps.ts'
import type { MessagingCase } from './case.ts'
import { type MessagingResult, messagingTrial } from './trial.ts'

/** Runs a case, and reports any exception or unhandled rejection as a violation. */
export async function guardedMessagingTrial(each: MessagingCase): Promise<MessagingResult> {
  const errors: unknown[] = []
  const note = (error: unknown): void => void errors.push(error)
  process.on('uncaughtException', note)
  process.on('unhandledRejection', note)
  const nothing: MessagingResult = { events: 0, counts: {}, evaluations: {}, violations: [] }
  const result = await messagingTrial(each).catch((error): MessagingResult => {
    note(error)
    return nothing
  })
  process.off('uncaughtException', note)
  process.off('unhandledRejection', note)
  const thrown = errors.map((error) => ({
    checker: 'no-exception',
    atMs: 0,
    node: undefined,
    what: error instanceof Error ? (error.stack ?? error.message) : String(error),
  }))
  return { ...result, violations: [...thrown, ...result.violations] }
}

/** Shrinks a case to the fewest steps that violate the same invariant. */
export const smallerCase = (each: MessagingCase, law: string): Promise<MessagingCase> =>
  withFewerSteps(each, async (candidate) =>
    (await guardedMessagingTrial(candidate)).violations.some(({ checker }) => checker === law),
  )
