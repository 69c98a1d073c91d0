// Runs the README's quick start as printed, in a clone of HEAD. The gate runs the commands above it: `npm test` first,
// and both demos in tests/terminal/demo.mjs. Ends with "N passed, N failed".

import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { requirePrograms } from '../../scripts/debian-packages.mjs'
import { root } from '../../scripts/lock.mjs'
import { run } from '../../scripts/packages/run.mjs'
import { check, finish } from './check.mjs'

requirePrograms({ curl: 'curl', ip: 'iproute2' })
const work = mkdtempSync(join(tmpdir(), 'hearsay-readme-'))
const [clone, project] = [join(work, 'a clone'), join(work, 'my-service')]
run('git', ['clone', '--quiet', root, clone], root)
const blocks = readFileSync(join(clone, 'README.md'), 'utf8').matchAll(/^```\w+\n(.*?)^```$/gms)
const [first, install, server, replicas, ...untested] = Array.from(blocks, ([, code]) => code)

await check('the README has no command that is not tested', () => {
  assert.deepEqual(first.replace(/ +#.*/g, '').trim().split('\n'), [
    'npm run demo -- --once',
    'npm run demo',
    'npm test',
  ])
  assert.deepEqual(untested, [])
})
await check('the install works from a clone', () => run('bash', ['-ec', install], clone))
await check('two replicas share members, a counter and a ring, and then leave', () => {
  writeFileSync(join(project, 'server.mjs'), server)
  // In namespaces of their own, the printed ports are free, and no process outlives the script.
  const script = `ip link set lo up\n${replicas}\nwait $!\nwait`
  const output = run('unshare', ['--net', '--pid', '--fork', 'timeout', '120', 'bash', '-ec', script], project)
  const [posted, read] = output
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
  assert.deepEqual([posted.members, posted.likes], [['a is alive', 'b is alive'], 1])
  assert.deepEqual(read.members, posted.members)
})
rmSync(work, { recursive: true, force: true })
finish()
