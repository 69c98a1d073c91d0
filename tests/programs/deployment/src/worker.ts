/**
 * The program of docs/deployment.md for PM2 and `node:cluster`, on loopback. It keeps a report of what it sees in a
 * file.
 */
import cluster from 'node:cluster'
import { renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createNode } from '@hearsay/node'
import type { Report, WorkerSettings } from './workers.ts'

const { directory, bindPortRange, transport, forks } = JSON.parse(process.env.WORKER_SETTINGS!) as WorkerSettings

if (forks !== undefined && cluster.isPrimary) {
  const workers = Array.from({ length: forks }, () => cluster.fork())
  process.once('SIGINT', () => {
    for (const worker of workers) worker.process.kill('SIGINT')
  })
} else {
  const complaints: string[] = []
  const complain = (message: string): void => void complaints.push(message)
  const logger = { debug() {}, info() {}, warn: complain, error: complain }
  const node = await createNode({ bindAddress: '127.0.0.1', bindPortRange, transport, logger })
  const writeReport = (hasLeft = false): void => {
    const alive = node.members().flatMap(({ name, status }) => (status === 'alive' ? [name] : []))
    const problems = node.problems().map(({ message }) => message)
    const report: Report = {
      name: node.name,
      address: node.address,
      alive,
      hasLeft,
      complaints: [...complaints, ...problems],
    }
    const path = join(directory, `${process.pid}.report`)
    writeFileSync(`${path}.new`, JSON.stringify(report))
    renameSync(`${path}.new`, path)
  }
  node.on('member', ({ type, member }) => {
    if (type === 'fail') complain(`${member.name} has failed`)
    writeReport()
  })
  process.once('SIGINT', async () => {
    await node.leave()
    writeReport(true)
    process.exit(0)
  })
  writeReport()
  process.send?.('ready')
}
