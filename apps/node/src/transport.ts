/** The transport of a node. */

import { pick } from '@hearsay/runtime/internal'
import { type Transport, tcpTransport, udpTcpTransport } from '@hearsay/transport'
import { defaultUdpBudgetBytes } from '@hearsay/transport/internal'
import { CidrList } from '@hearsay/wire'
import type { Settings } from './options.ts'

/**
 * Creates the transport selected by the options or the profile, without opening sockets. `seedIps` resolves the seeds'
 * addresses.
 */
export function createTransport(settings: Settings, seedIps: () => Promise<readonly string[]>): Transport {
  const { transport, tcp, allowedCidrs = [], packetSizeBytes = 0 } = settings
  if (typeof transport === 'object') return 'transport' in transport ? transport.transport() : transport
  const networks = new CidrList(allowedCidrs)
  const options = {
    ...pick(settings, 'bindAddress', 'bindPort', 'bindPortRange', 'advertiseAddress', 'advertisePort'),
    seedIps,
    ...(!networks.isEmpty && { allows: (ip: string) => networks.containsText(ip) }),
  }
  if (transport === 'tcp') return tcpTransport({ ...options, ...pick(settings, 'tls'), ...tcp })
  return udpTcpTransport({ ...options, packetBudgetBytes: Math.max(packetSizeBytes, defaultUdpBudgetBytes) })
}
