// The time and the bytes in which a replica on disk gets the writes that it missed while it was stopped.

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

/** A small item takes about 100 bytes when it is encoded. */
const SIZES = [
  { label: '100 B', valueLength: 64, rowCount: 1_000_000, missedCount: 1000, maxSeconds: 24 },
  { label: '100 kB', valueLength: 100_000, rowCount: 2000, missedCount: 20, maxSeconds: 24 },
]
const REST_MS = 3000

/** Resolves with the rows. */
export async function repair({ withProcesses, quick }) {
  const rows = []
  for (const size of SIZES) {
    const rowCount = quick ? size.rowCount / 20 : size.rowCount
    const measured = await withProcesses((start) => inFolder(start, { ...size, rowCount }))
    rows.push(...measured.map((row) => ({ ...row, what: `repair, items of ${size.label}: ${row.what}` })))
  }
  return rows
}

async function inFolder(start, size) {
  const FOLDER = mkdtempSync(join(tmpdir(), 'hearsay-repair-'))
  const children = []
  function startMember(NAME, SEED = '') {
    children.push(start('handoverSqlite', { NAME, FOLDER, SEED, VALUE_LENGTH: String(size.valueLength) }))
    return children.at(-1)
  }
  try {
    return await measure(startMember, size)
  } finally {
    await Promise.all(children.map((child) => child.stop()))
    rmSync(FOLDER, { recursive: true, force: true })
  }
}

async function measure(startMember, { rowCount, missedCount, maxSeconds }) {
  const filler = startMember('rows')
  const dataBytes = Number(await filler.ask(`fill ${rowCount}`))
  await filler.stop()
  const first = startMember('a')
  const seed = await first.ask('address')
  await first.ask('join')
  const [second, third, caller] = ['b', 'c', 'caller'].map((name) => startMember(name, seed))
  for (const instance of [second, third]) await instance.ask('join')
  for (const instance of [first, second, third]) await instance.ask('load rows')
  async function p99Ns(action) {
    await caller.ask('startCalls')
    await action()
    return Number(await caller.ask('stopCalls')) * 1e6
  }
  // The first calls warm up.
  await p99Ns(() => sleep(REST_MS))
  const restNs = await p99Ns(() => sleep(REST_MS))
  await third.ask('leave')
  await third.stop()
  const updates = `${missedCount} ${rowCount / missedCount}`
  await caller.ask(`update ${updates}`)

  const cpuMs = async (members) =>
    (await Promise.all(members.map((each) => each.ask('cpu')))).reduce((sum, each) => sum + Number(each), 0)
  const [sourcesBeforeMs, startMs] = [await cpuMs([first, second]), performance.now()]
  const replica = startMember('c', seed)
  if (Number(await replica.ask(`missing ${updates}`)) !== missedCount)
    throw new Error('the replica has missed no write')
  await replica.ask('join')
  const busyNs = await p99Ns(() => replica.ask(`caughtUp ${updates}`))
  const elapsedMs = performance.now() - startMs
  const { bytesReceived, bytesSent, itemsReceived } = JSON.parse(await replica.ask('settled'))
  const data = { other: 'its keys and values', unit: 'MB', theirs: dataBytes / 1e6 }
  const traffic = (what, bytes) => ({ what, ...data, ours: bytes / 1e6, ratio: bytes / dataBytes })
  return [
    {
      what: 'from the restart to the last write',
      unit: 's',
      ours: elapsedMs / 1000,
      aim: { most: maxSeconds, guard: maxSeconds },
    },
    {
      what: 'p99 of calls',
      other: 'at rest',
      unit: 'ns',
      ours: busyNs,
      theirs: restNs,
      ratio: busyNs / restNs,
      aim: { most: 2, guard: null },
    },
    { ...traffic('received by the replica', bytesReceived), aim: { most: 1 / 20 } },
    traffic('sent by the replica', bytesSent),
    { what: 'written by the replica', unit: 'items', ours: itemsReceived },
    { what: 'CPU of the replica', unit: 's', ours: (await cpuMs([replica])) / 1000 },
    { what: 'CPU of both others', unit: 's', ours: ((await cpuMs([first, second])) - sourcesBeforeMs) / 1000 },
  ]
}
