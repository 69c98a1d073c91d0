// A directory takes its label and its keys from its member, whether that is a node or composed from the packages.
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { KvStore, register, replicate } from '@hearsay/kv'
import { Memberlist } from '@hearsay/membership'
import { DataDir } from '@hearsay/persistence'
import { memoryNetwork } from '@hearsay/transport'
import { Keyring } from '@hearsay/wire'
import { describe, expect, it, onTestFinished } from 'vitest'
import type { NodeOptions } from '../src/options.ts'
import { start } from './nodes.ts'

type Options = Pick<
  NodeOptions,
  'label' | 'labelMode' | 'encryptionKeys' | 'gossipVerifyIncoming' | 'gossipVerifyOutgoing'
>
type Start = (path: string, options: Options) => Promise<{ kv: KvStore; keyring: Keyring; close(): Promise<void> }>

const node: Start = (dataDir, options) => start({ name: 'a', transport: memoryNetwork(), dataDir, ...options })

const composed =
  (opens: 'by the start' | 'before replicate' | 'after replicate'): Start =>
  async (
    path,
    { encryptionKeys, gossipVerifyIncoming: verifyIncoming, gossipVerifyOutgoing: verifyOutgoing, ...labels },
  ) => {
    const keyring = new Keyring(encryptionKeys)
    const encryption = { keyring, verifyIncoming, verifyOutgoing }
    const memberlist = new Memberlist({ name: 'a', transport: memoryNetwork(), encryption, logger: false, ...labels })
    const store = new KvStore({ logger: false })
    const dataDir = new DataDir({ path, name: 'a', store, logger: false })
    onTestFinished(() => memberlist.close())
    if (opens === 'before replicate') await dataDir.open()
    replicate(store, { memberlist })
    if (opens === 'after replicate') await dataDir.open()
    await memberlist.start()
    return { kv: store, keyring, close: () => memberlist.close() }
  }

async function directory(): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), 'hearsay-'))
  onTestFinished(() => rm(path, { recursive: true, force: true }))
  return path
}

const [first, second, other] = [1, 2, 3].map((byte) => Buffer.alloc(32, byte).toString('base64')) as [
  string,
  string,
  string,
]
const foreign = (text: string) => ({ code: 'DATA_DIR_FOREIGN', message: expect.stringContaining(text) })

describe.each([
  ['a node', node],
  ['a composed member, opened by the start,', composed('by the start')],
  ['a composed member, opened before replicate(),', composed('before replicate')],
  ['a composed member, opened after replicate(),', composed('after replicate')],
])('the directory of %s', (_, startMember) => {
  /** Runs a member that adds one key, and resolves with the number of keys that it started with. */
  async function run(path: string, options: Options = {}): Promise<number> {
    const member = await startMember(path, options)
    const count = member.kv.keys().length
    await member.kv.update(`key-${count}`, register, (state) => state.set(1))
    await member.close()
    return count
  }

  it('moves to another label only while labels are ignored', async () => {
    const path = await directory()
    await run(path, { label: 'staging' })
    await expect(run(path, { label: 'prod' })).rejects.toMatchObject(
      foreign('the label "staging", but this member has the label "prod"'),
    )
    await expect(run(path)).rejects.toMatchObject(foreign('this member has no label'))
    expect(await run(path, { label: 'prod', labelMode: 'ignore' })).toBe(1)
    expect(await run(path, { label: 'prod' })).toBe(2)
  })

  it.each<[Options, string]>([
    [{ label: 'prod' }, 'the cluster with no label'],
    [{ encryptionKeys: first }, 'a cluster without encryption'],
  ])('of a developer is refused under %j', async (options, cause) => {
    const path = await directory()
    await run(path)
    await expect(run(path, options)).rejects.toMatchObject(foreign(cause))
    expect(await run(path)).toBe(1)
  })

  it('follows the three restarts that turn encryption on, and those that turn it off', async () => {
    const path = await directory()
    const encrypts = { encryptionKeys: first, gossipVerifyIncoming: false }
    const steps = [{}, { ...encrypts, gossipVerifyOutgoing: false }, encrypts]
    for (const [index, options] of [...steps, { encryptionKeys: first }, ...steps.toReversed()].entries())
      expect(await run(path, options)).toBe(index)
  })

  it('follows a rotation of keys, and refuses unrelated keys', async () => {
    const path = await directory()
    await run(path, { encryptionKeys: first })
    const member = await startMember(path, { encryptionKeys: first })
    member.keyring.replace(second)
    await member.close()
    const refused = [
      { encryptionKeys: other },
      { encryptionKeys: first },
      {},
      { encryptionKeys: other, gossipVerifyIncoming: false },
    ]
    for (const options of refused)
      await expect(run(path, options)).rejects.toMatchObject(foreign('keys this member does not have'))
    expect(await run(path, { encryptionKeys: `${other},${second}` })).toBe(1)
  })

  it('belongs to a cluster only once it holds data', async () => {
    const path = await directory()
    const mistyped = { label: 'prd', encryptionKeys: other }
    await (await startMember(path, mistyped)).close()
    expect(await run(path, { label: 'prod', encryptionKeys: first })).toBe(0)
    await expect(run(path, mistyped)).rejects.toMatchObject(foreign('the label "prod"'))
  })

  it('belongs to a cluster once a backup has been restored into it', async () => {
    const [path, source] = [await directory(), new KvStore({ logger: false })]
    await source.update('key', register, (state) => state.set(1))
    const member = await startMember(path, { label: 'staging' })
    member.kv.restore(source.snapshot())
    await Promise.all([member.close(), source.close()])
    await expect(run(path, { label: 'prod' })).rejects.toMatchObject(foreign('the label "staging"'))
  })

  it('replaces a corrupt record if it holds no data', async () => {
    const path = await directory()
    await writeFile(join(path, 'hearsay-cluster.json'), '{"lab')
    expect(await run(path)).toBe(0)
  })

  it('stays in place if its path is relative and the working directory changes', async () => {
    const [root, before] = [await directory(), process.cwd()]
    await mkdir(join(root, 'elsewhere'))
    process.chdir(root)
    try {
      const member = await startMember('data', {})
      process.chdir('elsewhere')
      await member.kv.update('key', register, (state) => state.set(1))
      await member.close()
    } finally {
      process.chdir(before)
    }
    expect(await readdir(join(root, 'elsewhere'))).toEqual([])
    expect(await run(join(root, 'data'))).toBe(1)
  })
})

