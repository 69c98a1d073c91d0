// Benchmarks complete members, each in its own process.

import { setTimeout as sleep } from 'node:timers/promises'
import { summary } from '../contest.mjs'
import { startGoNode } from '../go-side.mjs'
import { startOurs } from '../our-side.mjs'
import { twoCores } from './child.mjs'

const OTHERS = 999
/** Number of members announced by 62 packets of 16 alive messages. */
const KNOWN = 992
/** A rate, in packets per second, that both sides can sustain. */
const RATE = 3000
const GROWTH = [1000, 10_000, 50_000]
const DEADLINE_MS = 60_000
/** Go drops most packets of a flood, so its time for each of the others varies tenfold between rounds. */
const FLOOD_NOISE = 0.02

/** The measurements, with the names of their rows. With `quick` they run only as smoke tests. */
export const wholeNodes = [
  ...['plain', 'encrypted'].map((encryption) => ({
    group: 'whole-nodes',
    names: ['flooded', 'at 3,000 a second'].map(
      (how) => `packet of 1.4 kB by a whole node, ${how}${encryption === 'plain' ? '' : ', encrypted'}`,
    ),
    // The target is 0.6 times Go's packet rate.
    target: 1 / 0.6,
    measure: (names, target, quick) => packets(names, target, encryption, quick),
  })),
  {
    group: 'memory',
    names: GROWTH.slice(1).map((to, index) => `memory of a member, ${thousands(GROWTH[index])} to ${thousands(to)}`),
    target: 0.8,
    measure: memory,
  },
  { group: 'idle-nodes', names: ['a second of an idle node, one of 1,000'], target: 2, measure: idle },
]

function thousands(count) {
  return count.toLocaleString('en')
}

const rowOf = (group, name, target, rounds, unit) => summary({ item: { group, name, target, unit }, rounds })

/**
 * Calls `use` with a Go member, a hearsay member and a load generator, then stops them. `places` are the members' and
 * generator's cores.
 */
async function withNodes(use, places = []) {
  const nodes = { go: startGoNode({ core: places[0] }), hearsay: startOurs('node', { core: places[0] }) }
  const traffic = startOurs('traffic', { core: places[1] })
  try {
    return await use(nodes, traffic)
  } finally {
    for (const child of [nodes.go, nodes.hearsay, traffic]) child.stop()
  }
}

async function reading(node) {
  const [cpuNs, handled, members, waiting] = (await node.ask('read')).split(' ').map(Number)
  return { cpuNs, handled, members, waiting }
}

async function until(node, holds, what) {
  for (const started = performance.now(); !holds(await reading(node)); await sleep(50))
    if (performance.now() - started > DEADLINE_MS) throw new Error(`a node never ${what}`)
}

/** Measures CPU time per packet, both under a flood and at a sustainable rate. */
function packets(names, target, encryption, quick) {
  return withNodes(async (nodes, traffic) => {
    const ports = {}
    for (const [side, node] of Object.entries(nodes)) {
      ports[side] = await node.ask(`start flood ${encryption}`)
      await traffic.ask(`introduce ${ports[side]} ${KNOWN} ${encryption}`)
      await until(node, ({ members }) => members > KNOWN, 'knew all others')
    }
    const [pairs, ms] = quick ? [2, 300] : [15, 1000]
    const round = async (side, what, rate) => {
      const before = await reading(nodes[side])
      await traffic.ask(`${what} ${ports[side]} ${ms} ${encryption} ${rate}`)
      await sleep(100)
      const after = await reading(nodes[side])
      return (after.cpuNs - before.cpuNs) / (after.handled - before.handled)
    }
    const rows = []
    for (const [index, what] of ['flood', 'pace'].entries()) {
      const rounds = []
      for (let pair = -1; pair < pairs; pair++)
        rounds.push({ go: await round('go', what, RATE), hearsay: await round('hearsay', what, RATE) })
      // Discards the first round as warm-up.
      const noise = what === 'flood' ? FLOOD_NOISE : undefined
      rows.push(summary({ item: { group: 'whole-nodes', name: names[index], target, noise }, rounds: rounds.slice(1) }))
    }
    return rows
  }, twoCores())
}

/** Measures the memory per additional member. */
async function memory(names, target, quick) {
  const sizes = quick ? GROWTH.slice(0, 2) : GROWTH
  const rounds = sizes.slice(1).map(() => [])
  for (let pair = 0; pair < (quick ? 1 : 6); pair++)
    await withNodes(async (nodes) => {
      const bytes = {}
      for (const [side, node] of Object.entries(nodes)) {
        bytes[side] = []
        for (const size of sizes) bytes[side].push(Number(await node.ask(`memory ${size}`)))
      }
      const slope = (side, step) => (bytes[side][step + 1] - bytes[side][step]) / (sizes[step + 1] - sizes[step])
      for (const [step, each] of rounds.entries()) each.push({ go: slope('go', step), hearsay: slope('hearsay', step) })
    })
  return rounds.map((each, step) => rowOf('memory', names[step], target, each, 'B'))
}

/** Measures the CPU time per second of idle members, which only exchange probes. Both sides run at the same time. */
function idle([name], target, quick) {
  return withNodes(async (nodes, traffic) => {
    for (const node of Object.values(nodes)) {
      const port = await node.ask('start idle plain')
      await traffic.ask(`surround ${port} ${OTHERS}`)
    }
    for (const node of Object.values(nodes))
      await until(node, ({ members, waiting }) => members > OTHERS && waiting === 0, 'came to rest')
    await sleep(quick ? 500 : 5000)
    const [windows, ms] = quick ? [3, 700] : [12, 5000]
    const rounds = []
    let before = await cpuOf(nodes)
    for (let window = 0; window < windows; window++) {
      await sleep(ms)
      const after = await cpuOf(nodes)
      const aSecond = (side) => ((after[side] - before[side]) / ms) * 1000
      rounds.push({ go: aSecond('go'), hearsay: aSecond('hearsay') })
      before = after
    }
    return [rowOf('idle-nodes', name, target, rounds)]
  })
}

const cpuOf = async ({ go, hearsay }) => ({ go: (await reading(go)).cpuNs, hearsay: (await reading(hearsay)).cpuNs })
