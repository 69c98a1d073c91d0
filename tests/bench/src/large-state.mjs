// Measures a node's responsiveness while it receives a large state: its longest event-loop turn and its highest ping
// latency.
//
//   npm run bench -- --large-state

import { setTimeout as sleep } from 'node:timers/promises'
import { ourSide, startOurs } from './our-side.mjs'
import { twoCores } from './processes/child.mjs'

/** Rings of 0.4 and 2.6 MB. */
const SIZES = [
  [600, 128],
  [1000, 512],
]
/** Number of times the ring is sent, with all entries changed each time. The first round runs cold code. */
const TIMES = 12
const WATCHED_MS = 1000

/** Prints two lines for each size: the first time, and the worst of the last half, when the code is warm. */
export async function largeState() {
  await ourSide()
  for (const [instances, tokens] of SIZES) {
    const rounds = await tell(instances, tokens)
    const title = `${instances} × ${tokens} tokens, ${(rounds[0].sizeBytes / 1e6).toFixed(2)} MB`
    console.log(`${title}, the first time: ${summary(rounds.slice(0, 1))}`)
    console.log(`${title}, warm, worst of ${TIMES / 2}: ${summary(rounds.slice(-TIMES / 2))}`)
  }
}

function summary(rounds) {
  const worst = (what) => Math.max(...rounds.map((each) => each[what])).toFixed(1)
  const count = (what) => rounds.reduce((sum, each) => sum + each[what], 0)
  return (
    `longest turn ${worst('turnMs')} ms (${worst('cpuMs')} ms of processor time), longest wait of a ping ` +
    `${worst('waitMs')} ms (at rest ${worst('restMs')} ms), ${count('answered')} of ${count('sent')} pings answered`
  )
}

async function tell(instances, tokens) {
  const [core, other] = twoCores()
  const receiver = startOurs('largeState', { core })
  const sender = startOurs('largeState', { core: other })
  const traffic = startOurs('traffic', { core: other })
  const rounds = []
  try {
    const port = await receiver.ask('receive')
    for (let time = 0; time < TIMES; time++) {
      const [, , restMs] = numbers(await traffic.ask(`ping ${port} ${WATCHED_MS / 4}`))
      await receiver.ask('watch')
      const pinging = traffic.ask(`ping ${port} ${WATCHED_MS}`)
      await sleep(WATCHED_MS / 4)
      const sizeBytes = Number(await sender.ask(`push ${port} ${instances} ${tokens} ${time}`))
      const [sent, answered, waitMs] = numbers(await pinging)
      const [turnMs, cpuMs, known] = numbers(await receiver.ask('longest'))
      if (known !== instances) throw new Error(`of ${instances} instances ${known} arrived`)
      rounds.push({ sizeBytes, turnMs, cpuMs, waitMs, restMs, sent, answered })
    }
    return rounds
  } finally {
    for (const child of [receiver, sender, traffic]) child.stop()
  }
}

const numbers = (line) => line.split(' ').map(Number)
