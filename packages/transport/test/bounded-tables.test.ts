// Tests the limits on known peers and kept connections, with stand-ins for the sockets.
import { EventEmitter } from 'node:events'
import { expect, it } from 'vitest'
import { MAX_KEPT_CONNECTIONS, SocketTransport } from '../src/sockets/socket-transport.ts'
import { DatagramSender } from '../src/sockets/udp-tcp.ts'
import { Counters } from '../src/transport.ts'
import { Recorder } from './recorder.ts'

it('the datagram sender forgets the oldest of more than 8192 peers', () => {
  // A peer has one callback for as long as it is known.
  const callbacks = new Set<unknown>()
  const sender = new DatagramSender(
    { send: (...args) => callbacks.add(args[3]), getSendQueueCount: () => 0 },
    new Counters(),
  )
  const send = (port: number) => {
    sender.send(`127.0.0.1:${port}`, Uint8Array.of(1), 'probe')
    return callbacks.size
  }
  for (let port = 1; port <= 8192; port++) send(port)
  expect([1, 8193, 2, 1].map(send)).toEqual([8192, 8193, 8193, 8194])
})

class IdleSocket extends EventEmitter {
  destroyed = false
  writableLength = 0

  resume(): void {}

  destroy(): void {
    this.destroyed = true
    this.emit('close')
  }
}

it('a kept connection above the limit closes the oldest, unless another has closed', () => {
  const seen = new Recorder()
  // The abstract base class suffices, because the transport never binds.
  const transport = Reflect.construct(SocketTransport, [{}, {}])
  Object.defineProperty(transport, 'handler', { value: seen })
  const keep = () => {
    const socket = new IdleSocket()
    transport.emitStream({ socket, raw: socket }, '127.0.0.1:1')
    seen.streams.pop()!.stream.keepOpen!()
    return socket
  }
  const sockets = Array.from({ length: MAX_KEPT_CONNECTIONS }, keep)
  sockets.pop()!.destroy()
  keep()
  expect(sockets.some(({ destroyed }) => destroyed)).toBe(false)
  keep()
  expect(sockets.findLastIndex(({ destroyed }) => destroyed)).toBe(0)
  expect(transport.counters.stats().drops['too-many-connections']).toBe(1)
})
