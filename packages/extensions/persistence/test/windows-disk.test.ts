// Files that another program has open on Windows. The tests use a real directory, and inject the errors of Windows.
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { makeDirectory } from '../src/atomic-files.ts'
import { IncarnationFile, TokensFile } from '../src/data-files.ts'
import { DataDirLock } from '../src/lock.ts'
import { nodeSystem } from '../src/system.ts'
import { windowsDisk } from '../src/windows-disk.ts'

/** Creates a directory, and a system on virtual time in which one operation fails until `untilMs`. */
async function failing(
  syscall: 'mkdir' | 'stat' | 'open' | 'readFile' | 'rename' | 'rm',
  code: string,
  untilMs = Number.POSITIVE_INFINITY,
) {
  const directory = await mkdtemp(join(tmpdir(), 'hearsay-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  let nowMs = 0
  const clock = {
    ...nodeSystem,
    now: () => nowMs as ReturnType<typeof nodeSystem.now>,
    arm: (delayMs: number, run: () => void) => {
      nowMs += delayMs
      queueMicrotask(run)
      return () => {}
    },
  }
  const operation = async (...args: unknown[]) => {
    if (nowMs < untilMs) throw Object.assign(new Error(code), { code, syscall })
    return Reflect.apply(nodeSystem.disk[syscall], undefined, args)
  }
  return { directory, system: { ...clock, disk: windowsDisk({ ...nodeSystem.disk, [syscall]: operation }, clock) } }
}

it.each([
  ['stat', 'EPERM'],
  ['open', 'EBUSY'],
  ['readFile', 'EBUSY'],
  ['rename', 'EPERM'],
  ['rm', 'EACCES'],
] as const)('%s is retried after %s', async (operation, code) => {
  const { directory, system } = await failing(operation, code, 900)
  const file = new TokensFile(join(directory, 'tokens'), 'a', undefined, system.disk)
  await file.save(Uint32Array.of(7))
  expect(await file.load()).toEqual(Uint32Array.of(7))
  await file.remove()
  expect(await readdir(directory)).toEqual([])
})

it.each([
  ['EPERM', 1000],
  ['EIO', 0],
])('a lasting %s is reported after %i ms', async (code, afterMs) => {
  const { directory, system } = await failing('rename', code)
  await expect(new IncarnationFile(directory, undefined, system.disk).save(1)).rejects.toMatchObject({ code })
  expect(system.now()).toBe(afterMs)
})

it('an incarnation file that stays open is overwritten, also with a shorter number', async () => {
  const { directory, system } = await failing('rename', 'EPERM')
  await new IncarnationFile(directory, undefined).save(100_000)
  const file = new IncarnationFile(directory, undefined, system.disk)
  await file.save(7)
  expect(await file.load()).toBe(7)
  expect(await readdir(directory)).toEqual(['incarnation.json'])
})

it('a failed takeover of the lock leaves no draft', async () => {
  const { directory, system } = await failing('rename', 'EPERM')
  await writeFile(join(directory, 'in-use.json'), '')
  const lock = new DataDirLock(directory, { name: 'a', logger: undefined, system }, () => {})
  await expect(lock.take()).rejects.toMatchObject({ code: 'EPERM' })
  expect(await readdir(directory)).toEqual(['in-use.json'])
})

it('an existing directory is usable although mkdir denies it, as for the root of a drive', async () => {
  const { directory, system } = await failing('mkdir', 'EPERM')
  await makeDirectory(system.disk, directory)
  await expect(makeDirectory(system.disk, join(directory, 'new'))).rejects.toMatchObject({ code: 'EPERM' })
})
