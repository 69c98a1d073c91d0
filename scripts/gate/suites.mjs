// The suites of each stage. docs/testing.md describes them.

import { randomInt } from 'node:crypto'
import { OLDEST_NODE, SUPPORTED_NODES } from '../node-binary.mjs'

/**
 * @typedef {object} Suite
 * @property {string} name
 * @property {string} run A shell command.
 * @property {'first' | 'setup' | 'exploring' | 'waiting' | 'computing' | 'sleeping' | 'etcd' | 'batch'} lane When it
 * runs: see schedule.mjs.
 * @property {string} [node] The version of Node.js.
 * @property {boolean} [hasFullRun] Whether the nightly stage repeats it with `HEARSAY_TEST_RUNS=full`.
 * @property {boolean} [maySkip] Whether its tests may skip themselves, because another suite runs all of them.
 * @property {number} [shown] The number of output lines that are printed if it passes.
 */

/** The version of Node.js for every suite that names no other. */
export const DEFAULT_NODE = '24'

/** @returns {Suite[]} */
const inLane = (lane, suites) => suites.map((suite) => ({ ...suite, lane }))
const simulate = (name, args) => ({ name, run: `npm run -s simulate -- ${args}`, shown: 60 })
const bench = (name, args = '') => ({ name, run: `npm run bench -- ${args}`, shown: 40 })
const buildPeers = (suite) => ({
  name: `peers and servers of tests/${suite}`,
  hasFullRun: true,
  // With fewer garbage collections, the compiler fills an empty build cache sooner.
  run: `GOGC=400 node --import ./scripts/vitest/register-hooks.mjs -e "(await import('./tests/${suite}/src/build-peers.ts')).setup()"`,
})

/** Suites that need no Go peers, servers or browsers. */
const check = [
  { name: 'npm test', run: 'npm test', shown: 30, lane: 'first', hasFullRun: true },
  ...inLane('setup', [
    { name: 'lint', run: 'npm run -s lint' },
    { name: 'types', run: 'npm run -s typecheck' },
  ]),
  ...inLane('waiting', [
    { name: 'the manual and the examples', run: 'npm run test:manual' },
    { name: 'real-time tests', run: 'npm run test:realtime', hasFullRun: true },
  ]),
  ...inLane('computing', [
    { name: 'generated files', run: 'npm run -s generate -- --check' },
    { name: 'simulation tests', run: 'npm run test:simulations -- --maxWorkers=1', hasFullRun: true },
    simulate('sampled simulations', 'sample'),
    // The nightly stage replays the other targets, which would add minutes.
    simulate('mutants', 'mutants --of messaging,leases,outages'),
  ]),
]

/** A shell expression for the test files that name a loopback address or use sockets directly. */
const socketTests = `$(git grep -lE '127[.]0[.]|node:(net|dgram)' -- 'apps/*.test.ts' 'packages/*.test.ts')`

/** Suites with real programs. Long ones come first, so that the lanes finish together. */
const interop = [
  ...inLane('setup', ['interop', 'leases'].map(buildPeers)),
  { name: 'recorded vectors', run: 'node tests/interop/src/record-vectors.mjs --check', lane: 'setup' },
  ...inLane('waiting', [
    { name: 'interop', run: 'npm run interop', shown: 40, hasFullRun: true },
    { name: 'network faults', run: 'npm run interop -- --root chaos', shown: 40 },
    { name: 'real processes', run: 'npx vitest run --root tests/deployment', hasFullRun: true },
    { name: 'packages', run: 'node tests/packages/main.mjs', shown: 40 },
    { name: 'programs of released commits', run: 'npm run test:released' },
    {
      name: 'socket tests on a Mac-like network',
      run: `node tests/platforms/mac-like.mjs npm test -- --maxWorkers=2 ${socketTests}`,
      maySkip: true,
    },
    { name: 'lazy loading on Node.js 22.2', run: 'node tests/platforms/without-get-builtin-module.mjs' },
    { name: 'browser', run: 'node tests/browser/main.mjs' },
    { name: 'layout of the manual', run: 'node tests/browser/manual.mjs' },
    { name: 'rooms in a browser', run: 'npx vitest run --root tests/browser/rooms', hasFullRun: true },
    { name: 'Socket.IO beside the Redis adapters', run: 'npx vitest run --root tests/socket-io', hasFullRun: true },
    { name: '30 members on one machine', run: 'npm run -s scale -- crowd --nodes 30 --processes 2 --minutes 0.25' },
    { name: 'demo in a terminal', run: 'node tests/terminal/demo.mjs', shown: 25 },
  ]),
  ...inLane('etcd', [{ name: 'leases on real servers', run: 'npm run leases', shown: 40, hasFullRun: true }]),
]

