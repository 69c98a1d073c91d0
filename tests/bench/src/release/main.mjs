// Compares the processor time of everyday calls with that of the latest release, in alternating rounds.

import { join } from 'node:path'
import { RELEASE } from '@hearsay/release/releases.mjs'
import { startChild } from '../processes/child.mjs'
import { bundleAt } from '../propagation/build.mjs'
import { median, medianInterval } from '../statistics.mjs'
import { aligned, amount } from '../table.mjs'

/** Each process compiles its code differently, so every pair of rounds runs in two new ones. */
const PAIRS = 11

export async function sinceRelease({ quick }) {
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
    for (const call of (await children[0].ask('list')).split(',')) {
      const pair = []
      for (const side of index % 2 ? [0, 1] : [1, 0]) {
        // The first round is a warm-up.
        await children[side].ask(call)
        pair[side] = Number(await children[side].ask(call))
      }
      pairsByCall.set(call, [...(pairsByCall.get(call) ?? []), pair])
    }
    await Promise.all(children.map((child) => child.stop()))
  }
  const rows = Array.from(pairsByCall, ([call, pairs]) => {
    const ratios = pairs.map(([released, current]) => current / released)
    const times = [0, 1].map((side) => amount(median(pairs.map((pair) => pair[side])), 'ns'))
    const interval = medianInterval(ratios).map((ratio) => ratio.toFixed(2))
    return [call, ...times, median(ratios).toFixed(2), interval.join(' – ')]
  })
  const headings = ['call', release, 'current', 'ratio', '95 % interval']
  for (const line of aligned([headings, ...rows], (column) => column > 0)) console.log(line)
}
