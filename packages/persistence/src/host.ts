/** What this package needs of its host. A simulation has its own. */
import type { Clock } from '@hearsay/runtime/internal'

/** The part of `node:fs/promises` that is used. Errors have its codes, such as `ENOENT` and `EEXIST`. */
export interface Disk {
  mkdir(path: string): Promise<unknown>
  readdir(path: string): Promise<string[]>
  rename(from: string, to: string): Promise<void>
  rm(path: string, options: { readonly force: true }): Promise<void>
  stat(path: string): Promise<{ readonly size: number; readonly mtimeMs: number; isDirectory(): boolean }>
  readFile(path: string): Promise<Uint8Array>
  open(path: string, flags: 'r' | 'r+' | 'w' | 'wx'): Promise<OpenFile>
}

/** The part of a `FileHandle` that is used. */
export interface OpenFile {
  readFile(): Promise<Uint8Array>
  writeFile(content: string | Uint8Array): Promise<void>
  write(text: string, position: number): Promise<unknown>
  stat(): Promise<{ readonly mtimeMs: number }>
  sync(): Promise<void>
  close(): Promise<void>
}

/** Identifies a process, also to other processes. */
export interface ProcessIdentity {
  readonly pid: number
  readonly host: string
  /** Where `pid` means this process: a container has numbers of its own. */
  readonly place: string
  /** When the process began, as the system says it, if it does. The next process with that number began later. */
  readonly began: string | undefined
}

/** The processes of a host. */
export interface Processes {
  self(): ProcessIdentity
  /** Whether a process has certainly ended. Nothing is known of one in another container or on another machine. */
  isSurelyDead(identity: ProcessIdentity): boolean
}

/** Clock, disk and processes. */
export interface PersistenceSystem extends Clock {
  readonly disk: Disk
  readonly processes: Processes
}
