/** Checks, in a cluster of its own, that the initial values of restarted members do not replace the cluster's. */
import type * as today from '@hearsay/node'
import { importReleased, RELEASE } from '@hearsay/test-kit/releases.ts'
import { RESTARTS, wrongInitialValues } from '@hearsay/test-kit/simulation/initial-values.ts'
import type { JournalResult } from '../harness/journal.ts'
import { pick } from '../harness/pick.ts'
import { randomFrom, seedOf } from '../statistics/random.ts'

/** Returns the result of a seed's run, with that of this check added. */
export async function withInitialValues(result: JournalResult, seed: number, isMixed = false): Promise<JournalResult> {
  const random = randomFrom(seedOf('routine initial values', seed))
  const each = {
    seed,
    restart: pick(random, RESTARTS),
    hasDataDir: random() < 0.5,
    requireJoin: random() < 0.5,
    wasDeleted: random() < 0.5,
    isWrittenLate: random() < 0.5,
  }
  const survivors = isMixed ? await importReleased<typeof today>(RELEASE, 'node') : undefined
  const wrong = await wrongInitialValues(each, survivors).catch((error: unknown) => [String(error)])
  const what = `initial values, ${JSON.stringify(each)}: ${wrong.join(', ')}`
  const violations = wrong.length === 0 ? [] : [{ checker: 'no-loss', atMs: 0, node: undefined, what }]
  return {
    ...result,
    violations: [...result.violations, ...violations],
    counts: { ...result.counts, [`initial values: ${each.restart}`]: 1 },
  }
}
