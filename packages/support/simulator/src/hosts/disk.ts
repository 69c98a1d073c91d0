/** An in-memory file system, and the API through which a simulated process accesses it. */
import type { EventLoop } from './event-loop.ts'

/** How long each operation takes. */
const LATENCY_MS = 0.125

/** The subset of `node:fs/promises` that a node uses. Errors have the same `code` as the real ones. */
export interface SimDisk {
  mkdir(path: string): Promise<void>
  readdir(path: string): Promise<string[]>
  rename(from: string, to: string): Promise<void>
  link?(existingPath: string, newPath: string): Promise<void>
  rm(path: string, options: { readonly force: true }): Promise<void>
  stat(path: string): Promise<SimStats>
  readFile(path: string): Promise<Uint8Array>
  open(path: string, flags: OpenFlags): Promise<SimFile>
}

/** A `full` disk lets no file grow, and fails with `ENOSPC`. A `read-only` one fails every change with `EROFS`. */
export type DiskFault = 'full' | 'read-only'

export type OpenFlags = 'r' | 'r+' | 'w' | 'wx'

export interface SimStats {
  readonly size: number
  readonly mtimeMs: number
  readonly nlink?: number
  isDirectory(): boolean
}

/** An open file. The handle keeps referring to the same file if another one is renamed over it. */
export interface SimFile {
  readFile(): Promise<Uint8Array>
  writeFile(content: string | Uint8Array): Promise<void>
  write(text: string, position: number): Promise<void>
  writev?(buffers: Uint8Array[], position: number): Promise<{ readonly bytesWritten: number }>
  stat(): Promise<SimStats>
  sync(): Promise<void>
  close(): Promise<void>
}

interface Inode {
  /** The directory entries, or `undefined` for a regular file. */
  readonly entries?: Map<string, Inode>
  bytes: Uint8Array
  mtimeMs: number
  /** Number of names that refer to this inode. */
  nlink: number
}

const failure = (code: string, path: string): Error => Object.assign(new Error(`${code}: '${path}'`), { code, path })
const namesOf = (path: string): string[] => path.split(/[\\/]/).filter((name) => name !== '' && name !== '.')
const statsOf = ({ entries, bytes, mtimeMs, nlink }: Inode): SimStats => ({
  size: bytes.length,
  mtimeMs,
  nlink,
  isDirectory: () => entries !== undefined,
})

function contentOf({ entries, bytes }: Inode, path: string): Uint8Array {
  if (entries) throw failure('EISDIR', path)
  return bytes
}

/** The files of a host. They outlive its processes. Relative paths begin at the root. */
export class FileSystem {
  fault: DiskFault | undefined
  readonly #root: Inode = { entries: new Map(), bytes: new Uint8Array(), mtimeMs: 0, nlink: 1 }
  readonly #wallNow: () => number

  constructor(wallNow: () => number) {
    this.#wallNow = wallNow
  }

