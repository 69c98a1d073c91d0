/** `hearsay keys`. */
import type { KeysJson } from '@hearsay/admin/internal'
import { keyProblem } from '@hearsay/config/internal'
import { keyActions } from './api-commands.ts'
import type { Client } from './client.ts'
import { CommandError, exitCodes } from './errors.ts'
import { formatTable, jsonLine, type View } from './output.ts'

/**
 * Lists a daemon's encryption keys, or changes them and lists the result. `given` is a base64 key, a fingerprint to use
 * or remove, or `-` to read a key from standard input. The output never contains a key, even if an argument is invalid.
 */
export async function keys(
  client: Client,
  action: string,
  given: string | undefined,
  readInput: () => string,
  view: View,
): Promise<string> {
  const usage = (message: string) => new CommandError(`keys: ${message}`, exitCodes.usage)
  const known = keyActions.find((each) => each === action.toLowerCase())
  if (known === undefined) throw usage('the action must be add, use or remove; omit it to list the keys')
  if (known === 'list') {
    if (given !== undefined) throw usage('list takes no key')
    return keysText(await client.json<KeysJson>('/api/v1/keys'), view)
  }
  if (given === undefined) throw usage(`${known} needs a key, or - to read it from standard input`)
  const key = given === '-' ? readInput().trim() : given
  const isFingerprint = known !== 'add' && /^[0-9a-f]{16}$/.test(key)
  const problem = isFingerprint ? undefined : keyProblem(key)
  if (problem !== undefined)
    throw usage(`the key ${problem}${known === 'add' ? '' : ', and is not a fingerprint of 16 hex digits'}`)
  const answer = await client.json<KeysJson>('/api/v1/keys', { method: 'POST', body: JSON.stringify({ [known]: key }) })
  return keysText(answer, view)
}

function keysText(answer: KeysJson, view: View): string {
  if (view.json) return jsonLine(answer)
  if (answer.keys.length === 0) return 'no keys: encryption is disabled\n'
  const table = formatTable(answer.keys, [
    { title: 'FINGERPRINT', cell: ({ fingerprint }) => fingerprint },
    { title: 'PRIMARY', cell: ({ primary }) => (primary ? 'yes' : 'no') },
  ])
  const incoming = 'unencrypted messages are also accepted (-memberlist.gossip-verify-incoming=false)\n'
  const outgoing = 'outgoing messages are not encrypted (-memberlist.gossip-verify-outgoing=false)\n'
  return table + (answer.verifyIncoming ? '' : incoming) + (answer.verifyOutgoing ? '' : outgoing)
}
