// Tests the code that loads modules lazily on Node.js 22.2, the one supported version that has no
// `process.getBuiltinModule`. The programs are bundled, as an application's may be. Ends with "N passed, N failed".

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { run } from '@hearsay/bootstrap/commands.mjs'
import { nodeBinary } from '@hearsay/bootstrap/node-binary.mjs'
import { check, finish } from '@hearsay/test-kit/reports/check.mjs'
import { floodAcceptQueue } from '@hearsay/test-kit/runtimes/runtimes-permissions.mjs'
import { PROGRAM, Processes } from '@hearsay/test-kit/runtimes/runtimes-process.mjs'
import { checkMutualTlsCluster, createCertificates } from '@hearsay/test-kit/runtimes/runtimes-tls.mjs'
import { buildSync } from 'esbuild'

const PRINT_LISTENER_STORE = `
  import { AsyncLocalStorage } from 'node:async_hooks'
  import { detachedWith } from '@hearsay/runtime/internal'
  const storage = new AsyncLocalStorage()
  detachedWith(storage, 'topic')(() => setImmediate(() => console.log(storage.getStore())))`

const node = nodeBinary('22.2.0')
const folder = mkdtempSync(join(tmpdir(), 'hearsay-builtins-'))

/**
 * @param {string} name The file to write.
 * @param {string} contents The entry point, whose relative imports start at the root of the checkout.
 */
const bundle = (name, contents) =>
  buildSync({
    stdin: { contents, resolveDir: root },
    outfile: join(folder, name),
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['@hearsay/source'],
    nodePaths: ['node', 'daemon'].map((app) => join(root, 'apps', app, 'node_modules')),
    alias: { '@hearsay/node': join(root, 'apps/node/src/index.ts') },
  })

try {
  bundle(PROGRAM, `import './tests/kit/runtimes/${PROGRAM}'`)
  const certificates = await createCertificates(folder)
  await check('members with mutual TLS form a cluster', () =>
    Processes.during(folder, (processes) => checkMutualTlsCluster(processes, [node], [node], certificates)),
  )
  await check('a full accept queue adds handles', () =>
    Processes.during(folder, async (processes) =>
      assert.equal(await floodAcceptQueue(processes, [node]), '"duplicated"'),
    ),
  )
  await check('a listener keeps the async context that it is given', () => {
    bundle('context.mjs', PRINT_LISTENER_STORE)
    assert.equal(run(node, ['context.mjs'], folder).trim(), 'topic')
  })
} finally {
  rmSync(folder, { recursive: true, force: true })
}
finish()
