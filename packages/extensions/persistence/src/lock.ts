/**
 * Locks a `dataDir` for one node. Node.js has no portable lock that is released when a process dies and works on
 * network volumes. Instead, a lock file names the holder, which rewrites it every second as a heartbeat. A holder that
 * is known to be dead loses the lock immediately. A holder in another container or on another machine cannot be
 * checked, so a contender waits for its next heartbeat. A killed process therefore never blocks the next one, even if
 * its pid has been reused.
 */
import { join } from 'node:path'
import type { ProblemLogger } from '@hearsay/runtime'
import { pause, uuid } from '@hearsay/runtime/internal'
import { makeDirectory, textOf } from './atomic-files.ts'
import type { OpenFile, PersistenceSystem, ProcessIdentity } from './host.ts'
import { FILE_MODE, trySetMode } from './modes.ts'
import { removeDrafts } from './own-files.ts'
import { unlessMissing, warnOfRepair } from './read-files.ts'

interface LockSettings {
  /** The node's name, which appears in the error of another node that finds the directory locked. */
  readonly name: string
  readonly logger: ProblemLogger | undefined
  readonly system: PersistenceSystem
}

/** Interval between heartbeats, which rewrite the lock file. */
const WRITE_INTERVAL_MS = 1000
/**
 * Time without a heartbeat after which the holder counts as dead. It delays a start after a crash in another container.
 */
export const SILENCE_MS = 3000
/**
 * Delay before a takeover is verified. If two processes replace a dead holder's lock at the same time, the last write
 * wins.
 */
const SETTLING_MS = 50
const READ_INTERVAL_MS = 100

/** The content of the lock file. */
interface Holder extends ProcessIdentity {
  readonly node: string
  readonly since: string
  /** A unique id for this holder. */
  readonly id: string
}

/** The content and modification time of the lock file at one moment. */
interface LockFile {
  readonly text: string
  readonly writtenAtMs: number
}

/** An exclusive lock on a directory. */
export class DataDirLock {
  readonly #directory: string
  readonly #settings: LockSettings
  readonly #onLost: (file: string) => void
  readonly #path: string
  readonly #system: PersistenceSystem
  readonly #id: string
  readonly #ending = new AbortController()
  #taking: Promise<string | undefined> | undefined
  #keeping: Promise<void> | undefined
  #verifying: Promise<boolean> | undefined
  /** The content of this holder's lock file. */
  #text = ''
  #isLost = false

  /** `onLost` is called when another process has taken over the lock because this one missed its heartbeats. */
  constructor(directory: string, settings: LockSettings, onLost: (file: string) => void) {
    this.#directory = directory
    this.#settings = settings
    this.#system = settings.system
    this.#id = uuid(settings.system)
    this.#onLost = onLost
    this.#path = join(directory, 'in-use.json')
  }

  /**
   * Acquires the lock, or resolves to a description of the process that holds it. Rejects with the file system's error.
   */
  take(): Promise<string | undefined> {
    this.#taking ??= this.#take()
    return this.#taking
  }

