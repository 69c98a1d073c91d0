// The suites of each stage. tests/README.md describes them. Long suites come first, so that a lane's slots finish
// together.

import { randomInt } from 'node:crypto'

/**
 * @typedef {object} Suite
 * @property {string} name
 * @property {string} run A shell command.
 * @property {'exclusive' | 'cpu' | 'realtime' | 'background'} lane When it runs: see schedule.mjs.
 * @property {boolean} [needsOnlyNode] Whether the stage `check` runs it.
 * @property {number} [shown] The number of output lines that are printed if it passes.
 */

/** @returns {Suite[]} */
const inLane = (lane, suites) => suites.map((suite) => ({ ...suite, lane }))
const withOnlyNode = (suite) => ({ ...suite, needsOnlyNode: true })
const inFull = (suite) => ({ ...suite, name: `${suite.name}, in full`, run: `HEARSAY_TEST_RUNS=full ${suite.run}` })
const withWorkers = (count, suite) => ({ ...suite, run: `${suite.run} --maxWorkers=${count}` })
const without = (suite, files) => ({
  ...suite,
  run: [suite.run, ...files.map((file) => `--exclude '**/${file}'`)].join(' '),
})
const simulate = (name, args) => ({ name, run: `npm run -s simulate -- ${args}`, shown: 30 })
const bench = (name, args) => ({ name, run: `npm run bench -- ${args}`, shown: 40 })
const buildPeers = (folder) =>
  // With fewer garbage collections, the compiler fills an empty build cache sooner.
  `GOGC=400 node -e "(await import('./tests/programs/${folder}/src/build-peers.ts')).setup()"`

// The gate runs a share of each of these suites, and the nightly stage runs them in full.
const unit = { name: 'npm test', run: 'npm test', shown: 30 }
const scenarios = { name: 'simulation tests', run: 'npm run test:simulations --' }
const realtime = { name: 'real-time tests', run: 'npm run test:realtime' }
const peers = { name: 'Go peers and servers', run: ['interop', 'databases'].map(buildPeers).join(' && ') }
const oracles = { name: 'oracles in Go', run: 'npm run interop -- .sim. --maxWorkers=1' }
const interop = { name: 'interop', run: `npm run interop -- --exclude '**/*.sim.*'`, shown: 40 }
/** Its ring entries get no heartbeats, so they turn unhealthy if other suites slow a test down to half a minute. */
const DOCTOR_TEST = 'doctor-deployments.nightly.test.ts'
const doctor = { name: "doctor in Grafana's deployments", run: `npm run interop -- ${DOCTOR_TEST}` }
/** They assert that dskit's members keep up, and log no timeout. Some of dskit's timeouts are 250 ms. */
const DSKIT_DEADLINE_TESTS = ['releases.test.ts', 'ring-restart.test.ts', 'slow-member.test.ts']
const dskitDeadlines = {
  name: "interop within dskit's deadlines",
  run: `${interop.run} --maxWorkers=1 ${DSKIT_DEADLINE_TESTS.map((file) => `test/${file}`).join(' ')}`,
}
const otherInterop = without(interop, [DOCTOR_TEST, ...DSKIT_DEADLINE_TESTS])
const networkFaults = { name: 'network faults', run: 'npm run interop -- --root chaos', shown: 40 }
/** Each of its members needs a tenth of a core. With less, a backlog grows until the confirmations time out. */
const STORES_TEST = 'kv.test.ts'
const storeFaults = { name: 'stores under network faults', run: `${networkFaults.run} ${STORES_TEST}` }
const otherNetworkFaults = without(networkFaults, [STORES_TEST])
const processes = { name: 'real processes', run: 'npx vitest run --root tests/programs/deployment' }
/** The first two use both cores, which starves other suites. The third asserts a latency. */
const LOAD_TESTS = ['replicated-store.test.ts', 'sessions.test.ts', 'forwarding.nightly.test.ts']
const loadTests = { name: 'real processes under load', run: [processes.run, ...LOAD_TESTS].join(' ') }
const otherProcesses = without(processes, LOAD_TESTS)
const databases = { name: 'real databases', run: 'npm run databases', shown: 40 }
const socketIo = { name: 'Socket.IO beside the Redis adapters', run: 'npx vitest run --root tests/programs/socket-io' }
const browser = { name: 'browser', run: 'node tests/programs/browser/main.mjs' }
const releasedData = {
  name: 'types and data of releases',
  // One file has about 700 simulations. The default reporter prints nothing until it ends, which looks like a hang.
  run: 'npm run test:released -- --project=simulations --maxWorkers=1 --reporter=verbose',
}
const releasedPrograms = { name: 'programs of releases', run: 'npm run test:released -- --project=realtime' }

