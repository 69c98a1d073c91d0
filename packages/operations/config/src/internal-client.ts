/** Internal exports that every `hearsay` command loads. They must not import the rest of the package. */

export { parseDuration } from './flags/kinds.ts'
export { profileNames } from './flags/profile-names.ts'
export { productNames } from './products.ts'
export { readToken } from './token-file.ts'
