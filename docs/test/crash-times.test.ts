// Goal: a crash is noticed within the times that docs/members.md gives. Method: simulated clusters in which a member
// crashes.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { lan, local, wan } from '@hearsay/membership'
import { Cluster } from '@hearsay/simulator'
import { varied } from '@hearsay/test-kit/simulation/seeds.ts'
import { expect, it } from 'vitest'

const page = readFileSync(join(import.meta.dirname, '..', 'members.md'), 'utf8')
const option = /^```js\nconst tuning = (.*)$/m.exec(page)![1]!
const { probe } = new Function(`return (${option})`)()
const tunings = [local, lan, wan, { ...lan, probe: { ...lan.probe, ...probe } }]
/** Number of simulated crashes, by cluster size. */
const crashes = { 10: 5, 100: 1 }

it.each(Object.entries(crashes))(
  'in a cluster of %s members, a crash is detected within the documented times',
  (size, count) => {
    const row = new RegExp(`^\\| (?:up to )?${size} +\\|(.*)\\|$`, 'm').exec(page)![1]!.split('|')
    expect(row).toHaveLength(tunings.length)
    for (const [column, tuning] of tunings.entries()) {
      const [least, most] = row[column]!.match(/[\d.]+/g)!.map((seconds) => 1000 * Number(seconds)) as [number, number]
      for (let seed = 0; seed < count; seed++) {
        const cluster = new Cluster({ seed: varied(seed), tuning })
        cluster.form(Number(size))
        const [witness, victim] = cluster.nodes as [(typeof cluster.nodes)[0], (typeof cluster.nodes)[0]]
        const { world } = cluster
        // Each run crashes at a different phase of the probe interval.
        const crashedAt = tuning.probe.intervalMs * (20 + seed / count)
        world.schedule(crashedAt, () => victim.crash())
        expect(world.runUntil(() => witness.machine.member(victim.name)?.status === 'dead', crashedAt + 2 * most)).toBe(
          true,
        )
        // Allows 100 ms for gossip to reach the witness.
        expect((world.now - crashedAt) / (most + 100)).toBeLessThanOrEqual(1)
        expect((world.now - crashedAt) / least).toBeGreaterThanOrEqual(1)
      }
    }
  },
)
