// Runs a TypeScript program of these suites from source, as the tests do.

import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { createViteServer } from 'vitest/node'

/**
 * Loads a module by absolute path, and resolves to the result of `use` on its exports.
 */
export async function withSourceModule(module, use) {
  const conditions = ['@hearsay/source']
  const server = await createViteServer({
    configFile: false,
    root: join(dirname(fileURLToPath(import.meta.url)), '..'),
    logLevel: 'error',
    appType: 'custom',
    server: { middlewareMode: true, hmr: false, ws: false, watch: null },
    optimizeDeps: { noDiscovery: true },
    resolve: { conditions },
    ssr: { resolve: { conditions, externalConditions: conditions } },
  })
  try {
    return await use(await server.ssrLoadModule(module))
  } finally {
    await server.close()
  }
}

/** Calls `main(arguments)` of a module with an absolute path, and exits with the returned status. */
export async function runProgram(module) {
  let status = 1
  try {
    status = await withSourceModule(module, ({ main }) => main(process.argv.slice(2)))
  } catch (error) {
    console.error(`${module}: ${error.stack ?? error}`)
  }
  process.exit(status)
}
