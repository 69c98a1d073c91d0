// Measures the cost of connections between members: ping latency under load, memory, and the time to close them.

import { startProcess } from './build.mjs'
import { compare, takeTurns } from './contest.mjs'

const PROBED_MS = 2000
const FLOOD = 20_000
/** Each starting member contacts all others, so the work of a crowd's start grows with the square of its size. */
const CONNECTIONS = 200
const CROWD_PROCESSES = 4

/**
 * How long a member takes to answer a ping while another one sends it messages as fast as it can, beside the same
 * member at rest.
 */
export async function probes({ rounds, quick }) {
  const [a, b, prober] = ['messenger', 'messenger', 'prober'].map((name) => startProcess(name))
  try {
    const address = await b.ask('connect hearsay none b')
    await a.ask(`connect hearsay ${address} a`)
    const ping = async () =>
      Number((await prober.ask(`ping ${address} b ${quick ? PROBED_MS / 10 : PROBED_MS}`)).split(' ')[1])
    const flooded = async () => {
      let isOver = false
      const pinged = ping().finally(() => (isOver = true))
      while (!isOver) await a.ask(`send ${FLOOD}`)
      return pinged
    }
    await flooded()
    const found = await takeTurns({ flooded, idle: ping }, rounds, (measure) => measure())
    const row = {
      what: 'answer to a ping under a flood of messages, 99 of 100',
      other: 'the same at rest',
      unit: 'ns',
    }
    return [compare(row, found.flooded, found.idle)]
  } finally {
    for (const child of [a, b, prober]) child.stop()
  }
}

/** Memory of a process for each member that it is connected with, and the time to close all connections. */
export async function connections({ quick }) {
  const count = quick ? CONNECTIONS / 10 : CONNECTIONS
  const [hub, ...crowd] = Array.from({ length: 1 + CROWD_PROCESSES }, () => startProcess('crowd'))
  try {
    const address = await hub.ask('start 0 1 none')
    const each = count / crowd.length
    const memory = async () => (await hub.ask('memory')).split(' ').map(Number)
    // A member connects to the oldest ones when it starts.
    const before = await memory()
    // In turn, so that the hub is not too busy to answer a join in time.
    for (const [index, child] of crowd.entries()) await child.ask(`start ${1 + index * each} ${each} ${address}`)
    const open = Number(await hub.ask('open'))
    if (open !== count) throw new Error(`${open} connections instead of ${count}`)
    const [heap, whole] = (await memory()).map((bytes, at) => (bytes - before[at]) / count)
    const closed = Number(await hub.ask('close'))
    const what = `each of ${count.toLocaleString('en')} connected members`
    return [
      { what: `${what}, on the heap and outside`, unit: 'B', ours: heap },
      { what: `${what}, in the memory of the process`, unit: 'B', ours: whole },
      { what: 'closing a node with them', unit: 'ns', ours: closed },
    ]
  } finally {
    for (const child of [hub, ...crowd]) child.stop()
  }
}
