// Tests the exit status of a daemon that is stopped before it has reached its seed.
import { createNode, type NodeOptions, register } from '@hearsay/node'
import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'
import { expect, it } from 'vitest'
import { main } from '../src/main.ts'
import { FakeIo } from './fake-io.ts'

it.each([
  { hasWritten: true, status: 1 },
  { hasWritten: false, status: 0 },
])('exits with $status if it has written: $hasWritten', async ({ hasWritten, status }) => {
  const start = async (options?: NodeOptions) => {
    const node = await createNode(options)
    if (hasWritten) await node.kv.update('key', register, (held) => held.set(1))
    return node
  }
  const io = Object.assign(new FakeIo(), { createNode: start })
  const flags = ['-memberlist.bind-addr=127.0.0.1', '-memberlist.bind-port=0', '-server.http-listen-port=0']
  const done = main(['-profile=local', ...flags, `-memberlist.join=127.0.0.1:${await freePort()}`], io)
  await io.until(({ out }) => out !== '')
  io.signals.emit('SIGTERM')
  expect([await done, io.err.includes('WRITES_UNCONFIRMED')]).toEqual([status, hasWritten])
})
