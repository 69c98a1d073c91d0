// Counts what each start loads from the installed packages, since loading takes most of its time.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'
import { check } from '@hearsay/test-kit/reports/check.mjs'
import { HEARSAY } from '@hearsay/test-kit/runtimes/runtimes-process.mjs'

/** A preload that writes the size of each loaded file, and the loaded modules of Node.js, to descriptor 3. */
const counter = `
const [fs, modules] = [require('node:fs'), require('node:module')]
const sizes = []
modules.registerHooks({
  load(url, context, next) {
    if (url.includes('/node_modules/')) sizes.push(fs.statSync(new URL(url)).size)
    return next(url, context)
  },
})
process.on('exit', () => fs.writeSync(3, JSON.stringify({ sizes, builtins: process.moduleLoadList })))
`

const member = `
import { createNode } from '@hearsay/node'
const local = { bindAddress: '127.0.0.1', bindPort: 0 }
const first = await createNode({ ...local, name: 'first' })
const second = await createNode({ ...local, name: 'second', join: [first.address] })
console.log(second.members().length + ' members')
await Promise.all([first.close(), second.close()])
`

/** Slow modules of Node.js that no start needs. Undici implements `fetch`. */
const UNUSED = ['tls', 'http2', 'worker_threads', 'internal/crypto/webcrypto', 'internal/deps/undici/undici']
const UNUSED_BY_COMMANDS = [...UNUSED, 'zlib', 'internal/fs/promises']

/** `folder` has all packages installed. */
export async function checkLoading(folder) {
  writeFileSync(join(folder, 'counter.cjs'), counter)
  writeFileSync(join(folder, 'joining.mjs'), member)
  await check('importing @hearsay/node and joining loads at most 22 files and 2.1 MB', () =>
    assertLoads(folder, ['joining.mjs'], /^2 members/, { files: 22, bytes: 2.1e6, unused: [...UNUSED, 'http'] }),
  )
  // A refused connection comes after everything that these commands load.
  const daemon = ['--http', `127.0.0.1:${await freePort()}`]
  for (const args of [['--help'], ['kv', 'get', 'key'], ['kv', 'put', 'key', '1'], ['members']])
    await check(`hearsay ${args.join(' ')} loads at most 16 files and 200 kB`, () => {
      const limits = { files: 16, bytes: 200e3, unused: UNUSED_BY_COMMANDS }
      assertLoads(folder, [HEARSAY, ...daemon, ...args], /Usage: hearsay|connection refused/, limits)
    })
}

function assertLoads(cwd, args, printed, { files, bytes, unused }) {
  const options = { cwd, encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe', 'pipe'], timeout: 60_000 }
  const [, stdout, stderr, report] = spawnSync(process.execPath, ['-r', './counter.cjs', ...args], options).output
  assert.match(stdout + stderr, printed)
  const { sizes, builtins } = JSON.parse(report)
  const total = sizes.reduce((sum, size) => sum + size)
  assert.ok(sizes.length <= files && total <= bytes, `loaded ${sizes.length} files with ${total} bytes`)
  assert.deepEqual(
    unused.filter((name) => builtins.includes(`NativeModule ${name}`)),
    [],
  )
}
