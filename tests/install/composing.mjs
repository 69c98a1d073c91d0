// Runs the program of docs/composing.md as three processes, in one ring with a createNode member and a dskit member.
// One of the three is killed and restarted, and another sends a message, writes a burst and leaves. Needs Go.

import assert from 'node:assert/strict'
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { withSourceModule } from '@hearsay/test-kit/processes/typescript.mjs'
import { check } from '@hearsay/test-kit/reports/check.mjs'
import { installAsReadmeSays } from './readme-alone.mjs'
import { typecheckProgram } from './stranger.mjs'

const PAGE = join(root, 'docs', 'composing.md')
/** Maximum time from a death being declared to the ring's change event. Heartbeats alone would take 45 s or more. */
const MAX_MOVE_MS = 1000
/**
 * Below the 45 s after which a heartbeat can time out, and below the 30 s between push/pulls that would repair lost
 * gossip.
 */
const TIMEOUT_MS = 25_000
/**
 * Only ends a hang. A leave goes on while its handover makes progress, and the last burst takes seconds of CPU time in
 * each member, so on a busy machine it outlasts `TIMEOUT_MS`.
 */
const EXIT_TIMEOUT_MS = 240_000
/** Keys that are evenly spaced on the ring. */
const KEYS = Array.from({ length: 256 }, (_, index) => index * 2 ** 24)

/** Reports a member's view to the test. It does not keep the process alive. */
const reporter = `
const declaredAt = {}, movedAfterMs = {}
let messages = 0
memberlist.on('message', () => messages++)
memberlist.on('member', ({ type, member }) => { if (type === 'fail') declaredAt[member.name] = performance.now() })
;(async () => {
  for await (const _ of ring.changes())
    for (const [name, at] of Object.entries(declaredAt))
      if (!ring.working().some(({ id }) => id === name)) movedAfterMs[name] ??= performance.now() - at
})()
setInterval(() => process.send({
  address: memberlist.address,
  statuses: Object.fromEntries(memberlist.members().map(({ name, status }) => [name, status])),
  owners: ${JSON.stringify(KEYS)}.map((token) => ring.owner({ token })?.instance.address),
  jobs: ['w', 'x', 'y', 'z'].map((job) => ring.owner(job)?.instance.id).join(' '),
  movedAfterMs,
  messages,
  burstKeys: store.keys('burst/').length,
}), 200).unref()
`

const BURST_WRITES = 1000
/**
 * On SIGUSR2, sends one message to `a`, writes a burst, and runs the program's own shutdown at once. The writes are
 * concurrent, so that the leave finds all of them unsent.
 */
const lastWords = `
process.once('SIGUSR2', async () => {
  const text = (await import('@hearsay/kv')).register()
  await memberlist.send('a', new TextEncoder().encode('hello'))
  const write = (_, key) => store.update('burst/' + key, text, (old) => old.set('x'.repeat(5000)))
  await Promise.all(Array.from({ length: ${BURST_WRITES} }, write))
  process.emit('SIGTERM')
})
`

const nodeProgram = `
import { createNode } from '@hearsay/node'
const memberlist = await createNode({ name: 'node', transport: 'tcp', bindAddress: '127.0.0.1', bindPort: 0 })
const store = memberlist.kv
const ring = memberlist.ring('workers')
await ring.join()
${reporter}`

const code = /^```js\n([\s\S]*?)^```$/m.exec(readFileSync(PAGE, 'utf8'))[1]
const homesIn = (folder) => [join(folder, 'composed'), join(folder, 'node')]

/**
 * Runs a node in this process, so nothing may block it meanwhile. `installInto` installs a package without making its
 * dependencies importable.
 */
export async function checkComposing(folder, installInto) {
  const [home, nodeHome] = homesIn(folder)
  await check('docs/composing.md: the program type-checks, and imports nothing internal', () => {
    assert.doesNotMatch(code, /\/internal|@hearsay\/node/)
    installAsReadmeSays(home, PAGE, installInto)
    writeFileSync(join(home, 'member.mjs'), code)
    typecheckProgram(home, 'member.mjs')
  })
  installInto(nodeHome, '@hearsay/node')
  await check('docs/composing.md: the program joins a default node', async () => {
    const { members, stderr } = await joinNode(home, nodeHome)
    assert.deepEqual([members, stderr], [['a', 'node'], ''])
  })
  await check('docs/composing.md: the program warns of a node with the other transport', async () => {
    const { members, stderr } = await joinNode(home, nodeHome, 'tcp')
    assert.deepEqual(members, ['node'])
    assert.match(stderr, /HEARSAY_SEED_UNREACHABLE.*transport/s)
  })
}

/** `folder` is that of {@link checkComposing}, which has run. */
export async function checkComposedCluster(folder) {
  const [home, nodeHome] = homesIn(folder)
  await check(
    'docs/composing.md: three members share a ring with a node and dskit, through a crash, a restart and a leave',
    () => {
      // The program ends in a loop, so the reporter goes before its last line.
      writeFileSync(
        join(home, 'member.mjs'),
        code
          .replaceAll('udpTcpTransport', 'tcpTransport')
          .replace(/^for await/m, (loop) => reporter + lastWords + loop),
      )
      writeFileSync(join(nodeHome, 'member.mjs'), nodeProgram)
      return withSourceModule(join(root, 'tests/kit/go/dskit-peer.ts'), ({ DskitPeer }) =>
        runCluster(home, nodeHome, DskitPeer),
      )
    },
  )
}

