// Goal: current members tell the restart of a released member from its return, and so keep a recreated custom key.

import { growOnlySet } from '@hearsay/kv/test/grow-only-set.ts'
import { RELEASE } from '@hearsay/test-kit/releases.ts'
import { expect, it } from 'vitest'
import { MixedCluster } from '../mixed-cluster.ts'

const MINUTE_MS = 60_000

it.each([RELEASE])('a member of %s that restarts after a purge causes no repeated deletion', async (release) => {
  const cluster = new MixedCluster()
  const { kv } = await cluster.start('current', 'today')
  kv.declare(growOnlySet)
  await cluster.start('old', release)
  await cluster.finish(kv.mergeIn('set', growOnlySet, ['old']))
  await cluster.wait(2000)
  cluster.crash('old')
  await cluster.finish(kv.delete('set'))
  await cluster.wait(8 * MINUTE_MS)
  await cluster.finish(kv.mergeIn('set', growOnlySet, ['new']))
  const restarted = await cluster.start('old', release)
  restarted.kv.declare(growOnlySet)
  await cluster.wait(MINUTE_MS)
  for (const store of [kv, restarted.kv])
    expect([store.get('set'), store.entry('set')?.deleted]).toEqual([['new'], false])
})
