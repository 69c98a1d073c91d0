/** Durable sharded state with real processes and PostgreSQL, checked against a ledger of all calls. */

import type { ServerProcess } from '@hearsay/test-kit/processes/programs.ts'
import createRunFolder from '@hearsay/test-kit/processes/run-folder.ts'
import { startPostgres } from '@hearsay/test-kit/servers/postgres.ts'
import { afterAll, beforeAll, describe, expect, it, onTestFailed } from 'vitest'
import { DurableCluster, KEYS } from '../src/durable/cluster.ts'
import { buildHost } from '../src/durable/host-process.ts'

/** The first run installs PostgreSQL. */
const SETUP_TIMEOUT_MS = 300_000

let postgres: ServerProcess | undefined
let program: string
let removeRunFolder: () => void

beforeAll(async () => {
  removeRunFolder = createRunFolder()
  program = await buildHost()
  postgres = await startPostgres({ fsync: 'off' })
}, SETUP_TIMEOUT_MS)

afterAll(async () => {
  await postgres?.stop('SIGINT')
  removeRunFolder()
}, SETUP_TIMEOUT_MS)

/** Applies a fault to three busy hosts, waits until they have recovered, and resolves with the ledger's violations. */
async function violationsAfter(fault: (cluster: DurableCluster) => Promise<void>): Promise<string[]> {
  await using cluster = new DurableCluster(program, postgres!.port)
  onTestFailed(() => console.error(cluster.log))
  await cluster.start()
  await fault(cluster)
  await cluster.serving()
  return await cluster.killAndAudit()
}

describe('durable sharded state stores each acknowledged call once, and no refused call', () => {
  it('when a holder is killed during a save, and replaced', async () => {
    const violations = await violationsAfter(async (cluster) => {
      const holder = await cluster.lock('EXCLUSIVE')
      cluster.stopCalling(holder)
      await holder.kill()
      await cluster.unlock()
      await cluster.serving()
      await cluster.add()
    })
    expect(violations).toEqual([])
  })

  it('when a holder is paused during a save, until the others have changed its keys', async () => {
    const violations = await violationsAfter(async (cluster) => {
      const holder = await cluster.lock('EXCLUSIVE')
      holder.signal('SIGSTOP')
      await cluster.unlock()
      await cluster.serving(cluster.others(holder))
      holder.signal('SIGCONT')
    })
    expect(violations).toEqual([])
  })

  it('when both sides of a partition change every key', async () => {
    const violations = await violationsAfter(async (cluster) => {
      const isolated = await cluster.lock('EXCLUSIVE')
      for (const other of cluster.others(isolated))
        await Promise.all([isolated.run('cut', await other.address), other.run('cut', await isolated.address)])
      await cluster.unlock()
      await Promise.all([cluster.serving([isolated]), cluster.serving(cluster.others(isolated))])
      await cluster.until('a refused save', () => cluster.calls.some(({ outcome }) => outcome?.code === 'NOT_SAVED'))
      await Promise.all(cluster.hosts.map((host) => host.run('heal')))
    })
    expect(violations).toEqual([])
  })

  it.each(['EXCLUSIVE', 'ACCESS EXCLUSIVE'] as const)(
    'when saves time out under an %s table lock, and commit after their holder has begun to leave',
    async (mode) => {
      const violations = await violationsAfter(async (cluster) => {
        const failureOfEveryKey = (): Promise<boolean> => {
          const earlier = new Set(cluster.calls.filter(({ outcome }) => outcome))
          return cluster.until('a failed call to every key', () =>
            KEYS.every((key) =>
              cluster.calls.some((call) => call.key === key && call.outcome?.code && !earlier.has(call)),
            ),
          )
        }
        const holder = await cluster.lock(mode)
        cluster.stopCalling(holder)
        await failureOfEveryKey()
        await cluster.until('the calls of the holder to settle', () =>
          cluster.calls.every(({ caller, outcome }) => caller !== holder.name || outcome),
        )
        await Promise.all([holder.run('leave'), failureOfEveryKey().then(() => cluster.unlock())])
      })
      expect(violations).toEqual([])
    },
  )
})