/** Starts the unchanged program with a node as its seed. Returns the node's members and the program's warnings. */
async function joinNode(home, nodeHome, transport) {
  const { createNode } = createRequire(join(nodeHome, 'member.mjs'))('@hearsay/node')
  const node = await createNode({ name: 'node', transport, bindAddress: '127.0.0.1', bindPort: 0 })
  const env = { ...process.env, NAME: 'a', PORT: '0', SEEDS: node.address }
  const child = fork('member.mjs', { cwd: home, env, silent: true })
  const stderr = text(child.stderr)
  try {
    await once(child.stdout, 'data', { signal: AbortSignal.timeout(TIMEOUT_MS) })
    // Process warnings are printed on a later tick, which a graceful stop leaves time for.
    child.kill('SIGTERM')
    return {
      members: node
        .members()
        .map(({ name }) => name)
        .sort(),
      stderr: await stderr,
    }
  } finally {
    child.kill('SIGKILL')
    await node.close()
  }
}

async function runCluster(home, nodeHome, DskitPeer) {
  const members = []
  const start = async (name, cwd, seeds, port = '0') => {
    const env = { ...process.env, NAME: name, PORT: port, ...(seeds && { SEEDS: seeds }) }
    const child = fork('member.mjs', { cwd, env, silent: true })
    const member = { name, child, stdout: '', stderr: '', view: undefined }
    members.push(member)
    for (const stream of ['stdout', 'stderr']) child[stream].on('data', (data) => (member[stream] += data))
    child.on('message', (view) => (member.view = view))
    await eventually(() => assert(member.view, `${name} did not start\n${member.stderr}`))
    return member
  }
  const dskit = await DskitPeer.start('dskit', { 'bind-addr': '127.0.0.1' })
  try {
    const node = await start('node', nodeHome)
    await dskit.join(node.view.address)
    await dskit.takePart('workers', 'dskit', { zone: '', port: Number(dskit.address.split(':')[1]), tokens: 128 })
    await dskit.watch('workers')
    const a = await start('a', home, node.view.address)
    const b = await start('b', home, dskit.address)
    let c = await start('c', home, a.view.address)

    /**
     * dskit lists a crashed instance until its heartbeat times out, so its owner is the first replica that has not
     * crashed.
     */
    const assertAgreement = async (living) => {
      const replicas = await dskit.pick(KEYS, 'write')
      const crashed = living.includes(c) ? undefined : c.view.address
      const owners = replicas.map((addresses) => addresses.find((address) => address !== crashed))
      assert.deepEqual(new Set(owners), new Set([dskit.address, ...living.map(({ view }) => view.address)]))
      for (const member of living) {
        assert.deepEqual(member.view.owners, owners, `${member.name} and dskit disagree on the owners`)
        if (member !== node) assert.equal(member.stdout.trimEnd().split('\n').at(-1), node.view.jobs)
      }
    }
    await eventually(() => assertAgreement([node, a, b, c]))

    c.child.kill('SIGKILL')
    await eventually(() => assertAgreement([node, a, b]))
    for (const { name, view } of [node, a, b]) {
      assert(view.movedAfterMs.c < MAX_MOVE_MS, `${name} moved the keys ${view.movedAfterMs.c} ms after the death`)
      console.log(`     ${name} moved the keys ${view.movedAfterMs.c.toFixed(1)} ms after it declared c dead`)
    }

    c = await start('c', home, a.view.address, c.view.address.split(':')[1])
    await eventually(() => assertAgreement([node, a, b, c]))

    await assertStops(b, 'SIGTERM')
    await eventually(async () => {
      assert.deepEqual([node.view.statuses.b, a.view.statuses.b], ['left', 'left'])
      await assertAgreement([node, a, c])
    })

    await assertStops(c, 'SIGUSR2')
    await eventually(() => assert.deepEqual([node.view.burstKeys, a.view.burstKeys], [BURST_WRITES, BURST_WRITES]))
    assert.deepEqual([node.view.messages, a.view.messages], [0, 1])
    assert.equal(members.map(({ stderr }) => stderr).join(''), '')
  } finally {
    for (const { child } of members) child.kill('SIGKILL')
    await dskit.kill()
  }
}

/** Sends a signal to a member, and asserts that its program then ends by itself, without an error. */
async function assertStops(member, signal) {
  const { name, child } = member
  assert(child.kill(signal), `${name} had already ended\n${member.stderr}`)
  const [code, endedBy] = await once(child, 'close', { signal: AbortSignal.timeout(EXIT_TIMEOUT_MS) }).catch(() =>
    assert.fail(`${name} is still running after ${signal}\n${member.stderr}`),
  )
  assert.equal(code, 0, `${name} ended with ${code ?? endedBy}\n${member.stderr}`)
}

/** Repeats an assertion until it passes, or throws its last failure. */
async function eventually(assertion) {
  const deadline = performance.now() + TIMEOUT_MS
  for (;;) {
    try {
      return await assertion()
    } catch (error) {
      if (performance.now() > deadline) throw error
    }
    await sleep(200)
  }
}
