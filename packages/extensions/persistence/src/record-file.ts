/** The file in which a ring instance with `handover` remembers which data it has, and how it has voted. */
import { dirname } from 'node:path'
import { makeDirectory, replaceFile, textOf } from './atomic-files.ts'
import type { Disk } from './host.ts'
import { KeptFile } from './kept-file.ts'
import { readWithin } from './read-files.ts'

/** Maximum size of the file, which has the tokens of every instance of the ring. */
export const MAX_RECORD_FILE_BYTES = 32 * 1024 * 1024

export class RecordFile {
  readonly kept: KeptFile
  readonly #disk: Disk

  constructor(disk: Disk, path: string) {
    this.#disk = disk
    this.kept = new KeptFile(disk, path, async (text) => {
      await makeDirectory(disk, dirname(path))
      await replaceFile(disk, path, text!)
    })
  }

  async load(): Promise<string | undefined> {
    const content = await readWithin(this.#disk, this.kept.path, MAX_RECORD_FILE_BYTES)
    return content && textOf(content)
  }

  save(text: string): Promise<void> {
    return this.kept.set(text)
  }
}
