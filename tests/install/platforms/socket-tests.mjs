// Runs the unit tests that name a loopback address or use sockets directly on the Mac-like network. Exactly the tests
// in NEED_LINUX_NETWORK must skip themselves there. Needs root. Ends with "N passed, N failed", which counts any other
// skipped test as failed.

import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { run } from '@hearsay/bootstrap/commands.mjs'

/** These need a second loopback address or large datagrams. `npm test` runs them on plain Linux. */
const NEED_LINUX_NETWORK = [
  "apps/node/test/mistakes.test.ts: a seed without a port at the node's own dedicated loopback address causes no warning",
  ...['udp', 'tcp'].flatMap((transport) =>
    [
      ...[
        'let members that are bound to one address join, probe and call each other',
        'let members that are bound to an excluded address first join, probe and call each other',
        'make a member name a peer that it omits from its list',
      ].map((title) => `that exclude the route's source address ${title}`),
      "leaves a dial unbound if the route's source address is allowed",
    ].map((title) => `apps/node/test/allowed-cidrs.test.ts: allowedCidrs over ${transport} ${title}`),
  ),
  ...['UDP and TCP', 'TCP with dskit framing'].flatMap((transport) =>
    [
      'listens on every bind address, using the port assigned to the first',
      'reports which bind address is in use, and leaves no socket bound',
      'applies one connection limit across all bind addresses',
      'over IPv6 binds :: as IPv6-only when an IPv4 address is also listed',
    ].map((title) => `packages/transport/test/bind.test.ts: ${transport} ${title}`),
  ),
  "packages/extensions/http/test/drain.test.ts: waits for a request on the application's server for a second address",
  'packages/extensions/http/test/frameworks.test.ts: routes the server that Fastify adds for the second address of localhost',
  'packages/transport/test/udp-tcp.test.ts: packets of the maximum datagram size are delivered',
  'packages/transport/test/udp-tcp.test.ts: connections are evicted first from the host that has the most',
]

const folder = mkdtempSync(join(tmpdir(), 'hearsay-sockets-'))
process.on('exit', () => rmSync(folder, { recursive: true, force: true }))
const report = join(folder, 'report.json')
const status = runVitest()
const tests = JSON.parse(readFileSync(report, 'utf8')).testResults.flatMap(({ name, assertionResults }) =>
  assertionResults.map(({ fullName, status }) => ({ title: `${relative(root, name)}: ${fullName}`, status })),
)
const titlesWith = (...states) => tests.filter((test) => states.includes(test.status)).map(({ title }) => title)
const skipped = titlesWith('skipped', 'pending', 'todo')
const problems = [
  ...skipped.filter((title) => !NEED_LINUX_NETWORK.includes(title)).map((title) => `${title} was skipped`),
  ...NEED_LINUX_NETWORK.filter((title) => !skipped.includes(title)).map((title) => `${title} was not skipped`),
]
for (const problem of problems) console.log(`FAIL ${problem}`)
// Vitest can also fail outside of a test, as on an unhandled error.
const failed = problems.length + Math.max(titlesWith('failed').length, status === 0 ? 0 : 1)
console.log(`${titlesWith('passed').length} passed, ${failed} failed`)
process.exitCode = failed === 0 ? 0 : 1

/** Prints the output without Vitest's own totals, and returns the exit status. */
function runVitest() {
  const grep = ['grep', '-lE', '127[.]0[.]|node:(net|dgram)', '--', 'apps/*.test.ts', 'packages/*.test.ts']
  const files = run('git', grep, root).trim().split('\n')
  const flags = ['--maxWorkers=2', '--reporter=default', '--reporter=json', `--outputFile=${report}`]
  const command = [join(import.meta.dirname, 'mac-like.mjs'), 'npm', 'test', '-s', '--', ...flags, ...files]
  const { status, stdout } = spawnSync(process.execPath, command, {
    cwd: root,
    // The gate's reporter would record the expected skips as failures.
    env: { ...process.env, HEARSAY_GATE_REPORTS: undefined, NO_COLOR: '1' },
    stdio: ['ignore', 'pipe', 'inherit'],
    encoding: 'utf8',
    maxBuffer: 2 ** 26,
  })
  console.log(stdout.replace(/^ +Tests .*\n/m, '').trimEnd())
  return status
}
