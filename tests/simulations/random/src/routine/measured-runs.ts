/** The runs of one seed that a comparison measures. They may use only what the release exports, too. */
import type { MeasuredResult } from './costs.ts'
import { drawStoreCase } from './store-case.ts'
import { storeTrial } from './store-trial.ts'
import { routineTrial } from './trial.ts'
import { drawCase, type Variant } from './variant.ts'

/** `seed` selects the steps, and `timingSeed` the network's delays and the members' random numbers. */
type MeasuredRun = (seed: number, timingSeed: number, variant: Variant) => Promise<MeasuredResult>

export const measuredRuns: readonly MeasuredRun[] = [
  (seed, timingSeed, variant) => routineTrial(drawCase(seed, variant), timingSeed),
  (seed, timingSeed) => storeTrial(drawStoreCase(seed), timingSeed),
]
