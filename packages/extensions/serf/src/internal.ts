/** Internals for the other packages of hearsay, and for tests. They may change with every release. */

export { changeKeys, type SerfListeners, SerfMember, type SerfNode } from './serf-member.ts'
