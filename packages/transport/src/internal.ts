/** Internals for the other packages of hearsay, and for tests. They may change with every release. */

export { advertiseAddressProblem, ipProblem, toldIpProblem } from './node/advertised-address.ts'
export { defaultPort } from './node/bind-options.ts'
export { exposureOf } from './node/exposure.ts'
export { portRangeProblems } from './node/port-range.ts'
export { defaultUdpBudgetBytes } from './node/udp-tcp.ts'
export { type Admit, canonicalIp, type Exposure, parseAddress } from './transport.ts'
