/** The options of the command line that select what a seed runs. */
import { drawRoutineCase, type RoutineCase } from './case.ts'
import { drawComposedCase } from './composed-case.ts'

export interface Variant {
  readonly composed?: boolean | undefined
  readonly released?: boolean | undefined
  readonly orchestrated?: boolean | undefined
}

export const drawCase = (seed: number, { composed }: Variant): RoutineCase =>
  composed ? drawComposedCase(seed) : drawRoutineCase(seed)
