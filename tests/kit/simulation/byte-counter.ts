/** A sidecar that counts the bytes that its members send. */
import type { HostProcess } from '@hearsay/simulator'
import type { Transport, TransportStream } from '@hearsay/transport'

export class ByteCounter {
  /** Packets and stream data, without IP, UDP and TCP headers. */
  sentBytes = 0

  wrap({ transport }: HostProcess['options']): Transport {
    const counted = (stream: TransportStream): TransportStream => {
      const write = stream.write.bind(stream)
      stream.write = (bytes) => {
        this.sentBytes += bytes.length
        return write(bytes)
      }
      return stream
    }
    const send = transport.send.bind(transport)
    const dial = transport.dial.bind(transport)
    const listen = transport.listen.bind(transport)
    transport.send = (to, packet, lane) => {
      this.sentBytes += packet.length
      return send(to, packet, lane)
    }
    transport.dial = (to, options) => dial(to, options).then(counted)
    transport.listen = (handler) =>
      listen({
        onPacket: (from, bytes) => handler.onPacket(from, bytes),
        onDrop: (...drop) => handler.onDrop(...drop),
        onStream: (stream) => handler.onStream(counted(stream)),
      })
    return transport
  }
}
