/** The sentence that sums up the cluster. */
import { hasEnded } from '../src/member-state.ts'
import type { DemoJson } from '../src/page/state.ts'
import { opinionsOf, worst } from './opinions.ts'

export function headlineOf({ members, isStarting }: DemoJson): string {
  const running = members.filter(({ condition }) => condition === 'running')
  if (isStarting) return 'The members are starting …'
  if (members.every(hasEnded)) return 'All are dead. Restart one.'
  if (members.some(({ side }) => side > 0)) return 'The network is split in two'
  if (running.length < members.length) return `${running.length} of ${members.length} members are running`
  if (members.length === 1) return 'One member runs alone'
  const isAgreed = members.every((member) => worst(opinionsOf(member, members)) === 'alive')
  return isAgreed ? `All ${members.length} members see each other` : 'The members disagree …'
}
