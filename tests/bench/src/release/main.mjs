// Compares the processor time of everyday calls with that of the latest release, in alternating rounds.

import { join } from 'node:path'
import { RELEASE } from '@hearsay/release/releases.mjs'
import { compare } from '../messaging/contest.mjs'
import { isNumber, linesOf } from '../messaging/page.mjs'
import { startChild } from '../processes/child.mjs'
import { bundleAt } from '../propagation/build.mjs'
import { aligned } from '../table.mjs'

/** Each process compiles its code differently, so every pair of rounds runs in two new ones. */
const PAIRS = 7
/** The first rounds of a call mostly time the compiler. */
const WARM_UP_ROUNDS = 2
const AIM = { most: 1.1, guard: 1.5 }

/** Measures all calls, or those named in `only`. Prints a table, and resolves with its rows. */
export async function sinceRelease({ only, quick }) {
  const release = RELEASE
  const outdir = join(import.meta.dirname, '..', '..', '.build', 'release')
  const sides = { released: release, current: undefined }
  for (const [side, commit] of Object.entries(sides))
    await bundleAt(commit, {
      entryPoints: { calls: join(import.meta.dirname, 'calls.ts') },
      outdir: join(outdir, side),
    })
  const pairsByCall = new Map()
  for (let index = 0; index < (quick ? 1 : PAIRS); index++) {
    const children = Object.keys(sides).map((side) => startChild(process.execPath, [join(outdir, side, 'calls.mjs')]))
    for (const call of JSON.parse(await children[0].ask('list')).filter((name) => only?.includes(name) ?? true)) {
      const pair = []
      for (const side of index % 2 ? [0, 1] : [1, 0]) {
        for (let round = 0; round < WARM_UP_ROUNDS; round++) await children[side].ask(call)
        pair[side] = Number(await children[side].ask(call))
      }
      pairsByCall.set(call, [...(pairsByCall.get(call) ?? []), pair])
    }
    await Promise.all(children.map((child) => child.stop()))
    if (pairsByCall.size === 0) throw new Error(`nothing is called ${only[0]}`)
  }
  const rows = Array.from(pairsByCall, ([what, pairs]) => {
    const [released, current] = [0, 1].map((side) => pairs.map((pair) => pair[side]))
    return compare({ what, other: release, unit: 'ns', aim: AIM }, current, released)
  })
  for (const line of aligned(linesOf(rows), isNumber)) console.log(line)
  return rows
}
