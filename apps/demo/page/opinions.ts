/** What the members think of each other. */
import type { MemberStatus } from '@hearsay/node'
import type { MemberJson } from '../src/page/state.ts'

export type Opinion = MemberStatus | 'unknown'

/** From worst to best. */
const opinions: readonly Opinion[] = ['dead', 'left', 'suspect', 'unknown', 'alive']

export const opinionOf = (observer: MemberJson, { name }: MemberJson): Opinion => observer.statuses[name] ?? 'unknown'

/** Returns the opinions that the other running members have of `member`. */
export const opinionsOf = (member: MemberJson, all: readonly MemberJson[]): readonly Opinion[] =>
  all.filter((other) => other !== member && other.condition === 'running').map((other) => opinionOf(other, member))

export const worst = (given: readonly Opinion[]): Opinion => opinions.find((each) => given.includes(each)) ?? 'alive'

/**
 * Returns a text such as `2 see it dead, 1 alive`. A member cannot reach one that it does not list, which it has either
 * never met or removed some time after its death. If that one has ended, it is just gone.
 */
export function describe(given: readonly Opinion[], isEnded = false): string {
  const unlisted = isEnded ? 'gone' : 'unreachable'
  return opinions
    .map((opinion) => [opinion, given.filter((each) => each === opinion).length] as const)
    .filter(([, count]) => count > 0)
    .map(([opinion, count], index) => {
      const verb = index > 0 ? '' : count === 1 ? 'sees it ' : 'see it '
      return `${count} ${verb}${opinion === 'unknown' ? unlisted : opinion}`
    })
    .join(', ')
}
