// Goal: workers of `node:cluster`, which share ports by default, each take their own. Method: real workers that start
// together and fill the range.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { freeRange } from '@hearsay/test-kit/processes/ports.ts'
import { expect, it } from 'vitest'
import { buildWorker, expectCluster, reportsIn, type WorkerSettings } from '../src/workers.ts'

it.each(['udp', 'tcp'] as const)(
  'node:cluster workers bind one port each and form one cluster with the %s transport',
  async (transport) => {
    const { directory, program } = await buildWorker()
    const settings: WorkerSettings = { directory, bindPortRange: await freeRange(4), transport, forks: 4 }
    const primary = spawn(process.execPath, [program], {
      env: { WORKER_SETTINGS: JSON.stringify(settings) },
      stdio: 'inherit',
    })
    const exited = once(primary, 'exit')
    try {
      const reports = await expectCluster(directory, 4)
      const addresses = [0, 1, 2, 3].map((index) => `127.0.0.1:${settings.bindPortRange.first + index}`)
      expect(reports.map(({ address }) => address).sort()).toEqual(addresses)
    } finally {
      primary.kill('SIGINT')
      await exited
    }
    expect(reportsIn(directory).flatMap(({ complaints }) => complaints)).toEqual([])
  },
)
