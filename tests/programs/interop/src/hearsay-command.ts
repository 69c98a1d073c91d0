/** Runs the command `hearsay` in this process. */
import { EventEmitter } from 'node:events'
import { command } from '@hearsay/daemon/src/command.ts'

export interface CommandResult {
  readonly status: number
  readonly out: string
  readonly err: string
}

export async function hearsay(...argv: string[]): Promise<CommandResult> {
  const out: string[] = []
  const err: string[] = []
  const status = await command(argv, {
    stdout: (text) => void out.push(text),
    stderr: (text) => void err.push(text),
    signals: new EventEmitter(),
    exit: () => {},
  })
  return { status, out: out.join(''), err: err.join('') }
}
