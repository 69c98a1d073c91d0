/** Internals for the other packages of hearsay. They may change with every release. */

export { TokensFile } from './data-files.ts'
export { unusableError } from './unusable.ts'
