/** One end of a bare TLS connection, over which bytes flow as fast as backpressure allows. */
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { connect, createServer } from 'node:tls'
import { answerLines } from '../processes/lines.ts'
import { cpuMs } from '../processes/machine.ts'

const CHUNK = Buffer.alloc(128 * 1024, 1)
/** A pre-shared key needs no certificate. The cipher is that of an encrypted cluster, AES-256-GCM. */
const TLS = { ciphers: 'PSK-AES256-GCM-SHA384', maxVersion: 'TLSv1.2' } as const
const psk = Buffer.from(process.env.CLUSTER_KEY!, 'base64')

answerLines({
  cpu: () => String(cpuMs()),
  /** Sends this many bytes to each client. Responds with the port. */
  async listen([bytes]) {
    const server = createServer({ ...TLS, pskCallback: () => psk }, async (socket) => {
      for (let sent = 0; sent < Number(bytes); sent += CHUNK.length)
        if (!socket.write(CHUNK)) await once(socket, 'drain')
      socket.end()
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    return String((server.address() as AddressInfo).port)
  },
  async receive([port]) {
    const identity = { pskCallback: () => ({ psk, identity: 'bench' }), checkServerIdentity: () => undefined }
    const socket = connect({ host: '127.0.0.1', port: Number(port), ...TLS, ...identity })
    await once(socket, 'secureConnect')
    const startMs = performance.now()
    let bytes = 0
    await once(
      socket.on('data', ({ length }) => (bytes += length)),
      'end',
    )
    return JSON.stringify({ bytes, elapsedMs: performance.now() - startMs })
  },
})
