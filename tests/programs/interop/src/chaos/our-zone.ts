/**
 * The members of one zone in one process: default nodes on consecutive ports, each a host of sharded state. It
 * implements the Go peer's JSON line protocol, and exits when its input closes.
 */
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { createInterface } from 'node:readline'
import { createNode } from '@hearsay/node'
import { shardedState } from '@hearsay/sharding'
import type { Receipt, ZoneSettings } from './zone.ts'

interface Request {
  readonly id: number
  readonly command: string
  readonly member: number
  readonly key: string
  readonly entry: number
}

const say = (line: object): void => void process.stdout.write(`${JSON.stringify(line)}\n`)

const loopDelay = monitorEventLoopDelay({ resolution: 100 })
loopDelay.enable()
const { zone, size, firstPort, options } = JSON.parse(process.argv[2]!) as ZoneSettings
const members: Awaited<ReturnType<typeof start>>[] = []
// The members share an event loop, which simultaneous starts would block for longer than a probe's timeout.
for (let index = 0; index < size; index++) members.push(await start(index))
createInterface({ input: process.stdin })
  .on('line', (line) => {
    const request = JSON.parse(line) as Request
    answer(request).then(
      (result) => say({ id: request.id, result }),
      (error: Error) => say({ id: request.id, result: null, error: error.message }),
    )
  })
  .on('close', () => process.exit())
say({ event: 'ready' })

async function start(index: number) {
  const name = `${zone}${index}`
  const node = await createNode({ ...options, name, bindPort: firstPort + index, logger: false })
  node.on('member', ({ type, member }) => {
    // Distinguishes a starved process from a missed route.
    const stall = `longest stall ${Math.round(loopDelay.max / 1e6)} ms`
    say({ event: type, line: `${name}: ${type} ${member.name} at ${process.uptime().toFixed(1)} s, ${stall}` })
  })
  // Without `save`, a second copy of a key starts empty, so the ledger notices it.
  const lists = await shardedState(node, 'lists', {
    load: (): number[] => [],
    methods: {
      append: (list, entry: number): Receipt => ({ holder: name, position: list.push(entry) - 1 }),
      read: (list) => list,
    },
  })
  return { node, lists }
}

async function answer({ command, member, key, entry }: Request): Promise<unknown> {
  switch (command) {
    case 'append':
      return members[member]!.lists.for(key).append(entry)
    case 'read':
      return members[0]!.lists.for(key).read()
    case 'aliveCounts':
      return members.map(({ node }) => node.members().filter(({ status }) => status === 'alive').length)
    case 'brokenLinks':
      return members.flatMap(({ node }) => node.metrics().messaging.brokenLinks ?? []).length
  }
  throw new Error(`unknown command ${command}`)
}
