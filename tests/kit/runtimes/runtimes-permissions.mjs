// The permission model of Node.js: what the documented flags allow works, and what they do not allow names the missing
// flag.

import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { freePort } from '../processes/free-port.mjs'
import { HEARSAY, HEARSAYD } from './runtimes-process.mjs'

/** Above the largest process id of Linux. */
const UNUSED_PID = 2 ** 22 + 1

/** The commands that start `node` under its permission model, with read access to the code in `folder`. */
export function restrict(node, folder) {
  const offline = [node, '--permission', `--allow-fs-read=${folder}`]
  return { offline, online: [...offline, '--allow-net'] }
}

/** A new directory that the restricted process may not access. */
const hiddenDirectory = ({ folder }) => mkdtempSync(`${folder}-hidden-`)

/** The README's quick start with a `dataDir`, started with the flags that its own error names. */
export async function checkQuickStart(processes, { online }) {
  const [, code] = /^```js\n\/\/ server\.mjs\n([\s\S]*?)^```$/m.exec(readFileSync(join(root, 'README.md'), 'utf8'))
  const program = code.replace('createNode({', 'createNode({ dataDir: process.env.DATA_DIR,')
  writeFileSync(join(processes.folder, 'restricted-server.mjs'), program)
  const settings = async (name) => ({
    name,
    port: await freePort(),
    gossipPort: await freePort(),
    DATA_DIR: join(hiddenDirectory(processes), 'data'),
  })
  const [a, b] = [await settings('a'), await settings('b')]
  const start = ({ name, port, gossipPort, DATA_DIR, SEEDS = `127.0.0.1:${gossipPort}` }, flags) =>
    processes.start([...online, ...flags, 'restricted-server.mjs', name, port, gossipPort], { DATA_DIR, SEEDS })
  // A request for the icon does not count as a view.
  const request = ({ port }, path = '/favicon.ico') =>
    fetch(`http://127.0.0.1:${port}${path}`).then(
      (response) => response.text(),
      () => undefined,
    )
  const serve = async (env) => {
    const server = start(env, [`--allow-fs-read=${env.DATA_DIR}/*`, `--allow-fs-write=${env.DATA_DIR}/*`])
    await server.until(() => request(env))
    return server
  }

  const denied = start(a, [])
  assert.equal(await denied.exited(), 1)
  assert.match(denied.stderr, /DATA_DIR_UNUSABLE/)
  assert.ok(
    denied.stderr.includes(`"--allow-fs-read=${a.DATA_DIR}/*" "--allow-fs-write=${a.DATA_DIR}/*"`),
    denied.stderr,
  )

  const first = await serve(a)
  const second = await serve({ ...b, SEEDS: `localhost:${a.gossipPort}` })
  await request(b, '/page')
  await first.until(async () => (await request(a))?.includes('"views":1,'))
  assert.equal(await second.terminate(), 0, second.output)
  assert.doesNotMatch(first.output + second.output, /HEARSAY_/)

  // The holder's process id means nothing here if it runs in another container, which may have the same host name.
  const lock = join(a.DATA_DIR, 'in-use.json')
  writeFileSync(`${lock}.edited`, readFileSync(lock, 'utf8').replace(/"pid":\d+/, `"pid":${UNUSED_PID}`))
  renameSync(`${lock}.edited`, lock)
  const rival = start({ ...b, DATA_DIR: a.DATA_DIR }, [
    `--allow-fs-read=${a.DATA_DIR}`,
    `--allow-fs-write=${a.DATA_DIR}`,
  ])
  assert.equal(await rival.exited(), 1)
  assert.match(rival.stderr, /DATA_DIR_IN_USE/)

  const incarnation = () => readFileSync(join(a.DATA_DIR, 'incarnation.json'), 'utf8')
  const before = incarnation()
  await first.stop('SIGKILL')
  assert.equal(await (await serve(a)).terminate(), 0)
  assert.notEqual(incarnation(), before)
}

export const daemonFlags = (httpPort) => [
  '-memberlist.bind-addr=127.0.0.1',
  '-memberlist.bind-port=0',
  '-server.http-listen-address=127.0.0.1',
  `-server.http-listen-port=${httpPort}`,
]

/** Each file, program and socket that is denied is reported with the flag that allows it. */
export async function checkDenials(processes, { offline, online }) {
  const file = join(hiddenDirectory(processes), 'file')
  const assertNames = async (started, flag) => {
    await started.until(() => started.output.includes(`start Node.js with ${flag}`))
    assert.doesNotMatch(started.output, /^ +at /m)
  }
  const daemon = (command, flags, env) => processes.start([...command, HEARSAYD, ...daemonFlags(0), ...flags], env)
  const reading = `--allow-fs-read=${file}`
  await assertNames(daemon(online, [`-config.file=${file}`]), reading)
  await assertNames(daemon(online, [`-memberlist.encryption-key-file=${file}`]), reading)
  await assertNames(daemon(online, [`-data-dir=${file}`]), `"${reading}/*"`)
  await assertNames(daemon(online, [], { NOTIFY_SOCKET: file }), '--allow-child-process')
  const options = { transport: 'tcp', tls: { caPath: file } }
  await assertNames(processes.scenario(online, 'visit', { options }), reading)
  await assertNames(processes.scenario(online, 'seedFile', { file }), reading)
  assert.equal((await processes.scenario(offline, 'visit').next()).code, 'PERMISSION_DENIED')
  await assertNames(daemon(offline, []), '--allow-net')
  const url = `http://127.0.0.1:${await freePort()}`
  await assertNames(processes.start([...offline, HEARSAY, 'members', '--http', url]), '--allow-net')
}

/** Fills the accept queue of a slow member. Resolves with the first thing that it reports. */
export async function floodAcceptQueue(processes, command) {
  const member = processes.scenario(command, 'backlog')
  const [host, port] = (await member.next()).address.split(':')
  const sockets = Array.from({ length: 200 }, () => connect({ host, port }).on('error', () => {}))
  try {
    return JSON.stringify(await member.next())
  } finally {
    for (const socket of sockets) socket.destroy()
  }
}
