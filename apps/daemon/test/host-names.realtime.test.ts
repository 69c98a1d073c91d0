// Goal: hearsayd keeps the tokens on its volume under a new host name, unless the user chose its id.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { eventually, startOnHost, useBundle } from './daemon-process.ts'

useBundle()

function volume(): string {
  const path = mkdtempSync(join(tmpdir(), 'hearsayd-volume-'))
  onTestFinished(() => rmSync(path, { recursive: true }))
  return path
}

/** Runs a daemon until it has joined the ring, and returns its instance. */
async function run(host: string, ...flags: string[]) {
  const { child, ended, ready, output } = await startOnHost(host, '-ring.key=r', ...flags)
  await eventually(
    async () => output().err,
    (log) => /joined the ring|cannot join/.test(log),
  )
  expect(output().err).not.toContain('cannot join')
  // The name of the token file holds the daemon's host name, which differs from that of this process.
  const headers = { authorization: `Bearer ${readFileSync(ready.tokenFile!, 'utf8').trim()}` }
  const response = await fetch(`${ready.http}/api/v1/rings/r`, { headers })
  const { instances } = (await response.json()) as { instances: { id: string; tokens: number[] }[] }
  child.kill('SIGTERM')
  await ended
  expect(instances).toHaveLength(1)
  return instances[0]!
}

it.each([
  ['-data-dir', '-profile=local'],
  ['-ring.tokens-file-path', '-profile=local'],
  ['-data-dir', '-profile=mimir'],
])('a new host name keeps the tokens in %s (%s)', async (flag, profile) => {
  const flags = [`${flag}=${join(volume(), 'saved')}`, profile]
  const { tokens } = await run('one', ...flags)
  expect(tokens).toHaveLength(128)
  expect(await run('two', ...flags)).toMatchObject({ id: 'two', tokens })
})

it.each(['-memberlist.nodename', '-ring.instance-id'])('an id from %s takes no tokens of another id', async (flag) => {
  const directory = `-data-dir=${volume()}`
  const { tokens } = await run('one', directory, `${flag}=a`)
  expect((await run('one', directory, `${flag}=b`)).tokens).not.toEqual(tokens)
})

it('spread-minimizing tokens follow the host name', async () => {
  const zones = ['-ring.spread-minimizing-zones=a', '-ring.instance-availability-zone=a']
  const flags = [`-data-dir=${volume()}`, '-ring.token-generation-strategy=spread-minimizing', ...zones]
  const { tokens } = await run('host-0', ...flags)
  expect((await run('host-1', ...flags)).tokens).not.toEqual(tokens)
})
