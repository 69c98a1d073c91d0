// The time and the bytes in which a replica on disk gets the writes that it missed while it was stopped.

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const ROW_COUNT = 1_000_000
const MISSED_COUNT = 1000

/** Resolves with the rows. `start` starts a process. */
export async function repair(start, { quick }) {
  const FOLDER = mkdtempSync(join(tmpdir(), 'hearsay-repair-'))
  const children = []
  function startMember(NAME, SEED = '') {
    children.push(start('handoverSqlite', { NAME, FOLDER, SEED }))
    return children.at(-1)
  }
  try {
    return await measure(startMember, quick ? ROW_COUNT / 20 : ROW_COUNT)
  } finally {
    await Promise.all(children.map((child) => child.stop()))
    rmSync(FOLDER, { recursive: true, force: true })
  }
}

async function measure(startMember, rowCount) {
  const filler = startMember('rows')
  const dataBytes = Number(await filler.ask(`fill ${rowCount}`))
  await filler.stop()
  const first = startMember('a')
  const seed = await first.ask('address')
  await first.ask('join')
  const [second, third, caller] = ['b', 'c', 'caller'].map((name) => startMember(name, seed))
  for (const instance of [second, third]) await instance.ask('join')
  for (const instance of [first, second, third]) await instance.ask('load rows')
  await third.ask('leave')
  await third.stop()
  const updates = `${MISSED_COUNT} ${rowCount / MISSED_COUNT}`
  await caller.ask(`update ${updates}`)

  const cpuMs = async (members) =>
    (await Promise.all(members.map((each) => each.ask('cpu')))).reduce((sum, each) => sum + Number(each), 0)
  const [sourcesBeforeMs, startMs] = [await cpuMs([first, second]), performance.now()]
  const replica = startMember('c', seed)
  if (Number(await replica.ask(`missing ${updates}`)) !== MISSED_COUNT)
    throw new Error('the replica has missed no write')
  await replica.ask('join')
  await replica.ask(`caughtUp ${updates}`)
  const elapsedMs = performance.now() - startMs
  const { bytesReceived, bytesSent, itemsReceived } = JSON.parse(await replica.ask('settled'))
  const data = { other: 'its keys and values', unit: 'MB', theirs: dataBytes / 1e6 }
  const traffic = (what, bytes) => ({ what, ...data, ours: bytes / 1e6, ratio: bytes / dataBytes })
  return [
    { what: 'repair, from the restart to the last write', unit: 's', ours: elapsedMs / 1000, aim: { most: 60 } },
    { ...traffic('repair, received by the replica', bytesReceived), aim: { most: 1 / 20 } },
    traffic('repair, sent by the replica', bytesSent),
    { what: 'repair, written by the replica', unit: 'items', ours: itemsReceived },
    { what: 'repair, CPU of the replica', unit: 's', ours: (await cpuMs([replica])) / 1000 },
    { what: 'repair, CPU of both others', unit: 's', ours: ((await cpuMs([first, second])) - sourcesBeforeMs) / 1000 },
  ]
}
