// The suites of each stage. docs/testing.md describes them.

import { NEWEST_NODE, SUPPORTED_NODES } from '../node-binary.mjs'

/**
 * @typedef {object} Suite
 * @property {string} name
 * @property {string} run A shell command.
 * @property {'first' | 'setup' | 'waiting' | 'computing' | 'alone'} lane When it runs: see schedule.mjs.
 * @property {string} [node] The version of Node.js.
 * @property {boolean} [hasFullRun] Whether the nightly stage repeats it with `HEARSAY_TEST_RUNS=full`.
 * @property {number} [shown] The number of output lines that are printed if it passes.
 */

/** The version of Node.js for every suite that names no other. */
export const DEFAULT_NODE = '24'

/** @returns {Suite[]} */
const inLane = (lane, suites) => suites.map((suite) => ({ ...suite, lane }))
const simulate = (name, args) => ({ name, run: `npm run -s simulate -- ${args}`, shown: 60 })
const bench = (name, args = '') => ({ name, run: `npm run bench -- ${args}`, shown: 40 })
const buildPeers = (suite) => ({
  name: `Go programs of tests/${suite}`,
  // With fewer garbage collections, the compiler fills an empty build cache sooner.
  run: `GOGC=400 node --import ./scripts/vitest/register-hooks.mjs -e "(await import('./tests/${suite}/src/build-peers.ts')).setup()"`,
})

/** Suites that need no Go peers, servers or browsers. */
const check = [
  { name: 'npm test', run: 'npm test', shown: 30, lane: 'first' },
  ...inLane('setup', [
    { name: 'lint', run: 'npm run -s lint' },
    { name: 'types', run: 'npm run -s typecheck' },
  ]),
  ...inLane('waiting', [
    { name: 'the manual and the examples', run: 'npm run test:manual' },
    { name: 'bundled programs', run: 'npm run test:programs' },
    { name: 'load tests', run: 'npm run test:load' },
    { name: 'demo', run: 'npm run demo -- --once', shown: 60 },
  ]),
  ...inLane('computing', [
    { name: 'generated files', run: 'npm run -s generate -- --check' },
    { name: 'simulation tests', run: 'npm run test:simulations -- --maxWorkers=1' },
    simulate('sampled simulations', 'sample'),
    // The nightly stage replays the other targets, which would add minutes.
    simulate('recorded mutants', 'mutants --replay --of messaging,leases,outages'),
  ]),
]

/**
 * Suites with real programs. Long ones come first, so that the lanes finish together. Interop and leases each start
 * many processes, and must not overlap: leases would miss their renewals.
 */
const interop = [
  ...inLane('setup', ['interop', 'leases'].map(buildPeers)),
  { name: 'recorded vectors', run: 'node tests/interop/src/record-vectors.mjs --check', lane: 'setup' },
  ...inLane('waiting', [
    { name: 'interop', run: 'npm run interop', shown: 40, hasFullRun: true },
    { name: 'network faults', run: 'npm run interop -- --root chaos', shown: 40 },
    { name: 'real processes', run: 'npx vitest run --root tests/deployment', hasFullRun: true },
    { name: 'packages', run: 'node tests/packages/main.mjs', shown: 40 },
    { name: 'leases on real servers', run: 'npm run leases', shown: 40, hasFullRun: true },
    { name: 'programs of released commits', run: 'npm run test:released', hasFullRun: true },
    { name: 'browser', run: 'node tests/browser/main.mjs' },
    { name: 'layout of the manual', run: 'node tests/browser/manual.mjs' },
    { name: 'rooms in a browser', run: 'npx vitest run --root tests/browser/rooms', hasFullRun: true },
    { name: 'Socket.IO beside the Redis adapters', run: 'npx vitest run --root tests/socket-io', hasFullRun: true },
    { name: '30 members on one machine', run: 'npm run -s scale -- crowd --nodes 30 --processes 2 --minutes 0.25' },
    { name: 'demo in a terminal', run: 'node tests/terminal/demo.mjs' },
    bench('bench', '--quick --only lzw,memory'),
    bench('propagation beside dskit', '--propagation --quick'),
  ]),
]

