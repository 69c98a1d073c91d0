// Runs on the runtime under test, in a folder with the installed packages: `runtimes-program.mjs SCENARIO FILE`. The
// file holds the scenario's input as JSON. Each result is printed as one line of JSON.

import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:tls'
import { createNode, orSet, seedFile } from '@hearsay/node'
import { tcpTransport } from '@hearsay/transport'
import { canonicalIp } from '@hearsay/transport/internal'

const loopback = { bindAddress: '127.0.0.1', bindPort: 0 }
const print = (result) => console.log(JSON.stringify(result))
const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms))
const ignore = () => {}

const scenarios = {
  /**
   * Accepts TLS connections until it is killed, and echoes streams. `lenient` is another server of the process that
   * admits anyone.
   */
  async accept({ tls }) {
    const { bound } = await tcpTransport({ ...loopback, tls }).listen({
      onPacket: ignore,
      onStream: (stream) => stream.receive({ onData: (data) => stream.write(data), onEnd: ignore, onClose: ignore }),
      onDrop: (reason, _peer, detail) => print({ reason, detail }),
    })
    const lenient = createServer({ ...tls, requestCert: true, rejectUnauthorized: false }, (socket) =>
      socket.on('error', () => socket.destroy()).pipe(socket),
    )
    await once(lenient.listen(0, '127.0.0.1'), 'listening')
    print({ bound, lenient: `127.0.0.1:${lenient.address().port}` })
  },

  /** Dials each address twice, because a runtime may resume the first session. */
  async dial({ peers }) {
    for (const { tls, address } of peers) {
      const transport = tcpTransport({ ...loopback, tls })
      await transport.listen({ onPacket: ignore, onStream: ignore, onDrop: ignore })
      const dial = () =>
        transport.dial(address, { timeoutMs: 20_000 }).then(
          () => 'connected',
          ({ code, message }) => `${code}: ${message}`,
        )
      print([await dial(), await dial()])
      await transport.close()
    }
  },

  /** A member that runs until it is killed. */
  async member({ options }) {
    const node = await createNode({ ...loopback, ...options, logger: false })
    node.handle('greet', (name) => `hello ${name}`)
    await node.kv.update('regions', orSet, (regions) => regions.add('eu'))
    print({ address: node.address })
  },

  /** Joins that member, uses it and leaves. */
  async visit({ options }) {
    const warnings = []
    const warn = (...args) => warnings.push(JSON.stringify(args))
    const logger = { debug: ignore, info: ignore, warn, error: warn }
    try {
      const node = await createNode({ ...loopback, ...options, requireJoin: true, logger })
      const answer = await node.request('host', 'greet', node.name)
      while (!node.kv.get('regions', orSet)?.has('eu')) await pause(20)
      await node.leave()
      print({ answer, warnings })
    } catch ({ code, message }) {
      print({ code, message })
    }
  },

  /**
   * Runs slow turns of the event loop until it is killed, and reports how the transport copes with its accept queue.
   */
  async backlog() {
    const transport = tcpTransport(loopback)
    const logger = { debug: ignore, info: ignore, error: ignore, warn: (...args) => print(args) }
    const node = await createNode({ name: 'slow', transport, logger })
    print({ address: node.address })
    while (transport.stats().detail.listening_handles === 1) {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50)
      await new Promise((resolve) => setImmediate(resolve))
    }
    print('duplicated')
  },

  /** Runs until it is killed, and logs to standard error. */
  seedFile: ({ file }) => createNode({ ...loopback, join: [seedFile(file)] }),

  addresses: ({ ips }) => print(ips.map(canonicalIp)),
}

const [scenario, file] = process.argv.slice(2)
await scenarios[scenario](JSON.parse(readFileSync(file, 'utf8')))
