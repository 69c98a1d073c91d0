/** Mutants of messaging. Each names the invariant that must catch it, which shows that every invariant can fail. */
import { code, condition, drop, type Mutant, value } from '../mutants/mutant.ts'
import type { DeliveryViolation } from './invariants.ts'

const blockedRelay = {
  wrong: 'a relayed connection carries nothing',
  at: 'relay-window',
  change: condition(true),
}

export const deliveryMutants: readonly (Mutant & { readonly invariant: DeliveryViolation['checker'] })[] = [
  {
    name: 'retransmission delivered',
    wrong: 'a batch that is sent again on a new connection is delivered again',
    at: 'skip-repeated',
    change: value(() => false),
    invariant: 'once-in-order',
  },
  {
    name: 'absence not reported',
    wrong: 'a member that returns is not told of the senders that stopped meanwhile',
    at: 'report-absence',
    change: drop,
    invariant: 'delivered-or-gap',
  },
  {
    name: 'leave without a handover',
    wrong: 'a member that leaves does not say who lacks its messages',
    at: 'hand-over-debts',
    change: code('new Set()'),
    invariant: 'delivered-or-gap',
  },
  {
    name: 'silent sender forgotten',
    wrong: 'a sender that stops while it is cut off causes no gap',
    at: 'presume-stopped',
    change: drop,
    invariant: 'delivered-or-gap',
  },
  {
    name: 'nothing retained for the dead',
    wrong: 'a member that was declared dead for seconds gets a gap instead of its messages',
    at: 'include-absent',
    change: code('peer.excludedAfter = this.#broadcasts, false'),
    invariant: 'no-needless-gap',
  },
  {
    name: 'unresponsive member awaited',
    wrong: 'a publisher waits until an unresponsive member is declared dead',
    at: 'skip-unresponsive',
    change: drop,
    invariant: 'bounded-wait',
  },
  {
    name: 'listeners wait for each other',
    wrong: 'listeners that await publish on several members deadlock after a burst',
    at: 'break-cycle',
    change: condition(true),
    invariant: 'bounded-wait',
  },
  { ...blockedRelay, name: 'messages not relayed', invariant: 'messages-flow' },
  { ...blockedRelay, name: 'requests not relayed', invariant: 'requests-work' },
  { ...blockedRelay, name: 'presence not relayed', invariant: 'state-spreads' },
  {
    name: 'broken link not reported',
    wrong: 'a broken link is missing from problems()',
    at: 'report-links',
    change: code('[]'),
    invariant: 'reported',
  },
  {
    name: 'hanging listener not reported',
    wrong: 'a listener that hangs on a quiet topic is missing from problems()',
    at: 'report-stall',
    change: drop,
    invariant: 'reported',
  },
  {
    name: 'aborted subscribe unhandled',
    wrong: 'aborting a subscribe that nobody awaits is an unhandled rejection',
    at: 'subscribe-unawaited',
    change: code('this.#subscribe(name, schema, listener as TopicListener, options)'),
    invariant: 'no-exception',
  },
  {
    name: 'complete leave forgotten',
    wrong: 'a quick restart under the same name causes a gap',
    at: 'keep-complete-leave',
    change: drop,
    invariant: 'no-needless-gap',
  },
  {
    name: 'first member list taken for joins',
    wrong: 'a joiner passes a gap on to the members that ran before it',
    at: 'inherited-margin',
    change: condition(false),
    invariant: 'no-needless-gap',
  },
]
