// @ts-check
// The settings of Vitest. They are JavaScript, because Vite does not compile a package that its configuration imports.

import { availableParallelism } from 'node:os'
import { fileURLToPath } from 'node:url'
import { isFull } from './runs.mjs'

// Tests run from source: the source condition of each package's exports map wins over its build.
export const conditions = ['@hearsay/source']

/**
 * Under the gate, also records failures as data. The gate decides from that record what it may retry.
 *
 * @type {import('vitest/config').Plugin}
 */
const gateReporter = {
  name: 'hearsay:gate-reporter',
  configureVitest({ vitest }) {
    const path = fileURLToPath(new URL('../gate/reporter.mjs', import.meta.url))
    const { reporters } = vitest.config
    // Called once for each project.
    const isAdded = reporters.some((reporter) => Array.isArray(reporter) && reporter[0] === path)
    if (process.env.HEARSAY_GATE_REPORTS && !isAdded) reporters.push([path, {}])
  },
}

export const shared = {
  plugins: [gateReporter],
  resolve: { conditions },
  ssr: { resolve: { conditions, externalConditions: conditions } },
}

/**
 * Options that make workers import the sources with Node.js's type stripping. Vitest's module runner transforms them again in
 * every run, and turns each use of an import into a getter call, which makes codecs and simulations much slower.
 */
export const nativeSources = {
  server: {
    deps: {
      external: [
        /\/(packages\/(?:[^/]+\/)?[^/]+|apps\/[^/]+|simulations\/random)\/src\//,
        /\/tests\/kit\/simulation\//,
        /\/interop\/bin\//,
      ],
    },
  },
  execArgv: [
    `--import=${new URL('compile-cache.mjs', import.meta.url)}`,
    // Fewer garbage collections of short-lived messages, and no helper threads that compete with the other workers.
    '--max-semi-space-size=32',
    '--single-threaded-gc',
  ],
}

/** Default options for most suites. */
export const usual = {
  exclude: ['**/node_modules/**', ...(isFull ? [] : ['**/*.nightly.*'])],
  // Tests are slow on a busy machine, so the timeout is only meant to end hangs.
  testTimeout: 300_000,
  // Below the push/pull interval of 30 s, so that repair cannot hide a lost change.
  expect: { poll: { timeout: 20_000 } },
  // Reloading the sources for each file would take longer than its tests. Tests must restore any global state that they
  // change.
  isolate: false,
  // One more than two cores, because many tests wait for a timer. Each further worker loads and optimizes the sources
  // again. Every project must set this: one that does not extend the root configuration gets one worker on two cores.
  maxWorkers: Math.max(3, availableParallelism() - 1),
}
