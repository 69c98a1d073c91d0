/** Mutants of relaying. The scenarios must catch each of them. */
import { code, condition, drop, type Mutant } from '../mutants/mutant.ts'

export const relayMutants: readonly Mutant[] = [
  {
    name: 'route not changed',
    wrong: 'a session stays on its relayed connection when a direct one opens',
    at: 'change-route',
    change: condition(false),
  },
  {
    name: 'no direct dials',
    wrong: 'a member that is reached through a relay is never dialled directly again',
    at: 'redial-directly',
    change: drop,
  },
  {
    name: 'one candidate at a time',
    wrong: 'a search waits for a candidate that does not answer',
    at: 'widen-search',
    change: drop,
  },
  {
    name: 'searches without a pause',
    wrong: 'each call to a dead member starts a search',
    at: 'search-backoff',
    change: code('true'),
  },
  {
    name: 'dials not shared',
    wrong: 'a relay dials a paused member once for each request',
    at: 'share-hop-dial',
    change: condition(false),
  },
  {
    name: 'relay window ignored',
    wrong: 'a member sends more than a relay may hold',
    at: 'relay-window',
    change: condition(false),
  },
  {
    name: 'idle link not tested',
    wrong: 'a link that carries no calls is not reported',
    at: 'test-link',
    change: condition(false),
  },
  { name: 'no credit', wrong: 'the receiver never reopens the window', at: 'relay-credit', change: drop },
  {
    name: 'half a connection kept',
    wrong: 'a relay keeps one hop when the other has broken',
    at: 'relay-close-both',
    change: condition(false),
  },
  {
    name: 'stalled link not tested',
    wrong: 'a link that drops large packets is neither relayed nor reported',
    at: 'test-path',
    change: condition(false),
  },
  {
    name: 'black hole redialled',
    wrong: 'a session returns to a link that still drops large packets',
    at: 'retest-path',
    change: condition(false),
  },
  {
    name: 'black hole not shared',
    wrong: 'the other member moves the session back to a link that drops large packets',
    at: 'share-black-hole',
    change: condition(false),
  },
  {
    name: 'relay not tested',
    wrong: 'a relay is chosen whose own link drops large packets',
    at: 'test-relay-path',
    change: condition(false),
  },
  {
    name: 'overdue time reset',
    wrong: 'publish() stalls again on each new connection',
    at: 'stay-overdue',
    change: condition(false),
  },
  {
    name: 'progress not reported',
    wrong: 'publish() stops waiting for a member that is still receiving a batch',
    at: 'report-progress',
    change: condition(false),
  },
  {
    name: 'congestion not tolerated',
    wrong: 'publish() stops waiting during a retransmission on a congested link',
    at: 'tolerate-congestion',
    change: code('false'),
  },
  {
    name: 'congestion not shared',
    wrong: 'publish() stops waiting for a member whose connection another one starves',
    at: 'share-congestion',
    change: drop,
  },
  {
    name: 'subscriptions not awaited',
    wrong: 'the first publish() stops waiting on a congested link',
    at: 'tolerate-slow-sync',
    change: code('TOPIC_SYNC_MS'),
  },
  {
    name: 'congestion never ends',
    wrong: 'one slow message delays the recovery from a later fault',
    at: 'tolerate-congestion',
    change: code('session.congestedAtMs > 0'),
  },
  {
    name: 'overflow not reported',
    wrong: 'publish() resolves silently for a message that a full queue has discarded',
    at: 'warn-discarded-topic',
    change: drop,
  },
  {
    name: 'missed refutation not requested',
    wrong: 'a member that has missed a refutation declares a member of the other zone dead',
    at: 'ask-for-refutation',
    change: drop,
  },
  {
    name: 'long queue ignored',
    wrong: 'publish() does not wait for a new connection, and overflows the queue',
    at: 'wait-when-backlogged',
    change: code('false'),
  },
  {
    name: 'narrow first search',
    wrong: 'a search gives up before it has tried the only relay between two zones',
    at: 'wide-search',
    change: condition(true),
  },
  {
    name: 'relays in list order',
    wrong: 'one relay carries all links between two zones',
    at: 'shuffle-candidates',
    change: code('() => 0'),
  },
]
