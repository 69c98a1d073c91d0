/** Derives the tuning of a node from a preset. */

import type { Some } from '@hearsay/runtime'
import { given } from '@hearsay/runtime/internal'
import type { Tuning } from './tuning.ts'

/** Individual settings that replace those of a preset. Times are in milliseconds. */
export type TuningOverrides = { readonly [Name in keyof Tuning]?: Some<Tuning[Name]> | undefined }

const isGroup = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** Applies overrides to a preset. Invalid values and names are kept, for validation to report. */
export function tune(base: Tuning, overrides: TuningOverrides = {}): Tuning {
  if (!isGroup(overrides)) return overrides as Tuning
  const tuned: Record<string, unknown> = { ...base }
  for (const [name, value] of Object.entries(overrides)) {
    if (value !== undefined) tuned[name] = isGroup(value) ? { ...(tuned[name] as object), ...given(value) } : value
  }
  return tuned as unknown as Tuning
}

/** `Options` whose `tuning` may be incomplete. */
export type WithTuningOverrides<Options> = Omit<Options, 'tuning'> & {
  /** A preset such as `wan`, or individual settings that replace those of the default. Default `lan`. */
  readonly tuning?: TuningOverrides | undefined
}

/** Completes the `tuning` option from `base`. Invalid options are kept, for validation to report. */
export const completeTuning = <Options extends { readonly tuning?: Tuning | undefined }>(
  options: WithTuningOverrides<Options>,
  base: Tuning,
): Options => (options?.tuning === undefined ? options : { ...options, tuning: tune(base, options.tuning) }) as Options

/**
 * Lets a name move to a new address after five probe intervals. A rescheduled container returns within seconds at
 * another address, and a member that has been dead for that long is not merely slow.
 */
export const withMoves = (tuning: Tuning): Tuning => ({ ...tuning, deadNodeReclaimMs: 5 * tuning.probe.intervalMs })
