/**
 * Connects membership to the layer that routes around broken links. It only observes probes and dials, and never
 * changes their outcome.
 */
import type { Address } from '@hearsay/transport'
import { formatAddress, type IndirectPing } from '@hearsay/wire'

/** Keeps track of the members that cannot be reached directly. `@hearsay/messaging` provides an implementation. */
export interface LinkMonitor {
  /** Called when a member acknowledges an indirect ping but not the direct one. */
  answeredIndirectly(member: string): void
  /** Called when the transport has connected for `connect()`, before the member replies to the handshake. */
  established(member: string): void
  /** The members to which the direct link is known to be broken. Observers such as `hearsay doctor` receive them. */
  brokenLinks(): readonly string[]
}

/** Maximum number of broken links that a member reports to an observer. */
export const MAX_REPORTED_LINKS = 64

export class LinkHints {
  readonly #monitor: LinkMonitor
  /** The latest indirect probe. Cleared when its first ack arrives. */
  #probe: { readonly seqNo: number; readonly member: string; readonly address: Address } | undefined

  constructor(monitor: LinkMonitor) {
    this.#monitor = monitor
  }

  brokenLinks(): readonly string[] {
    return this.#monitor.brokenLinks().slice(0, MAX_REPORTED_LINKS)
  }

  established(member: string): void {
    this.#monitor.established(member)
  }

  sent({ seqNo, node, target, port }: IndirectPing): void {
    if (target) this.#probe = { seqNo, member: node, address: formatAddress(target, port) }
  }

  acked(seqNo: number, from: Address): void {
    const probe = this.#probe
    if (probe?.seqNo !== seqNo) return
    this.#probe = undefined
    if (from !== probe.address) this.#monitor.answeredIndirectly(probe.member)
  }
}
