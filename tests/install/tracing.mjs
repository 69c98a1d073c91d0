// A trace continues through an installed `@hearsay/node`: imported, required, and bundled by the user.

import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { run } from '@hearsay/bootstrap/commands.mjs'
import { check } from '@hearsay/test-kit/reports/check.mjs'
import { buildSync } from 'esbuild'

const SDK = { api: 'api', core: 'core', hooks: 'context-async-hooks', sdk: 'sdk-trace' }
const modules = {
  assert: 'node:assert',
  hearsay: '@hearsay/node',
  ...Object.fromEntries(Object.entries(SDK).map(([alias, name]) => [alias, `@opentelemetry/${name}`])),
}
const program = `
const exporter = new sdk.InMemorySpanExporter()
api.trace.setGlobalTracerProvider(new sdk.TracerProvider({ spanProcessors: [new sdk.SimpleSpanProcessor({ exporter })] }))
api.context.setGlobalContextManager(new hooks.AsyncLocalStorageContextManager())
api.propagation.setGlobalPropagator(new core.W3CTraceContextPropagator())
async function main() {
  const transport = hearsay.memoryNetwork()
  const a = await hearsay.createNode({ name: 'a', transport })
  const b = await hearsay.createNode({ name: 'b', transport, join: [a.address] })
  b.handle('work', () => {})
  await a.request('b', 'work')
  await Promise.all([a.close(), b.close()])
  const [server, client] = exporter.getFinishedSpans()
  assert.strictEqual(server.parentSpanContext.spanId, client.spanContext().spanId)
}
main()
`

/**
 * `@hearsay/node` is installed in `folder` or above it. The SDK is linked into `folder`, where hearsay itself cannot
 * resolve it.
 */
export async function checkTracing(folder, layout) {
  const scope = join(folder, 'node_modules/@opentelemetry')
  mkdirSync(scope, { recursive: true })
  for (const name of Object.values(SDK))
    symlinkSync(realpathSync(join(root, 'tests/kit/node_modules/@opentelemetry', name)), join(scope, name), 'junction')
  const write = (file, line) =>
    writeFileSync(join(folder, file), Object.entries(modules).map(line).join('\n') + program)
  write('traced.mjs', ([name, module]) => `import * as ${name} from '${module}'`)
  write('traced.cjs', ([name, module]) => `const ${name} = require('${module}')`)
  for (const file of ['traced.mjs', 'traced.cjs'])
    await check(`${layout}: a trace continues in ${file}`, () => run(process.execPath, [file], folder))
  await check(`${layout}: a trace continues in a bundle`, () => {
    const js =
      "import { createRequire as createOwnRequire } from 'node:module'; const require = createOwnRequire(import.meta.url);"
    const files = { absWorkingDir: folder, entryPoints: ['traced.mjs'], outfile: 'bundle.mjs' }
    buildSync({ ...files, bundle: true, platform: 'node', format: 'esm', banner: { js } })
    run(process.execPath, ['bundle.mjs'], folder)
  })
}