  /**
   * Returns a process's view of the disk. Operations take effect on completion, so never after a crash. `openFiles`
   * tracks handles.
   */
  mount(loop: EventLoop, openFiles: Set<SimFile>): SimDisk {
    const io = <T>(operation: () => T): Promise<T> =>
      new Promise<void>((resolve) => loop.deliverAfter(LATENCY_MS, resolve)).then(operation)
    const open = (path: string, flags: OpenFlags): SimFile => {
      const inode = this.#open(path, flags)
      const use = <T>(isAllowed: boolean, operation: () => T): Promise<T> =>
        io(() => {
          if (!isAllowed || !openFiles.has(file)) throw failure('EBADF', path)
          return operation()
        })
      let offset = 0
      const file: SimFile = {
        readFile: () =>
          use(flags.startsWith('r'), () => {
            const bytes = contentOf(inode, path).slice(offset)
            offset += bytes.length
            return bytes
          }),
        writeFile: (content) =>
          use(flags !== 'r', () => {
            offset += this.#write(path, inode, content, offset)
          }),
        write: (text, position) => use(flags !== 'r', () => void this.#write(path, inode, text, position)),
        writev: (buffers, position) =>
          use(flags !== 'r', () => ({ bytesWritten: this.#write(path, inode, Buffer.concat(buffers), position) })),
        stat: () => use(true, () => statsOf(inode)),
        sync: () => use(true, () => {}),
        close: () => io(() => void openFiles.delete(file)),
      }
      openFiles.add(file)
      return file
    }
    return {
      mkdir: (path) => io(() => void this.#create(path, { entries: new Map() })),
      readdir: (path) => io(() => [...this.#directory(namesOf(path), path).keys()].sort()),
      rename: (from, to) => io(() => this.#rename(from, to)),
      link: (from, to) => io(() => this.#link(from, to)),
      rm: (path) => io(() => this.#remove(path)),
      stat: (path) => io(() => statsOf(this.#find(namesOf(path), path))),
      readFile: (path) => io(() => contentOf(this.#open(path, 'r'), path).slice()),
      open: (path, flags) => io(() => open(path, flags)),
    }
  }

  #assertWritable(path: string, needsSpace = false): void {
    if (this.fault === 'read-only') throw failure('EROFS', path)
    if (this.fault === 'full' && needsSpace) throw failure('ENOSPC', path)
  }

  #find(names: readonly string[], path: string): Inode {
    let inode = this.#root
    for (const name of names) {
      if (!inode.entries) throw failure('ENOTDIR', path)
      const next = inode.entries.get(name)
      if (!next) throw failure('ENOENT', path)
      inode = next
    }
    return inode
  }

  #directory(names: readonly string[], path: string): Map<string, Inode> {
    const { entries } = this.#find(names, path)
    if (!entries) throw failure('ENOTDIR', path)
    return entries
  }

  /** Returns the entries of a path's parent directory, and the path's base name. */
  #locate(path: string): [Map<string, Inode>, string] {
    const names = namesOf(path)
    const name = names.pop()
    if (name === undefined) throw failure('EEXIST', path)
    return [this.#directory(names, path), name]
  }

  #create(path: string, kind: Pick<Inode, 'entries'>): Inode {
    const [parent, name] = this.#locate(path)
    if (parent.has(name)) throw failure('EEXIST', path)
    this.#assertWritable(path, kind.entries !== undefined)
    const inode: Inode = { ...kind, bytes: new Uint8Array(), mtimeMs: this.#wallNow(), nlink: 1 }
    parent.set(name, inode)
    return inode
  }

  #open(path: string, flags: OpenFlags): Inode {
    if (flags === 'r') return this.#find(namesOf(path), path)
    const [parent, name] = this.#locate(path)
    if (flags === 'wx' || (flags === 'w' && !parent.has(name))) return this.#create(path, {})
    const inode = this.#find(namesOf(path), path)
    if (inode.entries) throw failure('EISDIR', path)
    this.#assertWritable(path)
    if (flags === 'w') Object.assign(inode, { bytes: new Uint8Array(), mtimeMs: this.#wallNow() })
    return inode
  }

  /** Writes at a position, and returns the number of bytes written. */
  #write(path: string, inode: Inode, content: string | Uint8Array, position: number): number {
    const written = typeof content === 'string' ? new TextEncoder().encode(content) : content
    this.#assertWritable(path, position + written.length > inode.bytes.length)
    const bytes = new Uint8Array(Math.max(inode.bytes.length, position + written.length))
    bytes.set(inode.bytes)
    bytes.set(written, position)
    inode.bytes = bytes
    inode.mtimeMs = this.#wallNow()
    return written.length
  }

  #rename(from: string, to: string): void {
    const inode = this.#find(namesOf(from), from)
    const [source, oldName] = this.#locate(from)
    const [target, newName] = this.#locate(to)
    this.#assertWritable(to)
    const replaced = target.get(newName)
    // As in POSIX, both names remain if they refer to the same file.
    if (replaced === inode) return
    if (replaced?.entries) throw failure('EISDIR', to)
    if (replaced) replaced.nlink--
    source.delete(oldName)
    target.set(newName, inode)
  }

  #link(from: string, to: string): void {
    const inode = this.#find(namesOf(from), from)
    const [parent, name] = this.#locate(to)
    if (parent.has(name)) throw failure('EEXIST', to)
    if (inode.entries) throw failure('EPERM', from)
    this.#assertWritable(to)
    parent.set(name, inode)
    inode.nlink++
  }

  #remove(path: string): void {
    try {
      if (this.#find(namesOf(path), path).entries) throw failure('ERR_FS_EISDIR', path)
    } catch (error) {
      if ((error as { code?: string }).code === 'ENOENT') return
      throw error
    }
    const [parent, name] = this.#locate(path)
    this.#assertWritable(path)
    parent.get(name)!.nlink--
    parent.delete(name)
  }
}
