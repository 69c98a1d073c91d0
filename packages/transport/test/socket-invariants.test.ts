// Goal: the listener, the two socket transports and the contract kit's guard keep the invariants beside their fields.
// Method: random histories on loopback.
import fc from 'fast-check'
import { expect, it, vi } from 'vitest'
import { fieldsOf } from '../../../tests/kit/private-fields.ts'
import { runs } from '../../../vitest.runs.ts'
import { Guard } from '../src/contract-kit.ts'
import { tcpTransport } from '../src/node/dskit-tcp.ts'
import { TcpListener } from '../src/node/tcp-listener.ts'
import { udpTcpTransport } from '../src/node/udp-tcp.ts'
import { Recorder } from './recorder.ts'

const history = <const Action>(...actions: Action[]) => fc.array(fc.constantFrom(...actions), { maxLength: 12 })
const few = { numRuns: runs(15) }
const loopback = { bindAddress: '127.0.0.1', bindPort: 0 }
const ignore = (): void => {}

it('Guard keeps the first call of a handler from inside a method', () => {
  fc.assert(
    fc.property(history('inside', 'outside', 'outside', 'throw'), (actions) => {
      const guard = new Guard()
      for (const [index, action] of actions.entries()) {
        if (action === 'inside') guard.during('send', () => guard.called(`h${index}`))
        else if (action === 'outside') guard.called(`h${index}`)
        else expect(() => guard.during('send', () => JSON.parse(''))).toThrow(SyntaxError)
      }
      const first = actions.indexOf('inside')
      expect(fieldsOf(guard).broken).toBe(first < 0 ? undefined : `h${first} was called from inside send`)
    }),
    few,
  )
})

it.skipIf(process.platform === 'win32')('TcpListener adds its handles once, and never after close', async () => {
  await fc.assert(
    fc.asyncProperty(fc.integer({ min: 1, max: 4 }), fc.nat(3), async (max, backlogCount) => {
      const callbacks = { onConnection: ignore, onError: ignore, onDuplicationError: ignore }
      const address = { ip: '127.0.0.1', port: 0, ipv6Only: false }
      const listener = await TcpListener.listen({ ...address, ...callbacks, maxAcceptsPerTurn: max })
      const { backlog, servers } = fieldsOf(listener)
      const { onPersistent } = Object.values(fieldsOf(backlog)).find((field) => field?.onPersistent)
      const expected = backlogCount > 0 ? max : 1
      for (let count = 0; count < backlogCount; count++) onPersistent()
      await vi.waitUntil(() => listener.handleCount >= expected, 20_000)
      await listener.close()
      onPersistent()
      expect(fieldsOf(listener).cancelDuplication !== undefined).toBe(expected > 1)
      expect(servers.map(({ listening }: { listening: boolean }) => listening)).toEqual(Array(expected).fill(false))
    }),
    {
      numRuns: 2 + runs(1),
      examples: [
        [3, 2],
        [2, 0],
      ],
    },
  )
})

it("dskit's transport counts each packet in both sets of counters, and no connection lingers after close", async () => {
  await fc.assert(
    fc.asyncProperty(history('gossip', 'probe', 'invalid'), async (actions) => {
      const transport = tcpTransport(loopback)
      const seen = new Recorder()
      const { bound } = await transport.listen(seen)
      for (const [index, action] of actions.entries())
        if (action === 'invalid') transport.send('nowhere', Uint8Array.of(1), 'probe')
        else transport.send(bound, new Uint8Array(index + 1), action)
      await transport.close()
      const { metrics, lingeringCount } = fieldsOf(transport)
      const { packetsSent, packetBytesSent } = transport.stats()
      expect([metrics.packets_sent_total, metrics.packets_sent_bytes_total]).toEqual([packetsSent, packetBytesSent])
      expect(metrics.packets_sent_errors_total).toBeLessThanOrEqual(packetsSent)
      expect(lingeringCount).toBe(0)
    }),
    few,
  )
})

it('the UDP transport sends to exactly the address family that it has bound', async () => {
  await fc.assert(
    fc.asyncProperty(history('127.0.0.1', '[::ffff:127.0.0.1]', '[::1]'), async (hosts) => {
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
