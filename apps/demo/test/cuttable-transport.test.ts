import { memoryNetwork, type TransportStream } from '@hearsay/transport'
import { expect, it } from 'vitest'
import { cuttable } from '../src/cuttable-transport.ts'

it('a cut closes the streams that are already open', async () => {
  const network = memoryNetwork()
  const [near, far] = [cuttable(network.transport('10.0.0.1:7946')), network.transport('10.0.0.2:7946')]
  const onStream = (stream: TransportStream) => stream.receive({ onData() {}, onEnd() {}, onClose() {} })
  const handler = { onPacket() {}, onStream, onDrop() {} }
  await Promise.all([near.listen(handler), far.listen(handler)])
  const stream = await near.dial('10.0.0.2:7946', { timeoutMs: 1000 })
  let isClosed = false
  stream.receive({ onData() {}, onEnd() {}, onClose: () => (isClosed = true) })
  near.cut(['10.0.0.2:7946'])
  await expect.poll(() => isClosed, { timeout: 2000 }).toBe(true)
  await Promise.all([near.close(), far.close()])
})
