/** Derives the initial incarnation from the clock, so that it is higher after a restart. Go members start at 1. */
import { INCARNATION_EPOCH_MS } from '@hearsay/runtime/internal'
import { MAX_INCARNATION } from './tuning.ts'

/**
 * Returns whole seconds since 2020, at least 1. The value is higher after a restart, unless the member refuted more
 * than once per second.
 */
export const clockIncarnation = (wallNowMs: number): number =>
  Math.min(MAX_INCARNATION - 1, Math.max(1, Math.floor((wallNowMs - INCARNATION_EPOCH_MS) / 1000) || 1))
