// Goal: after `kill -9`, the snapshot and the deletion log in `dataDir` are consistent with each other.
// Method: a process deletes numbered keys and counts them. It is killed at each kind of file change, and the count is
// compared with the log.
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, watch } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNode, register } from '@hearsay/node'
import { build } from 'esbuild'
import { expect, it, onTestFinished } from 'vitest'

const COMMIT = /\.snapshot$/
const MOMENTS = [/\.log\.new$/, /\.log$/, /\.snapshot(\.spare)?\.new$/, /\.link\.new$/, COMMIT]
/** Number of completed saves before the kill, so that each process saves something. */
const SAVES = 3

it('a process killed during a save leaves a consistent snapshot and deletion log', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const [program, dataDir] = [join(folder, 'member.mjs'), join(folder, 'data')]
  mkdirSync(dataDir)
  await build({
    entryPoints: [join(import.meta.dirname, '../src/saving-member.ts')],
    outfile: program,
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['@hearsay/source'],
  })
  let before = 0
  for (const moment of [...MOMENTS, ...MOMENTS]) {
    const child = fork(program, [dataDir])
    onTestFinished(() => void child.kill('SIGKILL'))
    const exited = once(child, 'exit')
    await once(child, 'message')
    let saves = 0
    const watcher = watch(dataDir, (_, name) => {
      if (saves >= SAVES && moment.test(name ?? '')) child.kill('SIGKILL')
      if (COMMIT.test(name ?? '')) saves++
    })
    const [, signal] = await exited
    watcher.close()
    expect(signal).toBe('SIGKILL')

    const warnings: string[] = []
    const warn = (message: string): void => void warnings.push(message)
    const logger = { debug() {}, info() {}, warn, error: warn }
    const node = await createNode({ bindAddress: '127.0.0.1', bindPort: 0, dataDir, logger })
    const count = node.kv.get('count', register<number>())?.value ?? 0
    const { log } = node.kv.savedStore()
    const deleted = node.kv.tombstones().length
    await node.close()
    expect(count).toBeGreaterThan(before)
    // A save may fall between a deletion and its count.
    expect([count, count + 1]).toContain(deleted)
    expect([log.size, warnings]).toEqual([deleted, []])
    before = count
  }
})
