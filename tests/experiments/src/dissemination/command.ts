/**
 * `npm run simulate -- dissemination`: measures the time until a change reaches the last member under faults, compared
 * with gossip alone.
 */
import { parseArgs } from 'node:util'
import { SeedBudget, seedOptions, seedUsage } from '../command-line/seed-budget.ts'
import { wholeNumber } from '../command-line/values.ts'
import { median } from '../statistics/summary.ts'
import { type DisseminationCase, describeCase, drawCase } from './case.ts'
import { check, missed, type Outcome, p99 } from './laws.ts'
import type { Measurement } from './trial.ts'

const DEFAULT_SEEDS = 60

const usage = `npm run simulate -- dissemination [options]
${seedUsage(DEFAULT_SEEDS)}
  --nodes MAX   members at most (100)
  --size N      instead: one healthy cluster of this size, for its messages and connections`

/** Returns 0 if no invariant was violated. */
export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      ...seedOptions,
      nodes: { type: 'string', default: '100' },
      size: { type: 'string' },
      help: { type: 'boolean', default: false },
    },
  })
  if (values.help) {
    console.log(usage)
    return 0
  }
  const maxNodes = wholeNumber('nodes', values.nodes, 2)
  const size = values.size === undefined ? undefined : wholeNumber('size', values.size, 2)
  const seeds = new SeedBudget(values, size === undefined ? DEFAULT_SEEDS : 1)
  let brokenCount = 0
  for (const seed of seeds) {
    const each = size === undefined ? drawCase(seed, maxNodes) : healthyCase(seed, size)
    const outcome = await check(each)
    console.log(`${describeCase(each)}\n  ${figures(each, outcome)}`)
    for (const { checker, what } of outcome.violations) console.log(`  BROKE ${checker}: ${what}`)
    if (outcome.violations.length === 0) continue
    brokenCount++
    const cluster = size === undefined ? `--nodes ${maxNodes}` : `--size ${size}`
    console.error(`  again: npm run simulate -- dissemination --from ${seed} --seeds 1 ${cluster}`)
  }
  console.log(`\n${seeds.usedCount} seeds, ${brokenCount} broke a law`)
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
