/** Access to the HTTP API of daemons and handlers in tests. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { savedTokens } from '@hearsay/admin/src/token/generated-token.ts'

/** A token file for `--token-file`. */
export const TOKEN_FILE: string = join(import.meta.dirname, 'api-token.txt')

/** The token in {@link TOKEN_FILE}, for `createAdmin`. */
export const apiToken: string = readFileSync(TOKEN_FILE, 'utf8').trim()

/** Like `fetch`, with the token that the daemon at this address has generated. */
export function fetchApi(url: string, init: RequestInit = {}): Promise<Response> {
  const headers = new Headers(init.headers)
  const [saved] = savedTokens(new URL(url).origin)
  if (saved) headers.set('authorization', `Bearer ${saved.token}`)
  return fetch(url, { ...init, headers })
}
