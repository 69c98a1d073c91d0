/** Mutants of messaging between whole nodes. */
import { code, condition, drop, type Mutant, value } from '../mutants/mutant.ts'
import type { DeliveryViolation } from './invariants.ts'

export const deliveryMutants: readonly Mutant<DeliveryViolation['checker']>[] = [
  {
    name: 'retransmission delivered',
    wrong: 'a batch that is sent again on a new connection is delivered again',
    at: 'skip-repeated',
    change: value(() => false),
    invariants: ['once-in-order'],
    seed: 4,
  },
  {
    name: 'skipped silently',
    wrong: 'a member that was declared dead gets neither its messages nor a gap',
    at: 'include-absent',
    change: code('false'),
    invariants: ['delivered-or-gap'],
    seed: 3,
  },
  {
    name: 'dropped message resolves',
    wrong: 'publish resolves although the full queue of a listener drops its message',
    at: 'reject-dropped',
    change: condition(false),
    invariants: ['resolved-arrives'],
    seed: 0,
  },
  {
    name: 'nothing retained for the dead',
    wrong: 'a member that was declared dead for seconds gets a gap instead of its messages',
    at: 'include-absent',
    change: code('peer.excludedAfter = this.#broadcasts, false'),
    invariants: ['no-needless-gap'],
    seed: 3,
  },
  {
    name: 'unresponsive member awaited',
    wrong: 'a publisher waits until an unresponsive member is declared dead',
    at: 'skip-unresponsive',
    change: drop,
    invariants: ['bounded-wait'],
    seed: 4,
  },
  {
    name: 'relay blocked',
    wrong: 'a relayed connection carries nothing',
    at: 'relay-window',
    change: condition(true),
    invariants: ['messages-flow', 'requests-work', 'state-spreads'],
    seed: 4,
  },
  {
    name: 'broken link not reported',
    wrong: 'a broken link is missing from problems()',
    at: 'report-links',
    change: code('[]'),
    invariants: ['reported'],
    seed: 4,
  },
  {
    name: 'aborted subscribe unhandled',
    wrong: 'aborting a subscribe that nobody awaits is an unhandled rejection',
    at: 'subscribe-unawaited',
    change: code('this.#subscribe(name, schema, listener as TopicListener, options)'),
    invariants: ['no-exception'],
    seed: 4,
  },
]
