// Goal: a `dataDir` with maps opens whole, for ever. Method: a real node on a directory that record.ts has written.

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNode } from '@hearsay/node'
import session from 'express-session'
import { extract } from 'tar'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { replicatedMap, sessionStore, sqliteFile } from '../../src/index.ts'
import { LASTING, LONG_ID, MAP_NAME, SESSION, YEAR_MS } from './contents.ts'

const RECORDINGS = [{ file: 'format-1.tar.gz', recordedMs: Date.parse('2027-01-10') }]

describe.for(RECORDINGS)('the directory $file', ({ file, recordedMs }) => {
  /** The node's clock runs from this many years after the recording. */
  async function open(years: number) {
    const dataDir = await mkdtemp(join(tmpdir(), 'hearsay-'))
    onTestFinished(() => rm(dataDir, { recursive: true }))
    await extract({ file: join(import.meta.dirname, file), cwd: dataDir })
    vi.useFakeTimers({ toFake: ['Date'], now: recordedMs + years * YEAR_MS, shouldAdvanceTime: true })
    onTestFinished(() => void vi.useRealTimers())
    const warnings: string[] = []
    const warn = (message: string): void => void warnings.push(message)
    const logger = { debug() {}, info() {}, warn, error: warn }
    const node = await createNode({ name: 'a', bindAddress: '127.0.0.1', bindPort: 0, dataDir, logger })
    onTestFinished(() => node.close())
    // A member that may not found a ring starts only if it has read the ring's record.
    const openMap = (name: string) => replicatedMap(node, name, { storage: sqliteFile(), mayFound: false })
    return { openMap, warnings }
  }

  it.for([
    [0, { '50 years': 50, 'extended to 100 years': 100 }],
    [75, { 'extended to 100 years': 100 }],
    [125, {}],
  ] as const)('has its entries and markers, and keeps its deadlines, after %i years', async ([years, unexpired]) => {
    const { openMap, warnings } = await open(years)
    const map = await openMap(MAP_NAME)
    expect(map.metrics()).toMatchObject({ entries: LASTING.length + 3, markers: 1 })
    expect(new Map(await Array.fromAsync(map.entries()))).toEqual(new Map([...LASTING, ...Object.entries(unexpired)]))
    expect(warnings).toEqual([])
  })

  it('lets a new write outrank its entries and markers', async () => {
    const map = await (await open(0)).openMap(MAP_NAME)
    const keys = ['deleted', 'expired', 'extended to 100 years', 'replaced']
    for (const key of keys) await map.set(key, 'new')
    expect(await Promise.all(keys.map((key) => map.get(key)))).toEqual(keys.map(() => 'new'))
  })

  it('has its sessions, also under an id that is stored as a hash', async () => {
    const store = sessionStore(session, await (await open(0)).openMap('sessions'))
    expect([await store.get('short'), await store.get(LONG_ID)]).toEqual([SESSION, SESSION])
    expect((await store.ids()).sort()).toEqual([LONG_ID, 'short'])
  })
})
