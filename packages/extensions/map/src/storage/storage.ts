/** Where a member keeps its part of a map. Memory and files share one implementation, in SQLite. */
import { join } from 'node:path'
import type { DatabaseSync } from 'node:sqlite'
import { MapError } from '../errors.ts'
import { createPrivateFile, isRealDataDir, openDatabase } from '../system.ts'

/** The result of {@link sqliteFile}. */
export interface MapStorage {
  readonly kind: 'sqlite-file'
  /** @internal */
  open(name: string, dataDir: string | undefined): DatabaseSync
}

/**
 * Keeps a member's part of a map in the file `maps/NAME.sqlite` of its `dataDir`. A write that has resolved survives a
 * power loss of all members. The node needs a `name` that never changes.
 */
export function sqliteFile(...surplus: readonly never[]): MapStorage {
  if (surplus.length > 0)
    throw new MapError('CONFIG_INVALID', "sqliteFile() takes no argument: the file is in the node's dataDir")
  return { kind: 'sqlite-file', open: openFile }
}

function openFile(name: string, dataDir: string | undefined): DatabaseSync {
  if (dataDir === undefined)
    throw new MapError('CONFIG_INVALID', 'sqliteFile() needs a directory. Pass dataDir to createNode()')
  if (!isRealDataDir(dataDir))
    throw new MapError(
      'CONFIG_INVALID',
      'sqliteFile() needs a running node with a real disk. In a simulation, omit storage',
    )
  // Names that differ only in case get different files on any file system.
  const path = join(dataDir, 'maps', `${name.replace(/[A-Z]/g, '+$&')}.sqlite`)
  createPrivateFile(path)
  return configured(openDatabase(path), [
    'locking_mode = EXCLUSIVE',
    'journal_mode = WAL',
    'synchronous = FULL',
    // On macOS, fsync alone leaves the data in the drive's cache.
    'fullfsync = ON',
    'cache_size = -32768',
  ])
}

/** Its pages are outside the JavaScript heap, so the garbage collector does not visit them. */
export const openMemory = (): DatabaseSync =>
  configured(openDatabase(':memory:'), ['journal_mode = MEMORY', 'temp_store = MEMORY'])

function configured(database: DatabaseSync, pragmas: readonly string[]): DatabaseSync {
  try {
    for (const pragma of pragmas) database.exec(`PRAGMA ${pragma}`)
    return database
  } catch (error) {
    database.close()
    throw error
  }
}
