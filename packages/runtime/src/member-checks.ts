/** Lets rings ask a memberlist to probe members out of turn, although neither package depends on the other. */
import { processWide } from './copies.ts'

/** Probes the named members at once, and suspects those that do not answer. */
export type MemberCheck = (names: readonly string[]) => void

/** By memberlist. */
export const memberChecks = (): WeakMap<object, MemberCheck> => processWide('member-checks', () => new WeakMap())
