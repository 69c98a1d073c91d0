export { exitCodes } from './errors.ts'
export { printable } from './output.ts'
export { type CliIo, runCli } from './program.ts'
