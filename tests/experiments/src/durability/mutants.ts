/** Mutants of the sharded state, covering periodic saves, durable calls and the checks of doubtful copies. */
import { code, condition, drop, type Mutant } from '../mutants/mutant.ts'

export const durabilityMutants: readonly Mutant[] = [
  {
    name: 'seed serves at once',
    wrong: 'a restarted seed serves before the others have found it',
    at: 'await-discovery',
    change: code('0'),
  },
  {
    name: 'unchanged key saved',
    wrong: 'a copy that was only read counts as changed',
    at: 'detect-change',
    change: code('true'),
  },
  {
    name: 'unchanged copy wins',
    wrong: 'a copy without changes replaces one with changes',
    at: 'prefer-changes',
    change: condition(false),
  },
  { name: 'pause unnoticed', wrong: 'a resumed member trusts its copies', at: 'notice-pause', change: drop },
  {
    name: 'reply before commit',
    wrong: 'a durable call resolves before its save',
    at: 'await-commit',
    change: condition(true),
  },
  {
    name: 'no periodic save',
    wrong: 'a changed key is not scheduled for saving',
    at: 'save-periodically',
    change: drop,
  },
  {
    name: 'doubtful copy serves',
    wrong: 'methods run on a doubtful copy without a check',
    at: 'check-before-serving',
    change: drop,
  },
  {
    name: 'doubtful copy saved',
    wrong: 'a doubtful copy is saved without a check',
    at: 'check-before-saving',
    change: condition(false),
  },
  { name: 'commit skipped', wrong: 'durable calls resolve without a save', at: 'commit-durable', change: drop },
  {
    name: 'rejected changes kept',
    wrong: 'a durable copy outlives its failed save',
    at: 'reset-durable',
    change: drop,
  },
  {
    name: 'failed save forgotten',
    wrong: 'a late commit counts as the write of another member',
    at: 'remember-attempt',
    change: drop,
  },
  {
    name: 'failed save not retried',
    wrong: 'a key stays unsaved after the database has recovered',
    at: 'retry-save',
    change: drop,
  },
]
