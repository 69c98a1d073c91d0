// Goal: a released member confirms a large value without waiting for a timeout. Method: its real code, on virtual time.

import { lastWriterMap } from '@hearsay/node'
import { RELEASE } from '@hearsay/test-kit/releases.ts'
import { expect, it } from 'vitest'
import { MixedCluster } from '../mixed-cluster.ts'

it('a released member confirms a large map within a few round trips', async () => {
  const cluster = new MixedCluster()
  await cluster.start('old', RELEASE)
  const { kv } = await cluster.start('new', 'today')
  const names = Array.from({ length: 600 }, (_, at) => `entry ${at}`)
  await cluster.finish(kv.update('key', lastWriterMap, (map) => names.reduce((all, name) => all.set(name, 1), map)))
  await cluster.wait(2000)
  let proven: readonly string[] = []
  void kv.whenPropagated('key').then((result) => (proven = result.proven))
  await cluster.wait(500)
  expect(proven).toEqual(['old'])
})
