/** Explains why a member cannot start with its directory. */
import { isAccessDenied, messageOf, permissionRemedy } from '@hearsay/runtime/internal'

/** Returns an error with the code `DATA_DIR_UNUSABLE` for an error of the file system. */
export function unusableError(path: string, cause: unknown): Error {
  const { code } = Object(cause) as NodeJS.ErrnoException
  const advice =
    code === 'EACCES' || code === 'EPERM'
      ? 'grant the user of this process read and write access to all of its contents'
      : 'use a directory that this process can write to'
  // The suggested path needs a wildcard, because the Node.js permission model treats a missing directory as a single
  // file.
  const reason = isAccessDenied(cause)
    ? permissionRemedy(`"--allow-fs-read=${path}/*" "--allow-fs-write=${path}/*"`)
    : `${messageOf(cause)}; ${advice}`
  return Object.assign(new Error(`dataDir ${path} cannot be used: ${reason}`, { cause }), { code: 'DATA_DIR_UNUSABLE' })
}
