// Compares the processor time of everyday calls with that of the latest release, in alternating rounds.

import { join } from 'node:path'
import { RELEASE } from '@hearsay/release/releases.mjs'
import { compare } from '../messaging/contest.mjs'
import { isNumber, linesOf } from '../messaging/page.mjs'
import { startChild } from '../processes/child.mjs'
import { bundleAt, resolveCommit } from '../propagation/build.mjs'
import { aligned } from '../table.mjs'

/** Each process compiles its code differently, so every pair of rounds runs in two new ones. */
const PAIRS = 7
/** The first rounds of a call mostly time the compiler. */
const WARM_UP_ROUNDS = 2
const AIM = { most: 1.1, guard: 1.5 }

/**
 * Measures all calls, or those named in `only`, and also compares them with `commit` if it is given. Prints a table,
 * and resolves with its rows.
 */
export async function sinceRelease({ only, quick, commit }) {
  const others = commit === undefined ? [RELEASE] : [RELEASE, resolveCommit(commit)]
  const outdir = join(import.meta.dirname, '..', '..', '.build', 'release')
  const sides = ['current', ...others]
  for (const side of sides)
    await bundleAt(side === 'current' ? undefined : side, {
      entryPoints: { calls: join(import.meta.dirname, 'calls.ts') },
      outdir: join(outdir, side),
    })
  const pairsByCall = new Map()
  for (let index = 0; index < (quick ? 1 : PAIRS); index++) {
    const children = sides.map((side) => startChild(process.execPath, [join(outdir, side, 'calls.mjs')]))
    for (const call of JSON.parse(await children[0].ask('list')).filter((name) => only?.includes(name) ?? true)) {
      const pair = []
      for (const side of index % 2 ? [...sides.keys()].reverse() : sides.keys()) {
        for (let round = 0; round < WARM_UP_ROUNDS; round++) await children[side].ask(call)
        pair[side] = Number(await children[side].ask(call))
      }
      pairsByCall.set(call, [...(pairsByCall.get(call) ?? []), pair])
    }
    await Promise.all(children.map((child) => child.stop()))
    if (pairsByCall.size === 0) throw new Error(`nothing is called ${only[0]}`)
  }
  const rows = [...pairsByCall].flatMap(([what, pairs]) => {
    const [current, ...theirs] = sides.map((_, side) => pairs.map((pair) => pair[side]))
    return others.map((other, at) =>
      compare({ what, other, unit: 'ns', aim: other === RELEASE ? AIM : undefined }, current, theirs[at]),
    )
  })
  for (const line of aligned(linesOf(rows), isNumber)) console.log(line)
  return rows
}
