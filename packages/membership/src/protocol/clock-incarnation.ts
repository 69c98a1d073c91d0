/** Incarnations that begin with the clock, so that they are higher after a restart. Go's begin at 1. */
import { isClockIncarnation } from '@hearsay/runtime/internal'
import { MAX_INCARNATION } from './tuning.ts'

/** 2020-01-01 UTC, from which the default incarnation counts seconds: 32 bits last until 2156. */
const EPOCH_2020_MS = Date.UTC(2020, 0, 1)

/** Whole seconds since 2020, at least 1: higher after a restart, unless the member refuted a suspicion every second. */
export const clockIncarnation = (wallNowMs: number): number =>
  Math.min(MAX_INCARNATION - 1, Math.max(1, Math.floor((wallNowMs - EPOCH_2020_MS) / 1000) || 1))

/** About when a member started, in Unix milliseconds; `undefined` when its incarnation does not tell, as with members written in Go. */
export const startedAtMs = (incarnation: number): number | undefined =>
  isClockIncarnation(incarnation) ? EPOCH_2020_MS + incarnation * 1000 : undefined
