/** The failure detectors under comparison: one state machine with different policies. */
import { faithful, improved, type Policy, type Tuning } from '@hearsay/membership'
import type { Research } from '@hearsay/membership/internal'

/** How a member behaves. */
export interface Profile {
  readonly policy: Policy
  readonly research: Partial<Research>
}

/** Plain SWIM as the Lifeguard paper measured it: a fixed suspicion timeout, no local health, no buddy. */
const swim: Partial<Research> = { localHealth: 'off', fixedSuspicion: true, buddy: false, expectedConfirmations: 3 }

/** The configurations of the Lifeguard paper, memberlist v0.7.0 (`faithful`) and ours (`improved`). */
export const profiles = {
  SWIM: { policy: faithful, research: swim },
  'LHA-Probe': { policy: faithful, research: { ...swim, localHealth: 'paper' } },
  'LHA-Suspicion': { policy: faithful, research: { ...swim, fixedSuspicion: false } },
  Buddy: { policy: faithful, research: { ...swim, buddy: true } },
  Lifeguard: {
    policy: faithful,
    research: { localHealth: 'paper', fixedSuspicion: false, buddy: true, expectedConfirmations: 3 },
  },
  faithful: { policy: faithful, research: {} },
  improved: { policy: improved, research: {} },
} as const satisfies Readonly<Record<string, Profile>>

/** The name of a profile. */
export type ProfileName = keyof typeof profiles

/** Returns the tuning of a profile. Unlike hearsay, memberlist does not try to rejoin lost members. */
export const tuningOf = (profile: ProfileName, tuning: Tuning): Tuning =>
  profiles[profile].policy === improved ? tuning : { ...tuning, rejoin: { ...tuning.rejoin, intervalMs: 0 } }
