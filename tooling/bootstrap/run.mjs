// Runs the commands of a checkout. This is plain JavaScript without dependencies, because it runs before anything is
// installed. It installs and builds whatever is missing or stale, and then runs the command,
// passing through stdin, stdout, signals and the exit code.
//
// The npm scripts of servers begin with `set _=; exec env _=\&`, which is a portable `exec`. A POSIX shell replaces
// itself with node, so that it cannot swallow the signals that npm forwards. cmd.exe has no `exec`, and reads
// everything before the `&` as the assignment of an unused variable.

import { spawn, spawnSync } from 'node:child_process'
import { existsSync, readdirSync } from 'node:fs'
import { constants } from 'node:os'
import { join } from 'node:path'
import { callersFolder } from './caller.mjs'
import { root, withLock } from './checkout.mjs'
import { run } from './commands.mjs'
import { install } from './install.mjs'

/** Flags that compile the packages as they are imported, which is much faster than building them all. */
const fromSource = [
  '--conditions=@hearsay/source',
  `--import=${new URL('../vitest/register-hooks.mjs', import.meta.url)}`,
]
const programs = {
  demo: { app: 'demo', entry: 'apps/demo/bundle/demo.js' },
  hearsayd: { app: 'daemon', entry: 'apps/daemon/bundle/hearsayd.js' },
  hearsay: { app: 'daemon', entry: 'apps/daemon/bundle/hearsay.js' },
  dev: { entry: 'apps/daemon/src/hearsayd.ts', node: ['--watch', '--watch-preserve-output', ...fromSource] },
  rooms: { entry: 'examples/rooms/src/start.js', node: fromSource },
}
/** Runs Vitest in a folder. Without project names, it runs all that the folder's configuration lists. */
const vitest = (cwd, ...projects) => ({
  cwd,
  entry: 'node_modules/vitest/vitest.mjs',
  args: ['run', ...projects.map((name) => `--project=${name}`)],
})
const suites = {
  test: vitest('.', 'unit', 'heap'),
  // Without the `heap` tests, whose measurements the profiler would disturb.
  coverage: vitest('.', 'unit'),
  'test:simulations': vitest('.', 'simulations'),
  'test:realtime': vitest('.', 'realtime'),
  'test:manual': vitest('.', 'docs', ...readdirSync(join(root, 'examples'))),
  'test:released': vitest('tests/released'),
  interop: { ...vitest('tests/programs/interop'), needs: 'go', app: 'daemon' },
  databases: vitest('tests/programs/databases'),
  bench: { cwd: '.', entry: 'tests/bench/src/main.mjs', args: [], needs: 'go' },
  fuzz: { cwd: '.', entry: 'tests/fuzz/src/main.mjs', args: [] },
  scale: { cwd: '.', entry: 'tests/programs/scale/src/main.mjs', args: [], app: 'daemon' },
  // With a larger young generation, the garbage collector copies fewer messages in flight.
  simulate: { cwd: '.', entry: 'tests/simulations/random/src/main.mjs', args: [], node: ['--max-semi-space-size=64'] },
}

const benchmarksWithoutGo = [
  '--messaging',
  '--scaling',
  '--deletion-log',
  '--change-path',
  '--release',
  '--start',
  '--handover',
  '--streams',
]

const [command, ...args] = process.argv.slice(2)
// With some versions of npm, PowerShell drops the `--` of `npm run demo -- --once`. npm then passes a variable.
if (command === 'demo' && process.env.npm_config_once === 'true') args.push('--once')
// Vitest matches substrings, so without the slash, `packages/ring` would also select `packages/ring-stores`.
if (/^(test|coverage)/.test(command))
  for (const [index, arg] of args.entries())
    if (/^packages\/[^/]+$/.test(arg) && existsSync(join(root, arg))) args[index] += '/'
if (command === 'coverage') args.push(...coverageFlags(args))
await main()

async function main() {
  requireNode()
  if (command === 'install') return install()
  const program = programs[command]
  const suite = suites[command]
  if (!program && !suite)
    fail(`unknown command "${command}"; there are: ${[...Object.keys(programs), ...Object.keys(suites)].join(', ')}`)
  if (suite?.needs === 'go' && !args.some((arg) => benchmarksWithoutGo.includes(arg))) requireGo()
  await install()
  if (program) {
    if (program.app) await bundle(program.app)
    become(join(root, program.entry), args, callersFolder(command), program.node)
  } else {
    if (suite.app) await bundle(suite.app)
    become(join(root, suite.entry), [...suite.args, ...args], join(root, suite.cwd), suite.node)
  }
}

/** Reports on the sources of the packages that the arguments name, or else of all. */
function coverageFlags(filters) {
  const named = filters.flatMap((filter) => /\b(?:packages|apps)\/[^/]+/.exec(filter.replaceAll('\\', '/')) ?? [])
  const folders = named.length > 0 ? named : ['packages/*', 'apps/*']
  return ['--coverage.enabled', ...folders.map((folder) => `--coverage.include=${folder}/src/**/*.ts`)]
}

function requireNode() {
  const { node } = process.versions
  const [major, minor] = node.split('.').map(Number)
  if (major > 22 || (major === 22 && minor >= 2) || (major === 20 && minor >= 19)) return
  fail(`hearsay needs Node.js 20.19, or 22.2 or newer; this is ${node}. Install a newer version and try again.`)
}

function requireGo() {
  const go = spawnSync('go', ['version'], { encoding: 'utf8' })
  if (go.error)
    fail(
      `npm run ${command} compares with the real Go libraries and needs Go 1.25 or newer: install it, put it on the PATH and try again.`,
    )
}

/** Bundles an app, unless turbo has cached it. Prints only failures. */
async function bundle(app) {
  const argv = ['run', 'bundle', `--filter=@hearsay/${app}`, '--output-logs=errors-only']
  await withLock(() => run('turbo', argv, root)).catch((error) => fail(error.message))
}

/** Runs the command as a child process, forwards signals to it, and exits with its status. */
function become(entry, argv, cwd, flags = []) {
  const child = spawn(process.execPath, ['--enable-source-maps', ...flags, entry, ...argv], { cwd, stdio: 'inherit' })
  // On Windows, `kill()` would end the child without running its handlers. The console signals the child itself, and
  // this process only has to outlive it.
  const forward = process.platform === 'win32' ? () => {} : (signal) => child.kill(signal)
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, forward)
  // A shell between npm and this process may die of a signal without forwarding it. A changed parent is therefore
  // treated as a signal.
  const parent = process.ppid
  setInterval(() => {
    if (process.ppid !== parent) forward('SIGTERM')
  }, 200).unref()
  child.on('error', (error) => fail(`could not start ${entry}: ${error.message}`))
  child.on('exit', (code, signal) => {
    process.exit(code ?? 128 + (constants.signals[signal] ?? 0))
  })
}

function fail(message) {
  process.stderr.write(`hearsay: ${message}\n`)
  process.exit(1)
}
