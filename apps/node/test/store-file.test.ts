// Goal: with `dataDir`, a node restores its values after a restart, and survives crashes and damaged files.
// Method: real directories, and a process that is killed at random moments while it writes.
import { spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { copyFile, mkdtemp, readdir, readFile, readlink, rm, stat, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { KvStore, lastWriterMap } from '@hearsay/kv'
import { nodeSystem as host, replaceFile } from '@hearsay/persistence/internal'
import { memoryNetwork } from '@hearsay/transport'
import ts from 'typescript'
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

/** Collects the log output of a node. */
function listener() {
  const lines: string[] = []
  const say = (message: string) => void lines.push(message)
  return { lines, logger: { debug: () => {}, info: say, warn: say, error: say } }
}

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

  it('writes the file only when the store has changed', async () => {
    const dataDir = await directory()
    const node = await start({ name: 'a', transport: memoryNetwork(), dataDir, snapshotIntervalMs: 5 })
    await set(node, 'x')
    await expect
      .poll(() =>
        stat(fileOf(dataDir)).then(
          () => true,
          () => false,
        ),
      )
      .toBe(true)
    const { ino } = await stat(fileOf(dataDir))
    await new Promise((resolve) => setTimeout(resolve, 100))
    expect((await stat(fileOf(dataDir))).ino).toBe(ino)
    await node.close()
  })

  it.each<[string, (whole: Uint8Array) => Uint8Array | string]>([
    ['is empty', () => ''],
    ['is truncated', (whole) => whole.subarray(0, whole.length - 1)],
    ['has a flipped bit', (whole) => whole.map((byte, at) => (at === whole.length - 6 ? byte ^ 1 : byte))],
    ['has another format', () => '{"not":"a snapshot"}'],
  ])('starts, moves the snapshot aside and warns once, when the snapshot %s', async (_, damage) => {
    const dataDir = await directory()
    const node = await start({ name: 'a', transport: memoryNetwork(), dataDir })
    await set(node, 'x')
    await node.close()
    await writeFile(fileOf(dataDir), damage(await readFile(fileOf(dataDir))))
    const { lines, logger } = listener()
    const next = await start({ name: 'a', transport: memoryNetwork(), dataDir, logger })
    expect(next.kv.keys()).toEqual([])
    expect(lines.filter((line) => line.includes('is corrupt and was renamed'))).toHaveLength(1)
    expect((await readdir(dataDir)).sort()).toEqual([
      'hearsay-cluster.json',
      'in-use.json',
      'incarnation.json',
      'store.snapshot.damaged',
    ])
    await set(next, 'y')
    await next.close()
    expect(names(await start({ name: 'a', transport: memoryNetwork(), dataDir }))).toEqual(['y'])
  })

  it('never overwrites a damaged snapshot that it has moved aside', async () => {
    const dataDir = await directory()
    for (const content of ['one', 'two']) {
      await writeFile(fileOf(dataDir), content)
      await (await start({ name: 'a', transport: memoryNetwork(), dataDir })).close()
    }
    expect(await readFile(`${fileOf(dataDir)}.damaged`, 'utf8')).toBe('one')
    expect(await readFile(`${fileOf(dataDir)}.damaged-2`, 'utf8')).toBe('two')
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

  it('removes a partial snapshot left by a killed process', async () => {
    const dataDir = await directory()
    await writeFile(`${fileOf(dataDir)}.new`, 'half')
    await start({ name: 'a', transport: memoryNetwork(), dataDir })
    expect(await readdir(dataDir)).not.toContain('store.snapshot.new')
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

describe('atomic file replacement', () => {
  it.runIf(existsSync('/dev/full'))(
    'keeps the old file and removes the partial one when the disk is full',
    async () => {
      const path = join(await directory(), 'file')
      await writeFile(path, 'old')
      // Every write to /dev/full fails as on a full disk.
      await symlink('/dev/full', `${path}.new`)
      // As root, `chmod` would follow the link, and change the mode of the device.
      await expect(replaceFile({ ...host.disk, chmod: undefined }, path, 'new')).rejects.toThrow(/^ENOSPC/)
      expect(await readFile(path, 'utf8')).toBe('old')
      expect(await readdir(join(path, '..'))).toEqual(['file'])
    },
  )

  it('leaves a complete old or new file whenever the writer is killed', async () => {
    const folder = await directory()
    const path = join(folder, 'file')
    await replaceFile(host.disk, path, `0 ${'0'.repeat(300_000)}`)
    const script = await program(folder, path)
    for (let round = 0; round < 8; round++) {
      const writer = spawn(process.execPath, ['--input-type=module', '-e', script], {
        stdio: ['ignore', 'pipe', 'inherit'],
      })
      await new Promise((resolve) => writer.stdout.once('data', resolve))
      await new Promise((resolve) => setTimeout(resolve, Math.random() * 40))
      writer.kill('SIGKILL')
      await new Promise((resolve) => writer.once('exit', resolve))
      const [number, body] = (await readFile(path, 'utf8')).split(' ') as [string, string]
      expect(body).toBe(number.at(-1)!.repeat(300_000))
    }
  })
})

/** Builds a program that repeatedly replaces a file, using the node's own code. */
async function program(folder: string, path: string): Promise<string> {
  for (const name of ['atomic-files', 'modes']) {
    const source = await readFile(join(import.meta.dirname, `../../../packages/persistence/src/${name}.ts`), 'utf8')
    const { outputText } = ts.transpileModule(source, {
      compilerOptions: { module: ts.ModuleKind.ESNext, target: ts.ScriptTarget.ES2022 },
    })
    await writeFile(join(folder, `${name}.mjs`), outputText.replaceAll(".ts'", ".mjs'"))
  }
  return `
import { replaceFile } from ${JSON.stringify(pathToFileURL(join(folder, 'atomic-files.mjs')).href)}
import * as disk from 'node:fs/promises'
console.log('ready')
for (let n = 1; ; n++) await replaceFile(disk, ${JSON.stringify(path)}, n + ' ' + String(n % 10).repeat(300000))`
}

/** A system whose clock is a day behind. */
const longAgo = () => ({
  now: () => performance.now(),
  wallNow: () => (Date.now() - 86_400_000) as never,
  arm: () => () => {},
  afterIo: (run: () => void) => void setImmediate(run),
})
