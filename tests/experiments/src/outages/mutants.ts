/** Mutants of the handling of outages. Each names the invariant that must catch it. */
import { code, condition, drop, type Mutant } from '../mutants/mutant.ts'
import type { OutageViolation } from './invariants.ts'

export const outageMutants: readonly (Mutant & { readonly invariant: OutageViolation['checker'] })[] = [
  {
    name: 'gossiped death trusted',
    wrong: 'a member accepts the verdict of one whose own network had failed',
    at: 'verify-death',
    change: condition(false),
    invariant: 'no-false-death',
  },
  {
    name: 'verdict from refusals gossiped',
    wrong: 'a member that all others refused tells them that they are dead',
    at: 'keep-verdict-local',
    change: code('false'),
    invariant: 'no-early-death-gossiped',
  },
  {
    name: 'recovery not noticed',
    wrong: 'a member whose network has recovered still declares the others dead',
    at: 'probe-often',
    change: condition(false),
    invariant: 'no-death-after-recovery',
  },
  {
    name: 'own connection counted as a join',
    wrong: 'a node that a load balancer connects to itself passes requireJoin',
    at: 'recognize-self',
    change: code('false'),
    invariant: 'required-join',
  },
  {
    name: 'join by membership not noticed',
    wrong: 'a node that has joined one seed is not ready until its attempt at another has timed out',
    at: 'joined-by-membership',
    change: drop,
    invariant: 'ready-once-joined',
  },
  {
    name: 'first peer not noticed',
    wrong: 'a node that another member has joined is not ready until it next retries its seeds',
    at: 'join-at-first-peer',
    change: condition(false),
    invariant: 'ready-once-joined',
  },
  {
    name: 'closed connection taken for a crash',
    wrong: 'a sender that outlives its proxy and then crashes causes no gap',
    at: 'doubt-close',
    change: code('false'),
    invariant: 'delivered-or-reported',
  },
  {
    name: 'sender not warned',
    wrong: 'a sender that has lost all traffic leaves without a warning',
    at: 'warn-undelivered',
    change: drop,
    invariant: 'delivered-or-reported',
  },
  {
    name: 'store not handed over',
    wrong: 'a single replica leaves while its successor is still fetching the store',
    at: 'hand-over-store',
    change: condition(false),
    invariant: 'store-survives',
  },
]
