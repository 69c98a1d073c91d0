// The suites that need only Node.js. scripts/run.mjs maps `npm test` and the `test:…` commands to these projects.
import { randomInt } from 'node:crypto'
import { availableParallelism } from 'node:os'
import { join, relative, sep } from 'node:path'
import { defineConfig, type TestProjectInlineConfiguration, type TestUserConfig } from 'vitest/config'
import { nightlyFiles } from './scripts/gate/nightly-files.mjs'
import { isFull } from './vitest.runs.ts'
import { nativeSources, shared, usual } from './vitest.shared.ts'

/** Tests that bundle an application and run it, and the tests of the gate, which start Vitest. */
const programs = [
  'apps/daemon/test/{clocks,data-dir,doctor,key-rotation,keys-processes,processes,reach}.test.ts',
  'apps/node/test/two-copies.test.ts',
  'scripts/test/*.test.js',
]
/** Long runs of clusters on virtual time. */
const simulations = [
  'tests/experiments/test/**/*.test.ts',
  'tests/whole-nodes/test/{absence,callbacks,clock-jumps,delivery,mass-crash,mass-start}.test.ts',
  'tests/whole-nodes/test/{presence,presence-cost,ring-predecessors,ring-restarts,topic-laws,topic-stalls,topics}.test.ts',
  'tests/whole-nodes/test/{broken-zones,cut-off-sender,gossip-replication,large-packets,store-handover}.test.ts',
  'tests/whole-nodes/test/{broken-links,clock-skew,gaps,leaving,reused-address,routine}.test.ts',
  'tests/whole-nodes/test/sharding{,-calls,-moves,-saves}.test.ts',
  'packages/kv/test/{anti-entropy,deletion-log,dissemination}.test.ts',
  'packages/membership/test/{forged-members,forged-suspicions,invariants,probe-schedule}.test.ts',
  'packages/messaging/test/{connections,presence-receivers}.test.ts',
  'packages/simulator/test/{bytes,checkers/laws,determinism}.test.ts',
]
/** Floods, size limits, outages, restarts and other tests that take seconds of real time. */
const load = [
  'apps/daemon/test/{config-file,daemon,key-file}.test.ts',
  'apps/node/test/{carried-packets,data-dir-lock,label-change,observe,rings,seed-restart}.test.ts',
  'apps/node/test/{leaving,overload,silent-connections,store-input,topics}.test.ts',
  'packages/admin/test/mounting.test.ts',
  'packages/encoding/test/lzw-oracle.test.ts',
  'packages/kv/test/{accepted-writes,expiry-cost,large-maps,large-values,size-limits,values-in-parts}.test.ts',
  'packages/lease/test/leases.test.ts',
  'packages/membership/test/{broadcast-queue-scale,reading-turns}.test.ts',
  'packages/socket.io-adapter/test/{losses,servers}.test.ts',
  'packages/transport/test/{accept-backlog,contract,tls-contract}.test.ts',
  'packages/wire/test/{received-states.property,stream}.test.ts',
]
const exclude = isFull ? [] : [...nightlyFiles]
/**
 * Unit tests that need their own worker. They force garbage collections, which are slow in a large heap, or count all
 * timers, including those that other files start.
 */
const heap = ['**/test/{allocations,dormant-peers,ended-streams,packet-reader,ring-cost,value-identity}.test.ts']

/**
 * Reads `HEARSAY_TEST_SEED`: an integer, or `random` as in the nightly run. By default every run tests the same values.
 */
function propertySeed(setting = process.env.HEARSAY_TEST_SEED || '1'): string {
  if (setting === 'random') return String(randomInt(2 ** 31))
  if (!/^-?\d+$/.test(setting)) throw new Error(`HEARSAY_TEST_SEED must be an integer or "random", not "${setting}"`)
  return setting
}

// Workers inherit the variable.
process.env.HEARSAY_TEST_SEED = propertySeed()
console.error(`Property tests use HEARSAY_TEST_SEED=${process.env.HEARSAY_TEST_SEED}`)

/** Workers that run many files start with a large heap, which saves the collections that would grow it. */
const largeHeap = [...nativeSources.execArgv, '--min-semi-space-size=32', '--initial-old-space-size=512']

/** Ends a hanging test within a minute, in the projects whose tests take seconds at most. */
const testTimeout = isFull ? usual.testTimeout : 60_000

const inRoot = (path: string): string => join(import.meta.dirname, path)

/** The folder in which Vitest starts: the root, or a package under `turbo run test`. */
const folder = relative(import.meta.dirname, process.cwd()).replaceAll(sep, '/')
const fromFolder = (patterns: readonly string[] = []): string[] =>
  patterns.map((pattern) => (pattern.startsWith(`${folder}/`) ? pattern.slice(folder.length + 1) : pattern))

function project(
  name: string,
  test: Pick<TestUserConfig, 'include' | 'exclude' | 'execArgv' | 'isolate' | 'testTimeout'>,
): TestProjectInlineConfiguration {
  return {
    ...shared,
    test: {
      ...usual,
      ...nativeSources,
      name,
      setupFiles: [
        ...nativeSources.setupFiles,
        inRoot('scripts/vitest/seed-properties.mjs'),
        inRoot('scripts/vitest/compare-bytes.mjs'),
      ],
      // Concurrent tests mostly wait for timers.
      maxConcurrency: 10,
      ...test,
      include: fromFolder(test.include),
      exclude: ['**/node_modules', ...fromFolder(test.exclude)],
    },
  }
}

export default defineConfig({
  test: {
    projects: [
      // One project for all packages, because each project loads the sources again. The pattern also matches when
      // Vitest starts in the folder of a package.
      project('unit', {
        execArgv: largeHeap,
        include: ['**/test/**/*.test.ts'],
        exclude: ['{docs,examples}/**', 'tests/!(whole-nodes)/**', ...programs, ...simulations, ...load, ...heap],
        testTimeout,
      }),
      project('heap', { include: heap, isolate: true, testTimeout }),
      project('programs', { include: programs, exclude }),
      project('simulations', {
        include: simulations,
        exclude,
        execArgv: largeHeap,
        // A worker that has run the large variants of many files keeps gigabytes of heap, which slows the later files.
        isolate: isFull,
        testTimeout,
      }),
      project('load', { include: load, exclude }),
      project('docs', { include: ['docs/test/*.test.ts'] }),
      'examples/*',
    ],
    // One more than two cores, because many tests wait for a timer. Each further worker loads and optimizes the sources
    // again.
    maxWorkers: Math.max(3, availableParallelism() - 1),
  },
})