  /**
   * Resolves with whether this process still holds the lock. A lock file that was removed or emptied is written again,
   * and so is its directory. Rejects with the file system's error.
   */
  verify(): Promise<boolean> {
    this.#verifying ??= this.#verify().finally(() => {
      this.#verifying = undefined
    })
    return this.#verifying
  }

  async #verify(): Promise<boolean> {
    while (!this.#isLost) {
      const found = await this.#read()
      if (found?.text.includes(this.#id)) return true
      if (found && (holderOf(found) || isOfApplication(found))) {
        this.#isLost = true
        this.#onLost(this.#path)
        break
      }
      // An empty file may be the lock of a process that is about to fill it.
      if (found) await pause(this.#system, READ_INTERVAL_MS)
      else await makeDirectory(this.#system.disk, this.#directory)
      if (await this.#write(this.#text, found)) warnOfRepair(this.#settings.logger, this.#path)
    }
    return false
  }

  /** Releases the lock, and aborts a pending {@link take}. */
  async release(): Promise<void> {
    this.#ending.abort()
    await this.#taking?.catch(() => {})
    await this.#keeping
    if (this.#keeping && (await this.#isOurs().catch(() => false)))
      await this.#system.disk.rm(this.#path, { force: true }).catch(() => {})
  }

  async #take(): Promise<string | undefined> {
    const { signal } = this.#ending
    await makeDirectory(this.#system.disk, this.#directory)
    const text = `${JSON.stringify({ node: this.#settings.name, ...this.#system.processes.self(), since: new Date(this.#system.wallNow()).toISOString(), id: this.#id })}\n`
    this.#text = text
    while (!signal.aborted) {
      const found = await this.#read()
      if (found && isOfApplication(found))
        throw Object.assign(new Error(`${this.#path} is another program's file, but the lock needs its name`), {
          code: 'EEXIST',
        })
      if (found && (await this.#isAlive(found))) return describeHolder((await this.#read()) ?? found)
      if (signal.aborted || !(await this.#write(text, found))) continue
      this.#keeping = this.#keep()
      await removeDrafts(this.#system.disk, this.#directory)
      return undefined
    }
    throw signal.reason
  }

  /** Creates the lock file, or replaces the one that was found. Returns false if another process won the race. */
  async #write(text: string, found: LockFile | undefined): Promise<boolean> {
    if (!found) return this.#create(text)
    const draft = `${this.#path}.${this.#id}`
    await this.#fill(await this.#system.disk.open(draft, 'w', FILE_MODE), draft, text)
    if ((await this.#read())?.text !== found.text) {
      await this.#system.disk.rm(draft, { force: true })
      return false
    }
    try {
      await this.#system.disk.rename(draft, this.#path)
    } catch (error) {
      await this.#system.disk.rm(draft, { force: true }).catch(() => {})
      throw error
    }
    await pause(this.#system, SETTLING_MS, this.#ending.signal)
    return this.#isOurs()
  }

  async #create(text: string): Promise<boolean> {
    let file: OpenFile
    try {
      file = await this.#system.disk.open(this.#path, 'wx', FILE_MODE)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false
      throw error
    }
    await this.#fill(file, this.#path, text)
    return true
  }

  /**
   * Writes and closes a new file, or removes it on failure. A failed write is retried after leftover temporary files
   * are removed to free space.
   */
  async #fill(file: OpenFile, path: string, text: string): Promise<void> {
    try {
      await trySetMode(this.#system.disk, path, FILE_MODE)
      await file.write(text, 0).catch(async () => {
        await removeDrafts(this.#system.disk, this.#directory)
        await file.write(text, 0)
      })
    } catch (error) {
      await this.#system.disk.rm(path, { force: true }).catch(() => {})
      throw error
    } finally {
      await file.close()
    }
  }

  async #isAlive(found: LockFile): Promise<boolean> {
    const holder = holderOf(found)
    if (holder && this.#system.processes.isSurelyDead(holder)) return false
    const until = this.#system.now() + SILENCE_MS
    while (this.#system.now() < until && !this.#ending.signal.aborted) {
      await pause(this.#system, READ_INTERVAL_MS, this.#ending.signal)
      const now = await this.#read()
      if (!now) return false
      if (now.text !== found.text || now.writtenAtMs !== found.writtenAtMs) return true
    }
    return false
  }

  async #keep(): Promise<void> {
    const { signal } = this.#ending
    while (!signal.aborted) {
      await pause(this.#system, WRITE_INTERVAL_MS, signal, false)
      if (signal.aborted) return
      try {
        if (!(await unlessMissing(this.#writeAgain())) && !(await this.verify())) return
      } catch {
        // Ignore a transient disk error. Saving the store logs it.
      }
    }
  }

  /**
   * Rewrites the lock file with the same content, because only a file's owner can set its modification time, and on
   * some network volumes this process is not the owner. Returns false if the file is no longer this holder's.
   */
  async #writeAgain(): Promise<boolean> {
    // Read and write through one handle, so that if another process replaces the file in between, the write goes to the
    // old file.
    const file = await this.#system.disk.open(this.#path, 'r+')
    try {
      const text = textOf(await file.readFile())
      if (!text.includes(this.#id)) return false
      await file.write(text, 0)
      return true
    } finally {
      await file.close()
    }
  }

  async #isOurs(): Promise<boolean> {
    return textOf(await this.#system.disk.readFile(this.#path)).includes(this.#id)
  }

  /**
   * Reads the lock file. It is reopened each time, because a network volume may otherwise return stale cached
   * attributes.
   */
  async #read(): Promise<LockFile | undefined> {
    const file = await unlessMissing(this.#system.disk.open(this.#path, 'r'))
    if (!file) return undefined
    try {
      return { text: textOf(await file.readFile()), writtenAtMs: (await file.stat()).mtimeMs }
    } finally {
      await file.close()
    }
  }
}

function holderOf({ text }: LockFile): Holder | undefined {
  try {
    const holder = JSON.parse(text) as Partial<Holder> | null
    return typeof holder?.pid === 'number' && typeof holder.place === 'string' ? (holder as Holder) : undefined
  } catch {
    return undefined
  }
}

/** Whether a file is complete JSON that no holder wrote, as opposed to a lock file that a crash has damaged. */
function isOfApplication({ text }: LockFile): boolean {
  try {
    const content: unknown = JSON.parse(text)
    return typeof content === 'object' && Object.keys(content ?? {}).length > 0 && !('pid' in content!)
  } catch {
    return false
  }
}

function describeHolder(found: LockFile): string {
  const holder = holderOf(found)
  return holder
    ? `node ${JSON.stringify(holder.node)}, process ${holder.pid} on ${holder.host}, since ${holder.since}`
    : 'another process'
}