const inFull = (suite) => ({
  ...suite,
  name: `${suite.name}, in full`,
  run: `HEARSAY_TEST_RUNS=full HEARSAY_TEST_SEED=random ${suite.run}`,
})
const otherNodes = SUPPORTED_NODES.filter((version) => version !== DEFAULT_NODE)
/** Runs a simulation with new seeds until its time budget is used. */
const explore = (args) =>
  simulate(`random seeds of ${args.replace(/ --\S+ \d+/g, '')}`, `${args} --from random --minutes 0.3`)

/** Suites that are too long for the gate, and the full versions of those that it samples. */
const nightly = [
  ...[...interop, ...check].filter(({ hasFullRun }) => hasFullRun).map(inFull),
  ...inLane('exploring', [
    ...['swarm --nodes 20 --shrink 0', 'kv --nodes 8', 'messaging', 'leases'].map((args) =>
      explore(`${args} --workers 1`),
    ),
    ...[
      'dissemination --nodes 40',
      'routine',
      'routine --composed',
      'nodes',
      'delivery',
      'outages',
      'zones',
      'sharding',
      'durability',
      'clocks',
      'ticks',
    ].map(explore),
  ]),
  { name: 'restarts beside dskit', run: 'npm run interop -- --root restarts', shown: 70, lane: 'sleeping' },
  ...inLane('waiting', [
    inFull({ name: 'programs of released commits', run: 'npm run test:released -- --exclude callbacks.test.ts' }),
    ...otherNodes.map((node) => ({
      name: `servers under load on Node.js ${node}`,
      run: 'npm run test:realtime -- daemon.realtime mounting accept-backlog',
      node,
    })),
    {
      name: 'zones without a link, and faulty name servers',
      run: 'HEARSAY_TEST_RUNS=full npm run interop -- --root chaos .nightly.',
      shown: 20,
    },
    bench('bench', '--quick --only lzw,claims,memory'),
    bench('failover beside memberlist', '--failover --quick'),
    { name: 'demo as JSON', run: 'npm run -s demo -- --once --json' },
    { name: 'completion in shells', run: 'node tests/terminal/completion.mjs' },
  ]),
  ...inLane('batch', [
    { name: 'Node.js for Windows under Wine', run: 'node tests/platforms/wine.mjs', shown: 40 },
    { name: 'ways to install', run: 'node tests/packages/installs.mjs', shown: 70 },
    // One file of about 700 simulations. The default reporter prints nothing until it ends, which looks like a hang.
    inFull({
      name: 'callbacks of sharded state',
      run: 'npm run test:released -- callbacks.test.ts --reporter=verbose',
    }),
    { name: 'release to a local registry', run: 'node tests/packages/release.mjs --manual', shown: 40 },
    { name: 'packages on every runtime', run: 'node tests/packages/main.mjs --full' },
    {
      name: 'demo and npm test from a source archive',
      run: `node tests/packages/archive.mjs ${OLDEST_NODE}`,
      // One test runs TypeScript in a child process, which Node.js 20 cannot.
      maySkip: true,
    },
    { name: 'pnpm and turbo commands', run: 'node tests/packages/workspace.mjs' },
    { name: "the README's quick start", run: 'node tests/packages/readme.mjs' },
    bench('gossip settings beside dskit', '--gossip --quick'),
    simulate('mutants', 'mutants'),
    { name: 'fuzz', run: `npm run -s fuzz -- --minutes 0.5 --seed ${randomInt(2 ** 30)}` },
    { name: 'site', run: 'node scripts/site.mjs' },
  ]),
]

/** @type {Readonly<Record<string, readonly Suite[]>>} */
export const stages = { gate: [...interop, ...check], check, interop, nightly }
