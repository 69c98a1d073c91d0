// Runs one workload on one system's cluster, in a network namespace of its own.

import { randomBytes } from 'node:crypto'
import { resolve } from 'node:path'
import { startInOwnNetwork } from '../processes/child.mjs'
import { buildDskit, bundlePath } from './build.mjs'

const encrypted = { encryptionKey: randomBytes(32).toString('hex') }

/** The options of each system's members, in the order in which the systems run. */
export const systems = {
  dskit: {},
  mimir: { profile: 'mimir' },
  default: {},
  composed: { isComposed: true },
  encrypted,
  release: encrypted,
  bare: encrypted,
}

/** Resolves with the figures of coordinator.mjs. The bundles must have been built. */
export async function runCluster({ measurement, members, system }, workload, profile) {
  const title = `${measurement}, ${system}, ${members} members`
  console.error(`measuring ${title} …`)
  // At the default rate of 1 kHz, the profilers of 24 processes alone saturate two cores.
  const sampling = profile === undefined || workload.inOneProcess ? [] : ['--cpu-prof-interval=10000']
  const bundle = { release: 'release/member', bare: 'bare' }[system] ?? 'member'
  const command =
    system === 'dskit'
      ? buildDskit()
      : [process.execPath, ...sampling, ...nodeArguments(bundle, profile, `${measurement}-${system}-${members}`)]
  const coordinator = startInOwnNetwork(process.execPath, [bundlePath('coordinator')])
  try {
    const options = { ...systems[system], ...workload.options, readsRing: workload.readsRing }
    const request = JSON.stringify({ command, options, workload })
    const { error, ...figures } = JSON.parse(await coordinator.ask(`run ${request}`))
    if (error !== undefined) throw new Error(`${title}: ${error}`)
    const [median, p99, cpu] = [figures.medianMs, figures.p99Ms, figures.cpuMs].map(Math.round)
    console.error(`  median ${median} ms, p99 ${p99} ms, CPU ${cpu} ms`)
    return figures
  } finally {
    await coordinator.stop()
  }
}

/** Node gets no flags unless it is to write a CPU profile, into a subfolder of `profile`. */
export function nodeArguments(bundle, profile, subfolder) {
  if (profile === undefined) return [bundlePath(bundle)]
  const folder = resolve(process.env.INIT_CWD ?? '.', profile, subfolder)
  return ['--cpu-prof', `--cpu-prof-dir=${folder}`, bundlePath(bundle)]
}
