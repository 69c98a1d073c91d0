/** The transport of a node. */

import { pick } from '@hearsay/runtime/internal'
import { type Transport, tcpTransport, udpTcpTransport } from '@hearsay/transport'
import { defaultUdpBudgetBytes } from '@hearsay/transport/internal'
import type { Settings } from './options.ts'

/**
 * Creates the transport selected by the options or the profile, without opening sockets. `seedIps` resolves the seeds'
 * addresses.
 */
export function createTransport(settings: Settings, seedIps: () => Promise<readonly string[]>): Transport {
  const { transport, tcp, packetSizeBytes = 0 } = settings
  if (typeof transport === 'object') return 'transport' in transport ? transport.transport() : transport
  const options = {
    ...pick(settings, 'bindAddress', 'bindPort', 'bindPortRange', 'advertiseAddress', 'advertisePort'),
    seedIps,
  }
  if (transport === 'tcp') return tcpTransport({ ...options, ...pick(settings, 'tls'), ...tcp })
  return udpTcpTransport({ ...options, packetBudgetBytes: Math.max(packetSizeBytes, defaultUdpBudgetBytes) })
}
