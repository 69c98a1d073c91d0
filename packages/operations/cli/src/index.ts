export { exitCodes } from './errors.ts'
export type { CliIo } from './io.ts'
export { printable } from './output.ts'
export { runCli } from './program.ts'
