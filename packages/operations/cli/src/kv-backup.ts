/** `hearsay kv backup` and `hearsay kv restore`. */

import { type BackupJson, counted, MAX_BACKUP_BYTES, type RestoreJson, UNJOINED_HEADER } from '@hearsay/admin/internal'
import { printableJson } from '@hearsay/runtime/internal'
import { type Client, RefusedError } from './client.ts'
import { CommandError, exitCodes } from './errors.ts'
import { jsonLine, printable, type View } from './output.ts'
import { readInput, writeOutput } from './system.ts'

/** Timeout for a backup or a restore, whose duration grows with the store. */
const BACKUP_TIMEOUT_MS = 600_000

/** Saves a backup in a file, or returns it as the output if that is `-`. */
export async function kvBackup(client: Client, file: string, isLocal: boolean, view: View): Promise<string> {
  const text = await backupText(client, isLocal, view)
  if (file === '-') return text
  writeOutput(file, text)
  return ''
}

/** Returns a backup with one key per line. It is ASCII, because a shell may convert output from another code page. */
async function backupText(client: Client, isLocal: boolean, view: View): Promise<string> {
  const signal = AbortSignal.timeout(BACKUP_TIMEOUT_MS)
  const answer = await client
    .request(`/api/v1/backup${isLocal ? '?local=true' : ''}`, { signal })
    .catch((cause: unknown) => {
      if (!(cause instanceof RefusedError && cause.kind === 'not-joined')) throw cause
      throw new CommandError(`${cause.kind}: ${cause.message}`, cause.exitCode, { cause })
    })
  const { keys, ...header } = client.parse<BackupJson>(answer)
  if (answer.headers[UNJOINED_HEADER] && !isLocal)
    view.warn('the member has not joined its seeds, so the backup is of its saved store, which may be out of date')
  for (const key of header.unreadable)
    view.warn(`${key} is not in the backup, because its codec is not declared; use a member that declares it`)
  const lines = Object.entries(keys).map(([key, saved]) => `\n${printableJson(key)}:${printableJson(saved)}`)
  const text = `${printableJson(header).slice(0, -1)},"keys":{${lines.join()}\n}}\n`
  return text.replace(/[\u007f-\uffff]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

/** Reads a backup from a file, or from standard input if it is `-`. In UTF-16 it takes twice the space. */
export const readBackup = (file: string): string => readInput(file === '-' ? 0 : file, 2 * MAX_BACKUP_BYTES)

/** Restores the backup in `text`, and returns the output. */
export async function kvRestore(client: Client, text: string, view: View): Promise<string> {
  try {
    JSON.parse(text)
  } catch (cause) {
    const message = `nothing was restored: the backup is truncated or is not JSON: ${(cause as Error).message}`
    throw new CommandError(printable(message), exitCodes.usage, { cause })
  }
  const signal = AbortSignal.timeout(BACKUP_TIMEOUT_MS)
  const answer = await client.json<RestoreJson>('/api/v1/restore', { method: 'POST', body: text, signal })
  if (view.json) return jsonLine(answer)
  const expired = answer.expired === 0 ? '' : `; ${counted(answer.expired, 'key')} had expired`
  return `restored ${counted(answer.restored, 'key')}${expired}\n`
}
