/**
 * One end of a push/pull of a large state, as a process of its own. It answers lines:
 *
 *   receive                          a node on loopback; its port
 *   push PORT INSTANCES TOKENS TIME  a node with a ring of that size joins the one at the port; bytes of the ring's
 *                                    value. Each time all tokens and heartbeats are different
 *   watch                            from now on, turns of the event loop are timed
 *   longest                          the longest turn since, in milliseconds and in those of processor time, and
 *                                    instances of the ring
 */
import { readFileSync } from 'node:fs'
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { createNode } from '@hearsay/node/src/create-node.ts'
import type { HearsayNode } from '@hearsay/node/src/node.ts'
import { ringDesc } from '@hearsay/ring/src/instances/merge-and-tombstones.ts'
import { ringOf } from '../kv/receive.ts'
import { label, selfName } from '../membership/member.ts'
import { answerLines } from './lines.ts'

const KEY = 'ring'
/** Sampling interval of the event loop, which limits the precision of turn durations. */
const RESOLUTION_MS = 1

const delays = monitorEventLoopDelay({ resolution: RESOLUTION_MS })
let node: HearsayNode | undefined

/** CPU time of the longest turn. Unlike wall time, it excludes time taken by other processes. */
let longestCpuMs = 0

/** Returns the CPU time of the main thread on Linux, and of all threads elsewhere. */
function cpuMs(): number {
  try {
    return Number(readFileSync('/proc/self/schedstat', 'latin1').split(' ')[0]) / 1e6
  } catch {
    const { user, system } = process.cpuUsage()
    return (user + system) / 1000
  }
}

function watchTurns(before: number): void {
  const now = cpuMs()
  longestCpuMs = Math.max(longestCpuMs, now - before)
  setImmediate(watchTurns, now)
}

const start = (name: string): Promise<HearsayNode> =>
  createNode({ name, label, bindAddress: '127.0.0.1', bindPort: 0, tuning: { pushPull: { intervalMs: 0 } } })

const portOf = ({ address }: HearsayNode): string => address.split(':')[1]!

async function push(port: number, instances: number, tokens: number, time: number): Promise<string> {
  node ??= await start('sender')
  const ring = ringOf(instances, tokens, Math.floor(Date.now() / 1000) + time, time)
  await node.kv.mergeIn(KEY, ringDesc, ring)
  const { joinedCount } = await node.join([`127.0.0.1:${port}`])
  if (joinedCount !== 1) throw new Error('the state was not taken')
  return String(ringDesc.encode(ring).length)
}

answerLines({
  receive: async () => {
    node = await start(selfName)
    return portOf(node)
  },
  push: ([port, instances, tokens, time]) => push(Number(port), Number(instances), Number(tokens), Number(time)),
  watch: () => {
    delays.enable()
    delays.reset()
    if (longestCpuMs === 0) watchTurns(cpuMs())
    longestCpuMs = 0
    return 'watching'
  },
  longest: async () => {
    await node?.kv.idle()
    const ring = node?.kv.get(KEY, ringDesc)
    return `${delays.max / 1e6 - RESOLUTION_MS} ${longestCpuMs} ${ring?.size ?? 0}`
  },
})
