/** Reads the API's bearer token from a file. */

import { codeOf } from '@hearsay/runtime/internal'
import { decodeText, readAtMost } from '@hearsay/runtime/internal/files'
import type { FlagProblem } from './flags/flag.ts'
import { whyUnreadable } from './unreadable.ts'

/** Maximum size of the file of the API token, including white space. */
const MAX_TOKEN_FILE_BYTES = 64 * 1024

/** Maximum length of the API token. A longer one most likely comes from the wrong file. @limit */
const MAX_TOKEN_BYTES = 4096

/**
 * Reads and trims the bearer token in `file`, which is `''` if there is none. Error messages never contain the token.
 */
export function readToken(file: string): {
  readonly value: string | undefined
  readonly problems: readonly FlagProblem[]
} {
  const wrong = (message: string) => ({ value: undefined, problems: [{ flag: '-server.api-token-file', message }] })
  if (file === '') return { value: undefined, problems: [] }
  try {
    const value = decodeText(readAtMost(file, MAX_TOKEN_FILE_BYTES)).trim()
    if (value === '') return wrong(`${file} is empty; it must hold the token`)
    if (value.length > MAX_TOKEN_BYTES || /[^\x21-\x7e]/.test(value))
      return wrong(`${file} must hold one token of at most ${MAX_TOKEN_BYTES} visible ASCII characters`)
    return { value, problems: [] }
  } catch (error) {
    // The name is not repeated, because it may be the token itself.
    if (codeOf(error) === 'ENOENT' || codeOf(error) === 'ENAMETOOLONG')
      return wrong('no such file; pass the path of a file that holds the token, not the token itself')
    return wrong(whyUnreadable(error, file))
  }
}
