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
      size: path === '/data' ? 0 : this.#read(path).length,
      mtimeMs: 0,
      isDirectory: () => true,
    }),
    rm: async (path) => this.#change(() => this.files.delete(basename(path))),
    rename: async (from, to) =>
      this.#change(() => this.files.set(basename(to), this.#read(from)).delete(basename(from))),
    open: async (path) => {
      const put = (bytes: Uint8Array): void => this.#change(() => this.files.set(basename(path), bytes))
      put(new Uint8Array(0))
      const writeFile = async (content: Uint8Array): Promise<void> => {
        put(content.subarray(0, content.length >> 1))
        put(content)
        this.writtenBytes += content.length
      }
      return { writeFile, sync: async () => {}, close: async () => {} } as OpenFile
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
