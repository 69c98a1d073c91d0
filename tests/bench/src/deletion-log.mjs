// What a full deletion log costs: bytes written to `dataDir`, and the longest turn of the event loop.

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { ourSide, startOurs } from './our-side.mjs'

const FULL = 262_144
const HEARTBEATS = 3
const MAX_TURN_MS = 50
/** Time allowed for the first comparison between two members, and for a save. */
const SETTLE_MS = 4000

export async function deletionLogCost() {
  await ourSide()
  const folder = await mkdtemp(join(tmpdir(), 'hearsay-bench-'))
  const children = []
  const spawn = () => children[children.push(startOurs('deletionLog')) - 1]
  /** Starts a member in a new process, so that its code is as cold as at a real start. */
  async function start(name, seed = '') {
    const member = spawn()
    await member.ask('turn')
    await member.ask('turn')
    return { ...member, address: await member.ask(`start ${join(folder, name)} ${seed}`.trim()) }
  }
  const rows = []
  async function turn(what, member) {
    const turnMs = await member.ask('turn')
    console.log(`longest turn, ${what}: ${turnMs} ms`)
    rows.push({ what, unit: 'ms', ours: Number(turnMs), aim: { most: MAX_TURN_MS } })
  }
  async function heartbeats(what, member) {
    await member.ask('ring')
    await member.ask('saves 2')
    const bytes = (await member.ask(`saves ${HEARTBEATS}`)) / HEARTBEATS
    console.log(`bytes per heartbeat, ${what}: ${Math.round(bytes)}`)
  }
  try {
    console.log(`A log of ${FULL} records. Turns are in processor time; the aim is at most ${MAX_TURN_MS} ms`)
    await spawn().ask(`prepare ${join(folder, 'full')} ${FULL - 1}`)
    const empty = await start('empty')
    await turn('start without a log', empty)
    await heartbeats('no log', empty)
    await empty.ask('close')

    const first = await start('full')
    await turn('start from a snapshot that contains the log', first)
    await heartbeats('full log', first)
    await turn('saves', first)
    await first.ask('saves 1')
    await first.ask('delete 1')
    console.log(`bytes of a heartbeat and one deletion: ${await first.ask('saves 1')}`)
    await first.ask('close')

    const seed = await start('full')
    await turn('restart', seed)
    let joiner = await start('joiner', seed.address)
    await sleep(SETTLE_MS)
    await turn('join, on the seed', seed)
    await turn('join, on the new member, with its start and first save', joiner)
    if (Number(await joiner.ask('records')) !== FULL) throw new Error('the new member did not get the whole log')

    await joiner.ask('close')
    joiner = await start('joiner', seed.address)
    await sleep(SETTLE_MS)
    await turn('join of a member that has the log, on the seed', seed)
    await turn('join of a member that has the log, on that member', joiner)

    await seed.ask('delete 1')
    await sleep(SETTLE_MS)
    await turn('eviction, on the member that deletes', seed)
    await turn('eviction, on the other member', joiner)
    if (Number(await joiner.ask('records')) >= FULL) throw new Error('nothing was evicted')
    return rows
  } finally {
    await Promise.all(children.map((child) => child.stop()))
    await rm(folder, { recursive: true })
  }
}
