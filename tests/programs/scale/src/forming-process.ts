/** Starts some of a cluster's members on real sockets. Each command is answered with the CPU time so far. */
import { setTimeout as sleep } from 'node:timers/promises'
import { isFormed, loadService, START_SPREAD_MS } from './service.ts'

export interface FormingOrders {
  readonly bundle: string
  readonly port: number
  /** The addresses of all members, in the order of their starts. */
  readonly ips: readonly string[]
  readonly own: readonly string[]
}

const POLL_MS = 100

const { bundle, port, ips, own } = JSON.parse(process.argv[2]!) as FormingOrders
const startReplica = await loadService(bundle, false)
const cpuBefore = process.cpuUsage()

process.on('disconnect', () => process.exit())
process.on('message', async (command) => {
  if (command === 'start')
    for (const node of await Promise.all(own.map(start))) while (!isFormed(node, ips.length)) await sleep(POLL_MS)
  const { user, system } = process.cpuUsage(cpuBefore)
  process.send!((user + system) / 1000)
})
process.send!(0)

async function start(ip: string) {
  const index = ips.indexOf(ip)
  await sleep((index * START_SPREAD_MS) / ips.length)
  // The list stands in for a DNS answer.
  const join = ips.slice(0, index + 1).map((each) => `${each}:${port}`)
  return startReplica({ bindAddress: ip, bindPort: port, join, logger: false })
}
