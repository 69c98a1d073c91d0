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

/** How most suites run. */
export const usual = {
  // Everything takes its time on a busy machine: only what hangs is to be ended.
  testTimeout: 300_000,
  // Below the push/pull interval of 30 s, so that repair cannot hide a lost change.
  expect: { poll: { timeout: 20_000 } },
  // To read all sources anew for each file takes longer than its tests, which put back whatever they change for all.
  isolate: false,
}
