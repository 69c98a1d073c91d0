// Goal: beside released members, a job reports success exactly if its write has reached them. Method: their real code,
// on virtual time.

import { register } from '@hearsay/node'
import { RELEASE } from '@hearsay/test-kit/releases.ts'
import { losesWrites } from '@hearsay/test-kit/simulation/leaving.ts'
import { expect, it } from 'vitest'
import { MixedCluster } from '../mixed-cluster.ts'

it.each([false, true])('a job that is cut off from a released member (%s) knows its outcome', async (isCutOff) => {
  const cluster = new MixedCluster()
  const old = await cluster.start('old', RELEASE)
  const job = await cluster.start('job', 'today')
  if (isCutOff) {
    cluster.hosts.network.cut(old.address, job.address, 'both')
    await cluster.until(() => job.member('old')?.status === 'dead', 120_000)
  }
  await cluster.finish(job.kv.update('key', register, (held) => held.set(1)))
  const propagated = job.kv.whenPropagated('key').then(
    () => true,
    () => false,
  )
  await cluster.wait(1000)
  const isLost = await cluster.finish(losesWrites(job.leave()))
  expect([await propagated, isLost, old.kv.keys()]).toEqual(isCutOff ? [false, true, []] : [true, false, ['key']])
})
