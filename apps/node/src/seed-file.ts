/** Wraps the file seed provider so that it throws `NodeError`. */
import { fileProvider, type SeedProvider } from '@hearsay/discovery'
import { checkOptions, number, OptionProblems, shown } from '@hearsay/runtime/internal'
import { throwIfInvalid } from './errors.ts'

/** Options of {@link seedFile}. */
export interface SeedFileOptions {
  /** How often the file is checked for changes, in milliseconds. Default 2000. */
  readonly pollMs?: number | undefined
}

/**
 * Returns a seed provider that reads a UTF-8 or UTF-16 file. The file contains a JSON or YAML list, or seeds separated
 * by newlines, spaces, commas or semicolons. `#` starts a comment.
 *
 * The file can be replaced at any time, including by swapping a symbolic link, as Kubernetes does for mounted files.
 * New seeds are tried immediately. Throws `CONFIG_INVALID` for invalid arguments.
 */
export function seedFile(path: string, options: SeedFileOptions = {}): SeedProvider {
  const problems = new OptionProblems()
  problems.require(typeof path === 'string' && path !== '', 'path', `must be a file path, not ${shown(path)}`)
  checkOptions<SeedFileOptions>(problems, options, { pollMs: number(1) }, 'options')
  throwIfInvalid(problems.all)
  return fileProvider(path, options.pollMs)
}
