// Goal: the leases, fencing tokens and tick records that each earlier commit has stored still count. Method: a process
// of that commit uses a new server, and is killed while it holds a lease and runs a job.

import { HOST } from '@hearsay/test-kit/processes/programs.ts'
import { RELEASE, type Release, writersSince } from '@hearsay/test-kit/releases.ts'
import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { afterAll, describe, it, vi } from 'vitest'
import { backends } from '../src/backends.ts'
import { buildReleased, startReleased } from '../src/released-process.ts'
import { replicaOn } from '../src/replicas.ts'

const durationMs = 5000
const tickAt = (minute: number): Date => new Date(Date.UTC(2020, 0, 1, 0, minute))
/** The commits that introduced a format, and the release. */
const IN_GATE: readonly Release[] = ['46ded5b', 'addca39', RELEASE]
const writers = writersSince('46ded5b').flatMap((writer) => (IN_GATE.includes(writer) ? writer : nightlyOnly(writer)))

// Each test has a server of its own, and several Kubernetes API servers do not start in time on two cores.
vi.setConfig({ maxConcurrency: 3 })
for (const writer of writers) afterAll(await buildReleased(writer))

describe.each(['PostgreSQL', 'Redis', ...nightlyOnly('etcd', 'Kubernetes')] as const)('%s', (kind) => {
  it.concurrent.for(writers)('keeps the leases and tick records of %s', async (writer, { expect, onTestFinished }) => {
    const backend = await backends[kind](durationMs)
    onTestFinished(() => backend.stop())
    const target = { kind, host: HOST, port: backend.port, durationMs, ...backend.targetOf(backend.port) }
    const [old] = await Promise.all([startReleased(writer, target), backend.settled?.()])
    onTestFinished(old.kill)
    const { leases } = replicaOn(backend.open(), { durationMs })
    onTestFinished(() => leases.close())
    const hasTicks = writer !== '46ded5b'

    const freed = await old.call('run', 'freed')
    // The first request also connects, which can outlast its timeout on a busy machine. This call retries; the one with
    // `waitMs: 0` does not.
    await leases.run('connected', () => {})
    const heldFence = await old.call('hold', 'held')
    if (hasTicks) {
      await old.call('runTick', 'finished', tickAt(1).getTime())
      await old.call('startTick', 'crashed', tickAt(1).getTime())
    }
    await expect(leases.run('held', () => {}, { waitMs: 0 })).rejects.toMatchObject({ code: 'HELD' })
    old.kill()

    expect(await leases.run('freed', ({ fence }) => fence)).toBeGreaterThan(freed.fence)
    expect(await leases.run('held', ({ fence }) => fence)).toBeGreaterThan(heldFence)
    if (!hasTicks) return
    const outcome = async (name: string, minute: number) =>
      (await leases.runOnce(name, () => {}, { tick: tickAt(minute), onCrash: 'retry' })).reason ?? 'ran'
    expect([await outcome('finished', 1), await outcome('finished', 2)]).toEqual(['taken', 'ran'])
    expect([await outcome('crashed', 1), await outcome('crashed', 1)]).toEqual(['ran', 'taken'])
  })
})
