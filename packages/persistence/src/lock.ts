/**
 * Keeps a `dataDir` to one node. Node.js has no lock that the system releases when a process dies, on every system and network volume. A file
 * therefore names the process that uses the directory, and is written again every second. A process that is certainly dead loses the
 * directory at once. Of one in another container or on another machine we cannot know, and wait for the next write. So a killed process never
 * keeps the next one from starting, even if another process has its number now.
 */
import { join } from 'node:path'
import type { ProblemLogger } from '@hearsay/runtime'
import { pause, uuid } from '@hearsay/runtime/internal'
import { makeDirectory, removeDrafts, textOf } from './atomic-files.ts'
import type { OpenFile, PersistenceSystem, ProcessIdentity } from './host.ts'

interface LockSettings {
  /** The name of the node, for the error of another one. */
  readonly name: string
  readonly logger: ProblemLogger | undefined
  readonly system: PersistenceSystem
}

/** How often the file is written again. */
const WRITE_INTERVAL_MS = 1000
/** A process that has not written for so long is dead: a start after a crash in another container takes that much longer. */
export const SILENCE_MS = 3000
/** Of two processes that replace a dead one at the same moment, the last one stays. Each looks again after so long. */
const SETTLING_MS = 50
const READ_INTERVAL_MS = 100

/** The content of the file. */
interface Holder extends ProcessIdentity {
  readonly node: string
  readonly since: string
  /** Unique. */
  readonly id: string
}

/** The file at one moment. */
interface LockFile {
  readonly text: string
  readonly writtenAtMs: number
}

/** The right to use a directory. */
export class DataDirLock {
  readonly #directory: string
  readonly #settings: LockSettings
  readonly #onLost: () => void
  readonly #path: string
  readonly #system: PersistenceSystem
  readonly #id: string
  readonly #ending = new AbortController()
  #taking: Promise<string | undefined> | undefined
  #keeping: Promise<void> | undefined

  /** `onLost` is called when another process has taken the directory because this one did not write for too long. */
  constructor(directory: string, settings: LockSettings, onLost: () => void) {
    this.#directory = directory
    this.#settings = settings
    this.#system = settings.system
    this.#id = uuid(settings.system)
    this.#onLost = onLost
    this.#path = join(directory, 'in-use.json')
  }

  /** Resolves with a description of the other process if one has the directory. Rejects with the file system's error. */
  take(): Promise<string | undefined> {
    this.#taking ??= this.#take()
    return this.#taking
  }

  /** Gives the directory back, and ends a {@link take} that is under way. */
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
    while (!signal.aborted) {
      const found = await this.#read()
      if (found && (await this.#isAlive(found))) return describeHolder((await this.#read()) ?? found)
      if (signal.aborted || !(await this.#write(text, found))) continue
      this.#keeping = this.#keep()
      await removeDrafts(this.#system.disk, this.#directory)
      return undefined
    }
    throw signal.reason
  }

  /** Replaces the file that was found by ours. False: another process was faster. */
  async #write(text: string, found: LockFile | undefined): Promise<boolean> {
    if (!found) return this.#create(text)
    const draft = `${this.#path}.${this.#id}`
    await this.#fill(await this.#system.disk.open(draft, 'w'), draft, text)
    if ((await this.#read())?.text !== found.text) {
      await this.#system.disk.rm(draft, { force: true })
      return false
    }
    await this.#system.disk.rename(draft, this.#path)
    await pause(this.#system, SETTLING_MS, this.#ending.signal)
    return this.#isOurs()
  }

  async #create(text: string): Promise<boolean> {
    let file: OpenFile
    try {
      file = await this.#system.disk.open(this.#path, 'wx')
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false
      throw error
    }
    await this.#fill(file, this.#path, text)
    return true
  }

  /** Writes a new file and closes it, or removes it. If the disk is full, it may be so because of a draft that nobody needs. */
  async #fill(file: OpenFile, path: string, text: string): Promise<void> {
    try {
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
        if (await this.#writeAgain()) continue
        this.#settings.logger?.error(
          'another node has taken over the dataDir lock; this node has stopped writing to the directory',
          {
            file: this.#path,
            code: 'HEARSAY_DATA_DIR_TAKEN',
          },
        )
        return this.#onLost()
      } catch {
        // A disk that fails for a moment. Writing the store logs it.
      }
    }
  }

  /**
   * Writes the same content: only its owner can set the date of a file, and on some network volumes we are not the owner. False: the file is
   * not ours any more.
   */
  async #writeAgain(): Promise<boolean> {
    // One handle for both steps: if another process replaces the file in between, we write into the old one.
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

  /** Opens the file each time: on a network volume, what is known of a file may be old otherwise. */
  async #read(): Promise<LockFile | undefined> {
    const file = await this.#system.disk.open(this.#path, 'r').catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') return undefined
      throw error
    })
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

function describeHolder(found: LockFile): string {
  const holder = holderOf(found)
  return holder
    ? `node ${JSON.stringify(holder.node)}, process ${holder.pid} on ${holder.host}, since ${holder.since}`
    : 'another process'
}
