/** Reads the change files of a directory at the start, and reports those that cannot be used. */
import { join } from 'node:path'
import { decodeSnapshot, type Snapshot } from '@hearsay/kv/internal'
import type { ProblemLogger } from '@hearsay/runtime'
import { applyChanges, type ChangeFile, changeFileName, HEAD, listChangeFiles, markersOf } from './change-files.ts'
import type { Disk } from './host.ts'
import { isCorruptSnapshot, MAX_STORE_FILE_BYTES, readWithin, setAside } from './read-files.ts'

/** Maximum number of sealed change files in `dataDir`. Beyond it, a new snapshot replaces them. */
export const MAX_CHANGE_FILES = 1024

export interface LoadedValues {
  /** The snapshot with its changes applied. */
  readonly snapshot: Snapshot | undefined
  /** The id of the series that was applied. */
  readonly id: string | undefined
  /** The ids of the series in the directory that hold nothing of value. */
  readonly obsoleteIds: readonly string[]
}

export class ChangeReader {
  readonly #directory: string
  readonly #disk: Disk
  readonly #logger: ProblemLogger | undefined

  constructor(directory: string, disk: Disk, logger: ProblemLogger | undefined) {
    this.#directory = directory
    this.#disk = disk
    this.#logger = logger
  }

  /** `names` lists the directory. Rejects with the file system's error. */
  async load(base: Snapshot | undefined, names: readonly string[]): Promise<LoadedValues> {
    const found = listChangeFiles(names)
    const [id] = base ? markersOf(base, 'next') : []
    const replacedIds = base ? markersOf(base, 'replaces') : []
    const obsoleteIds: string[] = []
    for (const other of new Set(found.map((file) => file.id))) {
      if (other === id) continue
      const files = found.filter((file) => file.id === other)
      if (replacedIds.includes(other) || (await this.#isUnused(files))) obsoleteIds.push(other)
      else await this.#setOrphansAside(files)
    }
    const snapshot = base && id !== undefined ? await this.#apply(base, id, found) : base
    return { snapshot, id, obsoleteIds }
  }

  async #apply(base: Snapshot, id: string, found: readonly ChangeFile[]): Promise<Snapshot> {
    const problems: Problem[] = []
    const head = await this.#readOrSetAside({ id, number: HEAD }, problems)
    if (head?.pairs.length === 0) return base
    const numbers = found.filter((file) => file.id === id).map(({ number }) => number)
    // A sealed file beyond the head's count belongs to an interrupted save.
    const count = head ? Number(markersOf(head, 'sealed')[0]) : Math.max(0, ...numbers)
    const sealed: (Snapshot | undefined)[] = []
    for (let number = 1; number <= Math.min(count, MAX_CHANGE_FILES); number++)
      sealed.push(await this.#readOrSetAside({ id, number }, problems))
    if (problems.length > 0)
      this.#logger?.warn(
        'saved changes of the store are corrupt or missing; they can be recovered only from other members',
        {
          ...problems[0],
          files: problems.length,
          code: 'HEARSAY_STORE_CHANGES_DAMAGED',
        },
      )
    return applyChanges(base, [...sealed, head])
  }

  async #readOrSetAside(file: ChangeFile, problems: Problem[]): Promise<Snapshot | undefined> {
    const content = await this.#read(file)
    const path = this.#pathOf(file)
    if (content === undefined) problems.push({ why: 'the file is missing', file: path })
    else if ('why' in content) problems.push({ why: content.why, file: await setAside(this.#disk, path) })
    else return content
    return undefined
  }

  /** Whether a series consists of a head that no save has written to. */
  async #isUnused(files: readonly ChangeFile[]): Promise<boolean> {
    const content = files.length === 1 ? await this.#read(files[0]!) : undefined
    return content !== undefined && 'pairs' in content && content.pairs.length === 0
  }

  /** Applying the changes of another snapshot could revive what has been deleted since, so they are only kept. */
  async #setOrphansAside(files: readonly ChangeFile[]): Promise<void> {
    this.#logger?.warn(
      'saved changes do not belong to the snapshot and were renamed; they can be recovered only from other members',
      {
        file: join(this.#directory, `changes-${files[0]!.id}-*.log.damaged`),
        code: 'HEARSAY_STORE_CHANGES_ORPHANED',
      },
    )
    for (const file of files) await setAside(this.#disk, this.#pathOf(file))
  }

  /** Returns the content of a file, why it is corrupt, or `undefined` if it is missing. */
  async #read(file: ChangeFile): Promise<Snapshot | { readonly why: string } | undefined> {
    try {
      const bytes = await readWithin(this.#disk, this.#pathOf(file), MAX_STORE_FILE_BYTES)
      return bytes && decodeSnapshot(bytes)
    } catch (error) {
      if (isCorruptSnapshot(error)) return { why: error.message }
      throw error
    }
  }

  #pathOf(file: ChangeFile): string {
    return join(this.#directory, changeFileName(file))
  }
}

interface Problem {
  readonly why: string
  readonly file: string
}
