// Goal: a `dataDir` of each earlier commit opens whole, and a current one survives a rollback to the release. Method:
// their real nodes, on one real directory.

import { cp, mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { KvStore, register, replicate } from '@hearsay/kv'
import { Memberlist } from '@hearsay/membership'
import * as today from '@hearsay/node'
import { DataDir } from '@hearsay/persistence'
import { DATA_WRITERS, importReleased, RELEASE, type Release, writersSince } from '@hearsay/test-kit/releases.ts'
import { Keyring } from '@hearsay/wire'
import { expect, it, onTestFinished } from 'vitest'

type Version = Pick<typeof today, 'createNode' | 'register'>

const released = await importReleased<Version>(RELEASE, 'node')

async function directory(): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), 'hearsay-'))
  onTestFinished(() => rm(path, { recursive: true }))
  return path
}

/**
 * Starts a node, writes one key and deletes another, and returns the values and the logged deletions that it started
 * with.
 */
async function run({ createNode, register }: Version, dataDir: string, name: string) {
  const warnings: unknown[] = []
  const warn = (message: string, fields?: { code?: unknown }): void => void warnings.push(fields?.code ?? message)
  const logger = { debug() {}, info() {}, warn, error: warn }
  const node = await createNode({ name: 'a', bindAddress: '127.0.0.1', bindPort: 0, dataDir, logger })
  const { kv } = node
  const values = kv.keys().flatMap((key) => (Object(kv.get(key)).value === 1 ? [key] : []))
  const records = kv.savedStore?.().log.size
  for (const key of [name, `${name}/deleted`]) await kv.update(key, register, (state) => state.set(1))
  await kv.delete(`${name}/deleted`)
  await node.close()
  expect(warnings).toEqual([])
  return { values, records }
}

/** Returns the directory of a large store after a clean stop, and as a crash would leave it after several patches. */
async function largeStore() {
  const [stopped, crashed] = [await directory(), await directory()]
  const store = new KvStore()
  const dataDir = new DataDir({ path: stopped, name: 'a', store, snapshotIntervalMs: 5 })
  const set = (key: string, value: string | number) => store.update(key, register, (state) => state.set(value))
  const saved = (text: string) =>
    expect.poll(() => readFile(join(stopped, 'store.snapshot'), 'latin1').catch(() => '')).toContain(text)
  await set('ballast', 'x'.repeat(100_000))
  for (const key of ['early', 'deleted']) await set(key, 1)
  await set('changed', 'replaced value')
  await dataDir.open()
  await saved('early')
  await store.delete('deleted')
  await set('changed', 1)
  await set('late', 1)
  await saved('late')
  await saved('replaced value')
  // The spare copy is still being renamed.
  const isSaved = (path: string): boolean => !path.endsWith('in-use.json') && !path.endsWith('.new')
  await cp(stopped, crashed, { recursive: true, filter: isSaved })
  await store.close()
  await dataDir.close()
  return { stopped, crashed }
}

it.each(DATA_WRITERS)(
  'a dataDir of %s opens whole after an upgrade, a rollback to the release and another upgrade',
  async (writer) => {
    const dataDir = await directory()
    await run(await importReleased<Version>(writer, 'node'), dataDir, 'old')
    // Without a log in the snapshot, the record comes from the tombstone.
    expect(await run(today, dataDir, 'upgraded')).toEqual({ values: ['old'], records: 1 })
    expect(await readdir(dataDir)).toContainEqual(expect.stringMatching(/^deletions-/))
    expect((await run(released, dataDir, 'rolled-back')).values).toEqual(['old', 'upgraded'])
    expect(await run(today, dataDir, 'again')).toEqual({ values: ['old', 'rolled-back', 'upgraded'], records: 3 })
  },
)

it.each(['stopped', 'crashed'] as const)('a large store that has %s has all values after a rollback', async (end) => {
  const path = (await largeStore())[end]
  expect((await run(released, path, 'rolled-back')).values.sort()).toEqual(['changed', 'early', 'late'])
  expect((await run(today, path, 'again')).values.sort()).toEqual(['changed', 'early', 'late', 'rolled-back'])
})

it.each([
  ['kv', RELEASE],
  ['persistence', RELEASE],
] as const)('saves the deletion log in its own files when only %s is of %s', async (name, release) => {
  const packages = { DataDir, KvStore, register, ...(await importReleased<object>(release, name)) }
  const path = await directory()
  const store = new packages.KvStore()
  const dataDir = new packages.DataDir({ path, name: 'a', store })
  await dataDir.open()
  await store.update('key', packages.register, (state) => state.set(1))
  await store.delete('key')
  store.close()
  await dataDir.close()
  expect(await readdir(path)).toContainEqual(expect.stringMatching(/^deletions-/))
})

it.each([
  ['today', 'released'],
  ['released', 'today'],
] as const)('the deletion log files of %s keep a stale store from resurrecting keys in %s', async (writer, reader) => {
  const versions = { today, released }
  const dataDir = await directory()
  const start = async (version: keyof typeof versions) => {
    const purging = { obsoleteEntriesTimeoutMs: 10, leftIngestersTimeoutMs: 10 }
    const node = await versions[version].createNode({
      name: 'a',
      transport: today.memoryNetwork(),
      dataDir,
      ...purging,
    })
    onTestFinished(() => node.close())
    return node
  }
  const first = await start(writer)
  const keys = Array.from({ length: 100 }, (_, index) => `key-${index}`)
  for (const key of ['kept', ...keys]) await first.kv.update(key, versions[writer].register, (state) => state.set(1))
  const stale = first.kv.delegate().localState(false)
  for (const key of keys) await first.kv.delete(key)
  // Once the tombstones are purged, only the log knows of the deletions.
  await expect.poll(() => first.kv.keys()).toEqual(['kept'])
  await first.close()
  expect(await readdir(dataDir)).toContainEqual(expect.stringMatching(/^deletions-/))
  const { kv } = await start(reader)
  kv.delegate().mergeRemoteState(stale, false, { from: 'peer', channel: 'stream' })
  await kv.idle()
  expect(kv.keys().filter((key) => kv.get(key) !== undefined)).toEqual(['kept'])
})

