import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { expect, it, onTestFinished, vi } from 'vitest'
import { tcpTransport } from '../src/sockets/dskit-tcp.ts'
import { Recorder } from './recorder.ts'

it('packet connections that have closed no longer count towards the 2048 that may wait for their peer', async () => {
  const server = createServer({ allowHalfOpen: true }).listen(0, '127.0.0.1')
  const transport = tcpTransport({ bindAddress: '127.0.0.1', bindPort: 0 })
  onTestFinished(() => transport.close().then(() => void server.close()))
  await Promise.all([once(server, 'listening'), transport.listen(new Recorder())])
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  onTestFinished(() => void vi.useRealTimers())
  const deliver = async (): Promise<Socket> => {
    transport.send(`127.0.0.1:${(server.address() as AddressInfo).port}`, Uint8Array.of(1), 'gossip')
    const [socket] = await once(server, 'connection')
    await once(socket.resume(), 'end')
    return socket
  }
  for (let count = 0; count < 2048; count++) (await deliver()).end()
  const last = await deliver()
  onTestFinished(() => void last.destroy())
  for (let turn = 0; turn < 3; turn++) await new Promise(setImmediate)
  expect(transport.stats().detail?.open_connections).toBeGreaterThan(0)
})
