// Runs every check of the project, in three stages.
//
//   node scripts/gate.mjs                the gate: npm test, check, interop, and a reduced nightly
//   node scripts/gate.mjs check          types, style, layers, generated pages, and the tests that need only Node.js
//   node scripts/gate.mjs interop        our members among real Go processes, and leases on real servers
//   node scripts/gate.mjs nightly        long unit tests, simulated clusters, mutants, experiments, fuzzing, packages, in full
//   node scripts/gate.mjs nightly --smoke
//
// Only set-up failures and timeouts are retried (gate/retry-policy.mjs). The output ends with the names of flaky and failed tests,
// and one line that sums up all suites.

import { execute, SuiteRunner } from './gate/runner.mjs'
import { NEWEST_NODE, OLDEST_NODE, SUPPORTED_NODES } from './node-binary.mjs'

/** The version of Node.js for every suite that names no other. */
const DEFAULT_NODE = '24'

/**
 * Lanes that run in parallel. In `waiting`, members, servers and browsers mostly wait for each other, so it has priority over
 * `computing` and `building`. The suites of the lane `alone` measure time or use every core, and run afterwards.
 */
const sideBySide = ['waiting', 'computing', 'building']

const unitTests = { name: 'npm test', run: 'npm test', shown: 30 }

const check = [
  { name: 'lint', run: 'npm run -s lint', lane: 'building' },
  { name: 'types', run: 'npm run -s typecheck', lane: 'building' },
  { name: 'generated files', run: 'npm run -s generate -- --check', lane: 'building' },
  { name: 'bundled programs', run: 'npm run test:programs', lane: 'waiting' },
  { name: 'the manual and the examples', run: 'npm run test:manual', lane: 'waiting' },
  { name: 'load tests', run: 'npm run test:load', lane: 'waiting' },
  { name: 'simulation tests', run: 'npm run test:simulations', lane: 'computing' },
]

const interop = [
  { name: 'interop', run: 'npm run interop', shown: 40, lane: 'waiting' },
  { name: 'network faults', run: 'npm run interop -- --root chaos', shown: 40, lane: 'waiting' },
  { name: 'leases on real servers', run: 'npm run leases', shown: 40, lane: 'waiting' },
  { name: 'programs of released commits', run: 'npm run test:released', lane: 'waiting' },
  { name: 'real processes', run: 'npx vitest run --root tests/deployment', lane: 'waiting' },
  { name: 'Socket.IO beside the Redis adapters', run: 'npx vitest run --root tests/socket-io', lane: 'waiting' },
  { name: 'recorded vectors', run: 'node tests/interop/src/record-vectors.mjs --check', lane: 'computing' },
]

const inFull = 'HEARSAY_TEST_RUNS=full HEARSAY_TEST_SEED=random'

