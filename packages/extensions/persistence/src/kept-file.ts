/** A small text file that can be written again from memory, if another program removes or changes it. */
import { textOf } from './atomic-files.ts'
import type { Disk } from './host.ts'
import { readWithin, TooLargeError } from './read-files.ts'

export class KeptFile {
  readonly #disk: Disk
  readonly path: string
  readonly #write: (text: string | undefined) => Promise<void>
  /** What the file should contain, or `undefined` if nothing is known or it was removed. */
  #text: string | undefined
  #isAbandoned = false
  /** Serializes writes, since all of them use the same temporary file. */
  #queue: Promise<unknown> = Promise.resolve()

  /** `write` replaces the file, or removes it if there is no text. */
  constructor(disk: Disk, path: string, write: (text: string | undefined) => Promise<void>) {
    this.#disk = disk
    this.path = path
    this.#write = write
  }

  /** Records the content that was read from the file. */
  remember(text: string): void {
    this.#text ??= text
  }

  set(text: string | undefined): Promise<void> {
    return this.#enqueue(async () => {
      if (this.#isAbandoned) return
      this.#text = undefined
      await this.#write(text)
      this.#text = text
    })
  }

  /** Writes the file again if it has changed, and resolves with whether it had. */
  repair(): Promise<boolean> {
    return this.#enqueue(async () => {
      const text = this.#text
      if (this.#isAbandoned || text === undefined || (await this.#contains(text))) return false
      await this.#write(text)
      return true
    })
  }

  /** Stops writing, because the directory is no longer this member's. */
  abandon(): void {
    this.#isAbandoned = true
  }

  async #contains(text: string): Promise<boolean> {
    try {
      // A file that was overwritten in place is padded with spaces.
      const content = await readWithin(this.#disk, this.path, 2 * Buffer.byteLength(text))
      return content !== undefined && textOf(content).trimEnd() === text.trimEnd()
    } catch (error) {
      if (error instanceof TooLargeError) return false
      throw error
    }
  }

  #enqueue<Result>(operation: () => Promise<Result>): Promise<Result> {
    const result = this.#queue.then(operation)
    this.#queue = result.catch(() => {})
    return result
  }
}
