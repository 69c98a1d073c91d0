/** Lets rings request immediate probes from a memberlist, without a dependency between the two packages. */
import { processWide } from './copies.ts'

/** Probes the named members immediately, and suspects those that do not respond. */
export type MemberCheck = (names: readonly string[]) => void

/** Returns the process-wide registry that maps each memberlist to its {@link MemberCheck}. */
export const memberChecks = (): WeakMap<object, MemberCheck> => processWide('member-checks', () => new WeakMap())
