/** Mutants of the sharded state, covering each step of a call, a claim and a handover. */
import { code, condition, drop, type Mutant, value } from '../mutants/mutant.ts'

export const shardingMutants: readonly Mutant[] = [
  {
    name: 'call overtakes',
    wrong: 'a call runs although its predecessor was refused',
    at: 'keep-order',
    change: condition(false),
  },
  {
    name: 'refusal forgotten',
    wrong: 'a waiting call that is refused still counts as admitted',
    at: 'forget-refused',
    change: drop,
  },
  {
    name: 'resent in any order',
    wrong: 'refused calls are sent again in the order of their refusals',
    at: 'resend-in-order',
    change: code('lane.waiting!'),
  },
  {
    name: 'unsent call fails',
    wrong: 'a call that was not sent is not sent again',
    at: 'retry-unsent',
    change: condition(false),
  },
  {
    name: 'result not copied',
    wrong: 'the next method changes the result of the last',
    at: 'copy-result',
    change: code('[result]'),
  },
  {
    name: 'holder denies',
    wrong: 'a holder lets another member claim its shard',
    at: 'deny-held',
    change: value(() => () => false),
  },
  { name: 'claims unannounced', wrong: 'two members claim a shard at once', at: 'mark-claiming', change: drop },
  {
    name: 'members asked once',
    wrong: 'a claim overlooks a shard in transit',
    at: 'ask-twice',
    change: condition(false),
  },
  {
    name: 'offered shard serves',
    wrong: 'methods start while the shard is being offered',
    at: 'freeze',
    change: code('this.isHeld && this.#table.placement.hasQuorum'),
  },
  { name: 'minority serves', wrong: 'minMembers is ignored', at: 'require-quorum', change: code('true') },
  {
    name: 'shard kept',
    wrong: 'the sender goes on holding a shard that was accepted',
    at: 'release-shard',
    change: drop,
  },
  {
    name: 'unknown outcome not repeated',
    wrong: 'an offer whose answer was lost counts as declined',
    at: 'repeat-unknown',
    change: condition(true),
  },
  {
    name: 'repeated offer accepted again',
    wrong: 'a repeated offer is taken for a new one',
    at: 'remember-offer',
    change: code('undefined'),
  },
  {
    name: 'repeated delivery refused',
    wrong: 'the sender keeps keys that were delivered',
    at: 'remember-delivery',
    change: code('false'),
  },
  {
    name: 'snapshot not awaited',
    wrong: 'the receiver serves a key before its snapshot arrives',
    at: 'await-copy',
    change: condition(false),
  },
  { name: 'snapshot not sent', wrong: 'a key moves without its state', at: 'send-snapshot', change: condition(false) },
  {
    name: 'undelivered keys dropped',
    wrong: 'the sender drops its keys when the receiver dies',
    at: 'take-back',
    change: condition(false),
  },
  { name: 'dead sender awaited', wrong: 'keys stay blocked when their sender dies', at: 'end-wait', change: drop },
  {
    name: 'leave without a handover',
    wrong: 'a member leaves before it has handed over',
    at: 'hand-over-on-leave',
    change: code('undefined'),
  },
  {
    name: 'callers not stopped',
    wrong: 'a member closes while calls to it are in flight',
    at: 'stop-callers',
    change: drop,
  },
  { name: 'last host does not save', wrong: 'the last host drops its keys', at: 'save-last', change: code('0') },
  {
    name: 'conflict not reported',
    wrong: 'the second copy of a key is dropped silently',
    at: 'report-conflict',
    change: drop,
  },
]
