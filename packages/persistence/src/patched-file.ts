/**
 * Replaces a large file atomically, at the cost of its changes. They are written to a spare copy, which then swaps
 * names with the file. The spare is a draft that nothing reads, so a crash at any point leaves a complete file.
 */
import { dirname } from 'node:path'
import { DRAFT, replaceFile } from './atomic-files.ts'
import type { Disk, OpenFile } from './host.ts'

export interface Patch {
  readonly position: number
  readonly bytes: Uint8Array
}

export class PatchedFile {
  readonly #disk: Disk
  readonly #path: string
  readonly #spare: string
  /** A temporary hard link, which preserves the old file while the spare is renamed over it. */
  readonly #link: string
  /** The patches that the file has and the spare lacks. */
  #pending: readonly Patch[] = []
  /** The result of {@link #inspect} after the last write, or `undefined` if the spare is unusable. */
  #expected: string | undefined
  #hasSpare = false

  constructor(disk: Disk, path: string) {
    this.#disk = disk
    this.#path = path
    this.#spare = `${path}.spare${DRAFT}`
    this.#link = `${path}.link${DRAFT}`
  }

  /** Whether a spare copy may be on disk. */
  get hasSpare(): boolean {
    return this.#hasSpare
  }

  /** Replaces the whole file, like {@link replaceFile}. With `isPatchedNext`, also tries to create the spare. */
  async replace(content: Uint8Array, isPatchedNext: boolean): Promise<void> {
    const disk = this.#disk
    this.#pending = []
    // Remove the spare first, because the new file may need its disk space.
    await this.removeSpare()
    await replaceFile(disk, this.#path, content)
    if (!isPatchedNext || !disk.link) return
    this.#hasSpare = true
    try {
      // Some file systems have no hard links, and some platforms cannot sync a directory.
      if (!(await this.#use(this.#path, 'r', async (file) => file.writev !== undefined))) return
      await disk.link(this.#path, this.#link)
      await disk.rm(this.#link, { force: true })
      await this.#syncDirectory()
      await replaceFile(disk, this.#spare, content)
      this.#expected = await this.#inspect()
    } catch {
      // The file is saved, and the next save replaces it as a whole again.
    }
  }

  async removeSpare(): Promise<void> {
    this.#expected = undefined
    if (this.#hasSpare) for (const path of [this.#spare, this.#link]) await this.#disk.rm(path, { force: true })
    this.#hasSpare = false
  }

  /** Whether both copies are as they were written, and no backup shares the spare through a hard link. */
  async isPatchable(): Promise<boolean> {
    if (this.#expected === undefined) return false
    try {
      return this.#expected === (await this.#inspect()) && (await this.#disk.stat(this.#spare)).nlink === 1
    } catch {
      return false
    }
  }

  /** Applies patches to a file that {@link isPatchable}. After a file system error, the file is unchanged. */
  async patch(patches: readonly Patch[]): Promise<void> {
    this.#expected = undefined
    await this.#use(this.#spare, 'r+', async (file) => {
      for (const { position, bytes } of [...this.#pending, ...patches])
        for (let done = 0; done < bytes.length; )
          done += (await file.writev!([bytes.subarray(done)], position + done)).bytesWritten
      await file.sync()
    })
    await this.#disk.link!(this.#path, this.#link)
    await this.#disk.rename(this.#spare, this.#path)
    this.#pending = patches
    try {
      await this.#disk.rename(this.#link, this.#spare)
      // Otherwise a power failure could undo the renames after the new spare has been written to.
      await this.#syncDirectory()
      this.#expected = await this.#inspect()
    } catch {
      // The file is saved, and the next save replaces it as a whole.
    }
  }

  async #inspect(): Promise<string> {
    const stats = [await this.#disk.stat(this.#path), await this.#disk.stat(this.#spare)]
    return stats.map(({ size, mtimeMs }) => `${size} ${mtimeMs}`).join()
  }

  #syncDirectory(): Promise<void> {
    return this.#use(dirname(this.#path), 'r', (directory) => directory.sync())
  }

  async #use<Result>(path: string, flags: 'r' | 'r+', use: (file: OpenFile) => Promise<Result>): Promise<Result> {
    const file = await this.#disk.open(path, flags)
    try {
      return await use(file)
    } finally {
      await file.close()
    }
  }
}
