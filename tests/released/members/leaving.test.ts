// Goal: released members understand a leaving one. Method: their real code, on a network in memory.

import { createNode, memoryNetwork, register } from '@hearsay/node'
import { importReleased, RELEASE } from '@hearsay/test-kit/releases.ts'
import { expect, it, onTestFinished } from 'vitest'

const patience = { timeout: 60_000 }

it.each([[RELEASE, 'UNKNOWN_MEMBER']] as const)(
  'a leaving member refuses the requests of %s with the code that its ring retries',
  async (release, refusal) => {
    const { createNode: createOld } = await importReleased<{ createNode: typeof createNode }>(release, 'node')
    const network = memoryNetwork()
    const old = await createOld({ name: 'old', transport: network.transport('10.0.0.1:7946') })
    onTestFinished(() => old.close())
    const transport = network.transport('10.0.0.2:7946')
    const node = await createNode({ name: 'new', join: [old.address], transport, flushTimeoutMs: 0 })
    onTestFinished(() => node.close())
    await node.announce()
    let finish: ((answer: string) => void) | undefined
    node.handle('slow', () => new Promise((resolve) => (finish = resolve)))
    node.handle('fast', () => 'handled')
    const answer = old.request('new', 'slow', undefined, { timeoutMs: 200_000 })
    await expect.poll(() => finish, patience).toBeDefined()
    const leaving = node.leave()
    await expect.poll(() => old.request('new', 'fast').catch(({ code }) => code), patience).toBe(refusal)
    finish!('done')
    expect(await answer).toBe('done')
    await leaving
  },
  200_000,
)

it.each([
  [RELEASE, true],
  [RELEASE, false],
] as const)(
  'a member that leaves its store to %s rejects unless that has the value type (%s)',
  async (release, hasType) => {
    const released = await importReleased<{ createNode: typeof createNode; register: typeof register }>(release, 'node')
    const network = memoryNetwork()
    const quiet = { debug() {}, info() {}, warn() {}, error() {} }
    const values = hasType ? [{ ...released.register, codecId: 'custom' }] : []
    const old = await released.createNode({
      name: 'old',
      transport: network.transport('10.0.0.1:7946'),
      values,
      logger: quiet,
    })
    onTestFinished(() => old.close())
    const type = { ...register, codecId: 'custom' }
    const transport = network.transport('10.0.0.2:7946')
    const node = await createNode({ name: 'new', join: [old.address], transport, values: [type], logger: quiet })
    onTestFinished(() => node.close())
    await node.kv.update('key', type, (held) => held.set(new Uint8Array(1)))
    expect(await node.leave().catch(({ code }) => code)).toBe(hasType ? undefined : 'WRITES_UNCONFIRMED')
    expect([old.kv.keys(), old.kv.metrics().peerMessagesInvalid ?? 0]).toEqual([hasType ? ['key'] : [], 0])
  },
  200_000,
)