/** `smoke` is the reduced command for the gate. It defaults to `run`, and `null` leaves the suite to the nightly run. */
const nightly = [
  { name: 'unit tests in full', run: `${inFull} npm test`, smoke: null, shown: 30, lane: 'alone' },
  { name: 'load tests in full', run: `${inFull} npm run test:load`, smoke: null, lane: 'alone' },
  { name: 'simulation tests in full', run: `${inFull} npm run test:simulations`, smoke: null, lane: 'computing' },
  { name: `npm test on Node.js ${NEWEST_NODE}`, run: 'npm test', node: NEWEST_NODE, lane: 'alone' },
  {
    name: 'the two commands from a source archive',
    run: `node tests/packages/archive.mjs ${SUPPORTED_NODES.join(' ')}`,
    smoke: `node tests/packages/archive.mjs ${OLDEST_NODE}`,
    shown: 40,
    lane: 'alone',
  },
  { name: 'demo', run: 'npm run demo -- --once', shown: 60, lane: 'waiting' },
  { name: 'demo as JSON', run: 'npm run -s demo -- --once --json', lane: 'waiting' },
  { name: 'demo in a terminal', run: 'node tests/terminal/demo.mjs', lane: 'waiting' },
  {
    name: 'fuzz',
    run: 'npm run -s fuzz -- --packets 10000000 --chunks 1000000 --connections 200000 --responses 50000',
    smoke: 'npm run -s fuzz',
    lane: 'computing',
  },
  { name: 'faults that fuzzing must find', run: 'npm run -s fuzz -- --planted', lane: 'computing' },
  {
    name: 'simulated clusters',
    run: 'npm run -s simulate -- swarm --seeds 10000 --nodes 20',
    smoke: 'npm run -s simulate -- swarm --seeds 190 --nodes 20',
    shown: 60,
    lane: 'computing',
  },
  {
    name: 'simulated stores',
    run: 'npm run -s simulate -- kv --seeds 2000 --nodes 8',
    smoke: 'npm run -s simulate -- kv --seeds 60 --nodes 8',
    shown: 50,
    lane: 'computing',
  },
  {
    name: 'simulated dissemination',
    run: 'npm run -s simulate -- dissemination --seeds 600 --nodes 200',
    smoke: 'npm run -s simulate -- dissemination --from 100 --seeds 18 --nodes 100',
    shown: 40,
    lane: 'computing',
  },
  { name: 'dissemination among 1,000', run: 'npm run -s simulate -- dissemination --size 1000', lane: 'computing' },
  {
    name: 'simulated messages',
    run: 'npm run -s simulate -- messaging --seeds 5000',
    smoke: 'npm run -s simulate -- messaging --seeds 100',
    shown: 60,
    lane: 'computing',
  },
  {
    name: 'simulated leases',
    run: 'npm run -s simulate -- leases --seeds 1000000',
    smoke: 'npm run -s simulate -- leases --seeds 50000',
    shown: 40,
    lane: 'computing',
  },
  {
    name: 'simulated nodes',
    run: 'npm run -s simulate -- nodes --seeds 50',
    smoke: 'npm run -s simulate -- nodes --seeds 10',
    shown: 40,
    lane: 'computing',
  },
  {
    name: 'simulated delivery',
    run: 'npm run -s simulate -- delivery --seeds 1000',
    smoke: 'npm run -s simulate -- delivery --seeds 20',
    shown: 60,
    lane: 'computing',
  },
  {
    name: 'simulated sharded state',
    run: 'npm run -s simulate -- sharding --seeds 1000',
    smoke: 'npm run -s simulate -- sharding --seeds 36',
    shown: 40,
    lane: 'computing',
  },
  {
    name: 'simulated wrong clocks',
    run: 'npm run -s simulate -- clocks --seeds 1000',
    smoke: 'npm run -s simulate -- clocks --seeds 100',
    shown: 80,
    lane: 'computing',
  },
  {
    name: 'a simulated month',
    run: 'npm run -s simulate -- month --seed 1 && npm run -s simulate -- month --seed 2',
    smoke: 'npm run -s simulate -- month --days 4 --hit-seconds 120',
    shown: 70,
    lane: 'computing',
  },
  { name: 'mutants of membership', run: 'npm run -s simulate -- mutants', shown: 30, lane: 'computing' },
  {
    name: 'mutants of the store',
    run: 'npm run -s simulate -- mutants --of store --seeds 100 --nodes 8',
    shown: 30,
    lane: 'computing',
  },
  {
    name: 'mutants of dissemination',
    run: 'npm run -s simulate -- mutants --of dissemination --seeds 20 --nodes 40',
    shown: 30,
    lane: 'computing',
  },
  {
    name: 'mutants of messaging',
    run: 'npm run -s simulate -- mutants --of messaging --seeds 200 --nodes 4',
    shown: 30,
    lane: 'computing',
  },
  {
    name: 'mutants of relaying',
    run: 'npm run -s simulate -- mutants --of relays --seeds 20',
    smoke: null,
    shown: 15,
    lane: 'computing',
  },
  {
    name: 'mutants of nodes',
    run: 'npm run -s simulate -- mutants --of nodes --seeds 12 --nodes 3',
    shown: 30,
    lane: 'computing',
  },
  {
    name: 'mutants of delivery',
    run: 'npm run -s simulate -- mutants --of delivery --seeds 200 --nodes 4',
    smoke: null,
    shown: 30,
    lane: 'computing',
  },
  {
    name: 'mutants of the sharded state',
    run: 'npm run -s simulate -- mutants --of sharding --seeds 300',
    smoke: null,
    shown: 30,
    lane: 'computing',
  },
  {
    name: 'mutants of the rules for time',
    run: 'npm run -s simulate -- mutants --of clocks --seeds 45 --nodes 4',
    shown: 30,
    lane: 'computing',
  },
  {
    name: 'simulated ticks of a scheduled job',
    run: 'npm run -s simulate -- ticks --seeds 120',
    shown: 40,
    lane: 'computing',
  },
  {
    name: 'mutants of runOnce',
    run: 'npm run -s simulate -- mutants --of ticks --seeds 12 --nodes 5',
    shown: 30,
    lane: 'computing',
  },
  {
    name: 'mutants of leases',
    run: 'npm run -s simulate -- mutants --of leases --seeds 200000 --nodes 5',
    shown: 30,
    lane: 'computing',
  },
  {
    name: 'leases under faults, measured',
    run: 'HEARSAY_LEASES=full npm run leases -- faults',
    smoke: null,
    shown: 30,
    lane: 'alone',
  },
  { name: 'experiments', run: 'npm run -s simulate -- all --smoke', shown: 40, lane: 'computing' },
  { name: 'bench', run: 'npm run bench', smoke: 'npm run bench -- --quick', shown: 30, lane: 'alone' },
  {
    name: 'propagation beside dskit',
    run: 'npm run bench -- --propagation',
    smoke: 'npm run bench -- --propagation --quick',
    shown: 30,
    lane: 'alone',
  },
  {
    name: 'speed of sharded state',
    run: 'npm run bench -- --sharding',
    smoke: 'npm run bench -- --sharding --quick',
    shown: 30,
    lane: 'alone',
  },
  {
    name: 'cost of the store and the ring',
    run: 'npm run bench -- --cost',
    smoke: 'npm run bench -- --cost --quick',
    shown: 40,
    lane: 'alone',
  },
  { name: 'completion in shells', run: 'node tests/terminal/completion.mjs', lane: 'waiting' },
  { name: 'browser', run: 'node tests/browser/main.mjs', lane: 'waiting' },
  {
    name: 'packages',
    run: `node tests/packages/main.mjs --node ${SUPPORTED_NODES.filter((version) => version !== DEFAULT_NODE)}`,
    smoke: 'node tests/packages/main.mjs',
    // This suite also runs clusters, whose members would miss their probes at a low priority.
    isRealTime: true,
    lane: 'building',
    shown: 40,
  },
  { name: 'ways to install', run: 'node tests/packages/installs.mjs', shown: 20, lane: 'building' },
  { name: 'site', run: 'node scripts/site.mjs', lane: 'building' },
  {
    name: 'a thousand nights of the job runner',
    run: 'HEARSAY_NIGHTS=1000 npm run leases -- nightly-job',
    smoke: null,
    shown: 20,
    lane: 'waiting',
  },
  { name: 'a week of ordinary operation', run: 'npm run -s scale -- week', shown: 30, lane: 'waiting' },
  {
    name: 'many members on one machine',
    run: 'npm run -s scale -- crowd --nodes 100 --processes 4 --minutes 5',
    smoke: 'npm run -s scale -- crowd --nodes 30 --processes 2 --minutes 0.25',
    lane: 'waiting',
  },
]

