/** Describes what the options of a socket-based transport expose to the network. */
import { canonicalIp, type Exposure } from '../transport.ts'
import { hostInterfaces } from './advertised-address.ts'
import type { BindOptions } from './bind-options.ts'
import { selectAddress } from './interface-address.ts'
import { type TlsOptions, verifiesClients } from './tls-options.ts'

/** Takes addresses that have been validated. */
export function exposureOf(options: BindOptions & { readonly tls?: TlsOptions | undefined }): Exposure {
  const { bindAddress = [], advertiseAddress, tls } = options
  const listed = [bindAddress].flat()
  return {
    bindIps: listed.every((ip) => ip === '') ? [] : listed.map((ip) => canonicalIp(ip) ?? '0.0.0.0'),
    advertisedIp: advertiseAddress
      ? (canonicalIp(advertiseAddress) ?? selectAddress(advertiseAddress, hostInterfaces()).ip)
      : undefined,
    isMutualTls: Boolean(tls && verifiesClients(tls) && !tls.insecureSkipVerify),
  }
}
