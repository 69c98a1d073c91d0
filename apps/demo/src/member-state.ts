/** What the interactive demo knows of a member. */
import type { MemberStatus } from '@hearsay/node'

/** The fields of a member that the demo displays. */
export interface ShownMember {
  readonly name: string
  readonly condition: 'starting' | 'running' | 'stalled' | 'stopping' | 'stopped' | 'killed'
  readonly address: string
  /** The member's side of the network partition, or 0 if there is no partition. */
  readonly side: number
  /** The member's copy of the visitor's keys. */
  readonly values: ReadonlyMap<string, string>
  /** The status of each member in this member's view, by name. */
  readonly statuses: ReadonlyMap<string, MemberStatus>
  /** The URL of the member's live page. */
  readonly page: string | undefined
}

/** Whether a member has no process. */
export const hasEnded = ({ condition }: Pick<ShownMember, 'condition'>): boolean =>
  condition === 'killed' || condition === 'stopped'
