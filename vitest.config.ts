import { availableParallelism } from 'node:os'
import { defineConfig } from 'vitest/config'

// `npm test`: every project in one run, one summary. What needs Go lives in interop/ and has its own command.
export default defineConfig({
  test: {
    projects: ['packages/*', 'apps/*', 'docs', 'scripts', 'tests/experiments', 'examples/*'],
    // More than Vitest's default on a few cores, since many tests wait for a timer or a process.
    maxWorkers: Math.max(3, availableParallelism() - 1),
    // What was compiled for the last run is read again, unless it has changed.
    experimental: { fsModuleCache: true },
  },
})