const smoke = nightly
  .filter((suite) => suite.smoke !== null)
  .map((suite) => ({ ...suite, run: suite.smoke ?? suite.run }))
/** Groups suites into steps, which run in sequence. The lanes of a step run in parallel, and the suites of a lane in sequence. */
const steps = (suites) =>
  [sideBySide, ['alone']].map((lanes) => lanes.map((name) => suites.filter(({ lane }) => lane === name)))
const layers = {
  check: [[[unitTests]], ...steps(check)],
  interop: steps(interop),
  nightly: steps(process.argv.includes('--smoke') ? smoke : nightly),
}
// The first suite is the README's own test command, as a newcomer runs it.
const everything = [[[unitTests]], ...steps([...check, ...interop, ...smoke])]

const [layer] = process.argv.slice(2).filter((argument) => argument !== '--smoke')
if (layer !== undefined && !Object.hasOwn(layers, layer)) {
  console.error(`gate: there is no layer "${layer}"; there are ${Object.keys(layers).join(', ')}`)
  process.exit(2)
}
const runner = new SuiteRunner({ node: DEFAULT_NODE })
// Without a layer, npm test installs what is missing, as it does for a newcomer.
if (layer !== undefined) await execute('node scripts/run.mjs install')
for (const lanes of layer === undefined ? everything : layers[layer])
  await Promise.all(
    lanes.map(async (lane) => {
      for (const suite of lane)
        await runner.run(suite, { isLowPriority: lanes.length > 1 && suite.lane !== 'waiting' && !suite.isRealTime })
    }),
  )
await runner.retry()
console.log(`\n${Math.round(performance.now() / 60_000)} minutes`)
process.exit(runner.summarize() ? 0 : 1)
