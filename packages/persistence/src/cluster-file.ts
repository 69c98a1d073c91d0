/** The file that records which cluster a data directory belongs to, as `{"label":…}`. */
import { join } from 'node:path'
import { decodeText } from '@hearsay/runtime/internal/files'
import { replaceFile } from './atomic-files.ts'
import type { Disk } from './host.ts'
import { readWithin, TooLargeError } from './read-files.ts'

/** Maximum size of the file that records the label of a `dataDir`. Valid files are much smaller. */
const MAX_CLUSTER_FILE_BYTES = 4096

/** The directory belongs to another cluster, or its record of the cluster is corrupt. */
export class ForeignDirectoryError extends Error {
  readonly code = 'DATA_DIR_FOREIGN'
}

type Recorded = { readonly label: string } | 'missing' | 'corrupt'

export class ClusterFile {
  readonly path: string
  readonly #directory: string
  readonly #label: string
  readonly #disk: Disk

  constructor(directory: string, label: string, disk: Disk) {
    this.path = join(directory, 'hearsay-cluster.json')
    this.#directory = directory
    this.#label = label
    this.#disk = disk
  }

  /**
   * Rejects with {@link ForeignDirectoryError} unless the member may use the directory. Resolves with whether its label
   * is recorded already. Changes nothing.
   */
  async admit(isLabelChanging: boolean): Promise<boolean> {
    const recorded = await this.#read()
    if (typeof recorded === 'object' && recorded.label === this.#label) return true
    if (recorded === 'missing' || isLabelChanging) return false
    const problem =
      recorded === 'corrupt'
        ? 'has a corrupt record of its cluster'
        : `belongs to the cluster with ${describe(recorded.label)}, but this member has ${describe(this.#label)}`
    throw new ForeignDirectoryError(
      `dataDir ${this.#directory} ${problem}; use an empty directory, or delete ${this.path} if the data belongs in this member's cluster`,
    )
  }

  /** Records the label again if the record is gone or corrupt. A record of another label is left unchanged. */
  async repair(): Promise<'intact' | 'repaired' | 'foreign'> {
    const recorded = await this.#read()
    if (typeof recorded === 'object') return recorded.label === this.#label ? 'intact' : 'foreign'
    await this.save()
    return 'repaired'
  }

  save(): Promise<void> {
    return replaceFile(this.#disk, this.path, `${JSON.stringify({ label: this.#label })}\n`)
  }

  async #read(): Promise<Recorded> {
    try {
      const content = await readWithin(this.#disk, this.path, MAX_CLUSTER_FILE_BYTES)
      if (!content) return 'missing'
      const { label } = JSON.parse(decodeText(content)) as { label?: unknown }
      return typeof label === 'string' ? { label } : 'corrupt'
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
