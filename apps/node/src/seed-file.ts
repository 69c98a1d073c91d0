/** `seedFile` with the errors of a node. */
import { fileProvider, type SeedProvider } from '@hearsay/discovery'
import { OptionProblems, shown } from '@hearsay/runtime'
import { checkOptions, number } from '@hearsay/runtime/internal'
import { throwIfInvalid } from './errors.ts'

/** Options of {@link seedFile}. */
export interface SeedFileOptions {
  /** How often the file is checked for changes, in milliseconds. Default 2000. */
  readonly pollMs?: number | undefined
}

/**
 * Seeds from a file in UTF-8 or UTF-16: a list in JSON or YAML, or seeds separated by line ends, spaces, commas or semicolons. A `#` begins
 * a comment. The file may be replaced at any time, also through a
 * symbolic link, as Kubernetes does with mounted files. New seeds are tried at once. Throws CONFIG_INVALID.
 */
export function seedFile(path: string, options: SeedFileOptions = {}): SeedProvider {
  const problems = new OptionProblems()
  problems.require(typeof path === 'string' && path !== '', 'path', `must be that of a file, not ${shown(path)}`)
  checkOptions<SeedFileOptions>(problems, options, { pollMs: number(1) }, 'options')
  throwIfInvalid(problems.all)
  return fileProvider(path, options.pollMs)
}
