/** Internals for the other packages of hearsay. They may change with every release. */

export { admissionRemedies, seedProblem } from '@hearsay/membership/internal'
export { printable } from '@hearsay/runtime/internal'
export { decodeTags } from '@hearsay/serf'
export { unsupportedTls } from '@hearsay/transport'
export { advertiseAddressProblem, ipProblem, portRangeProblems, toldIpProblem } from '@hearsay/transport/internal'
export { cidrProblem, decodeKey, keyProblem, MAX_KEYS } from '@hearsay/wire/internal'
export { admissionProblems, profiles, tlsOptionProblems } from './options.ts'
