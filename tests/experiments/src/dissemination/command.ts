/**
 * `npm run simulate -- dissemination`: measures the time until a change reaches the last member under faults, compared
 * with gossip alone.
 */
import { parseArgs } from 'node:util'
import { wholeNumber } from '../command-line/values.ts'
import { median } from '../statistics/summary.ts'
import { type DisseminationCase, describeCase, drawCase } from './case.ts'
import { check, missed, type Outcome, p99 } from './laws.ts'
import type { Measurement } from './trial.ts'

const usage = `npm run simulate -- dissemination [options]
  --seeds N     runs, one a seed (60)
  --from S      the first seed (1)
  --nodes MAX   members at most (100)
  --size N      instead: one healthy cluster of this size, for its messages and connections`

/** Returns 0 if no invariant was violated. */
export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seeds: { type: 'string', default: '60' },
      from: { type: 'string', default: '1' },
      nodes: { type: 'string', default: '100' },
      size: { type: 'string' },
      help: { type: 'boolean', default: false },
    },
  })
  if (values.help) {
    console.log(usage)
    return 0
  }
  const [from, maxNodes] = [wholeNumber('from', values.from, 0), wholeNumber('nodes', values.nodes, 2)]
  const cases =
    values.size === undefined
      ? Array.from({ length: wholeNumber('seeds', values.seeds, 1) }, (_, index) => drawCase(from + index, maxNodes))
      : [healthyCase(from, wholeNumber('size', values.size, 2))]
  let brokenCount = 0
  for (const each of cases) {
    const outcome = await check(each)
    console.log(`${describeCase(each)}\n  ${figures(each, outcome)}`)
    for (const { checker, what } of outcome.violations) console.log(`  BROKE ${checker}: ${what}`)
    if (outcome.violations.length > 0) brokenCount++
  }
  console.log(`\n${cases.length} seeds, ${brokenCount} broke a law`)
  return brokenCount > 0 ? 1 : 0
}

const healthyCase = (seed: number, size: number): DisseminationCase => ({
  seed,
  scenario: 'healthy',
  programs: Array.from({ length: size }, () => 'today'),
  changeCount: 100,
  intervalMs: 30,
  crashCount: 0,
  joinCount: 0,
})

function figures({ programs, changeCount }: DisseminationCase, { connections, gossip }: Outcome): string {
  const times = (each: Measurement): string =>
    `median ${median(each.lastMs).toFixed(1)} ms, p99 ${p99(each.lastMs).toFixed(1)} ms, ${missed(each)} missed`
  if (gossip) return `last member: ${times(connections)}; gossip alone: ${times(gossip)}`
  const perMember = (connections.messageCount / changeCount / programs.length).toFixed(3)
  return `last member: ${times(connections)}; ${perMember} N messages per change, ${connections.mostConnections} connections at most`
}