const inFull = 'HEARSAY_TEST_RUNS=full HEARSAY_TEST_SEED=random'
/** Suites with real programs that leave some of their cases to the nightly stage: see vitest.runs.ts. */
const shortened = interop.filter(({ hasFullRun }) => hasFullRun)
const otherNodes = SUPPORTED_NODES.filter((version) => version !== DEFAULT_NODE)

/** Suites that are too long for the gate, and the full versions of those that it samples. */
const nightly = [
  ...inLane('setup', ['interop', 'leases'].map(buildPeers)),
  ...inLane('waiting', [
    {
      name: 'a thousand nights of the job runner',
      run: 'HEARSAY_NIGHTS=1000 npm run leases -- nightly-job',
      shown: 20,
    },
    // One suite, because both build in the checkout.
    {
      name: 'packages on every Node.js, and ways to install',
      run: `node tests/packages/main.mjs --full --manual --node ${otherNodes} && node tests/packages/installs.mjs`,
      shown: 40,
    },
  ]),
  ...inLane('alone', [
    { name: 'unit tests in full', run: `${inFull} npm test`, shown: 30 },
    { name: 'bundled programs in full', run: `${inFull} npm run test:programs` },
    { name: 'load tests in full', run: `${inFull} npm run test:load` },
    { name: 'simulation tests in full', run: `${inFull} npm run test:simulations` },
    ...shortened.map(({ name, run }) => ({ name: `${name} in full`, run: `HEARSAY_TEST_RUNS=full ${run}` })),
    { name: `npm test on Node.js ${NEWEST_NODE}`, run: 'npm test', node: NEWEST_NODE },
    ...otherNodes.map((node) => ({
      name: `servers under load on Node.js ${node}`,
      run: 'npm run test:load -- accept-backlog daemon.test mounting',
      node,
    })),
    {
      name: 'the two commands from a source archive',
      run: `node tests/packages/archive.mjs ${SUPPORTED_NODES.join(' ')}`,
      shown: 40,
    },
    {
      name: 'fuzz',
      run: 'npm run -s fuzz -- --packets 10000000 --chunks 1000000 --connections 200000 --responses 50000',
    },
    { name: 'faults that fuzzing must find', run: 'npm run -s fuzz -- --planted' },
    simulate('simulated clusters', 'swarm --seeds 10000 --nodes 20'),
    simulate('simulated stores', 'kv --seeds 2000 --nodes 8'),
    simulate('simulated dissemination', 'dissemination --seeds 600 --nodes 200'),
    simulate('dissemination among 1,000', 'dissemination --size 1000'),
    simulate('simulated messages', 'messaging --seeds 5000'),
    simulate('simulated leases', 'leases --seeds 1000000'),
    simulate('simulated nodes', 'nodes --seeds 50'),
    simulate('simulated delivery', 'delivery --seeds 1000'),
    simulate('simulated outages', 'outages --seeds 3800'),
    simulate('simulated sharded state', 'sharding --seeds 1000'),
    simulate('simulated durability of sharded state', 'durability --seeds 1000'),
    simulate('simulated wrong clocks', 'clocks --seeds 1000'),
    simulate('simulated ticks of a scheduled job', 'ticks --seeds 120'),
    simulate('a simulated month', 'month --seed 1'),
    simulate('another simulated month', 'month --seed 2'),
    simulate('recorded mutants', 'mutants --replay'),
    simulate('search for every mutant', 'mutants'),
    simulate('experiments', 'all --smoke'),
    { name: 'leases under faults, measured', run: 'HEARSAY_LEASES=full npm run leases -- faults', shown: 30 },
    { name: 'a week of ordinary operation', run: 'npm run -s scale -- week', shown: 30 },
    { name: 'demo as JSON', run: 'npm run -s demo -- --once --json' },
    { name: 'site', run: 'node scripts/site.mjs' },
    { name: 'completion in shells', run: 'node tests/terminal/completion.mjs' },
    { name: '100 members on one machine', run: 'npm run -s scale -- crowd --nodes 100 --processes 4 --minutes 5' },
    bench('bench'),
    bench('propagation beside dskit', '--propagation'),
    bench('speed of sharded state', '--sharding'),
    bench('cost of the store and the ring', '--cost'),
    bench('cost as collections grow', '--scaling'),
  ]),
]

/** @type {Readonly<Record<string, readonly Suite[]>>} */
export const stages = { gate: [...interop, ...check], check, interop, nightly }
