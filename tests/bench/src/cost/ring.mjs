// What a large ring costs: a join beside a sort of its tokens, and lookups beside dskit.

import { join } from 'node:path'
import { startGoSide } from '../go-side.mjs'
import { bundle } from '../messaging/build.mjs'
import { compare, takeTurns } from '../messaging/contest.mjs'
import { startChild } from '../processes/child.mjs'

const folder = join(import.meta.dirname, '..', '..', '.build', 'cost-ring')

const fullSize = {
  large: 3000,
  warmUpRounds: 3,
  rounds: 9,
  joins: 6,
  rings: [1000, 3000],
}
const quickSize = { large: 200, warmUpRounds: 1, rounds: 2, joins: 1, rings: [100] }

const shown = (count) => count.toLocaleString('en')

/** Turns `measure(size, startMember)` into a measurement, which stops every member that it has started. */
const withMembers =
  (measure) =>
  async ({ quick, profile }) => {
    await bundle({ entryPoints: [join(import.meta.dirname, 'ring-member.ts')], outdir: folder })
    const flags = profile ? ['--cpu-prof', `--cpu-prof-dir=${profile}`] : []
    const members = []
    const startMember = () => {
      members.push(startChild(process.execPath, [...flags, join(folder, 'ring-member.mjs')]))
      return members.at(-1)
    }
    try {
      return await measure(quick ? quickSize : fullSize, startMember)
    } finally {
      await Promise.all(members.map((member) => member.stop()))
    }
  }

/**
 * The longest event-loop turn of a new process that receives the ring and registers in it, and that of its first
 * lookup.
 */
export const ringJoin = withMembers(async ({ large, joins }, startMember) => {
  const address = await startMember().ask(`seed ${large}`)
  const [turns, lookups, sorts] = [[], [], []]
  for (let round = 0; round < joins; round++) {
    const member = startMember()
    turns.push(Number(await member.ask(`join ${address}`)))
    lookups.push(Number(await member.ask('lookup')))
    sorts.push(Number(await member.ask('sort')))
    await member.ask('leave')
    await member.stop()
  }
  const what = `longest event-loop turn when joining ${shown(large)} instances`
  const beside = { other: 'sorting their tokens', unit: 'ns' }
  return [
    compare({ ...beside, what, aim: { most: 1 } }, turns, sorts),
    compare({ ...beside, what: 'first lookup after that join' }, lookups, sorts),
  ]
})

/** CPU time of lookups and memory of the ring beside dskit. Throws unless both find the same replicas for every key. */
export const ringLookups = withMembers(async (size, startMember) => {
  const rows = []
  for (const instances of size.rings) {
    const dskit = startGoSide('dskit')
    try {
      rows.push(...(await lookupRows(instances, startMember(), dskit, size)))
    } finally {
      await dskit.stop()
    }
  }
  return rows
})

async function lookupRows(instances, ours, dskit, { warmUpRounds, rounds }) {
  const once = async (operation) => Buffer.from(await dskit.ask(`once ${operation} ring`), 'hex').toString()
  await dskit.ask(`input ring ${await ours.ask(`input ${instances}`)}`)
  const [ourMb, theirMb] = [(await ours.ask('load')) / 1e6, (await once('ring-memory')) / 1e6]
  if ((await ours.ask('replicas')) !== (await once('ring-replicas')))
    throw new Error(`${instances} instances: our replicas differ from dskit's`)
  const sides = { ours: () => ours.ask('lookups 10'), dskit: () => dskit.ask('time ring-get ring 2') }
  const measure = async (side) => Number(await side())
  await takeTurns(sides, warmUpRounds, measure)
  const found = await takeTurns(sides, rounds, measure)
  const ring = `${shown(instances)} instances × 512 tokens`
  const beside = { other: 'dskit', aim: { most: 1, guard: 1 } }
  return [
    compare({ ...beside, what: `10,000 lookups, ${ring}`, unit: 'ns' }, found.ours, found.dskit),
    { ...beside, what: `memory of ${ring}`, unit: 'MB', ours: ourMb, theirs: theirMb, ratio: ourMb / theirMb },
  ]
}
