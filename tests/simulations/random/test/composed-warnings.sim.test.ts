// Goal: beside members without messaging, a lost store is reported and a replaced crash is not. Method: virtual time.
import { createNode, register } from '@hearsay/node'
import { World } from '@hearsay/simulator'
import { Hosts } from '@hearsay/test-kit/simulation/hosts.ts'
import { advance, finish } from '@hearsay/test-kit/simulation/time.ts'
import { describe, expect, it } from 'vitest'
import { drawComposedCase } from '../src/routine/composed-case.ts'
import { type ClusterMember, composeMember } from '../src/routine/composed-member.ts'
import { routineTrial } from '../src/routine/trial.ts'

describe.each(['node', 'composed member'])('a %s whose peers have no messaging', (kind) => {
  it.each([500, 800, 1100, 1400, 1700])('warns if it is cut off right after a job of %i ms', async (jobMs) => {
    const world = new World({ seed: jobMs })
    const hosts = new Hosts(world, { delayMs: () => 1 })
    const codes: unknown[] = []
    const warn = (_: string, fields?: { code?: unknown }) => void codes.push(fields?.code)
    const logger = { debug() {}, info() {}, warn, error: warn }
    const seeds = [hosts.named('seed').address]
    const start = (name: string, isNode = false) => {
      const process = hosts.named(name).spawn()
      const starting = isNode
        ? createNode({ ...process.options, name, join: seeds, logger })
        : composeMember(process, { name, seeds, logger, hasMessaging: false })
      return finish<ClusterMember>(world, 'the start', starting)
    }
    await start('seed')
    const writer = await start('writer', kind === 'node')
    await advance(world, 5000)
    const job = await start('job')
    await advance(world, jobMs)
    await finish(world, 'the job', job.leave())
    hosts.network.cut(hosts.named('writer').address, hosts.named('seed').address, 'both')
    await finish(
      world,
      'the write',
      writer.kv.update('key', register<number>(), (old) => old.set(1)),
    )
    await advance(world, 1000)
    await expect(finish(world, 'the leave', writer.leave())).rejects.toMatchObject({ code: 'WRITES_UNCONFIRMED' })
    expect(codes).not.toContain('HEARSAY_STORE_NOT_TRANSFERRED')
  })
})

it.each([
  ['a stale seed address', 3],
  ['a replaced crash without messaging', 46],
  ['a replaced crash beside nodes', 68],
])('composed members pass the routine simulation with %s', async (_, seed) => {
  expect((await routineTrial(drawComposedCase(seed))).violations).toEqual([])
})
