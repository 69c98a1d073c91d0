/** Checks that protocol versions are compatible before a received state is merged. */
import type { NodeState, Versions } from '@hearsay/wire'
import { StateNumber } from '../types/members.ts'

const noVersions: Versions = {
  protocolMin: 0,
  protocolMax: 0,
  protocolCurrent: 0,
  delegateMin: 0,
  delegateMax: 0,
  delegateCurrent: 0,
}

/**
 * For one protocol, the version range that all alive members support and the range of versions that they currently use.
 */
class Common {
  min = 0
  max = 255
  #lowestCurrent = 255
  #highestCurrent = 0

  add(min: number, max: number, current: number): void {
    this.min = Math.max(this.min, min)
    this.max = Math.min(this.max, max)
    this.#lowestCurrent = Math.min(this.#lowestCurrent, current)
    this.#highestCurrent = Math.max(this.#highestCurrent, current)
  }

  /** Returns whether all alive members support this version. */
  includes(current: number): boolean {
    return current >= this.min && current <= this.max
  }

  /** Returns whether a member with these versions and all alive members are mutually compatible. */
  fits(min: number, max: number, current: number): boolean {
    return this.includes(current) && this.#lowestCurrent >= min && this.#highestCurrent <= max
  }
}

/** Computes the version ranges that all alive members support. */
function commonOf(alive: Iterable<Versions | null>): { readonly protocol: Common; readonly delegate: Common } {
  const protocol = new Common()
  const delegate = new Common()
  for (const versions of alive) {
    if (versions === null) continue
    protocol.add(versions.protocolMin, versions.protocolMax, versions.protocolCurrent)
    delegate.add(versions.delegateMin, versions.delegateMax, versions.delegateCurrent)
  }
  return { protocol, delegate }
}

/** Entries of a received state with incompatible versions, and the reason for the first of them. */
export interface Disagreement {
  readonly offenders: ReadonlySet<NodeState>
  readonly reason: string | undefined
}

/**
 * Compares the versions in a received state with those of the locally known alive members. Each member's current
 * version must be in the range that all others support. Dead and left members are ignored.
 */
export function disagreement(remote: Iterable<NodeState>, alive: Iterable<Versions | null>): Disagreement {
  const offenders = new Set<NodeState>()
  let reason: string | undefined
  let common: ReturnType<typeof commonOf> | undefined
  for (const node of remote) {
    if (node.state !== StateNumber.alive && node.state !== StateNumber.suspect) continue
    // Computed lazily, because most states contain no new entries.
    common ??= commonOf(alive)
    const { protocolMin, protocolMax, protocolCurrent, delegateMin, delegateMax, delegateCurrent } =
      node.versions ?? noVersions
    if (
      node.versions !== null &&
      common.protocol.fits(protocolMin, protocolMax, protocolCurrent) &&
      common.delegate.fits(delegateMin, delegateMax, delegateCurrent)
    )
      continue
    offenders.add(node)
    reason ??=
      `member ${node.name} uses protocol ${protocolCurrent} and delegate protocol ${delegateCurrent}, ` +
      'which the members of this cluster do not support'
  }
  return { offenders, reason }
}

type SpokenVersions = { readonly isAlive: boolean; readonly versions: Versions | null }

/**
 * memberlist's version check: every member on both sides, even a dead one, must be in the range that the alive members
 * support. Returns the reason for the first violation.
 */
export function strictDisagreement(remote: Iterable<NodeState>, local: readonly SpokenVersions[]): string | undefined {
  const all: (SpokenVersions & { readonly name?: string })[] = [
    ...Array.from(remote, ({ name, state, versions }) => ({ name, isAlive: state === StateNumber.alive, versions })),
    ...local,
  ]
  const { protocol, delegate } = commonOf(all.map(({ isAlive, versions }) => (isAlive ? versions : null)))
  for (const { name = 'of this cluster', versions } of all) {
    const { protocolCurrent, delegateCurrent } = versions ?? noVersions
    if (!protocol.includes(protocolCurrent))
      return `member ${name} uses protocol ${protocolCurrent}, outside the supported range ${protocol.min} to ${protocol.max}`
    if (!delegate.includes(delegateCurrent))
      return `member ${name} uses delegate protocol ${delegateCurrent}, outside the supported range ${delegate.min} to ${delegate.max}`
  }
  return undefined
}
