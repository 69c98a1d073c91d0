/** Internals for the other packages of hearsay, and for tests. They may change with every release. */

export { command } from './command.ts'
