/** Explains the errors of the permission model of Node.js (`--permission`). */

/** Whether the permission model refused the operation. */
export const isAccessDenied = (error: unknown): boolean => Object(error).code === 'ERR_ACCESS_DENIED'

/**
 * Returns the advice for an operation that the permission model denied. `flags` are the Node.js flags that allow it.
 */
export const permissionRemedy = (flags: string): string =>
  `the permission model of Node.js denies access; start Node.js with ${flags}`

/**
 * Throws `ERR_ACCESS_DENIED` if the permission model denies network access. Call it before `Server.listen`, which would
 * throw that error in a later tick, where it cannot be caught.
 */
export function assertNetworkAllowed(): void {
  // Versions without the flag do not restrict the network, yet report it as denied.
  if (process.permission?.has('net') === false && process.allowedNodeEnvironmentFlags.has('--allow-net'))
    throw Object.assign(new Error(permissionRemedy('--allow-net')), { code: 'ERR_ACCESS_DENIED' })
}

/** Why a file could not be read: the system's error code, or the flag that the permission model requires. */
export function readFailure(error: unknown, path: string): string {
  if (isAccessDenied(error)) return permissionRemedy(`--allow-fs-read=${path}`)
  return String(Object(error).code ?? error)
}
