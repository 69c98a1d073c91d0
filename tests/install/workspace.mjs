// Runs the pnpm and turbo commands of CONTRIBUTING.md in a clone of HEAD. Ends with "N passed, N failed".

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, mkdtempSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { run } from '@hearsay/bootstrap/commands.mjs'
import { published } from '@hearsay/release/published.mjs'
import { check, finish } from '@hearsay/test-kit/reports/check.mjs'

const OUTPUT_TIMEOUT_MS = 120_000
const LOOPBACK = ['-memberlist.bind-addr=127.0.0.1', '-memberlist.bind-port=0', '-server.http-listen-port=0']

const clone = realpathSync(mkdtempSync(join(tmpdir(), 'hearsay-workspace-')))
const pnpm = (args, folder = '.') => run('pnpm', args.split(' '), join(clone, folder), { NO_COLOR: '1' })

await check('pnpm install links every executable', () => {
  run('git', ['clone', '--quiet', root, clone], root)
  assert.doesNotMatch(pnpm('install --frozen-lockfile'), /Failed to create bin/)
})
await check('the filter by path selects only apps/node', () =>
  assert.equal(pnpm('--filter ./apps/node exec pwd').trim(), join(clone, 'apps/node')),
)
await check('turbo run test covers every package, and passes in two small ones', () => {
  const { tasks } = JSON.parse(pnpm('turbo run test --dry=json'))
  for (const { name } of published(clone))
    assert.match(tasks.find(({ taskId }) => taskId === `${name}#test`).command, /^vitest/)
  const output = pnpm('exec turbo run test --filter=@hearsay/serf --filter=failover')
  assert.equal(output.match(/Tests +\d+ passed/g)?.length, 2, output)
})
await check('pnpm start runs the demo', () => assert.match(pnpm('start --help', 'apps/demo'), /--nodes N/))
await check('pnpm start runs the daemon', () => assert.match(pnpm('start -version', 'apps/daemon'), /^hearsayd \d/m))
await check('pnpm dev runs the daemon, and restarts it when a package is edited', async () => {
  const env = { ...process.env, PATH: `${join(clone, 'node_modules/.bin')}${delimiter}${process.env.PATH}` }
  const dev = spawn('pnpm', ['dev', ...LOOPBACK], { cwd: clone, env, detached: true })
  const closed = once(dev, 'close')
  let output = ''
  for (const stream of [dev.stdout, dev.stderr]) stream.on('data', (chunk) => (output += chunk))
  const waitFor = async (pattern) => {
    for (const deadline = Date.now() + OUTPUT_TIMEOUT_MS; !pattern.test(output); await sleep(100))
      assert.ok(dev.exitCode === null && Date.now() < deadline, `expected ${pattern} in:\n${output}`)
  }
  try {
    await waitFor(/http:\/\/127\.0\.0\.1:\d+/)
    appendFileSync(join(clone, 'packages/kv/src/index.ts'), "console.error('edited')\n")
    await waitFor(/edited.*http:\/\/127\.0\.0\.1:\d+/s)
  } finally {
    // Signals the whole process group, as Ctrl-C does.
    if (dev.exitCode === null) process.kill(-dev.pid, 'SIGINT')
    await closed
  }
})
rmSync(clone, { recursive: true, force: true })
finish()
