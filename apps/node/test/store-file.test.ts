// With `dataDir`, a node restores its values after a restart or a crash. The tests use real directories.
import { copyFile, mkdtemp, readlink, rm, stat, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { KvStore, lastWriterMap } from '@hearsay/kv'
import { memoryNetwork } from '@hearsay/transport'
import { afterEach, describe, expect, it } from 'vitest'
import { failure, start } from './nodes.ts'
import { hasSymlinks } from './symlinks.ts'

const made: string[] = []
afterEach(async () => {
  for (const directory of made.splice(0)) await rm(directory, { recursive: true, force: true })
})
async function directory(): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), 'hearsay-'))
  made.push(path)
  return path
}

const fileOf = (dataDir: string): string => join(dataDir, 'store.snapshot')
type Node = Awaited<ReturnType<typeof start>>
const set = (node: Node, name: string) => node.kv.update('k', lastWriterMap, (map) => map.set(name, 1))
const names = (node: Node): string[] => [...(node.kv.get('k', lastWriterMap) ?? [])].map(([name]) => name)

describe('a node with dataDir', () => {
  it('restores its values after a restart or a crash', async () => {
    const dataDir = await directory()
    const first = await start({ name: 'a', transport: memoryNetwork(), dataDir, snapshotIntervalMs: 20 })
    await set(first, 'x')
    await expect
      .poll(() =>
        stat(fileOf(dataDir)).then(
          () => true,
          () => false,
        ),
      )
      .toBe(true)
    // Copy the directory in the state in which a crash would leave it.
    const crashed = await directory()
    await copyFile(fileOf(dataDir), fileOf(crashed))
    const killed = await start({ name: 'a', transport: memoryNetwork(), dataDir: crashed })
    expect(names(killed)).toEqual(['x'])
    await set(killed, 'y')
    await killed.close()
    const closed = await start({ name: 'a', transport: memoryNetwork(), dataDir: crashed })
    expect(names(closed)).toEqual(['x', 'y'])
    await first.close()
  })

  it.runIf(hasSymlinks)('fails to start when the snapshot is unreadable, and leaves it unchanged', async () => {
    const dataDir = await directory()
    // A symbolic link to itself is unreadable even for root, but can be replaced.
    await symlink('store.snapshot', fileOf(dataDir))
    const error = await failure({ name: 'a', transport: memoryNetwork(), dataDir, snapshotIntervalMs: 5 })
    expect(error).toMatchObject({ code: 'DATA_DIR_UNUSABLE', cause: { code: 'ELOOP' } })
    expect(error.message).toContain(fileOf(dataDir))
    expect(await readlink(fileOf(dataDir))).toBe('store.snapshot')
  })

  it('preserves saved values while it runs without their value type', async () => {
    const dataDir = await directory()
    const app = { ...lastWriterMap<number>(), codecId: 'app' }
    const first = await start({ name: 'a', transport: memoryNetwork(), dataDir, values: [app] })
    await first.kv.update('app', app, (map) => map.set('x', 1))
    await first.close()
    const without = await start({ name: 'a', transport: memoryNetwork(), dataDir })
    await set(without, 'y')
    await without.close()
    const again = await start({ name: 'a', transport: memoryNetwork(), dataDir, values: [app] })
    expect(again.kv.get('app', app)?.get('x')).toBe(1)
    expect(names(again)).toEqual(['y'])
  })

  it('restores the values of an old snapshot that no member has deleted, both with and without peers', async () => {
    const dataDir = await directory()
    const old = new KvStore({ system: longAgo() })
    await old.update('k', lastWriterMap, (map) => map.set('old', 1))
    const network = memoryNetwork()
    const other = await start({ name: 'other', transport: network })
    await writeFile(fileOf(dataDir), old.snapshot())
    const joined = await start({ name: 'a', transport: network, dataDir, join: [other.address] })
    expect(names(joined)).toEqual(['old'])
    await set(other, 'new')
    await expect.poll(() => names(joined)).toEqual(['new', 'old'])
    await joined.close()
    await writeFile(fileOf(dataDir), old.snapshot())
    const alone = await start({ name: 'a', transport: memoryNetwork(), dataDir })
    expect(names(alone)).toEqual(['old'])
  })
})

/** A system whose clock is a day behind. */
const longAgo = () => ({
  now: () => performance.now(),
  wallNow: () => (Date.now() - 86_400_000) as never,
  arm: () => () => {},
  afterIo: (run: () => void) => void setImmediate(run),
})
