/** What the members think of each other. */
import type { MemberStatus } from '@hearsay/node'
import type { MemberJson } from '../src/page/state.ts'

export type Opinion = MemberStatus | 'unknown'

/** From worst to best. */
export const opinions: readonly Opinion[] = ['dead', 'left', 'suspect', 'unknown', 'alive']

export const opinionOf = (observer: MemberJson, { name }: MemberJson): Opinion => observer.statuses[name] ?? 'unknown'

/** Returns the opinions that the other running members have of `member`. */
export const opinionsOf = (member: MemberJson, all: readonly MemberJson[]): readonly Opinion[] =>
  all.filter((other) => other !== member && other.condition === 'running').map((other) => opinionOf(other, member))

export const worst = (given: readonly Opinion[]): Opinion => opinions.find((each) => given.includes(each)) ?? 'alive'
