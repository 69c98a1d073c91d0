// Members that start together can create and save their files. The tests use real directories, and control the order of
// disk calls.
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { KvStore } from '@hearsay/kv'
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest'
import { DataDir } from '../src/data-dir.ts'
import { TokensFile } from '../src/data-files.ts'
import type { Disk } from '../src/host.ts'
import { nodeSystem } from '../src/system.ts'

let root: string
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'hearsay-'))
})
afterEach(() => rm(root, { recursive: true, force: true }))

function dataDirAt(path: string): DataDir {
  const store = new KvStore({ writer: 'a', logger: false })
  const dataDir = new DataDir({ path, name: 'a', store, logger: false })
  onTestFinished(async () => {
    await dataDir.close()
    await store.close()
  })
  return dataDir
}

/** Returns a disk that blocks renames until `count` of them are pending. */
function renamingTogether(count: number): Disk {
  const waiting: (() => void)[] = []
  const rename = async (from: string, to: string): Promise<void> => {
    await new Promise<void>((resolve) => {
      if (waiting.push(resolve) >= count) for (const release of waiting) release()
    })
    return nodeSystem.disk.rename(from, to)
  }
  return { ...nodeSystem.disk, rename }
}

describe('data directories that are opened concurrently', () => {
  it('create their shared parent directories', async () => {
    const names = ['a', 'b', 'c']
    const opened = await Promise.all(names.map((name) => dataDirAt(join(root, 'not', 'yet', name)).open()))
    expect(opened).toEqual([{ ok: true }, { ok: true }, { ok: true }])
    expect((await readdir(join(root, 'not', 'yet'))).sort()).toEqual(names)
  })

  it('are locked by exactly one member if they have the same path, which does not exist yet', async () => {
    const opened = await Promise.all([1, 2, 3].map(() => dataDirAt(join(root, 'not', 'yet', 'same')).open()))
    expect(opened.map(({ ok }) => ok).sort()).toEqual([false, false, true])
  })

  it('fail to open if a parent is a file', async () => {
    await writeFile(join(root, 'file'), '')
    const code = process.platform === 'win32' ? 'EEXIST' : 'ENOTDIR'
    await expect(dataDirAt(join(root, 'file', 'a')).open()).rejects.toMatchObject({ code })
  })
})

describe('tokens files that are used concurrently', () => {
  it('create the directories that several rings share', async () => {
    const dataDir = dataDirAt(root)
    await dataDir.open()
    const stores = ['a', 'b', 'c'].map((ring) => dataDir.tokenStore(ring, 'instance'))
    await Promise.all(stores.map((store, index) => store.save(Uint32Array.of(index))))
    expect(await Promise.all(stores.map((store) => store.load()))).toEqual([0, 1, 2].map((n) => Uint32Array.of(n)))
  })

  it("contain one writer's complete content when the old and the new process both save", async () => {
    const disk = renamingTogether(2)
    const file = (): TokensFile => new TokensFile(join(root, 'tokens'), 'a', undefined, disk)
    const contents = [Uint32Array.of(1, 2, 3, 4, 5), Uint32Array.of(6)]
    await Promise.all(contents.map((tokens) => file().save(tokens)))
    expect(contents).toContainEqual(await file().load())
    expect(await readdir(root)).toEqual(['tokens'])
  })

  it('are renamed once when two processes find them corrupt', async () => {
    await writeFile(join(root, 'tokens'), '{"tokens":[7')
    const disk = renamingTogether(2)
    const loads = [1, 2].map(() => new TokensFile(join(root, 'tokens'), 'a', undefined, disk).load())
    expect(await Promise.all(loads)).toEqual([undefined, undefined])
    expect(await readdir(root)).toEqual(['tokens.damaged'])
  })

  it('count as missing when another process removes them during the load', async () => {
    const path = join(root, 'tokens')
    await new TokensFile(path, 'a', undefined).save(Uint32Array.of(1))
    const disk: Disk = { ...nodeSystem.disk, readFile: () => rm(path).then(() => nodeSystem.disk.readFile(path)) }
    expect(await new TokensFile(path, 'a', undefined, disk).load()).toBeUndefined()
  })
})
