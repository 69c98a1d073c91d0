// Runs the README's quick start as printed, in a clone of HEAD. The gate runs the commands above it: `npm test` first,
// and both demos in tests/programs/terminal/demo.mjs. Ends with "N passed, N failed".

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { run } from '@hearsay/bootstrap/commands.mjs'
import { requirePrograms } from '@hearsay/test-kit/processes/debian-packages.mjs'
import { check, finish } from '@hearsay/test-kit/reports/check.mjs'

requirePrograms({ curl: 'curl', ip: 'iproute2' })
const work = mkdtempSync(join(tmpdir(), 'hearsay-readme-'))
const [clone, project] = [join(work, 'a clone'), join(work, 'my-service')]
run('git', ['clone', '--quiet', root, clone], root)
const blocksOf = (page) =>
  Array.from(readFileSync(join(clone, page), 'utf8').matchAll(/^```\w+\n(.*?)^```$/gms), ([, code]) => code)
// docs/test/readme.test.ts runs the first block.
const [, first, server, startA, startB, printed, keygen, publish, ...untested] = blocksOf('README.md')
const [install] = blocksOf('docs/install.md')

await check('the README has no command that is not tested', () => {
  assert.deepEqual(first.trim().split('\n'), ['npm run demo', 'npm test'])
  // release.mjs runs this block.
  assert.match(publish, /^npm run release$/m)
  assert.deepEqual(untested, [])
})
await check('the command generates a key of 32 bytes', () =>
  assert.equal(Buffer.from(execFileSync('bash', ['-ec', keygen], { encoding: 'utf8' }), 'base64').length, 32),
)
await check('the install works from a clone', () => run('bash', ['-ec', install], clone))
await check('two replicas share members, a counter and a ring, and then leave', () => {
  writeFileSync(join(project, 'server.mjs'), server)
  // Background jobs stand in for the two terminals, and curl for the browser. The icon does not count as a view.
  const script = `ip link set lo up
    await_views() { until curl -s 127.0.0.1:$1/favicon.ico | grep -q "views.:$2"; do sleep 0.1; done; }
    ${startA.trim()} >&2 & a=$!
    await_views 3000 0
    ${startB.trim()} >&2 & b=$!
    await_views 3001 0
    curl -s 127.0.0.1:3000/cats
    await_views 3001 1
    curl -s 127.0.0.1:3001/cats
    kill -INT $a $b
    wait $a
    wait $b`
  // In namespaces of their own, the printed ports are free, and no process outlives the script.
  const output = run('unshare', ['--net', '--pid', '--fork', 'timeout', '120', 'bash', '-ec', script], project)
  assert.equal(output.replaceAll('"owner":"a"', '"owner":"b"'), printed)
})
rmSync(work, { recursive: true, force: true })
finish()
