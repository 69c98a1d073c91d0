/** A transport on loopback whose links to chosen peers can be cut silently. A partition needs a cut at both ends. */

import { HOST } from '@hearsay/test-kit/processes/programs.ts'
import { type CutNetwork, startNetwork } from '@hearsay/test-kit/servers/cut-network.ts'
import { type Transport, udpTcpTransport } from '@hearsay/transport'
import { parseAddress } from '@hearsay/transport/internal'

export interface PartitionableTransport {
  readonly transport: Transport
  /** Drops the packets to a peer, and stalls the streams that this member opens to it. */
  cut(address: string): Promise<void>
  /** Restores all links. Stalled data arrives late, as with TCP retransmission. */
  heal(): Promise<void>
}

export function partitionableTransport(): PartitionableTransport {
  const transport = udpTcpTransport({ bindAddress: HOST, bindPort: 0 })
  const [send, dial] = [transport.send.bind(transport), transport.dial.bind(transport)]
  const unreachable = new Set<string>()
  const proxies = new Map<string, Promise<CutNetwork>>()
  const proxyTo = (address: string): Promise<CutNetwork> =>
    proxies.get(address) ?? proxies.set(address, startNetwork(parseAddress(address)!.port)).get(address)!
  transport.send = (to, packet, lane) => {
    if (!unreachable.has(to)) send(to, packet, lane)
  }
  transport.dial = async (to, options) => dial(`${HOST}:${(await proxyTo(to)).port}`, options)
  return {
    transport,
    async cut(address) {
      const proxy = await proxyTo(address)
      unreachable.add(address)
      proxy.fail('silent')
    },
    async heal() {
      unreachable.clear()
      for (const proxy of await Promise.all(proxies.values())) proxy.heal()
    },
  }
}
