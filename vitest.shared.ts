import { fileURLToPath } from 'node:url'
import type { Plugin } from 'vitest/config'

// Tests run from source: the source condition of each package's exports map wins over its build.
export const conditions = ['@hearsay/source']

/** Under the gate, also records failures as data. The gate decides from that record what it may retry. */
const gateReporter: Plugin = {
  name: 'hearsay:gate-reporter',
  configureVitest({ vitest }) {
    const path = fileURLToPath(new URL('scripts/gate/reporter.mjs', import.meta.url))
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

/** Default options for most suites. */
export const usual = {
  // Tests are slow on a busy machine, so the timeout is only meant to end hangs.
  testTimeout: 300_000,
  // Below the push/pull interval of 30 s, so that repair cannot hide a lost change.
  expect: { poll: { timeout: 20_000 } },
  // Reloading the sources for each file would take longer than its tests. Tests must restore any global state that they change.
  isolate: false,
}
