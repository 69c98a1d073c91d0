// Runs a command on a Linux that is set up like a Mac. It needs root.
//
//   node tests/install/platforms/mac-like.mjs npm test            in the current folder, on the Mac-like network
//   node tests/install/platforms/mac-like.mjs --clone npm test    also as an ordinary user, in a fresh clone of HEAD
//                                                                 whose path
//                                                         has a space, and with TMPDIR behind a symbolic link
//
// The network has 127.0.0.1 as its only IPv4 loopback address, and refuses datagrams above 9,216 bytes. That is
// stricter than macOS, where the limit is the default size of the send buffer, which the transport raises. So a run
// shows that nothing needs larger datagrams, and not that raising the buffer works.

import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { findProgram, requirePrograms } from '@hearsay/test-kit/processes/debian-packages.mjs'

const MAX_DATAGRAM_BYTES = 9216
const UDP_HEADER_BYTES = 8
/** The user and group ID of `nobody`. */
const NOBODY = 65_534

const inClone = process.argv[2] === '--clone'
const command = process.argv.slice(inClone ? 3 : 2)
if (command.length === 0 || command[0].startsWith('-') || process.platform !== 'linux' || process.getuid() !== 0) {
  console.error('usage, as root on Linux: node tests/install/platforms/mac-like.mjs [--clone] COMMAND [ARGUMENT...]')
  process.exit(2)
}
requirePrograms({ ip: 'iproute2', nft: 'nftables' })
process.exitCode = await (inClone ? runInClone(command) : runOnNetwork(command))

/**
 * Runs a command in its own network and process namespaces, so that nothing outlives it.
 *
 * @param {readonly string[]} argv
 * @param {import('node:child_process').SpawnOptions} [options]
 * @returns {Promise<number>} The exit status.
 */
async function runOnNetwork(argv, options) {
  const [ip, nft] = ['ip', 'nft'].map(findProgram)
  const dropLarge = `udp length > ${MAX_DATAGRAM_BYTES + UDP_HEADER_BYTES} drop`
  // The final `exit` keeps the shell as process 1, which reaps orphans.
  const script = `
    ${ip} link set lo up
    ${ip} address del 127.0.0.1/8 dev lo
    ${ip} address add 127.0.0.1/32 dev lo
    ${ip} link add en0 type veth peer name en1
    ${ip} address add 192.168.77.2/32 dev en0
    ${ip} link set en0 up
    ${ip} link set en1 up
    ${nft} 'table inet mac { chain out { type filter hook output priority 0; ${dropLarge}; }; }'
    "$@"
    exit`
  const namespaces = ['--net', '--pid', '--fork', '--kill-child', '--mount-proc']
  const child = spawn('unshare', [...namespaces, 'sh', '-ec', script, 'sh', ...argv], { ...options, stdio: 'inherit' })
  // unshare ignores SIGINT and SIGTERM while it waits.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => child.kill('SIGKILL'))
  const [status] = await once(child, 'exit')
  return status ?? 1
}

/**
 * Installs the dependencies beforehand, because the network reaches no registry.
 *
 * @param {readonly string[]} argv
 * @returns {Promise<number>} The exit status.
 */
async function runInClone(argv) {
  const work = mkdtempSync(join(tmpdir(), 'hearsay-mac-'))
  try {
    const home = join(work, 'My Projects')
    const cwd = join(home, 'hearsay')
    mkdirSync(join(work, 'private'))
    symlinkSync('private', join(work, 'tmp'))
    // Both steps copy their files. Through hard links, chown would also change the repository and pnpm's store.
    execFileSync('git', ['clone', '--quiet', '--no-hardlinks', root, cwd])
    execFileSync(process.execPath, ['tooling/bootstrap/run.mjs', 'install'], {
      cwd,
      env: { ...process.env, npm_config_package_import_method: 'copy' },
      stdio: ['ignore', 'inherit', 'inherit'],
    })
    execFileSync('chown', ['-hR', `${NOBODY}:${NOBODY}`, work])
    const asUser = ['setpriv', `--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups']
    const env = { PATH: process.env.PATH, HOME: home, TMPDIR: join(work, 'tmp/') }
    return await runOnNetwork([...asUser, ...argv], { cwd, env })
  } finally {
    rmSync(work, { recursive: true, force: true })
  }
}
