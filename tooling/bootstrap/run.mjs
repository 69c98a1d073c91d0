// Runs the commands that have to install or bundle first. This is plain JavaScript without dependencies, because it runs
// before anything is installed. It passes through stdin, stdout, signals and the exit code.
//
// The npm scripts of servers begin with `set _=; exec env _=\&`, which is a portable `exec`. A POSIX shell replaces
// itself with node, so that it cannot swallow the signals that npm forwards. cmd.exe has no `exec`, and reads
// everything before the `&` as the assignment of an unused variable.

import { spawn, spawnSync } from 'node:child_process'
import { constants } from 'node:os'
import { join } from 'node:path'
import { callersFolder } from './caller.mjs'
import { root, withLock } from './checkout.mjs'
import { run } from './commands.mjs'
import { install } from './install.mjs'

/** Flags that run the packages from their sources, which is much faster than building them all. */
const fromSource = ['--conditions=@hearsay/source']
const VITEST = 'node_modules/vitest/vitest.mjs'

/**
 * @typedef {object} Command
 * @property {string} entry
 * @property {string[]} [args] Arguments before the caller's.
 * @property {string[]} [node] Flags of Node.js.
 * @property {string} [app] The app to bundle first.
 * @property {string} [cwd] By default, the folder in which the command was typed.
 */

/** @type {Readonly<Record<string, Command>>} */
const commands = {
  demo: { app: 'demo', entry: 'apps/demo/bundle/demo.js' },
  hearsayd: { app: 'daemon', entry: 'apps/daemon/bundle/hearsayd.js' },
  hearsay: { app: 'daemon', entry: 'apps/daemon/bundle/hearsay.js' },
  rooms: { entry: 'examples/rooms/src/start.js', node: fromSource },
  test: { cwd: '.', entry: VITEST, args: ['run', '--project=unit', '--project=heap'] },
  interop: { app: 'daemon', cwd: 'tests/programs/interop', entry: VITEST, args: ['run'] },
  scale: { app: 'daemon', cwd: '.', entry: 'tests/programs/scale/src/main.mjs' },
}

const [command, ...args] = process.argv.slice(2)
// With some versions of npm, PowerShell drops the `--` of `npm run demo -- --once`. npm then passes a variable.
if (command === 'demo' && process.env.npm_config_once === 'true') args.push('--once')
await main()

async function main() {
  requireNode()
  if (command === 'install') return install()
  if (!Object.hasOwn(commands, command))
    fail(`unknown command "${command}"; there are: ${Object.keys(commands).join(', ')}`)
  const { app, cwd, entry, args: first = [], node } = commands[command]
  if (command === 'interop') requireGo()
  await install()
  if (app) await bundle(app)
  become(join(root, entry), [...first, ...args], cwd ? join(root, cwd) : callersFolder(command), node)
}

function requireNode() {
  const { node } = process.versions
  if (Number.parseInt(node, 10) >= 26) return
  fail(`hearsay needs Node.js 26 or newer; this is ${node}. Install a newer version and try again.`)
}

function requireGo() {
  const go = spawnSync('go', ['version'], { encoding: 'utf8' })
  if (go.error)
    fail(
      `npm run ${command} compares with the real Go libraries and needs Go 1.27 or newer: install it, put it on the PATH and try again.`,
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
  // treated as one signal. A second would cut the daemon's leave short.
  const parent = process.ppid
  const watch = setInterval(() => {
    if (process.ppid === parent) return
    clearInterval(watch)
    forward('SIGTERM')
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