/** Decides whether a change can land. The list is fixed, so that its meaning does not depend on the change. */
const gate = [
  ...inLane('exclusive', [withOnlyNode(unit), peers, loadTests, storeFaults, dskitDeadlines]),
  ...inLane('cpu', [
    // With one worker, it would outlast all other suites of the lane together.
    withOnlyNode(withWorkers(2, scenarios)),
    { name: 'installing the packages', run: 'node tests/install/main.mjs install' },
    releasedData,
    oracles,
    withOnlyNode({ name: 'types', run: 'npm run -s typecheck' }),
    withOnlyNode({ name: 'lint', run: 'npm run -s lint' }),
    // Without turbo, which would restore its cached pages while other suites read them.
    withOnlyNode({ name: 'generated files', run: 'npm run -s generate:root -- --check' }),
    withOnlyNode({ name: 'quoted figures', run: 'npm run -s generate:quotes -- --check' }),
  ]),
  ...inLane('realtime', [
    // With four workers beside other suites, a member can miss a Go peer's probe.
    withWorkers(2, otherInterop),
    otherNetworkFaults,
    otherProcesses,
    { name: 'running the packages', run: 'node tests/install/main.mjs run', shown: 40 },
    databases,
    // One worker each: with three, the databases' tests are starved, and lose their leases.
    withOnlyNode({ ...realtime, run: `${realtime.run} -- --maxWorkers=1` }),
    withOnlyNode({ name: 'the manual and the examples', run: 'npm run test:manual -- --maxWorkers=1' }),
    withWorkers(1, browser),
    releasedPrograms,
    socketIo,
  ]),
  ...inLane('background', [
    withOnlyNode(simulate('sampled simulations', 'sample')),
    simulate('costs beside the release', 'routine --compare --seeds 2'),
  ]),
]

/** Everything else, with fixed seeds. */
const nightly = [
  // Starved of CPU time, a cluster of etcd elects no leader.
  ...inLane('exclusive', [unit, peers, databases, loadTests, doctor, storeFaults, dskitDeadlines].map(inFull)),
  ...inLane('cpu', [
    { name: 'ways to install', run: 'node tests/install/installs.mjs', shown: 70 },
    inFull(withWorkers(1, scenarios)),
    { name: 'packages on every runtime', run: 'node tests/install/main.mjs --full' },
    inFull(releasedData),
    simulate('routine operation beside the release', 'routine --released --seeds 24'),
    simulate('further costs beside the release', 'routine --compare --from 3 --seeds 22'),
    simulate('longer simulations', 'sample --nightly'),
    { name: 'Node.js for Windows under Wine', run: 'node tests/install/platforms/wine.mjs', shown: 40 },
    { name: 'release to a local registry', run: 'node tests/install/release.mjs --manual', shown: 40 },
    { name: 'demo and npm test from a source archive', run: 'node tests/install/archive.mjs' },
    inFull(oracles),
    simulate('mutants', 'mutants'),
    { name: 'pnpm and turbo commands', run: 'node tests/install/workspace.mjs' },
    { name: "the README's quick start", run: 'node tests/install/readme.mjs' },
    bench('benchmarks', '--quick --only lzw,claims,memory'),
    { name: 'fuzzing', run: 'npm run -s fuzz' },
    { name: 'recorded vectors', run: 'node tests/programs/interop/src/record-vectors.mjs --check' },
    { name: 'website and its layout', run: 'node tooling/generate/site.mjs && node tests/programs/browser/manual.mjs' },
  ]),
  ...inLane('realtime', [
    { name: 'restarts beside dskit', run: 'npm run interop -- --root restarts', shown: 70 },
    ...[otherNetworkFaults, otherProcesses, otherInterop, releasedPrograms, realtime, socketIo, browser].map(inFull),
    inFull({ name: 'rooms in a browser', run: 'npx vitest run --root tests/programs/browser/rooms' }),
    bench('gossip settings beside dskit', '--gossip --quick'),
    bench('streams beside TLS', '--streams --quick'),
    bench('HTTP routing beside proxies', '--http --quick'),
    bench('failover beside memberlist', '--failover --quick'),
    { name: 'demo in a terminal', run: 'node tests/programs/terminal/demo.mjs', shown: 25 },
    { name: 'socket tests on a Mac-like network', run: 'node tests/install/platforms/socket-tests.mjs' },
    { name: '30 members on one machine', run: 'npm run -s scale -- crowd --nodes 30 --processes 2 --minutes 0.25' },
    { name: 'demo as JSON', run: 'npm run -s demo -- --once --json' },
    { name: 'completion in shells', run: 'node tests/programs/terminal/completion.mjs' },
  ]),
]

/** Leaves room for a billion consecutive seeds within 31 bits. */
const seed = randomInt(2 ** 30)
const withSeed = (suite) => ({ ...suite, run: `HEARSAY_TEST_SEED=${seed} ${suite.run}` })

/** Looks for new faults with a random seed, which each command contains, so that it can be repeated. */
const explore = [
  ...inLane('exclusive', [withSeed(inFull(unit)), withSeed(storeFaults)]),
  ...inLane('cpu', [
    withSeed(inFull(withWorkers(1, scenarios))),
    simulate('random simulations', `sample --explore ${seed}`),
    withSeed(inFull(oracles)),
    { name: 'fuzzing', run: `npm run -s fuzz -- --minutes 0.5 --seed ${seed}` },
  ]),
  // In real time, a seed repeats the choices of a run, but not its timing.
  ...inLane('realtime', [
    withSeed(inFull({ name: 'malformed input', run: 'npm run interop -- hostile' })),
    withSeed(inFull({ name: 'durable sharding', run: 'npx vitest run --root tests/programs/deployment durable' })),
    withSeed(inFull({ name: 'a scheduled job', run: 'npm run databases -- nightly-job' })),
  ]),
]

/** @type {Readonly<Record<string, readonly Suite[]>>} */
export const stages = { gate, nightly, explore, check: gate.filter(({ needsOnlyNode }) => needsOnlyNode) }
