// Runs the scale tests. They are bundled first, so that they run built code as production does.
//
//   npm run scale -- crowd [--nodes 100] [--processes 4] [--minutes 5]
//   npm run scale -- visitors [--viewers 50] [--requests 200] [--nodes 20] [--minutes 5]
//   npm run scale -- doctor [--nodes 100]
//   npm run scale -- sizing [--nodes N] [--without-topic] [--write]
//   npm run scale -- cold-start [--nodes 100] [--write]
//   npm run scale -- forming [--nodes 100] [--processes 4] [--write]

import { cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build } from 'esbuild'

// The doctor test runs from source, because it locates the Go peers relative to their module's path.
if (process.argv[2] === 'doctor') {
  const { runProgram } = await import('@hearsay/test-kit/processes/typescript.mjs')
  await runProgram(join(import.meta.dirname, 'doctor.ts'))
}

const folder = join(import.meta.dirname, '..', '.build', String(process.pid))
await build({
  entryPoints: ['main.ts', 'member-process.ts', 'sizing-process.ts', 'forming-process.ts', 'current.ts'].map((name) =>
    join(import.meta.dirname, name),
  ),
  bundle: true,
  platform: 'node',
  format: 'esm',
  conditions: ['@hearsay/source'],
  banner: { js: "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" },
  outdir: folder,
  outExtension: { '.js': '.mjs' },
  logLevel: 'silent',
})
// The bundled `http-api.ts` looks for this file beside itself.
cpSync(join(import.meta.dirname, '../../../kit/processes/api-token.txt'), join(folder, 'api-token.txt'))
process.on('exit', () => rmSync(folder, { recursive: true, force: true }))
const { main } = await import(pathToFileURL(join(folder, 'main.mjs')).href)
process.exit(await main(process.argv.slice(2)))
