// What the store costs as it grows: processor time of one expiry, memory of 100,000 keys, and a full deletion log.
//
//   npm run bench -- --store [--only expiry|memory|log]

import { setTimeout as sleep } from 'node:timers/promises'
import { deletionLogCost } from './deletion-log.mjs'
import { ourSide, startOurs } from './our-side.mjs'

const SHAPES = { map: 'entries of a map', set: 'elements of a set', keys: 'keys' }
const [FEW, MANY] = [1000, 50_000]
const KEYS = 100_000
const VALUE_BYTES = 100
/** Long enough for a push/pull and a comparison, after which every key has its encoding and its digest. */
const SETTLE_MS = 45_000
/** The longest wait for the second member to have all keys. */
const ARRIVAL_MS = 120_000

export async function storeCost({ only }) {
  await ourSide()
  if (!only || only.includes('expiry')) await expiry()
  if (!only || only.includes('memory')) await memory()
  if (!only || only.includes('log')) await deletionLogCost()
}

async function expiry() {
  console.log(`µs of processor time among ${FEW} and among ${MANY}; the target is a ratio of at most 2`)
  for (const [shape, title] of Object.entries(SHAPES)) {
    const [few, many] = [await expiryAmong(shape, FEW), await expiryAmong(shape, MANY)]
    for (const [at, what] of ['one expiry', 'one removal from memory'].entries())
      console.log(
        `${title}, ${what}: ${few[at].toFixed(2)}, ${many[at].toFixed(2)}, ratio ${(many[at] / few[at]).toFixed(2)}`,
      )
  }
}

async function expiryAmong(shape, size) {
  const child = startOurs('storeCost')
  try {
    return numbers(await child.ask(`expiry ${shape} ${size}`))
  } finally {
    await child.stop()
  }
}

async function memory() {
  const members = { writer: startOurs('storeCost'), receiver: startOurs('storeCost') }
  const { writer, receiver } = members
  try {
    await receiver.ask(`start ${await writer.ask('start')}`)
    console.log(`without keys: ${usage(await writer.ask('memory'))}`)
    await writer.ask(`write ${KEYS} ${VALUE_BYTES}`)
    for (let waitedMs = 0; Number(await receiver.ask('count')) < KEYS; waitedMs += 1000) {
      if (waitedMs >= ARRIVAL_MS) throw new Error('the second member did not get all keys')
      await sleep(1000)
    }
    await sleep(SETTLE_MS)
    for (const [role, member] of Object.entries(members))
      console.log(`${KEYS} keys of ${VALUE_BYTES} bytes, ${role}: ${usage(await member.ask('memory'))}`)
  } finally {
    await Promise.all([writer.stop(), receiver.stop()])
  }
}

function usage(answer) {
  const [rss, live] = numbers(answer).map((bytes) => Math.round(bytes / 1e6))
  return `${rss} MB RSS, ${live} MB of live heap and buffers`
}

const numbers = (answer) => answer.split(' ').map(Number)
