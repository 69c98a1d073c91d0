import { memoryNetwork, type TransportStream } from '@hearsay/transport'
import { expect, it } from 'vitest'
import { cuttable } from '../src/cuttable-transport.ts'

async function pair() {
  const network = memoryNetwork()
  const [near, far] = [cuttable(network.transport('10.0.0.1:7946')), network.transport('10.0.0.2:7946')]
  const onStream = (stream: TransportStream) => stream.receive({ onData() {}, onEnd() {}, onClose() {} })
  const handler = { onPacket() {}, onStream, onDrop() {} }
  await Promise.all([near.listen(handler), far.listen(handler)])
  return { near, far }
}

it('a cut closes the streams that are already open', async () => {
  const { near, far } = await pair()
  const stream = await near.dial('10.0.0.2:7946', { timeoutMs: 1000 })
  let isClosed = false
  stream.receive({ onData() {}, onEnd() {}, onClose: () => (isClosed = true) })
  near.cut(['10.0.0.2:7946'])
  await expect.poll(() => isClosed, { timeout: 2000 }).toBe(true)
  await Promise.all([near.close(), far.close()])
})

it('a cut fails a dial that is in flight', async () => {
  const { near, far } = await pair()
  const dialling = near.dial('10.0.0.2:7946', { timeoutMs: 1000 })
  near.cut(['10.0.0.2:7946'])
  await expect(dialling).rejects.toMatchObject({ code: 'DIAL_FAILED' })
  await Promise.all([near.close(), far.close()])
})
