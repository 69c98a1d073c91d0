import type { Logger } from '../logging/logger.ts'
import type { System } from '../time/system.ts'
import type { NodeActivity } from './activity.ts'
import type { MemberClient } from './member-parts.ts'

/**
 * What other packages read from a node beyond its public type. Each member is optional, because test doubles
 * lack it.
 */
export interface NodeInternals<Problem = never> {
  readonly isLeaving?: boolean
  readonly isGossipOnly?: boolean
  readonly activity?: NodeActivity
  readonly sharedLogger?: Logger | undefined
  readonly sharedSystem?: System | undefined
  /** The path of the member's `dataDir`. */
  readonly dataDir?: string | undefined
  /** Makes an object leave and close with the member. */
  addClient?(client: MemberClient): void
  addProblemSource?(source: () => readonly Problem[]): void
}

/** Returns the logger of a node, for a package that is given one. Test doubles have none. */
export const loggerOfNode = (node: unknown): Logger | undefined => (Object(node) as NodeInternals).sharedLogger
