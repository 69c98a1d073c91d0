// Goal: daemons that share a host and a port range need no names.

import { apiToken, TOKEN_FILE } from '@hearsay/test-kit/processes/http-api.ts'
import { freeRange } from '@hearsay/test-kit/processes/ports.ts'
import { expect, it } from 'vitest'
import { eventually, startOnHost, useBundle } from './daemon-process.ts'

useBundle()

it.each(['local', 'mimir'])('daemons without names form one cluster and one ring (%s)', async (profile) => {
  const { first, last } = await freeRange(4)
  const flags = [
    `-profile=${profile}`,
    `-memberlist.bind-port-range=${first}-${last}`,
    '-ring.key=r',
    `-server.api-token-file=${TOKEN_FILE}`,
  ]
  const daemons = [await startOnHost('host', ...flags), await startOnHost('host', ...flags)]
  for (const { output } of daemons) {
    const log = await eventually(
      async () => output().err,
      (log) => /joined the ring|cannot join|HEARSAY_NAME/.test(log),
    )
    expect(log).not.toMatch(/cannot join|HEARSAY_NAME/)
  }
  const names = daemons.map(({ ready }) => ready.name)
  expect(new Set(names).size).toBe(2)
  const ids = daemons.map(({ ready }) => ready.memberlist.replace('127.0.0.1:', 'host-')).sort()
  for (const { ready } of daemons) {
    const { instances } = await eventually(
      async () => {
        const response = await fetch(`${ready.http}/api/v1/rings/r`, {
          headers: { authorization: `Bearer ${apiToken}` },
        })
        return (await response.json()) as { instances: { id: string }[] }
      },
      ({ instances }) => instances.length === 2,
    )
    expect(instances.map(({ id }) => id).sort()).toEqual(ids)
  }
  for (const { child } of daemons) child.kill('SIGTERM')
  expect(await Promise.all(daemons.map(({ ended }) => ended))).toEqual([0, 0])
})
