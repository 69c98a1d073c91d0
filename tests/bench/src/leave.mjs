// The CPU time of a leave with a large store that the peer already has, beside the same leave on earlier commits.

import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { DATA_WRITERS, importReleased } from '@hearsay/test-kit/releases.ts'
import { bundle } from './messaging/build.mjs'
import { median } from './statistics.mjs'

const KEYS = 100_000
/** Lets the members finish their first comparison, which hashes every key. */
const SETTLE_MS = 3000

/** Both members run in this thread, so the result includes the work of the one that stays. */
async function measure({ createNode, register }) {
  const loopback = { bindAddress: '127.0.0.1', bindPort: 0, logger: false }
  const stayer = await createNode(loopback)
  const leaver = await createNode({ ...loopback, join: [stayer.address] })
  for (let index = 0; index < KEYS; index++) await leaver.kv.update(`key/${index}`, register, (held) => held.set(index))
  while (stayer.kv.metrics().storeCount < KEYS) await sleep(100)
  await sleep(SETTLE_MS)
  const before = process.threadCpuUsage()
  await leaver.leave()
  const { user, system } = process.threadCpuUsage(before)
  await stayer.close()
  return (user + system) / 1000
}

export async function leaveCost({ quick }) {
  const outdir = join(import.meta.dirname, '..', '.build', 'leave')
  await bundle({ stdin: { contents: "export * from '@hearsay/node'", resolveDir: import.meta.dirname }, outdir })
  const sides = new Map([['this checkout', await import(pathToFileURL(join(outdir, 'stdin.mjs')).href)]])
  for (const commit of DATA_WRITERS.slice(-2)) sides.set(commit, await importReleased(commit, 'node'))
  const times = new Map([...sides.keys()].map((name) => [name, []]))
  for (let round = 0; round < (quick ? 1 : 5); round++)
    for (const [name, side] of sides) times.get(name).push(await measure(side))
  const own = median(times.get('this checkout'))
  for (const [name, each] of times)
    console.log(
      `${name.padEnd(14)} ${median(each).toFixed(0).padStart(5)} ms of CPU time; ratio ${(own / median(each)).toFixed(2)}`,
    )
}
