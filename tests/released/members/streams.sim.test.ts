// Goal: a member of the release refuses a stream with a clear error, and goes on as before.
// Method: a node of each version on virtual time.

import { defineStream } from '@hearsay/node'
import { RELEASE } from '@hearsay/test-kit/releases.ts'
import { expect, it } from 'vitest'
import { MixedCluster } from '../mixed-cluster.ts'

it('a member of the release refuses a stream, logs nothing, and still answers requests', async () => {
  const cluster = new MixedCluster()
  const old = await cluster.start('old', RELEASE)
  const node = await cluster.start('new', 'today')
  old.handle('name', () => 'old')
  await cluster.finish(old.ring('rooms').join())
  await cluster.wait(1000)
  const upload = defineStream('upload')
  const refusal = { code: 'NOT_SUPPORTED', message: expect.stringContaining('old does not support streams') }
  await expect(cluster.finish(node.stream(upload).open('old'), 100)).rejects.toMatchObject(refusal)
  await expect(cluster.finish(node.ring('rooms').stream(upload).open('key'), 100)).rejects.toMatchObject(refusal)
  expect(await cluster.finish(node.request('old', 'name'))).toBe('old')
  expect([...cluster.warningsOf('old'), ...cluster.warningsOf('new')]).toEqual([])
})
