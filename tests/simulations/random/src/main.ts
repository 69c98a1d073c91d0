/** Dispatches the commands of `npm run simulate`. */
import { isUsageError } from './command-line/usage-error.ts'
import { subjectOf } from './evidence/subjects.ts'

/** The exports of a command's `command.ts`, which is in a folder named after the command. */
export interface Command {
  /** Takes the arguments after the command name, and returns the exit status. */
  run(args: readonly string[]): Promise<number>
}

/** Summaries of the commands, in the order of the help text. */
const summaries: Readonly<Record<string, string>> = {
  swarm: 'random clusters with random faults under all checkers',
  routes: 'what gets worse without each route of a change of the store',
  messaging: 'members that send and ask over connections that stay open',
  leases: 'processes that want one lease, which a store gives to one at a time',
  ticks: 'replicas that run a scheduled job once per tick, with crashes and skewed clocks',
  routine: 'an ordinary application through routine operation, without any loss, gap, slow call or false warning',
  nodes: 'whole nodes through deploys, crashes, pauses and jumps of the clock',
  delivery: 'the messaging of whole nodes under broken links, partitions, pauses and slow listeners',
  outages: 'whole nodes while the proxy or network of one member fails, behind a load balancer, and on slow links',
  zones: 'whole nodes while two zones have lost their link, and a third reaches both',
  sharding: 'sharded state through simultaneous joins and leaves, crashes, pauses and partitions',
  durability:
    'what sharded state loses without save, and that it loses nothing with a database that fails and commits late',
  replicas: 'a replicated store that keeps its data while its ring scales, deploys, crashes and stops',
  orchestrated:
    'a replicated store that Kubernetes deploys, scales and kills, with hooks that are slow, throw and hang',
  map: 'the replicated map under Kubernetes, with wrong clocks, long absences and old volumes',
  clocks: 'the store of whole nodes under wrong clocks, deletions, expiry and restored values',
  sample: 'a few seeds of each simulation above, and every seed that has ever failed',
  digests: 'a digest of all traffic and events of each seed, which a refactoring must keep',
  replay: 'one run of the swarm again, from what it printed',
  mutants: 'injected bugs, which show that the invariants can fail',
  'cold-start': 'time, bytes and connections of whole nodes that start together',
  'seed-recovery': 'time and dials until a member has found a seed that was missing',
  'simulator-speed': 'rate of the simulator, determinism, scale',
  'hang-detection': 'how soon a member that hangs is noticed (Lifeguard, table V)',
  'false-positives': 'false accusations and load (Lifeguard, tables IV and VI)',
  'read-rate': 'how false accusations depend on how fast a member reads',
  'memberlist-baseline': 'false accusations and load with the members of memberlist itself (needs Go)',
  'crash-detection': 'how soon a crash is noticed, by size (SWIM, figure 3a)',
  'gossip-spread': 'how soon an update is everywhere, by size and loss',
  'mass-join': 'a thousand members that join at once (Rapid, figure 5)',
  'partition-recovery': 'partitions that heal',
  'store-propagation': 'how soon a value of one writer is in every store, with Mimir’s defaults',
  epidemics: 'the kernel of the epidemic (Demers, tables 1 to 3)',
  'address-change': 'how soon a member is known that is back at another address',
  'broken-zones': 'false deaths while two zones have no link, beside memberlist itself (needs Go)',
  all: 'every experiment, one after the other; --smoke for the small sizes',
}

/** Runs one command and returns the exit status. `load` returns `undefined` for an unknown command. */
export async function main(
  [name, ...args]: readonly string[],
  load: (name: string) => Promise<Command> | undefined,
): Promise<number> {
  if (name === undefined || name === 'help' || name === '--help') return help(name === undefined ? 2 : 0)
  const subject = subjectOf(name)
  const command = Object.hasOwn(summaries, subject) ? load(subject) : undefined
  if (command === undefined) {
    console.error(`simulate: unknown command "${name}"; npm run simulate -- help lists them`)
    return 2
  }
  try {
    return await (await command).run(args)
  } catch (error) {
    if (!isUsageError(error)) throw error
    console.error(`simulate ${name}: ${error.message}`)
    return 2
  }
}

function help(status: number): number {
  const lines = Object.entries(summaries).map(([name, summary]) => `  ${name.padEnd(19)} ${summary}`)
  console.log(['npm run simulate -- COMMAND [options]', '', ...lines].join('\n'))
  return status
}
