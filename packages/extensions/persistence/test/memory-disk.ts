/**
 * An in-memory directory with fault injection, which records the files that a crash after each operation would leave.
 */
import { basename } from 'node:path'
import type { Disk, OpenFile } from '../src/host.ts'

export type Files = ReadonlyMap<string, Uint8Array>

const failure = (code: string): Error => Object.assign(new Error(code), { code })

export class MemoryDisk {
  readonly files: Map<string, Uint8Array>
  /** The files after each change, and halfway through each write. */
  readonly crashes: Files[] = []
  writtenBytes = 0
  /** The number of changes that succeed before one fails. */
  failsAfter = Number.POSITIVE_INFINITY

  constructor(files: Files = new Map()) {
    this.files = new Map(files)
  }

  readonly disk: Disk = {
    mkdir: async () => {},
    readdir: async () => [...this.files.keys()],
    readFile: async (path) => this.#read(path),
    stat: async (path) => ({
      size: basename(path) === 'data' ? 0 : this.#read(path).length,
      mtimeMs: 0,
      nlink: 1,
      isDirectory: () => true,
    }),
    rm: async (path) => this.#change(() => this.files.delete(basename(path))),
    rename: async (from, to) =>
      this.#change(() => this.files.set(basename(to), this.#read(from)).delete(basename(from))),
    link: async (from, to) => {
      if (this.files.has(basename(to))) throw failure('EEXIST')
      this.#change(() => this.files.set(basename(to), this.#read(from)))
    },
    open: async (path, flags) => {
      const put = (bytes: Uint8Array): void => this.#change(() => this.files.set(basename(path), bytes))
      if (flags === 'w') put(new Uint8Array(0))
      // Writes at most 2 kB at once, as the operating system may.
      const writev: OpenFile['writev'] = async ([bytes], position) => {
        const [before, part] = [this.#read(path), bytes!.subarray(0, 2000)]
        const after = new Uint8Array(Math.max(before.length, position + part.length))
        after.set(before)
        after.set(part, position)
        put(after)
        this.writtenBytes += part.length
        return { bytesWritten: part.length }
      }
      const writeFile = async (content: Uint8Array): Promise<void> => {
        put(content.subarray(0, content.length >> 1))
        put(content)
        this.writtenBytes += content.length
      }
      return { writeFile, writev, sync: async () => {}, close: async () => {} } as OpenFile
    },
  }

  #read(path: string): Uint8Array {
    const content = this.files.get(basename(path))
    if (content === undefined) throw failure('ENOENT')
    return content
  }

  #change(apply: () => unknown): void {
    if (this.failsAfter-- === 0) throw failure('EIO')
    apply()
    this.crashes.push(new Map(this.files))
  }
}
