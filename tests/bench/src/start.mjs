// How long a member and the commands take to start from the packed package, each beside bare Node.js in one run.

import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { cpus, loadavg, tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { createInterface } from 'node:readline'
import { pathToFileURL } from 'node:url'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { run } from '@hearsay/bootstrap/commands.mjs'
import { unpackedPackages, writeStandalone } from '@hearsay/release/standalone.mjs'
import { isNumber, linesOf } from './messaging/page.mjs'
import { median, medianInterval } from './statistics.mjs'
import { aligned, markdown, withoutTargets } from './table.mjs'

const page = join(root, 'tests', 'measurements', 'start.md')
const BARE = { args: ['-e', ''] }
const ROUNDS = 11

const memberFrom = (specifier) => `
import { createNode } from ${JSON.stringify(specifier)}
const node = await createNode({ bindAddress: '127.0.0.1', bindPort: 0, join: [process.argv[2]] })
if (node.members().filter(({ status }) => status === 'alive').length !== 2) throw new Error('not joined')
console.log('joined')
await node.leave()
`

/** Prints or writes a table of start-up times. */
export async function start({ quick, json, write, checkout }) {
  const work = mkdtempSync(join(tmpdir(), 'hearsay-start-'))
  const environment = {
    node: process.versions.node,
    cpu: `${cpus().length} × ${cpus()[0]?.model ?? 'unknown CPU'}`,
    load: loadavg()[0],
    rounds: quick ? 1 : ROUNDS,
  }
  const rows = await measure(work, environment.rounds, checkout).finally(() =>
    rmSync(work, { recursive: true, force: true }),
  )
  if (json) for (const row of rows) console.log(JSON.stringify({ ...row, ...environment }))
  else console.log([`${about(environment)}\n`, ...aligned(linesOf(rows), isNumber)].join('\n'))
  if (write) writePage(rows, environment)
  return rows
}

/** Installs `@hearsay/node` with both commands in `work`. Returns the paths of the commands. */
function install(work) {
  run('turbo', ['run', 'build', '--filter=@hearsay/daemon', '--output-logs=errors-only'], root)
  const [tarballs, home] = [join(work, 'tarballs'), join(work, 'node_modules', '@hearsay', 'node')]
  mkdirSync(tarballs)
  const packages = unpackedPackages(['@hearsay/daemon'], tarballs)
  const { bin } = writeStandalone(packages, '@hearsay/node', home, '@hearsay/daemon')
  return { hearsay: join(home, bin.hearsay), hearsayd: join(home, bin.hearsayd) }
}

async function measure(work, rounds, checkout) {
  const { hearsay, hearsayd } = install(work)
  // The daemon saves its token below HOME. The caller's variables, such as NODE_OPTIONS, would change every time.
  const options = { cwd: work, env: { HOME: work }, stdio: ['ignore', 'pipe', 'inherit'] }
  const addresses = ['-memberlist.bind-addr=127.0.0.1', '-server.http-listen-address=127.0.0.1']
  const flags = [...addresses, '-memberlist.bind-port=0', '-server.http-listen-port=0', '-log.level=error']
  const daemon = spawn(process.execPath, [hearsayd, ...flags], options)
  const stopped = once(daemon, 'close')
  try {
    const { value: ready } = await createInterface(daemon.stdout)[Symbol.asyncIterator]().next()
    const { http, memberlist } = JSON.parse(ready)
    const command = (...args) => ({ args: [hearsay, '--http', http, ...args] })
    execFileSync(process.execPath, command('kv', 'put', 'key', '"value"').args, options)
    const memberIn = (file, specifier) => {
      writeFileSync(join(work, file), memberFrom(specifier))
      return { args: [file, memberlist], endsAtOutput: true }
    }
    const joining = memberIn('member.mjs', '@hearsay/node')
    const programs = [
      { what: 'import and join', ...joining, aim: { most: 6 } },
      { what: 'import and join, with a compile cache', ...joining, env: { NODE_COMPILE_CACHE: join(work, 'cache') } },
      { what: 'hearsay kv get', ...command('kv', 'get', 'key'), aim: { most: 3 } },
      { what: 'hearsay kv put', ...command('kv', 'put', 'key', '"value"') },
      { what: 'hearsay members', ...command('members') },
      { what: 'hearsay --help', ...command('--help') },
    ]
    if (checkout !== undefined)
      programs.push({
        what: 'import and join, in a checkout',
        ...memberIn('ours.mjs', builtNodeIn(root)),
        other: 'the other checkout',
        baseline: memberIn('theirs.mjs', builtNodeIn(checkout)),
        aim: { most: 1 },
      })
    const pairs = programs.map(() => [])
    // Round 0 fills the file cache and the compile cache.
    for (let round = 0; round <= rounds; round++)
      for (const [index, program] of programs.entries()) {
        const pair = {
          theirs: await elapsedNs(program.baseline ?? BARE, options),
          ours: await elapsedNs(program, options),
        }
        if (round > 0) pairs[index].push(pair)
      }
    return programs.map((program, index) => rowOf(program, pairs[index]))
  } finally {
    daemon.kill('SIGTERM')
    await stopped
  }
}

const builtNodeIn = (checkout) =>
  pathToFileURL(resolve(process.env.INIT_CWD ?? '.', checkout, 'apps/node/dist/index.js')).href

/** Runs Node.js to its end. Resolves with the time until then, or with `endsAtOutput` until its first output. */
async function elapsedNs({ args, env, endsAtOutput }, options) {
  const startedMs = performance.now()
  const child = spawn(process.execPath, args, { ...options, env: { ...options.env, ...env } })
  let outputMs
  child.stdout.on('data', () => (outputMs ??= performance.now()))
  const [status] = await once(child, 'close')
  if (status !== 0) throw new Error(`node ${args.join(' ')} ended with ${status}`)
  return ((endsAtOutput ? outputMs : performance.now()) - startedMs) * 1e6
}

function rowOf({ what, other = 'bare Node.js', aim }, pairs) {
  const ratios = pairs.map(({ ours, theirs }) => ours / theirs)
  const [ours, theirs] = ['ours', 'theirs'].map((side) => median(pairs.map((pair) => pair[side])))
  const interval = medianInterval(ratios)
  return { what, other, unit: 'ns', ours, theirs, ratio: median(ratios), interval, aim }
}

const about = ({ node, cpu, load, rounds }) =>
  `Node ${node}; ${cpu}, with a load of ${load.toFixed(1)} before; ${rounds} rounds.`

function writePage(rows, environment) {
  const parts = [
    '# Start-up time',
    '',
    "This page compares the time that a member and the commands take to start with that of `node -e ''`. The ratio is the",
    'median of alternating runs. The command is `npm run bench -- --start --write`. The',
    '[method](../bench/README.md#start-up) also shows where the time goes.',
    '',
    about(environment),
    '',
    ...markdown(withoutTargets(linesOf(rows)), isNumber),
  ]
  writeFileSync(page, `${parts.join('\n')}\n`)
}
