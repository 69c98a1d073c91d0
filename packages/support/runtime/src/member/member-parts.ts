/** How the objects that are built on a member, such as its rings, end with it. */
import type { TimeLimit } from '../time/timers.ts'

/** An object that uses a member's store or messaging. It leaves and closes before they do. */
export interface MemberClient {
  leave?(limit: TimeLimit): unknown
  close(): unknown
}

/** The shutdown of a member, as the packages that do not depend on membership see it. */
export interface MemberShutdown {
  readonly clients: Set<MemberClient>
  /** Leaves with a short timeout, and closes. */
  dispose(): Promise<void>
}
