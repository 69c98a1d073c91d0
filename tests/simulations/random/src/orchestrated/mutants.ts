/** One mutant for each of the main invariants. Scripted tests kill those of all other rules: see `replicas/mutants.ts`. */
import { code, condition, drop, type Mutant } from '../mutants/mutant.ts'
import type { Invariant } from './ledger.ts'

export const orchestratedMutants: readonly Mutant<Invariant>[] = [
  {
    name: 'cut-off pods found a ring',
    wrong: 'new pods start an empty ring although DNS lists others',
    at: 'list-has-joined',
    change: condition(false),
    invariants: ['no-loss'],
    scenario: 'cut-off-deploy',
    seed: 1,
  },
  {
    name: 'new volumes found a ring',
    wrong: 'a pod with mayFound: false starts an empty ring while the old volumes are late',
    at: 'may-not-found',
    change: condition(false),
    invariants: ['quorum-read'],
    scenario: 'late-volumes',
    seed: 1,
  },
  {
    name: 'statement shared',
    wrong: 'an instance runs several reads at once',
    at: 'one-read',
    change: condition(true),
    invariants: ['one-read'],
    scenario: 'overlapping-reads',
    seed: 1,
  },
  {
    name: 'failed write forgotten',
    wrong: 'a caller does not tell a replica of the write that it has missed',
    at: 'caller-hints',
    change: drop,
    invariants: ['catch-up'],
    scenario: 'failing-handler',
    seed: 1,
  },
  {
    name: 'late list trusted',
    wrong: 'a pod that has restarted is ready before DNS lists the others',
    at: 'restart-awaits-list',
    change: condition(true),
    invariants: ['no-failed-call'],
    seed: 445,
  },
  {
    name: 'killed driver awaited',
    wrong: 'the move of a driver that has ended stays if its abort lacks a majority',
    at: 'ended-driver',
    change: code('false'),
    invariants: ['placement'],
    seed: 1780,
  },
]
