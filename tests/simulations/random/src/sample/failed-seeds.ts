/**
 * Every seed that is known to have failed a simulation. The gate runs them all: add a row when you fix the next one.
 *
 * A seed generates the same case (settings, faults and workload) until its generator changes, which `caseChange` notes.
 * A seed of `routine` or `nodes` that predates disk faults may now have one, and faults in its full stop, at its end.
 * Message timing also depends on the protocol, so a row does not replace a regression test for the bug.
 */
import type { ScenarioName } from '../outages/scenarios.ts'

export interface FailedSeeds {
  /** The arguments of `npm run simulate` that repeat one run, with `SEED` in place of the seed. */
  readonly command: string
  readonly seeds: readonly number[]
  /** What went wrong. It starts with "invariant" or "harness" if the product was not at fault. */
  readonly reason: string
  /** How today's case differs from the one that failed, if it does. */
  readonly caseChange?: string
}

const swarm = 'replay --seed SEED --profile improved --nodes 20'
const nodes = 'nodes --seed SEED'
const delivery = 'delivery --seed SEED'
const outages = (scenario: ScenarioName): string => `outages --scenario ${scenario} --seed SEED`
const composed = 'routine --composed --seed SEED'
const clocks = 'clocks --seed SEED'

export const failedSeeds: readonly FailedSeeds[] = [
  {
    command: 'map --seed SEED',
    seeds: [5, 60, 221],
    reason: 'invariant: true warnings of a link, a clock and few copies were not allowed',
  },
  { command: 'orchestrated --seed SEED', seeds: [34], reason: 'a call spun when its member had given up the layout' },
  { command: 'orchestrated --seed SEED', seeds: [65], reason: 'a restarted container founded a second ring' },
  {
    command: 'orchestrated --seed SEED',
    seeds: [1283],
    reason: 'a leave dropped the keys of a successor that had ended',
  },
  {
    command: 'orchestrated --seed SEED',
    seeds: [445],
    reason: 'a restarted pod was ready before DNS listed its peers',
  },
  { command: 'orchestrated --seed SEED', seeds: [1780], reason: 'the move of a killed driver was never aborted' },
  { command: 'orchestrated --seed SEED', seeds: [1793], reason: 'a member warned of an address that DNS had dropped' },
  { command: 'map --seed SEED', seeds: [207], reason: 'a restarted container was ready before its peers found it' },
  { command: 'orchestrated --seed SEED', seeds: [1719], reason: 'a caller left with a miss that it could not report' },
  { command: outages('one-fault'), seeds: [189, 224], reason: 'healthy members declared each other dead' },
  { command: outages('one-fault'), seeds: [7, 10], reason: 'a sender whose proxy had stopped lost messages silently' },
  { command: outages('one-fault'), seeds: [14, 18], reason: 'a node joined itself through a load balancer' },
  { command: outages('one-fault'), seeds: [1657], reason: 'a sender caused a gap just before it refuted its death' },
  {
    command: outages('minority-verdict'),
    seeds: [2302, 2324],
    reason: 'Go members accepted the verdicts of a minority',
  },
  { command: outages('several-moves'), seeds: [1703], reason: "a successor ignored a late report of its name's death" },
  {
    command: outages('several-moves'),
    seeds: [1722, 1787],
    reason: 'a member missed a takeover, and declared a death',
  },
  {
    command: 'messaging --seed SEED --nodes 5',
    seeds: [5284, 178420362],
    reason: 'invariant: lossless ignored half-open connections, and slow links to releases without sessions',
  },
  {
    command: 'messaging --seed SEED --nodes 5',
    seeds: [6000, 6066, 6280],
    reason: "invariant: prompt ignored dropped idle connections, and backpressure another sender's reconnection",
  },
  { command: clocks, seeds: [784], reason: 'the model took a change and its reversal for a repeated notification' },
  { command: outages('one-fault'), seeds: [34], reason: 'a single replica left while its store was in transit' },
  {
    command: swarm,
    seeds: [
      500, 1717, 3923, 4397, 4709, 4805, 5827, 6959, 7827, 8486, 10496, 11790, 13409, 13823, 14152, 15019, 18273, 19040,
      20951, 22290, 22980, 23171, 23332, 24545, 24745, 26628, 27572,
    ],
    reason: 'gossip missed a suspect, or the members that needed its refutation',
  },
  { command: swarm, seeds: [11396, 14577], reason: 'a member that missed a leave message never learned of the leave' },
  { command: swarm, seeds: [25976], reason: 'a member that had left did not refute a forged alive message' },
  { command: swarm, seeds: [22491], reason: 'a member that had left kept advertising another such member as alive' },
  {
    command: swarm,
    seeds: [3660, 4535, 8803, 9249, 12071, 12145, 12782, 12978, 13427, 18619, 19542],
    reason: 'a slow probe made other members lose their turn',
  },
  { command: swarm, seeds: [5082, 5988, 6081], reason: 'a member that had left still announced its former address' },
  {
    command: swarm,
    seeds: [1665, 3073, 3450, 8776, 17821],
    reason: 'invariant: graceful-leave confused two addresses or two leaves of one member',
  },
  { command: swarm, seeds: [3326, 5470, 8935], reason: 'invariant: suspicion-deadline ignored address conflicts' },
  { command: swarm, seeds: [18098], reason: 'invariant: probe-fairness counted extra probes as regular ones' },
  {
    command: swarm,
    seeds: [544, 4034, 4640, 7425, 18090, 23756, 25907],
    reason: 'invariant: unknown-answers forgot the pings of a paused process',
  },
  { command: swarm, seeds: [8055], reason: 'harness: a timer on a slow clock fired forever at one instant' },
  { command: nodes, seeds: [1], reason: 'a clock jump emptied the ring' },
  { command: nodes, seeds: [3], reason: 'a new member routed keys to a dead instance; expired keys were never purged' },
  { command: nodes, seeds: [6], reason: 'a clock jump expired the published state of live members' },
  {
    command: nodes,
    seeds: [7],
    reason: 'a clock jump expired the published state of live members',
    caseChange: 'the case now also chooses whether to use a seed provider',
  },
  { command: nodes, seeds: [8], reason: 'a reused address revived a dead instance; a silent connection lasted 30 s' },
  { command: nodes, seeds: [9], reason: 'an old snapshot resurrected deleted keys' },
  { command: delivery, seeds: [395, 409, 437, 489], reason: 'needless gaps, and a slow dial delayed every publish' },
  { command: delivery, seeds: [701], reason: 'a publish waited for the start of a member whose join was slow' },
  {
    command: delivery,
    seeds: [5, 30, 34, 106, 143, 201, 262, 373, 377],
    reason: 'a leave just after a refuted suspicion caused a gap',
  },
  { command: delivery, seeds: [236], reason: 'a return from a partition counted as a join that a sender had missed' },
  { command: delivery, seeds: [41, 105, 155, 163, 197], reason: "a gap was passed on to a joiner's first member list" },
  { command: delivery, seeds: [812], reason: 'a quick restart erased the record of a complete leave' },
  { command: clocks, seeds: [727150162], reason: 'invariant: stays-removed counted a clock jump as elapsed time' },
  { command: clocks, seeds: [1], reason: 'a value from another key was lost in a key that had been deleted' },
  { command: clocks, seeds: [3, 25], reason: 'a deleted counter could not be written back' },
  { command: clocks, seeds: [5, 146], reason: 'a replaced value returned when its replacement expired' },
  { command: clocks, seeds: [7], reason: 'a value that was written back after its tombstone was purged was lost' },
  { command: clocks, seeds: [9], reason: 'watchers missed an old removal that came with a deletion of the key' },
  { command: clocks, seeds: [143], reason: 'a peer with a slow clock made a member purge its tombstones' },
  { command: clocks, seeds: [165], reason: 'a reader with a fast clock expired an entry for the others' },
  { command: clocks, seeds: [223], reason: 'a deletion by a fast clock prolonged the next write' },
  { command: clocks, seeds: [231], reason: 'a write by a slow clock lost to what its writer had read' },
  { command: clocks, seeds: [245], reason: 'a deletion by a fast clock removed a later write' },
  { command: clocks, seeds: [301], reason: 'a count that was read before it got a TTL could not be written back' },
  { command: clocks, seeds: [481], reason: 'a removal by a fast clock was lost after a correction and a restart' },
  { command: clocks, seeds: [485], reason: 'the deletion log hid a re-added element before its new addition arrived' },
  { command: clocks, seeds: [549], reason: 'a count that a fast clock had expired stayed hidden after the correction' },
  {
    command: clocks,
    seeds: [694],
    reason: 'an element that was added again vanished on a member that missed the addition',
  },
  { command: clocks, seeds: [893], reason: 'an add that was concurrent with a clear was lost' },
  {
    command: clocks,
    seeds: [914],
    reason: 'a deletion record that was not yet in effect on arrival was never applied',
  },
  { command: 'zones --seed SEED', seeds: [7], reason: 'a search for a relay began too late for a slow link' },
  {
    command: 'routine --seed SEED',
    seeds: [738],
    reason: 'invariant: no-gap ignored a send during the start of the only seed',
  },
  { command: 'zones --seed SEED', seeds: [151], reason: 'a search ignored the relays to other members of the zone' },
  { command: 'routine --seed SEED', seeds: [151], reason: 'a last join soon after the first one sent no store' },
  { command: 'routine --seed SEED', seeds: [14], reason: "a successor took its predecessor's death for its own" },
  {
    command: 'durability --level memory --seed SEED',
    seeds: [507],
    reason: 'an empty copy that was loaded just after a lone start won its conflict',
  },
  { command: outages('one-fault'), seeds: [607], reason: 'a gap preceded the refutation of a reconnected sender' },
  { command: 'delivery --seed SEED', seeds: [170], reason: 'a slow start-up was taken for a late discovery' },
  { command: 'routine --seed SEED', seeds: [397], reason: 'a replica in a crash loop did not count as replaced' },
  { command: 'routine --seed SEED', seeds: [766], reason: 'queued gossip revived an instance that had left' },
  { command: 'routine --seed SEED', seeds: [27, 173], reason: 'the only seed did not declare its former name dead' },
  { command: 'routine --seed SEED', seeds: [71], reason: 'a member that a peer had joined waited for stale seeds' },
  { command: 'routine --seed SEED', seeds: [588], reason: 'the only seed was alone until its former name was dead' },
  { command: 'routine --seed SEED', seeds: [677, 813], reason: 'a former name caused a false warning' },
  {
    command: 'routine --seed SEED',
    seeds: [269, 389],
    reason: 'invariant: gossip had the time limits of direct replication',
  },
  {
    command: 'routine --seed SEED',
    seeds: [158, 232],
    reason: 'the only seed lost its ring entry to its own tombstone',
  },
  {
    command: composed,
    seeds: [33],
    reason: 'invariant: converges did not wait for the check of a silent presence owner',
  },
  {
    command: 'routine --seed SEED',
    seeds: [20, 260, 286, 407],
    reason: 'invariant: no-slow-call ignored that a starting member buffers requests',
  },
  {
    command: 'routine --seed SEED',
    seeds: [133],
    reason: 'a restarted member got a presence snapshot only after a backoff',
  },
  {
    command: composed,
    seeds: [122],
    reason: 'a restarted member routed keys to an earlier process at its own address',
  },
  { command: composed, seeds: [55420709], reason: 'a successor got the gap for a process that had never connected' },
  {
    command: composed,
    seeds: [873375646],
    reason: 'gossip skipped a member that was not yet listed at its new address',
  },
  { command: composed, seeds: [61], reason: 'a name that returned at a new address caused false conflict events' },
  { command: composed, seeds: [97], reason: 'invariant: no-warning ignored that a seed had started after the attempt' },
  {
    command: outages('one-fault'),
    seeds: [564, 836],
    reason: 'invariant: a crash inside an outage had to cause a gap',
  },
  { command: nodes, seeds: [610171099], reason: 'the timer of an announcement outlived leave()' },
  {
    command: swarm,
    seeds: [478761113],
    reason: 'invariant: the suspicion of a responding member could not be extended',
  },
  { command: clocks, seeds: [505, 601], reason: 'invariant: the last writer had to win across a large clock step' },
  {
    command: swarm,
    seeds: [159499841, 159499880],
    reason: 'invariant: self-defence took a repeated takeover for the refutation of a stale accusation',
  },
  {
    command: swarm,
    seeds: [159500101, 159500146],
    reason: 'invariant: probe-targets took the check for a name conflict for a probe',
  },
  {
    command: composed,
    seeds: [773590701],
    reason: 'invariant: every write of a burst had to arrive by gossip',
  },
  {
    command: 'messaging --seed SEED --nodes 5',
    seeds: [588132215],
    reason: 'a restarted member still counted as unresponsive, so a broadcast did not wait for it',
  },
  {
    command: 'messaging --seed SEED --nodes 5',
    seeds: [399021637],
    reason: 'invariant: lossless ignored that a pause and a slow link together exceed the dial timeout',
  },
  {
    command: 'routine --seed SEED',
    seeds: [2159],
    reason: 'a crashed member that was listed after the last connection caused a false warning',
  },
  {
    command: 'messaging --seed SEED --nodes 5',
    seeds: [350583331],
    reason: 'a close was not answered after its last request had ended on another connection',
  },
  {
    command: clocks,
    seeds: [1034551018],
    reason: 'invariant: an edit had to beat a future timestamp that a backdated write had erased',
  },
  {
    command: clocks,
    seeds: [414464535],
    reason: 'invariant: a new member had to get a value that a rejected write had replaced everywhere',
  },
  ...['routine --seed SEED', composed].map((command) => ({
    command,
    seeds: [720479937],
    reason: "invariant: no-slow-call ignored that a joiner's request waits for the next owner's verdict",
  })),
  {
    command: 'map --seed SEED',
    seeds: [1959],
    reason: "a join that had removed the ring's only instance repeated its vote for ever, without yielding",
  },
  {
    command: 'replicas --handover --seed SEED',
    seeds: [55],
    reason: 'invariant: no-warning forbade the true report of a loss after all instances in memory had crashed',
  },
]
