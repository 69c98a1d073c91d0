/** Mutants of the saving of sharded state. The scenario is the level of durability. */
import { code, condition, drop, type Mutant } from '../mutants/mutant.ts'

export const durabilityMutants: readonly Mutant[] = [
  {
    name: 'seed serves at once',
    wrong: 'a restarted seed serves before the others have found it',
    at: 'await-discovery',
    change: code('0'),
    invariants: ['no-false-alarm', 'nothing-lost'],
    scenario: 'memory',
    seed: 8,
  },
  {
    name: 'former holder called',
    wrong: 'a caller keeps calling the previous holder of a key after a handover',
    at: 'follow-redirect',
    change: drop,
    invariants: ['no-failure'],
    scenario: 'durable',
    seed: 1,
  },
  {
    name: 'unchanged key saved',
    wrong: 'a copy that was only read counts as changed',
    at: 'detect-change',
    change: code('true'),
    invariants: ['unchanged-not-saved'],
    scenario: 'saved',
    seed: 1,
  },
  {
    name: 'reply before commit',
    wrong: 'a durable call resolves before its save',
    at: 'await-commit',
    change: condition(true),
    invariants: ['saved-before-reply'],
    scenario: 'durable',
    seed: 1,
  },
  {
    name: 'no periodic save',
    wrong: 'a changed key is not scheduled for saving',
    at: 'save-periodically',
    change: drop,
    invariants: ['saved-in-time'],
    scenario: 'saved',
    seed: 1,
  },
  {
    name: 'unknown outcome denied',
    wrong: 'a durable save that throws is said to have had no effect',
    at: 'tell-refusal',
    change: code('true'),
    invariants: ['honest-error'],
    scenario: 'durable',
    seed: 3,
  },
]
