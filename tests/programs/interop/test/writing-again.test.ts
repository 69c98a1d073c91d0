// Goal: a deleted key can be rewritten while a dskit peer that shares its type still holds the deletion. hearsay
// members see the new value immediately and lose nothing, and dskit sees it after its purge. Method: a real dskit store
// with a `lastWriterMap` codec, between two hearsay members.
import { lastWriterMap } from '@hearsay/kv'
import type { HearsayNode } from '@hearsay/node'
import { ringDesc } from '@hearsay/ring'
import { DskitPeer } from '@hearsay/test-kit/go/dskit-peer.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { expect, it } from 'vitest'
import { ourNode } from '../src/our-node.ts'

const KEY = 'flags'
const flags = lastWriterMap<string>()

const shown = (node: HearsayNode): unknown => Object.fromEntries(node.kv.get(KEY, flags) ?? [['nothing', '']])
const same = (actual: unknown, expected: object): boolean =>
  JSON.stringify(Object.entries(actual ?? {}).sort()) === JSON.stringify(Object.entries(expected).sort())

it('a deleted key can be written again at once by our members; dskit shows the old value as well until it purges the deletion', async () => {
  await using go = await DskitPeer.start('go-1', {
    'application-maps': true,
    // The timeout is long enough for the key to be rewritten before the purge.
    'obsolete-entries-timeout': '10s',
    'pullpush-interval': '1s',
  })
  const options = { profile: 'mimir', join: [go.address], allowForeignCodecs: true } as const
  await using one = await ourNode('ts-1', options)
  await using two = await ourNode('ts-2', options)
  await waitFor('dskit counts three', async () => (await go.metric('cluster_members_count')) === 3)
  const theirs = () => go.value(KEY, 'hearsay.lastWriterMap')
  const deletedThere = async () => (await go.pairs()).find(({ key }) => key === KEY)?.deleted

  await one.kv.update(KEY, flags, (map) => map.set('old', 'x'))
  await waitFor('all have it', async () => same(shown(two), { old: 'x' }) && same(await theirs(), { old: 'x' }))
  await two.kv.delete(KEY)
  await waitFor('it is deleted everywhere', async () => same(shown(one), { nothing: '' }) && (await deletedThere()))

  await one.kv.update(KEY, flags, (map) => map.set('new', 'y'))
  await waitFor('the other of ours has it', () => same(shown(two), { new: 'y' }))
  await waitFor('dskit shows both, and keeps the mark', async () => same(await theirs(), { old: 'x', new: 'y' }))
  expect(await deletedThere()).toBe(true)

  // dskit's write to a key that it holds as deleted survives, although dskit alone would purge it with the key.
  await go.setText(KEY, 'theirs', 'z')
  const all = { new: 'y', theirs: 'z' }
  for (const node of [one, two]) await waitFor('ours have what dskit wrote', () => same(shown(node), all))
  // dskit looks for obsolete entries once in each timeout, so the purge comes after up to two of them.
  await waitFor('dskit has purged the old, and has the new from us', async () => same(await theirs(), all), {
    timeoutMs: 40_000,
  })
  expect(await deletedThere()).toBe(false)
  for (const node of [one, two]) expect(shown(node)).toEqual(all)
  expect(go.complaints()).toEqual([])
})

it('a deleted ring stays deleted on both sides until the deletion is purged, even if it is written to', async () => {
  await using go = await DskitPeer.start('go-1', { 'obsolete-entries-timeout': '60s' })
  await using node = await ourNode('ts-1', { profile: 'mimir', join: [go.address], obsoleteEntriesTimeoutMs: 60_000 })
  // Only a ring that is not in use can be deleted, so its instance stopped long ago.
  const stopped = { addr: '127.0.0.1:1', timestamp: 1_700_000_000, state: 'ACTIVE', tokens: [1] }
  await node.kv.mergeIn('ring', ringDesc, ringDesc.fromJson({ ingesters: { stopped } }))
  await waitFor('dskit has the ring', async () => (await go.ring('ring'))?.stopped)
  await node.kv.delete('ring')
  const theirs = async () => (await go.pairs()).find(({ key }) => key === 'ring')
  await waitFor('dskit has it as deleted', async () => (await theirs())?.deleted)
  await node.kv.update('ring', ringDesc, (ring) =>
    ring.with([['ours', ring.get('stopped')!.with({ tokens: Uint32Array.of(2) })]]),
  )
  await waitFor('dskit has what we wrote', async () => Object.keys((await go.ring('ring')) ?? {}).length === 2)
  expect([(await theirs())?.deleted, node.kv.entry('ring')?.deleted]).toEqual([true, true])
  expect(go.complaints()).toEqual([])
})
