// A directory belongs to its cluster if its files hold data, whatever the record of the cluster says about that.
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { KvStore, lastWriterMap, register } from '@hearsay/kv'
import { decodeSnapshot, encodePair, encodeSnapshotInSteps, type KvPair } from '@hearsay/kv/internal'
import { ringDesc } from '@hearsay/ring'
import { expect, it } from 'vitest'
import { newPath, open } from './directories.ts'

type Member = Awaited<ReturnType<typeof open>>
type Fill = (member: Member, path: string) => Promise<unknown>

const PUBLISHED = 'hearsay/published/load'

const publish: Fill = ({ store }) => store.update(PUBLISHED, lastWriterMap, (map) => map.set('a', 1))

async function unpublish(member: Member, path: string): Promise<void> {
  await publish(member, path)
  await member.store.update(PUBLISHED, lastWriterMap, (map) => map.delete('a'))
}

async function backup(): Promise<Uint8Array> {
  const source = new KvStore({ logger: false })
  await source.update('key', register, (state) => state.set(1))
  const snapshot = source.snapshot()
  await source.close()
  return snapshot
}

/** Closes the member, and replaces its snapshot with one that has a single, changed pair. */
const saved =
  (change: Partial<KvPair>): Fill =>
  async (member, path) => {
    await member.close()
    const { pairs, takenAt } = decodeSnapshot(await backup())
    const steps = encodeSnapshotInSteps([encodePair({ ...pairs[0]!, ...change })], takenAt)
    let step = steps.next()
    while (!step.done) step = steps.next()
    await writeFile(join(path, 'store.snapshot'), step.value)
  }

const file =
  (name: string): Fill =>
  async (member, path) => {
    await member.close()
    await mkdir(join(path, name, '..'), { recursive: true })
    await writeFile(join(path, name), 'unreadable')
  }

async function onlyLog(member: Member, path: string): Promise<void> {
  await unpublish(member, path)
  await member.set('key')
  await member.store.delete('key')
  await member.close()
  await rm(join(path, 'store.snapshot'))
}

/** The record that 0.3 writes while it believes that a directory has no data. */
const FLAGGED = '{"label":"staging","isUnused":true}\n'

async function directoryWith(fill: Fill, record: string): Promise<string> {
  const path = await newPath()
  const member = await open(path, { label: 'staging' })
  await fill(member, path)
  await member.close()
  await writeFile(join(path, 'hearsay-cluster.json'), record)
  return path
}

const ingester = { addr: 'a:1', timestamp: 1, state: 'ACTIVE', tokens: [1], zone: '', registered_timestamp: 1 }
const goRing = ringDesc.encode(ringDesc.fromJson({ ingesters: { ingester } }))

it.each<[string, Fill]>([
  ['a value', (member) => member.set('key')],
  ['a restored backup', async ({ store }) => store.restore(await backup())],
  ['the deletion of a key that it never had', ({ store }) => store.delete('key')],
  ['only a deletion log', onlyLog],
  ['a value of an undeclared type', saved({ codecId: 'app.custom' })],
  ['a withheld value', saved({ codecId: 'hearsay.withheld/app.custom' })],
  ['the ring entry of a Go member', saved({ codecId: 'ringDesc', value: goRing })],
  ['a deleted ring', saved({ codecId: 'ringDesc', value: new Uint8Array(0), deleted: true })],
  ['a ring that cannot be decoded', saved({ codecId: 'ringDesc', value: Uint8Array.of(0xff) })],
  ['a corrupt snapshot', file('store.snapshot')],
  ['a snapshot that was set aside', file('store.snapshot.damaged')],
  ['a corrupt deletion log', file('deletions-1-1.log')],
  ['a deletion log that was set aside', file('deletions-1-1.log.damaged')],
  ['the record of a replica', file('replicas/ring/a.json')],
])('a directory with %s is refused under another label', async (_, fill) => {
  const path = await directoryWith(fill, FLAGGED)
  await expect(open(path, { label: 'prod' })).rejects.toMatchObject({ code: 'DATA_DIR_FOREIGN' })
})

it.each<[string, Fill]>([
  ['tokens', ({ tokens }) => tokens.save(Uint32Array.of(5))],
  ['published state', publish],
  ['the removal of published state', unpublish],
])('a directory with only %s adopts another label', async (_, fill) => {
  const path = await directoryWith(fill, '{"label":"staging"}\n')
  await open(path, { label: 'prod' })
  expect(JSON.parse(await readFile(join(path, 'hearsay-cluster.json'), 'utf8'))).toEqual({ label: 'prod' })
})

it('a start removes the flag, which 0.3 would trust after a rollback', async () => {
  const path = await directoryWith((member) => member.set('key'), FLAGGED)
  expect((await open(path, { label: 'staging' })).store.keys()).toEqual(['key'])
  expect(JSON.parse(await readFile(join(path, 'hearsay-cluster.json'), 'utf8'))).toEqual({ label: 'staging' })
})
