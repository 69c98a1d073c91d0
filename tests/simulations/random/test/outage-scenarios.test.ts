// Goal: every scripted scenario of the outage simulation satisfies its invariants.

import { runs } from '@hearsay/vitest-config/runs'
import { describe, expect, it } from 'vitest'
import { drawOutageCase, type GeneratorName, type ScenarioName } from '../src/outages/scenarios.ts'
import { outageTrial } from '../src/outages/trial.ts'

/** The type demands a test for each scenario. Further variants use the seeds after the first. */
const tests: Record<Exclude<ScenarioName, GeneratorName>, readonly [firstSeed: number, title: string]> = {
  'lost-loss-report': [2001, "reports a loss when a sender's leave message arrives but its other packets do not"],
  'no-udp': [2048, 'declares no healthy member dead when refutations can travel only over TCP'],
  recovery: [1680, 'declares nobody dead after refusals that end at about the first verdict'],
  'late-verdict': [2301, 'keeps Go members alive when a suspicion times out just after an outage'],
  'minority-verdict': [2335, 'keeps Go members alive when a minority confirms its own suspicions'],
  'leave-among-go': [2338, 'warns a member that reaches only Go members when it leaves'],
  blackhole: [2310, 'converges after a one-way outage that outlasts the verdicts of both sides'],
  'half-vanish': [2311, 'detects on every survivor that five of ten hosts have vanished'],
  'verdict-to-go': [2593, 'keeps two Go members alive when an outage ends at the first verdict'],
  'verdict-to-many-go': [2579, 'keeps 48 Go members alive when an outage ends at the first verdict'],
  'verdict-from-go': [2501, 'rejects the verdict of a Go member that was cut off'],
  'go-minority': [1, 'declares no healthy member dead when two cut-off Go members return'],
  'job-after-heal': [2661, 'delivers or reports the message of a job that runs just after an outage'],
  'publish-after-heal': [1, 'delivers or reports a message for a subscription that began in an outage'],
  'notification-before-a-rejoin': [
    3707,
    'delivers or reports a notification for a member that restarts before its proxy',
  ],
  'crash-loop': [3713, 'raises no gap when a replica crashes in a loop'],
  'gradual-resets': [3719, 'raises no gap at healthy members when a firewall resets connections one by one'],
  'move-after-a-notification': [3743, 'raises no gap when a suspected sender restarts at a new address'],
  'crash-after-silence': [3755, 'raises no gap when a member crashes after a long silence'],
  'congested-link': [3761, 'does not declare a member dead whose own messages congest its link'],
  'late-request': [1601, "keeps the store when a single replica leaves while its successor's request is delayed"],
  'one-move': [1951, 'raises no needless gap when a member restarts at a new address, sends and stops'],
  'several-moves': [1703, 'lists members within 5 s that crash together and restart at new addresses'],
  'join-and-move': [1621, 'raises no gap at old members when one joins between a crash and a move'],
  'deploys-in-partition': [3000, 'reports a loss in a partition that outlasts three deploys'],
}

/** Large clusters and long partitions cost several times as much as the rest, so they have fewer variants. */
const costly = new Set(['verdict-to-many-go', 'deploys-in-partition'])

/** Seeds that reach a rare situation, and therefore always run. */
const recorded: Partial<Record<string, readonly number[]>> = {
  // The probe order delays confirmations (1119, 1139), or the gossip of a suspicion misses one survivor (2314).
  'half-vanish': [1119, 1139, 2314],
  // A push/pull after the outage confirms a suspicion of the Go members, which gossip their verdict.
  'go-minority': [2, 3],
}

describe('a simulated cluster', () => {
  for (const [name, [firstSeed, title]] of Object.entries(tests)) {
    const variants = Array.from({ length: runs(costly.has(name) ? 2 : 4, 1) }, (_, index) => firstSeed + index)
    const seeds = [...new Set([...variants, ...(recorded[name] ?? [])])]
    it.each(seeds)(`${title} (outages --scenario ${name} --seed %i)`, async (seed) => {
      const { violations } = await outageTrial(drawOutageCase(seed, name as ScenarioName))
      expect(violations).toEqual([])
    })
  }
})
