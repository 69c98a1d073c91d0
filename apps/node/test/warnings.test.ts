// Goal: without a logger, problems that need action become process warnings. Method: nodes on a memory network.
import { memoryNetwork } from '@hearsay/transport'
import { afterEach, expect, it, vi } from 'vitest'
import { soon, start } from './nodes.ts'

afterEach(() => vi.restoreAllMocks())

async function throwing(logger: undefined | false) {
  const warned = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  const network = memoryNetwork()
  const node = await start({ name: 'a', transport: network, logger })
  const other = await start({ name: 'b', transport: network, join: [node.address] })
  let count = 0
  node.on('message', () => {
    count++
    throw new Error('a fault of the handler')
  })
  for (let sent = 0; sent < 2; sent++) await other.send('a', new Uint8Array([1]))
  await soon(() => expect(count).toBe(2))
  return warned
}

it('an error thrown by a message listener becomes a single process warning', async () => {
  const warned = await throwing(undefined)
  expect(warned.mock.calls).toEqual([
    [
      expect.stringContaining('a fault of the handler'),
      expect.objectContaining({ type: 'HearsayWarning', code: 'HEARSAY_LISTENER_FAILED' }),
    ],
  ])
})

it('logger: false suppresses all warnings', async () => {
  expect(await throwing(false)).not.toHaveBeenCalled()
})

it('an application message is not reported as an invalid store value', async () => {
  const logged: string[] = []
  const log = (message: string) => void logged.push(message)
  const network = memoryNetwork()
  const node = await start({ name: 'a', transport: network, logger: { debug() {}, info() {}, warn: log, error: log } })
  const other = await start({ name: 'b', transport: network, join: [node.address] })
  const heard: string[] = []
  node.on('message', ({ payload }) => void heard.push(new TextDecoder().decode(payload)))
  await other.send('a', new TextEncoder().encode('hello'))
  await soon(() => expect(heard).toEqual(['hello']))
  expect(logged).toEqual([])
  expect(node.metrics().kv.receivedBroadcastsInvalid).toBe(0)
})

it('a partition owner uses the logger of its node', async () => {
  const logged: string[] = []
  const log = (message: string) => void logged.push(message)
  const logger = { debug() {}, info() {}, warn: log, error: log }
  const node = await start({ name: 'a', transport: memoryNetwork(), logger })
  const owner = node.partitionRing('partitions').own({ partition: 1, instanceId: 'a', pollEveryMs: 1 })
  await owner.joined
  vi.spyOn(node.kv, 'update').mockRejectedValue(new Error('out of order'))
  await soon(() => expect(logged).toContain('failed to reconcile a partition'))
  owner.close()
})
