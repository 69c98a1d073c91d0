// Goal: examples/ingesters returns every write that it has acknowledged, whatever happens to one zone at a time.
// Method: real processes and a dskit lifecycler share the ring. The test writes throughout, and keeps its own ledger.

import { randomBytes } from 'node:crypto'
import { appendFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { DskitPeer } from '@hearsay/test-kit/go/dskit-peer.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { isFull, nightlyOnly } from '@hearsay/vitest-config/runs'
import { expect, it } from 'vitest'
import { Deployment, Ledger } from '../src/ingesters-example.ts'

const first = ['ingester-a-1', 'ingester-b-1', 'ingester-c-1']
const added = ['ingester-a-2', 'ingester-b-2', 'ingester-c-2']
const zone = (name: string): string[] => [`ingester-${name}-1`, `ingester-${name}-2`]
const samples = (count: number) => Array.from({ length: count }, (_, time) => ({ series: 'up', time, value: 1 }))

/** Reads may fail until the distributor has seen a restart, but none may succeed without an acknowledged write. */
async function expectAllReadable(ledger: Ledger, distributor: string, step: string): Promise<void> {
  await ledger.progress()
  await waitFor(`every read succeeds ${step}`, async () => {
    const { missing, failedReads } = await ledger.audit(distributor)
    expect(missing, step).toEqual([])
    return failedReads === 0
  })
}

it('reads every acknowledged write beside dskit, through a scale-up, a deploy, a kill -9 and the loss of a zone', async () => {
  await using deployment = new Deployment(first)
  await using dskit = await DskitPeer.start('dskit')
  const distributors = ['distributor-1', 'distributor-2']
  await deployment.start([...first, ...distributors])
  await dskit.join(deployment.addressOf('ingester-a-1'))
  // The instance answers no request, so zone c fails every read and some writes from here on.
  await dskit.takePart('ingesters', 'dskit', { zone: 'c', port: 9095, tokens: 128 })
  await deployment.request('distributor-1', 'PUT', '/limits?tenant=wide', { shardSize: 9 })
  await using ledger = new Ledger(deployment, distributors, ['wide', 'narrow'])
  await expectAllReadable(ledger, 'distributor-1', 'at the start')

  await deployment.start(added)
  await expectAllReadable(ledger, 'distributor-2', 'after the scale-up')
  const logOf = (name: string): string => join(deployment.folder, 'data', name, 'samples.jsonl')
  const withoutWrites = (): string[] => added.filter((name) => statSync(logOf(name)).size === 0)
  // Tokens are random, so an ingester may own none of the ledger's few series. It owns some of these.
  const spread = Array.from({ length: 200 }, (_, index) => ({ series: `spread-${index}`, time: 0, value: 1 }))
  await waitFor(
    'the new ingesters receive writes',
    async () => {
      await deployment.request('distributor-1', 'POST', '/samples?tenant=wide', spread)
      return withoutWrites().length === 0
    },
    { view: withoutWrites },
  )

  for (const names of [zone('a'), [...zone('b'), 'distributor-1'], ...nightlyOnly(zone('c'))]) {
    expect(await deployment.stop(names, 'SIGTERM')).toEqual(names.map(() => 0))
    await ledger.progress()
    await deployment.start(names)
    await expectAllReadable(ledger, 'distributor-1', `after the deploy of ${names}`)
  }

  await deployment.stop(['ingester-a-1'], 'SIGKILL')
  appendFileSync(logOf('ingester-a-1'), '\n{"tenant":"wide","sam')
  await ledger.progress()
  // With dskit's instance, two zones are incomplete, so no read may succeed.
  expect(await ledger.audit('distributor-2')).toEqual({ missing: [], failedReads: 24 })
  await deployment.start(['ingester-a-1'])
  await expectAllReadable(ledger, 'distributor-2', 'after the kill -9')

  await deployment.stop(zone('c'), 'SIGKILL')
  await expectAllReadable(ledger, 'distributor-1', 'without zone c')
  const states = async () => Object.entries((await dskit.ring('ingesters'))!).map(([id, { state }]) => `${id} ${state}`)
  const everyInstance = ['dskit', ...first, ...added].map((id) => `${id} ACTIVE`).sort()
  await waitFor('dskit lists every instance', async () => `${(await states()).sort()}` === `${everyInstance}`)

  // Without dskit's instance, any zone may fail. Zones b and c each lack the writes of their own outages.
  await Promise.all([deployment.start(zone('c')), dskit.giveUp({ remove: true })])
  await deployment.stop(zone('a'), 'SIGKILL')
  await expectAllReadable(ledger, 'distributor-2', 'without zone a')
})

it('applies limits on every distributor, keeps them and the samples when all members stop, and needs the key', async () => {
  const newKey = () => ({ CLUSTER_KEY: randomBytes(32).toString('base64') })
  await using deployment = new Deployment(first, newKey())
  const members = [...first, 'distributor-1']
  const push = async (distributor: string, tenant: string, body: unknown) =>
    (await deployment.request(distributor, 'POST', `/samples?tenant=${tenant}`, body)).status
  await deployment.start(members)
  await deployment.request('distributor-1', 'PUT', '/limits?tenant=small', { maxSamplesPerPush: 2 })
  await waitFor('a write succeeds', async () => (await push('distributor-1', 'small', samples(2))) === 200)
  expect(await push('distributor-1', 'other', samples(3))).toBe(200)
  expect(await push('distributor-1', 'other', [{ series: 1 }])).toBe(400)

  for (const name of members) await deployment.stop([name], 'SIGTERM')
  await deployment.start(first)
  await deployment.start(['distributor-2'])
  const read = (distributor: string) => deployment.request(distributor, 'GET', '/samples?tenant=small&series=up')
  await waitFor('a read succeeds', async () => (await read('distributor-2')).status === 200)
  expect((await read('distributor-2')).body).toEqual(samples(2))
  expect(await push('distributor-2', 'small', samples(3))).toBe(429)

  const setLimits = async (tenant: string) =>
    (await deployment.request('distributor-2', 'PUT', `/limits?tenant=${tenant}`, {})).status
  if (isFull) {
    for (let count = 1; count < 1000; count++) expect(await setLimits(`tenant-${count}`)).toBe(200)
    expect([await setLimits('one-too-many'), await setLimits('small')]).toEqual([409, 200])
  }
  await expect(deployment.start(['distributor-3'], newKey())).rejects.toThrow('most seeds answered with another key')
})
