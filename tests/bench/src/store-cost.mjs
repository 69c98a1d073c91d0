// What the store costs as it grows: processor time of one expiry, and a full deletion log.
//
//   npm run bench -- --store [--only expiry|log]

import { deletionLogCost } from './deletion-log.mjs'
import { ourSide, startOurs } from './our-side.mjs'

const SHAPES = { map: 'entries of a map', set: 'elements of a set', keys: 'keys' }
const [FEW, MANY] = [1000, 50_000]

export async function storeCost({ only }) {
  if (only && !only.includes('expiry') && !only.includes('log'))
    throw new Error(`nothing is called ${only[0]}; there are expiry, log`)
  await ourSide()
  if (!only || only.includes('expiry')) await expiry()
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

const numbers = (answer) => answer.split(' ').map(Number)
