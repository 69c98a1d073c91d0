// Goal: streams work in both directions between today's members and released ones. Method: a node of each
// version on virtual time.

import { buffer, text } from 'node:stream/consumers'
import { defineStream } from '@hearsay/node'
import { RELEASE } from '@hearsay/test-kit/releases.ts'
import { expect, it } from 'vitest'
import { MixedCluster } from '../mixed-cluster.ts'

it.each([
  ['today', RELEASE],
  [RELEASE, 'today'],
] as const)("a member of %s streams to a key's owner of %s, and back", async (ofOpener, ofOwner) => {
  const cluster = new MixedCluster()
  const [opener, owner] = [await cluster.start('opener', ofOpener), await cluster.start('owner', ofOwner)]
  const echo = defineStream('echo')
  owner.stream(echo).handle((stream) => void stream.pipe(stream))
  await cluster.finish(owner.ring('rooms').join())
  await cluster.wait(1000)
  // More than the first credit of a direction.
  const sent = Buffer.alloc(1_000_000, 'hearsay')
  const stream = await cluster.finish(opener.ring('rooms').stream(echo).open('key'))
  stream.end(sent)
  expect((await cluster.finish(buffer(stream))).equals(sent)).toBe(true)
  // One-way streams, whose unused direction neither application closes.
  const [download, upload] = [defineStream('download'), defineStream('upload')]
  owner.stream(download).handle((stream) => void stream.end('hello'))
  owner.stream(upload).handle(async (stream) => void (await buffer(stream)))
  expect(await cluster.finish(opener.stream(download).open('owner').then(text))).toBe('hello')
  const uploading = await cluster.finish(opener.stream(upload).open('owner'))
  expect(await cluster.finish(text(uploading.end(sent)))).toBe('')
  await cluster.wait(100)
  expect([opener, owner].map((node) => node.metrics().messaging.openStreams)).toEqual([0, 0])
  expect([...cluster.warningsOf('opener'), ...cluster.warningsOf('owner')]).toEqual([])
})
