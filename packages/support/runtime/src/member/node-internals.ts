import type { Logger } from '../logging/logger.ts'
import type { System } from '../time/system.ts'
import type { NodeActivity } from './activity.ts'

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
  addProblemSource?(source: () => readonly Problem[]): void
}

/** Returns the logger of a node, for a package that is given one. Test doubles have none. */
export const loggerOfNode = (node: unknown): Logger | undefined => (Object(node) as NodeInternals).sharedLogger
