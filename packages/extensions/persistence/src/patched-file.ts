/**
 * Replaces a large file atomically, at the cost of its changes. They are written to a spare copy, which then swaps
 * names with the file. The spare is a draft that nothing reads, so a crash at any point leaves a complete file.
 */
import { dirname } from 'node:path'
import { DRAFT, replaceFile, syncDirectory, syncDirectoryOrThrow } from './atomic-files.ts'
import type { Disk, OpenFile } from './host.ts'
import { FILE_MODE, replacementMode } from './modes.ts'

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
    // A read-only file cannot become the spare.
    if ((await replacementMode(disk, this.#path)) !== FILE_MODE) return
    this.#hasSpare = true
    try {
      // Some file systems have no hard links, and some platforms cannot sync a directory.
      if (!(await this.#use(this.#path, 'r', async (file) => file.writev !== undefined))) return
      await disk.link(this.#path, this.#link)
      await disk.rm(this.#link, { force: true })
      await syncDirectoryOrThrow(disk, dirname(this.#path))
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

  /** Applies patches to a file that {@link isPatchable}. After an error, the file has all of them or none. */
  async patch(patches: readonly Patch[]): Promise<void> {
    this.#expected = undefined
    await this.#use(this.#spare, 'r+', async (file) => {
      for (const { position, bytes } of [...this.#pending, ...patches])
        for (let done = 0; done < bytes.length;)
          done += (await file.writev!([bytes.subarray(done)], position + done)).bytesWritten
      await file.sync()
    })
    await this.#disk.link!(this.#path, this.#link)
    await this.#disk.rename(this.#spare, this.#path)
    this.#pending = patches
    // If this fails, the file is still saved, and the next save replaces it as a whole.
    const hasSpare = await this.#disk.rename(this.#link, this.#spare).then(
      () => true,
      () => false,
    )
    // Otherwise a power failure could undo the renames, even after the new spare has been written to.
    await syncDirectory(this.#disk, dirname(this.#path))
    if (hasSpare) this.#expected = await this.#inspect().catch(() => undefined)
  }

  async #inspect(): Promise<string> {
    const stats = [await this.#disk.stat(this.#path), await this.#disk.stat(this.#spare)]
    return stats.map(({ size, mtimeMs, mode }) => `${size} ${mtimeMs} ${mode}`).join()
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
