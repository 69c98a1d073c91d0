// A node restarts while incarnation.json stays open, as in a viewer, and saves its store during a short virus scan.

import assert from 'node:assert/strict'
import { closeSync, openSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { counter, createNode } from '@hearsay/node'

process.on('warning', assert.ifError)
const start = () => createNode({ name: 'a', bindAddress: '127.0.0.1', bindPort: 0, dataDir: 'my data' })
const incarnationFile = 'my data/incarnation.json'
const savedIncarnation = () => JSON.parse(readFileSync(incarnationFile, 'utf8')).incarnation

const first = await start()
await first.kv.update('likes', counter, (count) => count.add(1))
await first.leave()
const before = savedIncarnation()

openSync(incarnationFile, 'r')
writeFileSync('other', '')
assert.throws(() => renameSync('other', incarnationFile), { code: 'EPERM' }, 'Wine must refuse this, as Windows does')

const second = await start()
assert.ok(savedIncarnation() > before)
await second.kv.update('likes', counter, (count) => count.add(1))
const scanned = openSync('my data/store.snapshot', 'r')
// The store is saved after the incarnation, whose retries take a second.
setTimeout(() => closeSync(scanned), 1500)
await second.leave()

const third = await start()
assert.equal(third.kv.get('likes', counter)?.value, 2)
await third.leave()
console.log('done')
