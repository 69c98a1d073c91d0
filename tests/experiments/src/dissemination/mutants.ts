/** Mutants of dissemination. The invariants must catch each of them within a bounded number of seeds. */
import { code, condition, drop, type Mutant } from '../mutants/mutant.ts'

export const disseminationMutants: readonly Mutant[] = [
  { name: 'relays keep it', wrong: 'a relay forwards nothing', at: 'relay-range', change: drop },
  {
    name: 'first members of a range left out',
    wrong: 'members before the first relay of a range belong to nobody',
    at: 'range-start',
    change: code('member'),
  },
  { name: 'relays trusted', wrong: 'nobody waits for the report of a relay', at: 'await-relay', change: code('0') },
  { name: 'no rerouting', wrong: 'the range of a failed relay goes to nobody', at: 'reroute', change: code('[]') },
  {
    name: 'slow timeout',
    wrong: 'a stalled link is noticed after two seconds',
    at: 'ack-timeout',
    change: code('pending.sentAt + 2000'),
  },
  {
    name: 'unacknowledged ignored',
    wrong: 'there is no fallback for a member that does not acknowledge',
    at: 'unacknowledged',
    change: condition(false),
  },
  {
    name: 'unreachable ignored',
    wrong: 'there is no fallback for a member whose link is known to be down',
    at: 'unreachable-leaf',
    change: condition(false),
  },
  {
    name: 'no gossip',
    wrong: 'the fallback does not start the epidemic',
    at: 'start-gossip',
    change: condition(false),
  },
  {
    name: 'no packets',
    wrong: 'the fallback is gossip alone, a timeout late',
    at: 'fallback-packet',
    change: code('[]'),
  },
  {
    name: 'epidemic smothered',
    wrong: 'a member that got a change directly never retransmits it',
    at: 'join-epidemic',
    change: condition(false),
  },
  {
    name: 'gossip ends here',
    wrong: 'a change that came by gossip is not retransmitted',
    at: 'retransmit-gossip',
    change: drop,
  },
  {
    name: 'newcomers forgotten',
    wrong: 'a member that has just joined gets no recent changes',
    at: 'catch-up',
    change: drop,
  },
  { name: 'always gossip', wrong: 'every change is gossiped as well', at: 'also-gossip', change: condition(true) },
]
