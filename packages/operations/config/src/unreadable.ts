/** Explains a failed read of a file. */
import { codeOf, readFailure } from '@hearsay/runtime/internal'
import { NotTextError } from '@hearsay/runtime/internal/files'

/** Describes an error of `readAtMost` or `decodeText`. */
export function whyUnreadable(error: unknown, file: string): string {
  if (error instanceof RangeError || error instanceof NotTextError) return `${file} ${error.message}`
  return codeOf(error) === 'ENOENT' ? `there is no file ${file}` : `cannot read ${file} (${readFailure(error, file)})`
}
