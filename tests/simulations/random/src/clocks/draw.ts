/** Selects the kind of case for a seed. */
import { type ClocksCase, drawSkewCase, MAX_NODES } from './case.ts'
import { drawOutageCase } from './outage-case.ts'

export const drawClocksCase = (seed: number, maxNodes: number = MAX_NODES): ClocksCase =>
  seed % 8 === 0 ? drawOutageCase(seed, maxNodes) : drawSkewCase(seed, maxNodes)
