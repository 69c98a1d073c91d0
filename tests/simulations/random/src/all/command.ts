/** Runs every experiment in sequence. */

import { run as addressChange } from '../address-change/command.ts'
import { run as brokenZones } from '../broken-zones/command.ts'
import { run as crashDetection } from '../crash-detection/command.ts'
import { run as epidemics } from '../epidemics/command.ts'
import { run as falsePositives } from '../false-positives/command.ts'
import { run as gossipSpread } from '../gossip-spread/command.ts'
import { run as hangDetection } from '../hang-detection/command.ts'
import { run as massJoin } from '../mass-join/command.ts'
import { run as memberlistBaseline } from '../memberlist-baseline/command.ts'
import { run as partitionRecovery } from '../partition-recovery/command.ts'
import { run as simulatorSpeed } from '../simulator-speed/command.ts'
import { run as storePropagation } from '../store-propagation/command.ts'

/** The experiments in dependency order: later ones build on earlier ones. */
const experiments = {
  'simulator-speed': simulatorSpeed,
  epidemics,
  'gossip-spread': gossipSpread,
  'crash-detection': crashDetection,
  'hang-detection': hangDetection,
  'false-positives': falsePositives,
  'memberlist-baseline': memberlistBaseline,
  'mass-join': massJoin,
  'partition-recovery': partitionRecovery,
  'store-propagation': storePropagation,
  'address-change': addressChange,
  'broken-zones': brokenZones,
}

/** `npm run simulate -- all [--smoke]`. Returns 0 if all experiments pass, otherwise the worst exit status. */
export async function run(args: readonly string[]): Promise<number> {
  const lines: string[] = []
  let worst = 0
  for (const [name, experiment] of Object.entries(experiments)) {
    const started = performance.now()
    const status = await experiment(args)
    worst = Math.max(worst, status)
    const seconds = ((performance.now() - started) / 1000).toFixed(1)
    lines.push(`${name.padEnd(19)} ${seconds.padStart(7)} s  ${status === 0 ? 'holds' : `FAILED (status ${status})`}`)
  }
  console.log(['', ...lines].join('\n'))
  return worst
}
