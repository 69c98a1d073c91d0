/** Mutants of messaging. The messaging invariants must catch each of them within a bounded number of seeds. */
import { condition, drop, leftOf, type Mutant, value } from '../mutants/mutant.ts'

export const messagingMutants: readonly Mutant[] = [
  {
    name: 'window ignored',
    wrong: 'everything is written at once, however much the other side has not confirmed',
    at: 'wait-for-slow',
    change: condition(false),
  },
  {
    name: 'probe not resent',
    wrong: 'a probe that is lost on a connection is not resent through the transport',
    at: 'resend-probe',
    change: drop,
  },
  {
    name: 'never confirmed',
    wrong: 'what was taken is not confirmed',
    at: 'confirm-taken',
    change: condition(false),
  },
  {
    name: 'confirmations confirmed',
    wrong: 'a batch that only confirms is confirmed, too',
    at: 'confirm-taken',
    change: condition(true),
  },
  {
    name: 'confirmed and dropped',
    wrong: 'frames are confirmed, and a batch of several is not handed over',
    at: 'hand-over',
    change: condition(false),
  },
  {
    name: 'loss kept secret',
    wrong: 'who waits for a confirmation is not told that the connection is lost',
    at: 'tell-lost',
    change: drop,
  },
  {
    name: 'waits forever',
    wrong: 'what waits is not told when no connection could be opened',
    at: 'fail-waiting',
    change: condition(false),
  },
  {
    name: 'messages overtaken',
    wrong: 'what is sent in the same turn as some messages is sent before them',
    at: 'gathered-first',
    change: drop,
  },
  {
    name: 'change of connection not told',
    wrong: 'a member does not say that it has gone on elsewhere',
    at: 'tell-epoch',
    change: condition(false),
  },
  {
    name: 'late ones taken',
    wrong: 'what comes late on a connection that was given up is taken',
    at: 'too-late',
    change: value(() => false),
  },
  {
    name: 'a batch that throws',
    wrong: 'an exception comes out of the connections',
    at: 'too-late',
    change: value(() => {
      throw new Error('a mutant')
    }),
  },
  {
    name: 'closed under way',
    wrong: 'a connection is closed when the other side wants to, whatever is under way',
    at: 'close-when-quiet',
    change: leftOf('||'),
  },
  {
    name: 'sent on after closing',
    wrong: 'a member says that it begins nothing new on a connection, and goes on',
    at: 'go-elsewhere',
    change: condition(false),
  },
  {
    name: 'one a turn',
    wrong: 'only the first connection with something to write is served',
    at: 'flush-all',
    change: value((connections: Iterable<unknown>) => [...connections].slice(0, 1)),
  },
  {
    name: 'silence trusted',
    wrong: 'a connection on which an answer is awaited is never looked after',
    at: 'ask-the-silent',
    change: value(() => false),
  },
  {
    name: 'places not given back',
    wrong: 'a request that has ended keeps its place among those under way',
    at: 'next-request',
    change: condition(false),
  },
  {
    name: 'sent twice',
    wrong: 'a retransmitted batch is delivered again',
    at: 'skip-repeated',
    change: value(() => false),
  },
  {
    name: 'no retransmission',
    wrong: 'a new connection does not repeat what the last one left unacknowledged',
    at: 'retransmit',
    change: drop,
  },
  {
    name: 'no redial',
    wrong: 'a session whose connection broke waits until something else is sent',
    at: 'redial',
    change: condition(false),
  },
  {
    name: 'dropped flow kept',
    wrong: 'a connection that acknowledges nothing is not replaced',
    at: 'replace-silent',
    change: condition(false),
  },
  {
    name: 'reset kept secret',
    wrong: 'a member gives its requests up without telling the other side',
    at: 'tell-reset',
    change: condition(false),
  },
  {
    name: 'dead members skipped',
    wrong: 'broadcasts are not retained for a member that was declared dead',
    at: 'include-absent',
    change: drop,
  },
  {
    name: 'no gap',
    wrong: 'broadcasts are discarded without a gap',
    at: 'tell-gap',
    change: condition(false),
  },
  {
    name: 'no gap after a minute',
    wrong: 'a member that returns late is not told of the broadcasts that skipped it',
    at: 'gap-after-expiry',
    change: condition(false),
  },
  {
    name: 'large body overtaken',
    wrong: 'a message passes a large one that was sent before it',
    at: 'stay-behind-large',
    change: value(() => false),
  },
  {
    name: 'large body whole',
    wrong: 'a large body is not split into chunks',
    at: 'split-large',
    change: value(() => false),
  },
  {
    name: 'never paused',
    wrong: 'senders are not paused, however much waits for the application',
    at: 'pause-sender',
    change: condition(false),
  },
  {
    name: 'never resumed',
    wrong: 'a paused sender is not told when there is room again',
    at: 'resume-sender',
    change: condition(false),
  },
]
