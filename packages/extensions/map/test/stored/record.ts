/**
 * Records a `dataDir` with maps: `node --conditions=@hearsay/source record.ts FILE.tar.gz`. Run it for each new format,
 * and keep the earlier recordings.
 */
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNode } from '@hearsay/node'
import session from 'express-session'
import { create } from 'tar'
import { replicatedMap, sessionStore, sqliteFile } from '../../src/index.ts'
import { LASTING, LONG_ID, MAP_NAME, SESSION, YEAR_MS } from './contents.ts'

const file = process.argv[2]
if (file === undefined || existsSync(file)) throw new Error('name a file that does not exist')

const dataDir = mkdtempSync(join(tmpdir(), 'hearsay-'))
const node = await createNode({ name: 'a', bindAddress: '127.0.0.1', bindPort: 0, dataDir })
const map = await replicatedMap(node, MAP_NAME, { storage: sqliteFile() })
await map.set('replaced', 'first')
for (const [key, value] of LASTING) await map.set(key, value)
await map.set('expired', 1, { ttlMs: 1 })
await map.set('50 years', 50, { ttlMs: 50 * YEAR_MS })
await map.set('extended to 100 years', 100, { ttlMs: YEAR_MS })
await map.expire('extended to 100 years', 100 * YEAR_MS)
await map.set('deleted', 1)
await map.delete('deleted')

const sessions = await replicatedMap(node, 'sessions', { storage: sqliteFile() })
const store = sessionStore(session, sessions, { ttlMs: 1000 * YEAR_MS })
for (const id of ['short', LONG_ID]) await store.set(id, SESSION)

await node.leave()
await create({ file, cwd: dataDir, gzip: true, portable: true }, readdirSync(dataDir))
rmSync(dataDir, { recursive: true })
