/** Internals for the other packages of hearsay. They may change with every release. */

export { CountingResolver, type NameLookupMetrics } from './counting-resolver.ts'
export { type FetchOptions, type Framing, fetchState, fetchStateAt, seedAddresses } from './fetch-state.ts'
export { seedChecks, seedDefaults, seedOptionNames } from './options.ts'
