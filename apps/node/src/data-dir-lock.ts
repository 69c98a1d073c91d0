/**
 * Keeps a `dataDir` to one node. Node.js has no lock that the system releases when a process dies, on every system and network volume. A file
 * therefore names the process that uses the directory, and is written again every second. A process that is certainly dead loses the
 * directory at once. Of one in another container or on another machine we cannot know, and wait for the next write. So a killed process never
 * keeps the next one from starting, even if another process has its number now.
 */
import { randomUUID } from 'node:crypto'
import { readFileSync, readlinkSync } from 'node:fs'
import { type FileHandle, open, readFile, rename, rm } from 'node:fs/promises'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { nodeClock } from '@hearsay/runtime'
import { pause } from '@hearsay/runtime/internal'
import { makeDirectory, removeDrafts } from './data-dir.ts'
import { NodeError } from './errors.ts'
import type { Settings } from './options.ts'

/** How often the file is written again. */
const WRITE_INTERVAL_MS = 1000
/** A process that has not written for so long is dead: a start after a crash in another container takes that much longer. */
export const SILENCE_MS = 3000
/** Of two processes that replace a dead one at the same moment, the last one stays. Each looks again after so long. */
const SETTLING_MS = 50
const READ_INTERVAL_MS = 100

/** Identifies a process, also to other processes. */
interface ProcessIdentity {
  readonly pid: number
  readonly host: string
  /** Where `pid` means this process: a container has numbers of its own. */
  readonly place: string
  /** When the process began, as the system says it, if it does. The next process with that number began later. */
  readonly began: string | undefined
}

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
  readonly #settings: Pick<Settings, 'name' | 'logger'>
  readonly #onLost: () => void
  readonly #path: string
  readonly #id = randomUUID()
  readonly #ending = new AbortController()
  #taking: Promise<void> | undefined
  #keeping: Promise<void> | undefined

  /** `onLost` is called when another process has taken the directory because this one did not write for too long. */
  constructor(directory: string, settings: Pick<Settings, 'name' | 'logger'>, onLost: () => void) {
    this.#directory = directory
    this.#settings = settings
    this.#onLost = onLost
    this.#path = join(directory, 'in-use.json')
  }

  /** Rejects with DATA_DIR_IN_USE, which names the other process, or with the file system's error. */
  take(): Promise<void> {
    this.#taking ??= this.#take()
    return this.#taking
  }

  /** Gives the directory back, and ends a {@link take} that is under way. */
  async release(): Promise<void> {
    this.#ending.abort()
    await this.#taking?.catch(() => {})
    await this.#keeping
    if (this.#keeping && (await this.#isOurs().catch(() => false)))
      await rm(this.#path, { force: true }).catch(() => {})
  }

  async #take(): Promise<void> {
    const { signal } = this.#ending
    await makeDirectory(this.#directory)
    const text = `${JSON.stringify({ node: this.#settings.name, ...ownProcess(), since: new Date().toISOString(), id: this.#id })}\n`
    while (!signal.aborted) {
      const found = await this.#read()
      if (found && (await this.#isAlive(found))) throw this.#inUse((await this.#read()) ?? found)
      if (signal.aborted || !(await this.#write(text, found))) continue
      this.#keeping = this.#keep()
      return removeDrafts(this.#directory)
    }
    throw new NodeError('CLOSED', 'the node was closed')
  }

  /** Replaces the file that was found by ours. False: another process was faster. */
  async #write(text: string, found: LockFile | undefined): Promise<boolean> {
    if (!found) return this.#create(text)
    const draft = `${this.#path}.${this.#id}`
    await this.#fill(await open(draft, 'w'), draft, text)
    if ((await this.#read())?.text !== found.text) {
      await rm(draft, { force: true })
      return false
    }
    await rename(draft, this.#path)
    await pause(nodeClock, SETTLING_MS, this.#ending.signal)
    return this.#isOurs()
  }

  async #create(text: string): Promise<boolean> {
    let file: FileHandle
    try {
      file = await open(this.#path, 'wx')
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false
      throw error
    }
    await this.#fill(file, this.#path, text)
    return true
  }

  /** Writes a new file and closes it, or removes it. If the disk is full, it may be so because of a draft that nobody needs. */
  async #fill(file: FileHandle, path: string, text: string): Promise<void> {
    try {
      await file.write(text, 0).catch(async () => {
        await removeDrafts(this.#directory)
        await file.write(text, 0)
      })
    } catch (error) {
      await rm(path, { force: true }).catch(() => {})
      throw error
    } finally {
      await file.close()
    }
  }

  async #isAlive(found: LockFile): Promise<boolean> {
    const holder = holderOf(found)
    if (holder && isSurelyDead(holder)) return false
    const until = performance.now() + SILENCE_MS
    while (performance.now() < until && !this.#ending.signal.aborted) {
      await pause(nodeClock, READ_INTERVAL_MS, this.#ending.signal)
      const now = await this.#read()
      if (!now) return false
      if (now.text !== found.text || now.writtenAtMs !== found.writtenAtMs) return true
    }
    return false
  }

  async #keep(): Promise<void> {
    const { signal } = this.#ending
    while (!signal.aborted) {
      await pause(nodeClock, WRITE_INTERVAL_MS, signal, false)
      if (signal.aborted) return
      try {
        if (await this.#writeAgain()) continue
        this.#settings.logger?.error('another node has taken dataDir: nothing is written there any more', {
          file: this.#path,
          code: 'HEARSAY_DATA_DIR_TAKEN',
        })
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
    const file = await open(this.#path, 'r+')
    try {
      const text = await file.readFile('utf8')
      if (!text.includes(this.#id)) return false
      await file.write(text, 0)
      return true
    } finally {
      await file.close()
    }
  }

  async #isOurs(): Promise<boolean> {
    return (await readFile(this.#path, 'utf8')).includes(this.#id)
  }

  /** Opens the file each time: on a network volume, what is known of a file may be old otherwise. */
  async #read(): Promise<LockFile | undefined> {
    const file = await open(this.#path, 'r').catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') return undefined
      throw error
    })
    if (!file) return undefined
    try {
      return { text: await file.readFile('utf8'), writtenAtMs: (await file.stat()).mtimeMs }
    } finally {
      await file.close()
    }
  }

  #inUse(found: LockFile): NodeError {
    const holder = holderOf(found)
    const user = holder
      ? `node ${JSON.stringify(holder.node)}, process ${holder.pid} on ${holder.host}, since ${holder.since}`
      : 'another process'
    return new NodeError('DATA_DIR_IN_USE', `dataDir ${this.#directory} is used by ${user}; give each node its own`)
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

export const ownProcess = (): ProcessIdentity => ({
  pid: process.pid,
  host: hostname(),
  place: ownPlace(),
  began: beginningOf(process.pid),
})

/** Whether a process has certainly ended. Of one in another place nothing is known. */
export function isSurelyDead({ pid, place, began }: ProcessIdentity): boolean {
  if (place !== ownPlace()) return false
  try {
    process.kill(pid, 0)
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ESRCH'
  }
  const now = beginningOf(pid)
  return began !== undefined && now !== undefined && now !== began
}

/** On Linux, the boot of the machine and the namespace of process numbers; elsewhere the machine. */
function ownPlace(): string {
  try {
    return `${readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()} ${readlinkSync('/proc/self/ns/pid')}`
  } catch {
    return hostname()
  }
}

/** The clock ticks at which a process began: field 22 of `proc_pid_stat(5)`. The name before it may contain anything. */
function beginningOf(pid: number): string | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
    return stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19]
  } catch {
    return undefined
  }
}