it.each([...writersSince('0606ba66').map((writer) => [writer, 'today'] as const), ['today', RELEASE] as const])(
  'the cluster record of %s admits only members of its cluster in %s',
  async (writer, reader) => {
    const dataDir = await directory()
    const [key, otherKey] = [new Uint8Array(16).fill(1), new Uint8Array(16).fill(2)]
    const start = async (version: typeof writer, label: string, ...encryptionKeys: Uint8Array[]) => {
      const { createNode, register } = version === 'today' ? today : await importReleased<Version>(version, 'node')
      const node = await createNode({ name: 'a', transport: today.memoryNetwork(), dataDir, label, encryptionKeys })
      await node.kv.update('key', register, (state) => state.set(1))
      await node.close()
    }
    await start(writer, 'blue', key)
    await expect(start(reader, 'green', key)).rejects.toMatchObject({ code: 'DATA_DIR_FOREIGN' })
    await expect(start(reader, 'blue', otherKey)).rejects.toMatchObject({ code: 'DATA_DIR_FOREIGN' })
    await expect(start(reader, 'blue', otherKey, key)).resolves.toBeUndefined()
  },
)

it.each([
  ['a restored backup', true],
  ['only a ring and published state', false],
])('a directory in which the release has saved %s is judged by that, also after a rollback', async (_, hasData) => {
  const dataDir = await directory()
  const start = ({ createNode }: Version, label: string) =>
    createNode({ name: 'a', transport: today.memoryNetwork(), dataDir, label })
  const source = await today.createNode({ name: 'source', transport: today.memoryNetwork() })
  await source.kv.update('key', today.register, (state) => state.set(1))
  // The release marks a directory as unused until its member has joined, which a stale seed prevents.
  const first = await released.createNode({
    name: 'a',
    transport: today.memoryNetwork(),
    dataDir,
    label: 'blue',
    join: ['127.0.0.1:1'],
    logger: false,
  })
  if (hasData) first.kv.restore(source.kv.snapshot())
  else await Promise.all([first.ring('workers').join(), first.publish('load', 1)])
  await Promise.all([first.close(), source.close()])
  expect(JSON.parse(await readFile(join(dataDir, 'hearsay-cluster.json'), 'utf8'))).toMatchObject({ isUnused: true })
  if (!hasData) return (await start(today, 'green')).close()
  for (const version of [today, released, today]) {
    await expect(start(version, 'green')).rejects.toMatchObject({ code: 'DATA_DIR_FOREIGN' })
    const node = await start(version, 'blue')
    expect(node.kv.keys()).toEqual(['key'])
    await node.close()
  }
})

const currentParts = { DataDir, Keyring, KvStore, Memberlist, register, replicate }
const partsOf = async (release: Release): Promise<typeof currentParts> =>
  Object.assign(
    {},
    ...(await Promise.all(['wire', 'membership', 'kv', 'persistence'].map((name) => importReleased(release, name)))),
  )

/** Runs a composed member that adds one key, and resolves with the number of keys that it started with. */
async function runComposed(
  parts: typeof currentParts,
  path: string,
  label: string,
  keyByte: number,
  isDeclared: boolean,
) {
  const keyring = new parts.Keyring([new Uint8Array(16).fill(keyByte)])
  const memberlist = new parts.Memberlist({
    name: 'a',
    transport: today.memoryNetwork(),
    label,
    encryption: { keyring },
  })
  const store = new parts.KvStore()
  parts.replicate(store, { memberlist })
  const cluster = isDeclared && { label, keyFingerprints: () => keyring.fingerprints() }
  new parts.DataDir({ path, name: 'a', store, ...cluster })
  await memberlist.start({ join: [] })
  const count = store.keys().length
  await store.update(`key-${count}`, parts.register, (state) => state.set(1))
  await memberlist.close()
  return count
}

it.each(
  writersSince('0606ba66').flatMap(
    (writer) =>
      [
        [writer, 'never passes its label and keys', false, false],
        [writer, 'passes its label and keys', true, true],
        [writer, 'passes its label and keys only before the upgrade', true, false],
      ] as const,
  ),
)(
  'the directory of a composed member of %s that %s survives upgrades and a rollback',
  async (writer, _, toRelease, toCurrent) => {
    const path = await directory()
    for (const [count, version] of [
      [0, writer],
      [2, RELEASE],
    ] as const) {
      expect(await runComposed(await partsOf(version), path, 'blue', 1, toRelease)).toBe(count)
      expect(await runComposed(currentParts, path, 'blue', 1, toCurrent)).toBe(count + 1)
      for (const [label, keyByte] of [
        ['green', 1],
        ['blue', 2],
      ] as const)
        await expect(runComposed(currentParts, path, label, keyByte, toCurrent)).rejects.toMatchObject({
          code: 'DATA_DIR_FOREIGN',
        })
    }
  },
)

it.each(writersSince('0606ba66'))(
  'a directory that a node of %s wrote without keys is refused by a node with keys',
  async (writer) => {
    const dataDir = await directory()
    await run(await importReleased<Version>(writer, 'node'), dataDir, 'developer')
    const options = { transport: today.memoryNetwork(), dataDir, encryptionKeys: [new Uint8Array(16)] }
    await expect(today.createNode(options)).rejects.toMatchObject({ code: 'DATA_DIR_FOREIGN' })
  },
)
