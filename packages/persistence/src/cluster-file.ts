/** The file that records which cluster a data directory belongs to, as `{"label":…,"keys":[…]}`. */
import { join } from 'node:path'
import { decodeText } from '@hearsay/runtime/internal/files'
import { replaceFile } from './atomic-files.ts'
import type { Disk } from './host.ts'
import { readWithin, TooLargeError } from './read-files.ts'

/** Maximum size of the file that records the cluster of a `dataDir`. Valid files are much smaller. */
const MAX_CLUSTER_FILE_BYTES = 4096

/** The directory belongs to another cluster, or its record of the cluster is corrupt. */
export class ForeignDirectoryError extends Error {
  readonly code = 'DATA_DIR_FOREIGN'
}

/** `keys` holds the fingerprints of the encryption keys. */
interface Cluster {
  readonly label: string
  readonly keys: readonly string[]
}

type Recorded = Cluster | 'missing' | 'corrupt'

/** Returns the fingerprints of the member's keys, or `undefined` if they do not identify its cluster. */
export type KeyFingerprints = () => readonly string[] | undefined

/** A rotation keeps a key in each step. A record without keys is from before the cluster had any. */
const sharesKey = (recorded: readonly string[], keys: readonly string[] | undefined): boolean =>
  keys === undefined || recorded.length === 0 || recorded.some((key) => keys.includes(key))

export class ClusterFile {
  readonly path: string
  readonly #directory: string
  readonly #label: string
  readonly #keys: KeyFingerprints
  readonly #disk: Disk
  /** The keys in the record that this process has last read or written. */
  #recordedKeys: readonly string[] = []

  constructor(directory: string, label: string, keys: KeyFingerprints, disk: Disk) {
    this.path = join(directory, 'hearsay-cluster.json')
    this.#directory = directory
    this.#label = label
    this.#keys = keys
    this.#disk = disk
  }

  /**
   * Rejects with {@link ForeignDirectoryError} unless the member may use the directory. Resolves with whether its
   * cluster is recorded already. Changes nothing.
   */
  async admit(isLabelChanging: boolean): Promise<boolean> {
    const recorded = await this.#read()
    if (recorded === 'missing' || (recorded === 'corrupt' && isLabelChanging)) return false
    if (recorded === 'corrupt') throw this.#foreign('has a corrupt record of its cluster')
    if (recorded.label !== this.#label && !isLabelChanging)
      throw this.#foreign(
        `belongs to the cluster with ${describe(recorded.label)}, but this member has ${describe(this.#label)}`,
      )
    if (!sharesKey(recorded.keys, this.#keys()))
      throw this.#foreign('belongs to a cluster whose encryption keys this member does not have')
    this.#recordedKeys = recorded.keys
    return recorded.label === this.#label && this.#hasCurrentKeys(recorded)
  }

  /** Writes the record again if it is gone or corrupt, or the keys have changed. Leaves a foreign one unchanged. */
  async repair(): Promise<'intact' | 'repaired' | 'foreign'> {
    const recorded = await this.#read()
    if (typeof recorded !== 'object') {
      await this.save()
      return 'repaired'
    }
    const ownKeys = this.#keys()?.concat(this.#recordedKeys)
    if (recorded.label !== this.#label || !sharesKey(recorded.keys, ownKeys)) return 'foreign'
    if (!this.#hasCurrentKeys(recorded)) await this.save()
    return 'intact'
  }

  async save(): Promise<void> {
    const keys = this.#keys() ?? []
    const record = { label: this.#label, ...(keys.length > 0 && { keys }) }
    await replaceFile(this.#disk, this.path, `${JSON.stringify(record)}\n`)
    this.#recordedKeys = keys
  }

  #hasCurrentKeys({ keys }: Cluster): boolean {
    return keys.join() === (this.#keys() ?? []).join()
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
      const { label, keys = [] } = JSON.parse(decodeText(content)) as { label?: unknown; keys?: unknown }
      return typeof label === 'string' && Array.isArray(keys) ? { label, keys: keys.map(String) } : 'corrupt'
    } catch (error) {
      // A TypeError means that the content is not text, or that the JSON is `null`.
      if (error instanceof SyntaxError || error instanceof TypeError || error instanceof TooLargeError) return 'corrupt'
      // Creating the directory reports a path through a regular file more clearly.
      if ((error as NodeJS.ErrnoException).code === 'ENOTDIR') return 'missing'
      throw error
    }
  }
}

const describe = (label: string): string => (label === '' ? 'no label' : `the label ${JSON.stringify(label)}`)
