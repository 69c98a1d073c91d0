/** Internals for the other packages of hearsay. They may change with every release. */

export { type SerfListeners, SerfMember, type SerfNode } from './serf-member.ts'
