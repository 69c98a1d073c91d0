// Tests that `hearsay kv backup` succeeds only with a member that has the store, against daemons in this process.

import { once } from 'node:events'
import {
  lstatSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { type AddressInfo, connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { parseConfig } from '@hearsay/config'
import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'
import { fetchApi } from '@hearsay/test-kit/processes/http-api.ts'
import { losesWrites } from '@hearsay/test-kit/simulation/leaving.ts'
import { beforeEach, expect, it, onTestFinished } from 'vitest'
import { command } from '../src/command.ts'
import { runDaemon } from '../src/daemon.ts'
import { FakeIo } from './fake-io.ts'

let folder: string

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'hearsay-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
})

async function start(flags: Readonly<Record<string, string | number>> = {}) {
  const all = {
    profile: 'local',
    'memberlist.bind-addr': '127.0.0.1',
    'memberlist.bind-port': 0,
    'server.http-listen-port': 0,
    ...flags,
  }
  const request = parseConfig(Object.entries(all).map(([name, value]) => `-${name}=${value}`))
  if (request.kind !== 'run') throw new Error('invalid flags')
  const { node, ready, stop } = await runDaemon(request.config, new FakeIo())
  onTestFinished(async () => {
    await node.close()
    await losesWrites(stop())
  })
  async function hearsay(...argv: string[]) {
    const io = Object.assign(new FakeIo(), { environment: { HEARSAY_HTTP: ready.http } })
    return { status: await command(argv, io), out: io.out, err: io.err }
  }
  return { node, ready, stop, hearsay }
}

/** A seed address that closes every connection, until it is given a member to lead to. */
async function brokenSeed() {
  const seed = { address: '', leadsTo: '' }
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    if (!seed.leadsTo) return void socket.destroy()
    const port = Number(seed.leadsTo.split(':')[1])
    pipeline(socket, connect({ host: '127.0.0.1', port, allowHalfOpen: true }), socket, () => {})
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  seed.address = `127.0.0.1:${(server.address() as AddressInfo).port}`
  return seed
}

const keysOf = (backup: string): string[] => Object.keys(JSON.parse(backup).keys)
const refused = {
  status: 1,
  out: '',
  err: expect.stringMatching(/^hearsay: not-joined: .*use another member.*--local/),
}

it('a daemon is refused until it has reached a seed, and no file is created or changed', async () => {
  const [seed, member] = [await brokenSeed(), await start({ 'memberlist.nodename': 'seed' })]
  await member.hearsay('kv', 'put', 'shared', '1')
  const { node, ready, hearsay } = await start({ 'memberlist.join': seed.address })
  await hearsay('kv', 'put', 'own', '1')
  const file = join(folder, 'old.json')
  writeFileSync(file, 'yesterday')
  for (const target of [[], [file], [join(folder, 'new.json')]])
    expect(await hearsay('kv', 'backup', ...target)).toEqual(refused)
  expect([readdirSync(folder), readFileSync(file, 'utf8')]).toEqual([['old.json'], 'yesterday'])
  const response = await fetchApi(new URL('/api/v1/backup', ready.http).href)
  expect([response.status, await response.json()]).toMatchObject([
    503,
    { type: 'urn:hearsay:problem:not-joined', detail: expect.stringContaining(seed.address) },
  ])
  expect(keysOf((await hearsay('kv', 'backup', '--local')).out)).toEqual(['own'])

  seed.leadsTo = member.node.address
  await node.join([seed.address])
  expect(await hearsay('kv', 'backup', file)).toEqual({ status: 0, out: '', err: '' })
  expect(keysOf(readFileSync(file, 'utf8'))).toEqual(['own', 'shared'])
})

it('a daemon without seeds, and one that is its own only seed, back up even an empty store', async () => {
  const port = await freePort()
  for (const flags of [{}, { 'memberlist.bind-port': port, 'memberlist.join': `127.0.0.1:${port}` }]) {
    const { status, out, err } = await (await start(flags)).hearsay('kv', 'backup')
    expect([status, err, keysOf(out)]).toEqual([0, '', []])
  }
})

it('a daemon whose seeds are down backs up the keys from its -data-dir, with a warning', async () => {
  const earlier = await start({ 'data-dir': folder })
  await earlier.hearsay('kv', 'put', 'saved', '1')
  await earlier.stop()
  const { hearsay } = await start({ 'data-dir': folder, 'memberlist.join': (await brokenSeed()).address })
  const { status, out, err } = await hearsay('kv', 'backup')
  expect([status, keysOf(out), err]).toEqual([0, ['saved'], expect.stringContaining('may be out of date')])
  await hearsay('kv', 'put', 'saved', '2')
  writeFileSync(join(folder, 'backup.json'), out)
  expect((await hearsay('kv', 'restore', join(folder, 'backup.json'))).out).toBe('restored 1 key\n')
})

it('a daemon whose -data-dir has only a ring and a deletion is refused', async () => {
  const earlier = await start({ 'data-dir': folder })
  await earlier.node.ring('workers').join({ keepOnLeave: true })
  await earlier.hearsay('kv', 'put', 'gone', '1')
  await earlier.hearsay('kv', 'delete', 'gone')
  await earlier.stop()
  const { hearsay } = await start({ 'data-dir': folder, 'memberlist.join': (await brokenSeed()).address })
  expect(await hearsay('kv', 'backup')).toEqual(refused)
})

it('a backup that cannot be written fails', async () => {
  const { status, err } = await (await start()).hearsay('kv', 'backup', join(folder, 'missing', 'backup.json'))
  expect([status, err]).toEqual([1, expect.stringContaining('cannot be written (ENOENT)')])
})

it.skipIf(process.platform === 'win32')('a new backup is private, and a link to it stays a link', async () => {
  const { hearsay } = await start()
  const [file, link] = [join(folder, 'backup.json'), join(folder, 'latest.json')]
  await hearsay('kv', 'backup', file)
  symlinkSync(file, link)
  await hearsay('kv', 'put', 'later', '1')
  await hearsay('kv', 'backup', link)
  expect([statSync(file).mode & 0o777, lstatSync(link).isSymbolicLink()]).toEqual([0o600, true])
  expect(keysOf(readFileSync(file, 'utf8'))).toEqual(['later'])
})
