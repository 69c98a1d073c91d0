/** The transport of a node. */

import type { OptionProblem } from '@hearsay/runtime'
import { pick } from '@hearsay/runtime/internal'
import {
  defaultUdpBudgetBytes,
  type TlsOptions,
  type Transport,
  tcpTransport,
  tlsProblems,
  udpTcpTransport,
} from '@hearsay/transport'
import { CidrList } from '@hearsay/wire'
import type { NodeOptions, Settings } from './options.ts'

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

/** Validates the `tls` option and the files it names. `transport` is the one selected by the options or the profile. */
export function tlsOptionProblems(tls: unknown, transport: NodeOptions['transport']): readonly OptionProblem[] {
  if (tls === undefined) return []
  if (typeof tls !== 'object' || tls === null) return [{ path: 'tls', message: 'must be an object of TLS options' }]
  const problems = tlsProblems(tls).map(({ path, message }) => ({ path: `tls.${path}`, message }))
  const { cert, certPath, key, keyPath }: TlsOptions = tls
  // dskit also refuses to start without a certificate. If only a key is set, the missing certificate is already
  // reported.
  if (!(cert || certPath || key || keyPath))
    problems.push({
      path: 'tls.certPath',
      message: 'is missing: other members verify this certificate when they connect',
    })
  if (transport === 'tcp') return problems
  const message =
    'requires the tcp transport, which sends all packets and streams over TLS; with udp, use encryption keys instead'
  return [{ path: 'tls', message }, ...problems]
}
