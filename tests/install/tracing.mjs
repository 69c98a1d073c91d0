// A trace continues through an installed `@hearsay/node`: imported, required, and bundled by the user.

import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { run } from '@hearsay/bootstrap/commands.mjs'
import { check } from '@hearsay/test-kit/reports/check.mjs'
import { buildSync } from 'esbuild'

const modules = { assert: 'node:assert', hearsay: '@hearsay/node', otel: '@opentelemetry/sdk-trace-node' }
const program = `
const exporter = new otel.InMemorySpanExporter()
new otel.NodeTracerProvider({ spanProcessors: [new otel.SimpleSpanProcessor(exporter)] }).register()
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
  const sdk = realpathSync(join(root, 'apps/node/node_modules', modules.otel))
  symlinkSync(sdk, join(scope, 'sdk-trace-node'), 'junction')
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
