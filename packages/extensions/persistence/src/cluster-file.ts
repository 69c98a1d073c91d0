/** The file that records which cluster a data directory belongs to. */
import { join } from 'node:path'
import { decodeText } from '@hearsay/runtime/internal/files'
import { replaceFile } from './atomic-files.ts'
import type { Claim, ClusterRecord } from './cluster-record.ts'
import { holdsData } from './holds-data.ts'
import type { Disk } from './host.ts'
import { readWithin, TooLargeError } from './read-files.ts'

/** Maximum size of the file that records the cluster of a `dataDir`. Valid files are much smaller. */
const MAX_CLUSTER_FILE_BYTES = 4096

/** The directory belongs to another cluster, or its record of the cluster is corrupt. */
export class ForeignDirectoryError extends Error {
  readonly code = 'DATA_DIR_FOREIGN'
}

/** A record with the text of its file, which may have fields that another version wrote. */
type SavedRecord = ClusterRecord & { readonly text: string }
type Recorded = SavedRecord | 'missing' | 'corrupt'

const textOf = ({ label, keys, memberLabel }: ClusterRecord): string =>
  `${JSON.stringify({ label, ...(keys.length > 0 && { keys }), memberLabel })}\n`

export class ClusterFile {
  readonly path: string
  readonly #directory: string
  readonly #claim: () => Claim
  readonly #disk: Disk
  /** The record that this process has last accepted or written. */
  #own: ClusterRecord | undefined
  #hasAdmittedMember = false

  /** `claim` is called for each check, because the keys can change. */
  constructor(directory: string, claim: () => Claim, disk: Disk) {
    this.path = join(directory, 'hearsay-cluster.json')
    this.#directory = directory
    this.#claim = claim
    this.#disk = disk
  }

  /** Rejects with {@link ForeignDirectoryError} unless the member may use the directory. Changes nothing. */
  async admit(): Promise<void> {
    await this.#admitted(this.#claim())
  }

  /** Like {@link admit}, and then records the member's cluster. Requires the lock. */
  async adopt(): Promise<void> {
    const claim = this.#claim()
    const recorded = await this.#admitted(claim)
    await this.#update(claim.record(recorded), recorded)
    this.#hasAdmittedMember = claim.isOfMember
  }

  /** Whether the store has been replicated since {@link adopt}, so that its member has not been checked. */
  get hasNewMember(): boolean {
    return !this.#hasAdmittedMember && this.#claim().isOfMember
  }

  /** Writes the record again if it is gone or corrupt, or the keys have changed. Leaves a foreign one unchanged. */
  async repair(): Promise<'intact' | 'repaired' | 'foreign'> {
    const claim = this.#claim()
    const recorded = await this.#read()
    if (typeof recorded !== 'object') {
      await this.#save(claim.record(this.#own))
      return 'repaired'
    }
    const isOwn = this.#own !== undefined && textOf(recorded) === textOf(this.#own)
    if (!isOwn && claim.objection(recorded, false)) return 'foreign'
    await this.#update(claim.record(recorded), recorded)
    return 'intact'
  }

  /** Resolves with the record, or `undefined` if the directory belongs to no cluster. */
  async #admitted({ isLabelChanging, objection }: Claim): Promise<SavedRecord | undefined> {
    const recorded = await this.#read()
    if (recorded === 'missing' || (recorded === 'corrupt' && isLabelChanging)) return undefined
    const problem =
      recorded === 'corrupt' ? 'has a corrupt record of its cluster' : objection(recorded, isLabelChanging)
    if (problem === undefined) return recorded as SavedRecord
    if (await holdsData(this.#disk, this.#directory)) throw this.#foreign(problem)
    return undefined
  }

  async #update(record: ClusterRecord, recorded: SavedRecord | undefined): Promise<void> {
    if (recorded?.text === textOf(record)) this.#own = record
    else await this.#save(record)
  }

  async #save(record: ClusterRecord): Promise<void> {
    await replaceFile(this.#disk, this.path, textOf(record))
    this.#own = record
  }

  #foreign(problem: string): ForeignDirectoryError {
    return new ForeignDirectoryError(
      `dataDir ${this.#directory} ${problem}; use an empty directory, or delete ${this.path} if the data belongs in this member's cluster`,
    )
  }

  async #read(): Promise<Recorded> {
    try {
      const content = await readWithin(this.#disk, this.path, MAX_CLUSTER_FILE_BYTES)
      if (!content) return 'missing'
      const text = decodeText(content)
      const { label, keys = [], memberLabel } = JSON.parse(text) as Record<string, unknown>
      if (typeof label !== 'string' || !Array.isArray(keys)) return 'corrupt'
      if (memberLabel !== undefined && typeof memberLabel !== 'string') return 'corrupt'
      return { label, keys: keys.map(String), memberLabel, text }
    } catch (error) {
      // A TypeError means that the content is not text, or that the JSON is `null`.
      if (error instanceof SyntaxError || error instanceof TypeError || error instanceof TooLargeError) return 'corrupt'
      // Creating the directory reports a path through a regular file more clearly.
      if ((error as NodeJS.ErrnoException).code === 'ENOTDIR') return 'missing'
      throw error
    }
  }
}
