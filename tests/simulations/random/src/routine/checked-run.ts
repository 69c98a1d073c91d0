/** The run of one seed, with the checks that have clusters of their own. */
import type { JournalResult } from '../harness/journal.ts'
import { withInitialValues } from './initial-values.ts'
import { drawKubernetesCase, kubernetesTrial } from './kubernetes-trial.ts'
import { withQuorumCalls } from './quorum.ts'
import { withJobBesideRelease } from './stranded-job.ts'
import { routineTrial } from './trial.ts'
import { drawCase, type Variant } from './variant.ts'
import { withWriteOrder } from './write-order.ts'

export async function checkedRun(seed: number, variant: Variant): Promise<JournalResult> {
  if (variant.orchestrated) return kubernetesTrial(drawKubernetesCase(seed))
  const result = await withInitialValues(await routineTrial(drawCase(seed, variant)), seed, variant.released)
  if (variant.released) return withJobBesideRelease(result, seed)
  if (variant.composed) return withQuorumCalls(result, seed, 'composed')
  return withQuorumCalls(await withWriteOrder(result, seed), seed, 'node')
}
