/** Mutants of the dissemination of store changes. */
import { code, condition, drop, type Mutant } from '../mutants/mutant.ts'

export const disseminationMutants: readonly Mutant[] = [
  {
    name: 'change not sent',
    wrong: 'a writer does not broadcast its changes',
    at: 'broadcast-local',
    change: drop,
    invariants: ['every-member'],
    seed: 12,
  },
  {
    name: 'always gossip',
    wrong: 'every change is gossiped as well',
    at: 'also-gossip',
    change: condition(true),
    invariants: ['no-gossip'],
    seed: 12,
  },
  {
    name: 'slow timeout',
    wrong: 'a stalled link is noticed after two seconds',
    at: 'ack-timeout',
    change: code('pending.sentAt + 2000'),
    invariants: ['no-worse-than-gossip'],
    seed: 7,
  },
]
