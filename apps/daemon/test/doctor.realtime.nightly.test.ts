// Tests `hearsay doctor` and `hearsay forget` on loopback clusters, including the escaping of instance IDs for
// terminals and shells. The interop tests cover Go members.
import { execFileSync } from 'node:child_process'
import { createAdmin } from '@hearsay/admin'
import { serveHttp } from '@hearsay/admin/internal'
import { createNode, type HearsayNode, type NodeOptions, ringDesc } from '@hearsay/node'
import { apiToken, TOKEN_FILE } from '@hearsay/test-kit/processes/http-api.ts'
import { expect, it, onTestFinished } from 'vitest'
import { command } from '../src/command.ts'
import { FakeIo } from './fake-io.ts'

async function hearsay(...argv: string[]) {
  const io = new FakeIo()
  const status = await command(argv, io)
  return { status, out: io.out, err: io.err }
}

async function start(name: string, options: NodeOptions = {}): Promise<HearsayNode> {
  const node = await createNode({ name, bindAddress: '127.0.0.1', bindPort: 0, ...options })
  onTestFinished(() => node.close())
  return node
}

/** Adds instances whose last heartbeat was ten minutes ago. */
async function addStale(node: HearsayNode, ids: readonly string[]): Promise<void> {
  const timestamp = Math.floor(Date.now() / 1000) - 600
  const entries = ids.map((id, index) => [
    id,
    { addr: `gone.invalid:${index + 1}`, timestamp, state: 'ACTIVE', tokens: [index] },
  ])
  await node.kv.mergeIn('workers', ringDesc, ringDesc.fromJson({ ingesters: Object.fromEntries(entries) }))
}

const idsIn = (node: HearsayNode): string[] =>
  node
    .ring('workers')
    .instances()
    .map(({ id }) => id)

it('doctor reports no findings in a healthy encrypted cluster, detects a stale instance, and never prints the key', async () => {
  const key = Buffer.alloc(16, 3)
  const one = await start('one', { encryptionKeys: [key] })
  const two = await start('two', { encryptionKeys: [key], join: [one.address] })
  const options = [one.address, '--timeout=30s', '--key', key.toString('base64')]
  await Promise.all([one, two].map((node) => node.ring('workers').join({ tokens: 2 })))
  expect(await hearsay('doctor', ...options)).toEqual({
    status: 0,
    out: 'No findings. 2 members answered, with 1 ring.\n',
    err: '',
  })
  await addStale(one, ['gone'])
  const { status, out } = await hearsay('doctor', ...options)
  expect(status).toBe(5)
  expect(out).toContain('error INSTANCES_UNHEALTHY: gone is unhealthy in workers\n')
  expect(out).toContain(`hearsay forget workers gone ${one.address} --key-file=KEY_FILE\n`)
  expect(out).not.toContain(key.toString('base64'))
  expect(await hearsay('forget', 'workers', 'gone', ...options)).toMatchObject({ status: 0 })
  expect(idsIn(one)).not.toContain('gone')
  expect(
    one
      .members()
      .map(({ name }) => name)
      .sort(),
  ).toEqual(['one', 'two'])
})

it('doctor quotes arbitrary instance IDs safely in suggested shell commands', async () => {
  const node = await start('one')
  const ids = [
    '--force',
    'a b',
    '$(echo x)',
    "it's; echo x",
    'back\\slash',
    'line\nbreak',
    '\x1b[31mred',
    'zürich',
    '~',
    '*',
  ]
  await addStale(node, ids)
  const text = (await hearsay('doctor', node.address, '--timeout=30s')).out
  expect(text.replaceAll('\n', '')).not.toMatch(/\p{Cc}/u)
  const commands = text.split('\n').filter((line) => line.startsWith('    hearsay forget '))
  expect(commands).toHaveLength(ids.length)
  for (const line of commands) {
    const words = execFileSync('bash', ['-c', `hearsay() { printf '%s\\0' "$@"; }; ${line}`], { encoding: 'utf8' })
    expect(await hearsay(...words.split('\0').slice(0, -1)), line).toMatchObject({ status: 0 })
  }
  expect(idsIn(node)).toEqual([])
})

it('forget uses a daemon when no seed is given, unless a connection option is set', async () => {
  const node = await start('one')
  const admin = createAdmin(node, { apiToken })
  const server = await serveHttp('127.0.0.1', 0, admin)
  onTestFinished(() => server.close().then(() => admin.close()))
  await addStale(node, ['gone'])
  const forget = ['forget', 'workers', 'gone', '--http', server.url, '--token-file', TOKEN_FILE]
  expect(await hearsay(...forget, '--label=prod')).toMatchObject({
    status: 2,
    err: expect.stringContaining('specify a member'),
  })
  expect(idsIn(node)).toEqual(['gone'])
  expect(JSON.parse((await hearsay(...forget, '--json')).out)).toEqual({
    ring: 'workers',
    instance: 'gone',
    forgotten: true,
  })
  expect(idsIn(node)).toEqual([])
  expect((await hearsay(...forget)).status).toBe(3)
})

it('hearsay events shows the source address of a suspicion', async () => {
  const watcher = await start('watcher', { tuning: { probe: { intervalMs: 3_600_000 } } })
  const admin = createAdmin(watcher, { apiToken })
  const server = await serveHttp('127.0.0.1', 0, admin)
  onTestFinished(() => server.close().then(() => admin.close()))
  const victim = await start('victim', { join: [watcher.address] })
  const accuser = await start('accuser', {
    join: [watcher.address],
    tuning: { probe: { intervalMs: 300, timeoutMs: 100 } },
  })
  await expect.poll(() => accuser.members().length, { timeout: 30_000 }).toBe(3)
  await victim.close()
  await expect
    .poll(async () => (await hearsay('events', 'victim', '--http', server.url, '--token-file', TOKEN_FILE)).out, {
      timeout: 30_000,
    })
    .toMatch(new RegExp(`accused by accuser, .*received from ${accuser.address}`))
}, 90_000)
