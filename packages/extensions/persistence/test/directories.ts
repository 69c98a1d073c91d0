/** A member on a real directory, whose periodic saves happen on request. */
import { mkdtemp, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { KvStore, register } from '@hearsay/kv'
import { onTestFinished } from 'vitest'
import { DataDir, type DataDirOptions, type Disk } from '../src/index.ts'
import { nodeSystem } from '../src/system.ts'

const INTERVAL_MS = 3_600_000
const HEARTBEAT_MS = 1000

/** Returns a path that does not exist yet, in a directory that is removed after the test. */
export async function newPath(): Promise<string> {
  const root = await mkdtemp(join(tmpdir(), 'hearsay-'))
  onTestFinished(() => rm(root, { recursive: true, force: true }))
  return join(root, 'data')
}

/** Returns an empty directory that is removed after the test. */
export const newDirectory = async (): Promise<string> => dirname(await newPath())

export const modeOf = async (...path: string[]): Promise<number> => (await stat(join(...path))).mode & 0o777
export const failure = (code: string) => (): Promise<never> => Promise.reject(Object.assign(new Error(code), { code }))

/** Opens a directory. The holder of an existing lock counts as dead. */
export async function open(path: string, options: Partial<DataDirOptions> = {}, disk: Partial<Disk> = {}) {
  const codes: unknown[] = []
  const warn = (_message: string, fields?: { readonly code?: unknown }): void => void codes.push(fields?.code)
  const timers = new Map<number, () => void>()
  const onArmed = new Map<number, () => void>()
  const arm = (delayMs: number, run: () => void) => {
    if (delayMs !== INTERVAL_MS && delayMs !== HEARTBEAT_MS) return nodeSystem.arm(1, run)
    timers.set(delayMs, run)
    onArmed.get(delayMs)?.()
    return () => {}
  }
  const pass = (delayMs: number) =>
    new Promise<void>((resolve) => {
      onArmed.set(delayMs, resolve)
      timers.get(delayMs)!()
    })
  const processes = { ...nodeSystem.processes, isSurelyDead: () => true }
  const store = new KvStore({ logger: false })
  const dataDir = new DataDir({
    path,
    name: 'a',
    store,
    snapshotIntervalMs: INTERVAL_MS,
    logger: { debug() {}, info() {}, warn, error: warn },
    system: { ...nodeSystem, arm, processes, disk: { ...nodeSystem.disk, ...disk } },
    ...options,
  })
  const close = async (): Promise<void> => {
    await store.close()
    await dataDir.close()
  }
  onTestFinished(close)
  await dataDir.open()
  const set = (key: string, value: string | number = 1) => store.update(key, register, (state) => state.set(value))
  const save = () => pass(INTERVAL_MS)
  const tokens = dataDir.tokenStore('ring', 'a')
  return {
    codes,
    store,
    dataDir,
    tokens,
    set,
    save,
    close,
    startSave: () => timers.get(INTERVAL_MS)!(),
    beat: () => pass(HEARTBEAT_MS),
    /** Saves one of each kind of file, with a store that is large enough to be patched. */
    async fill(): Promise<void> {
      await set('ballast', 'x'.repeat(100_000))
      await set('deleted')
      await store.delete('deleted')
      await dataDir.incarnationStore.save(7)
      await tokens.save(Uint32Array.of(5))
      await save()
    },
  }
}

/** Returns what a start finds in a directory. */
export async function contentOf(path: string, options: Partial<DataDirOptions> = {}) {
  const { store, dataDir, tokens, codes, close } = await open(path, options)
  const content = {
    keys: store.keys(),
    hasDeletions: !store.savedStore().log.isEmpty,
    incarnation: await dataDir.incarnationStore.load(),
    tokens: [...((await tokens.load()) ?? [])],
    codes,
  }
  await close()
  return content
}

/** The result of {@link contentOf} after `fill`. */
export const FILLED = { keys: ['ballast'], hasDeletions: true, incarnation: 7, tokens: [5], codes: [] }