it('a directory that was opened before its member was known saves nothing of a foreign member', async () => {
  const path = await directory()
  const staging = await composed('by the start')(path, { label: 'staging' })
  await staging.kv.update('staging', register, (state) => state.set(1))
  await staging.close()
  const store = new KvStore({ logger: false })
  await new DataDir({ path, name: 'a', store, logger: false }).open()
  await store.update('prod', register, (state) => state.set(1))
  const memberlist = new Memberlist({ name: 'a', transport: memoryNetwork(), label: 'prod', logger: false })
  replicate(store, { memberlist })
  await expect(memberlist.start()).rejects.toMatchObject(foreign('staging'))
  expect((await node(path, { label: 'staging' })).kv.keys()).toEqual(['staging'])
})

it('a start with a mistyped key leaves the directory free, although it has joined a ring and published', async () => {
  const [dataDir, transport] = [await directory(), memoryNetwork()]
  const { address } = await start({ name: 'seed', transport, encryptionKeys: first })
  const startWith = (encryptionKeys: string, ...spareSeeds: string[]) =>
    start({ name: 'a', transport, dataDir, encryptionKeys, join: [address, ...spareSeeds] })
  await expect(startWith(other)).rejects.toMatchObject({ code: 'JOIN_FAILED' })
  // With a seed that is down, only half of the seeds answer with another key.
  const mistyped = await startWith(other, '10.0.9.9:7946')
  await mistyped.ring('workers').join()
  await mistyped.publish('load', 1)
  await mistyped.leave()
  expect((await startWith(first)).joined).toBe(true)
})

it.each([
  ['a ring entry that ends with its process', {}, true],
  ['a kept ring entry', { keepOnLeave: true }, false],
])('a directory with %s is judged by whether a restart would restore it', async (_, options, isFree) => {
  const dataDir = await directory()
  const staging = await start({ name: 'a', transport: memoryNetwork(), dataDir, label: 'staging' })
  await staging.ring('workers').join(options)
  await staging.close()
  const starting = start({ name: 'b', transport: memoryNetwork(), dataDir, label: 'prod' })
  if (isFree) expect((await starting).ring('workers').instances()).toEqual([])
  else await expect(starting).rejects.toMatchObject(foreign('"staging"'))
})

describe("a composed member's directory", () => {
  async function run(path: string, label?: string): Promise<void> {
    const memberlist = new Memberlist({ name: 'a', transport: memoryNetwork(), logger: false })
    const store = new KvStore({ logger: false })
    const dataDir = new DataDir({ path, name: 'a', store, label, logger: false })
    replicate(store, { memberlist })
    await Promise.all([dataDir.open(), memberlist.start()])
    await store.update('key', register, (state) => state.set(1))
    await memberlist.close()
  }

  it('can be opened during the start', async () => {
    await expect(run(await directory())).resolves.toBeUndefined()
  })

  it('also compares a label of its own', async () => {
    const path = await directory()
    await run(path, 'staging')
    await run(path, 'staging')
    await expect(run(path, 'prod')).rejects.toMatchObject(foreign('the label "staging"'))
  })
})
