// Helpers for testing which daemon processes can communicate, given their encryption keys.
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { promisify } from 'node:util'
import { fetchApi } from '@hearsay/test-kit/processes/http-api.ts'
import { expect } from 'vitest'
import { type DaemonProcess, eventually, json, program, start } from './daemon-process.ts'

export const keyOf = (name: string, sizeBytes = 32) => createHash('sha256').update(name).digest().subarray(0, sizeBytes)
export const base64 = (key: Uint8Array) => Buffer.from(key).toString('base64')
export const nameOf = (key: Uint8Array) => createHash('sha256').update(key).digest('hex').slice(0, 16)
export const [one, two] = [keyOf('one'), keyOf('two', 16)]
export const keyFlag = (key: Uint8Array) => `-memberlist.encryption-key=${base64(key)}`

interface Members {
  readonly members: readonly { readonly name: string; readonly state: string }[]
}

export const alive = async ({ ready }: DaemonProcess): Promise<string[]> =>
  (await json<Members>(`${ready.http}/api/v1/members`)).members
    .filter(({ state }) => state === 'alive')
    .map(({ name }) => name)
    .sort()

export const drops = async ({ ready }: DaemonProcess): Promise<string[]> =>
  (await (await fetch(`${ready.http}/metrics`)).text())
    .split('\n')
    .filter((line) => /^hearsay_drops_by_peer_total\{.*(decrypt-failed|encrypted)"/.test(line))

let writes = 0
/** Writes a value on `from`, and waits until it has been replicated to `to`. */
export async function gossips(from: DaemonProcess, to: DaemonProcess): Promise<void> {
  const name = `ring${++writes}`
  const ingesters = {
    i: { addr: '10.0.0.1:1', timestamp: Math.floor(Date.now() / 1000), state: 'ACTIVE', tokens: [1] },
  }
  const put = await fetchApi(`${from.ready.http}/api/v1/kv/${name}?codec=ringDesc`, {
    method: 'PUT',
    body: JSON.stringify({ ingesters }),
  })
  expect(put.status).toBe(201)
  await eventually(
    () => fetchApi(`${to.ready.http}/api/v1/kv/${name}`),
    ({ status }) => status === 200,
  )
}

const joined = async ({ ready }: DaemonProcess) => (await json<{ joined: boolean }>(`${ready.http}/ready`)).joined

/** Starts a temporary member with these flags, and returns whether it joined `member`, or exited for its key. */
export async function lets(member: DaemonProcess, name: string, ...flags: string[]): Promise<boolean> {
  const newcomer = await start(name, `-memberlist.join=${member.ready.memberlist}`, ...flags).catch(
    (error: Error) => void expect(error.message).toMatch(/^ended with 1: .*answered with another key/s),
  )
  if (!newcomer) return false
  expect(await joined(newcomer)).toBe(true)
  expect(await alive(newcomer)).toContain(member.ready.name)
  newcomer.child.kill('SIGTERM')
  expect(await newcomer.ended).toBe(0)
  return true
}

/**
 * Runs `hearsay` against a daemon and returns its output. It is asynchronous, so that this process notices closed
 * connections.
 */
export const hearsay = async (member: DaemonProcess, ...argv: string[]) =>
  (await promisify(execFile)(process.execPath, [program('hearsay.js'), ...argv, '--http', member.ready.http])).stdout

/** Checks that no output of the members shows a key. */
export function expectNoKeyInOutput(...members: readonly DaemonProcess[]): void {
  for (const member of members)
    for (const key of [one, two]) {
      const { out, err } = member.output()
      expect(out + err).not.toContain(base64(key).slice(4, 12))
    }
}
