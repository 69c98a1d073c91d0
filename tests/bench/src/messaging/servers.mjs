// The servers that we are compared with: Debian's packages, installed when they are missing, each on a free port of loopback.

import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

const host = '127.0.0.1'
/** Debian puts nats-server where only root looks. */
const env = { ...process.env, PATH: `${process.env.PATH}${delimiter}/usr/sbin` }
const START_MS = 10_000

/** Programs by the name of their package. Nothing is written to a disk: messages are what is compared. */
const programs = {
  'redis-server': (port, folder) => [
    '--bind',
    host,
    '--port',
    port,
    '--dir',
    folder,
    '--save',
    '',
    '--appendonly',
    'no',
  ],
  'nats-server': (port) => ['--addr', host, '--port', port],
}

/** Installs what is missing, or throws with the command that does. */
export function installServers(names = Object.keys(programs)) {
  const missing = names.filter((name) => spawnSync(name, ['--version'], { env }).error)
  if (missing.length === 0) return
  const command = `apt-get install -y --no-install-recommends ${missing.join(' ')}`
  const mayInstall = process.getuid?.() === 0 && !spawnSync('apt-get', ['--version']).error
  if (!mayInstall) throw new Error(`${missing.join(' and ')} must be installed, such as by: sudo ${command}`)
  console.error(`installing ${missing.join(' and ')}, which hearsay is compared with …`)
  const { status, stderr } = spawnSync('sh', ['-c', command], {
    encoding: 'utf8',
    // Debian's redis would start a server of its own.
    env: { ...env, DEBIAN_FRONTEND: 'noninteractive', RUNLEVEL: '1' },
  })
  if (status !== 0) throw new Error(`${command} ended with ${status}; after apt-get update it may work\n${stderr}`)
}

/** What a program says of its version. */
export const versionOf = (name) =>
  /\d+\.\d+\.\d+/.exec(spawnSync(name, ['--version'], { env, encoding: 'utf8' }).stdout)?.[0] ?? 'not installed'

/** Starts one; resolves with its address, and a function that ends it. */
export async function startServer(name) {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-bench-'))
  const port = await freePort()
  const server = spawn(name, programs[name](String(port), folder), { env, stdio: 'ignore' })
  const stop = async () => {
    if (server.exitCode === null && server.kill()) await once(server, 'exit')
    rmSync(folder, { recursive: true, force: true })
  }
  try {
    for (const started = performance.now(); !(await accepts(port)); await sleep(20))
      if (server.exitCode !== null || performance.now() - started > START_MS) throw new Error(`${name} did not start`)
  } catch (error) {
    await stop()
    throw error
  }
  return { address: `${host}:${port}`, stop }
}

async function freePort() {
  const server = createServer().listen(0, host)
  await once(server, 'listening')
  const { port } = server.address()
  server.close()
  await once(server, 'close')
  return port
}

async function accepts(port) {
  const socket = connect(port, host)
  const isOpen = await new Promise((resolve) =>
    socket.once('connect', () => resolve(true)).once('error', () => resolve(false)),
  )
  socket.destroy()
  return isOpen
}
