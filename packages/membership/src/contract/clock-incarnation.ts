/** Derives the initial incarnation from the clock, so that it is higher after a restart. Go members start at 1. */
import { isClockIncarnation } from '@hearsay/runtime/internal'
import { MAX_INCARNATION } from './tuning.ts'

/** 2020-01-01 UTC, from which the default incarnation counts seconds: 32 bits last until 2156. */
const EPOCH_2020_MS = Date.UTC(2020, 0, 1)

/**
 * Returns whole seconds since 2020, at least 1. The value is higher after a restart, unless the member refuted more
 * than once per second.
 */
export const clockIncarnation = (wallNowMs: number): number =>
  Math.min(MAX_INCARNATION - 1, Math.max(1, Math.floor((wallNowMs - EPOCH_2020_MS) / 1000) || 1))

/**
 * Estimates a member's start time in Unix milliseconds. Returns `undefined` if its incarnation is not clock-based, as
 * with Go members.
 */
export const startedAtMs = (incarnation: number): number | undefined =>
  isClockIncarnation(incarnation) ? EPOCH_2020_MS + incarnation * 1000 : undefined
