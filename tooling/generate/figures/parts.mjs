// The measurements that `npm run figures` can repeat.

/**
 * @typedef {object} Part
 * @property {string} name The page that it writes, without folder and extension.
 * @property {string} folder The page's folder within tests/measurements.
 * @property {string[]} command A script of the root, and its arguments.
 * @property {'real-time' | 'simulated'} clock Real-time parts need an idle machine.
 * @property {boolean} [isQuoted] Whether the README or docs/performance.md quotes the page.
 * @property {boolean} [missesBands] The command exits with 1 for differences from a paper, which its page explains.
 * @property {Record<string, string>} [env]
 */

/** @type {(name: string, command: string, more?: Partial<Part>) => Part} */
const realTime = (name, command, more) => ({
  name,
  folder: '.',
  command: command.split(' '),
  clock: 'real-time',
  ...more,
})

/** @type {(name: string, more?: Partial<Part>) => Part} */
const experiment = (name, more) => ({
  name,
  folder: 'experiments',
  command: ['simulate', name],
  clock: 'simulated',
  ...more,
})

export const parts = [
  realTime('propagation', 'bench --propagation --write', { isQuoted: true }),
  realTime('cost', 'bench --cost --write', { isQuoted: true }),
  realTime('messaging-speed', 'bench --messaging --write', { isQuoted: true }),
  realTime('many-members', 'scale crowd --write'),
  realTime('sizing', 'scale sizing --write', { isQuoted: true, clock: 'simulated' }),
  realTime('speed', 'bench --write'),
  realTime('start', 'bench --start --write'),
  realTime('failover', 'bench --failover --write'),
  realTime('gossip-settings', 'bench --gossip --write'),
  realTime('sharding-speed', 'bench --sharding --write'),
  realTime('handover', 'bench --handover --write'),
  realTime('map', 'bench --map --write'),
  realTime('map-speed', 'bench --map-speed --write', { isQuoted: true }),
  realTime('quorum', 'bench --quorum --write'),
  realTime('heap', 'bench --heap --write', { clock: 'simulated' }),
  realTime('streams', 'bench --streams --write'),
  realTime('http', 'bench --http --write'),
  realTime('scaling', 'bench --scaling --write'),
  realTime('ring-growth', 'bench --growth'),
  realTime('leases', 'databases faults', { env: { HEARSAY_TEST_RUNS: 'full', HEARSAY_LEASES: 'full' } }),
  experiment('simulator-speed', { clock: 'real-time' }),
  experiment('partition-recovery'),
  experiment('mass-join'),
  experiment('address-change'),
  experiment('gossip-spread'),
  experiment('crash-detection'),
  experiment('broken-zones', { isQuoted: true }),
  experiment('false-positives', { missesBands: true }),
  experiment('epidemics'),
  experiment('store-propagation'),
  experiment('hang-detection'),
  experiment('read-rate'),
  experiment('memberlist-baseline'),
]

/** @type {(part: Part) => string[]} */
export const groupsOf = ({ clock, isQuoted }) => ['all', clock, ...(isQuoted ? ['quoted'] : [])]
