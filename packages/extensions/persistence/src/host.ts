/** The host interfaces that this package depends on. A simulation can substitute its own. */
import type { System } from '@hearsay/runtime'

/**
 * The subset of `node:fs/promises` that this package uses. Errors must carry the same codes, such as `ENOENT` and
 * `EEXIST`.
 */
export interface Disk {
  mkdir(path: string, mode?: number): Promise<unknown>
  /** Without this method and `mode`, existing files keep their modes until they are replaced. */
  chmod?: ((path: string, mode: number) => Promise<void>) | undefined
  readdir(path: string): Promise<string[]>
  rename(from: string, to: string): Promise<void>
  rm(path: string, options: { readonly force: true }): Promise<void>
  stat(path: string): Promise<{
    readonly size: number
    readonly mtimeMs: number
    readonly nlink?: number
    readonly mode?: number
    isDirectory(): boolean
  }>
  /** Creates a hard link. Without this method, `nlink` or `writev`, each save writes the whole store. */
  link?: ((existingPath: string, newPath: string) => Promise<void>) | undefined
  readFile(path: string): Promise<Uint8Array>
  open(path: string, flags: 'r' | 'r+' | 'w' | 'wx', mode?: number): Promise<OpenFile>
}

/** The subset of `FileHandle` that this package uses. */
export interface OpenFile {
  readFile(): Promise<Uint8Array>
  writeFile(content: string | Uint8Array): Promise<void>
  write(text: string, position: number): Promise<unknown>
  writev?(buffers: Uint8Array[], position: number): Promise<{ readonly bytesWritten: number }>
  stat(): Promise<{ readonly mtimeMs: number }>
  sync(): Promise<void>
  close(): Promise<void>
}

/** Identifies a process to other processes. */
export interface ProcessIdentity {
  readonly pid: number
  readonly host: string
  /** The namespace in which `pid` is valid. Each container has its own process ids. */
  readonly place: string
  /**
   * The process start time as reported by the operating system, if available. It distinguishes processes that reuse a
   * pid.
   */
  readonly began: string | undefined
}

/** The processes of a host. */
export interface Processes {
  self(): ProcessIdentity
  /** Whether a process has certainly exited. Always false for a process in another container or on another machine. */
  isSurelyDead(identity: ProcessIdentity): boolean
}

/** Clock, disk and processes. */
export interface PersistenceSystem extends Omit<System, 'afterIo'> {
  readonly disk: Disk
  readonly processes: Processes
}
