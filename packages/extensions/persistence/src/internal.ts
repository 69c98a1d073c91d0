/** Internals for the other packages of hearsay, and for tests. They may change with every release. */

export { replaceFile } from './atomic-files.ts'
export { IncarnationFile, TokensFile } from './data-files.ts'
export { SILENCE_MS } from './lock.ts'
export { isSurelyDead, nodeSystem, ownProcess } from './system.ts'
export { unusableError } from './unusable.ts'
