/** Internals for the other packages of hearsay. They may change with every release. */

export { advertiseAddressProblem, ipProblem, toldIpProblem } from './sockets/advertised-address.ts'
export { defaultPort } from './sockets/bind-options.ts'
export { exposureOf } from './sockets/exposure.ts'
export { portRangeProblems } from './sockets/port-range.ts'
export { defaultUdpBudgetBytes } from './sockets/udp-tcp.ts'
export { type Admit, canonicalIp, type Exposure, parseAddress } from './transport.ts'
