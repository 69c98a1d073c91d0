// Goal: the two socket transports and the contract kit's guard keep the invariants beside their fields.
// Method: random histories on loopback.

import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { Guard } from '../src/contract-kit.ts'
import { tcpTransport } from '../src/sockets/dskit-tcp.ts'
import { udpTcpTransport } from '../src/sockets/udp-tcp.ts'
import { Recorder } from './recorder.ts'

const history = <const Action>(...actions: Action[]) => fc.array(fc.constantFrom(...actions), { maxLength: 12 })
const few = { numRuns: runs(15) }
const loopback = { bindAddress: '127.0.0.1', bindPort: 0 }

it('Guard keeps the first call of a handler from inside a method', async () => {
  await fc.assert(
    fc.property(history('inside', 'outside', 'outside', 'throw'), (actions) => {
      const guard = new Guard()
      for (const [index, action] of actions.entries()) {
        if (action === 'inside') guard.during('send', () => guard.called(`h${index}`))
        else if (action === 'outside') guard.called(`h${index}`)
        else expect(() => guard.during('send', () => JSON.parse(''))).toThrow(SyntaxError)
      }
      const first = actions.indexOf('inside')
      if (first < 0) guard.check()
      else expect(() => guard.check()).toThrow(`h${first} was called from inside send`)
    }),
    few,
  )
})

it("dskit's transport counts each packet in both sets of counters, and no connection is open after close", async () => {
  await fc.assert(
    fc.property(history('gossip', 'probe', 'invalid'), async (actions) => {
      const transport = tcpTransport(loopback)
      const seen = new Recorder()
      const { bound } = await transport.listen(seen)
      for (const [index, action] of actions.entries())
        if (action === 'invalid') transport.send('nowhere', Uint8Array.of(1), 'probe')
        else transport.send(bound, new Uint8Array(index + 1), action)
      await transport.close()
      const { packetsSent, packetBytesSent, detail } = transport.stats()
      expect(detail).toMatchObject({
        packets_sent_total: packetsSent,
        packets_sent_bytes_total: packetBytesSent,
        open_connections: 0,
      })
      expect(detail!.packets_sent_errors_total).toBeLessThanOrEqual(packetsSent)
    }),
    few,
  )
})

it('the UDP transport sends to exactly the address family that it has bound', async () => {
  await fc.assert(
    fc.property(history('127.0.0.1', '[::ffff:127.0.0.1]', '[::1]'), async (hosts) => {
      const transport = udpTcpTransport(loopback)
      const port = (await transport.listen(new Recorder())).bound.split(':')[1]
      for (const host of hosts) transport.send(`${host}:${port}`, Uint8Array.of(1), 'probe')
      const { packetsSent, drops } = transport.stats()
      await transport.close()
      const ipv6Count = hosts.filter((host) => host === '[::1]').length
      expect([packetsSent, drops['send-failed'] ?? 0]).toEqual([hosts.length - ipv6Count, ipv6Count])
    }),
    few,
  )
})
