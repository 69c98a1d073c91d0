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

/** The transport that the options or the profile name. It opens nothing yet. `seedIps` names the addresses of the seeds. */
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

/** What is wrong with the option `tls`, the files included. `transport` is the one that the options or the profile name. */
export function tlsOptionProblems(tls: unknown, transport: NodeOptions['transport']): readonly OptionProblem[] {
  if (tls === undefined) return []
  if (typeof tls !== 'object' || tls === null) return [{ path: 'tls', message: 'must be an object of TLS options' }]
  const problems = tlsProblems(tls).map(({ path, message }) => ({ path: `tls.${path}`, message }))
  const { cert, certPath, key, keyPath }: TlsOptions = tls
  // Dskit does not start either. With a key alone, the missing certificate is among the problems already.
  if (!(cert || certPath || key || keyPath))
    problems.push({
      path: 'tls.certPath',
      message: 'is missing: other members connect to this one and verify its certificate',
    })
  if (transport === 'tcp') return problems
  const message = 'needs the transport tcp, which sends all packets and streams by TLS; with udp, encrypt with keys'
  return [{ path: 'tls', message }, ...problems]
}
