/** The members that are dead, for the rings whose instances run in their processes. */
import type { DeathWatch } from './ring-changes.ts'

/** The part of a membership event that matters here. */
interface MemberEvent {
  readonly type: string
  readonly member: { readonly name: string; readonly address: string; readonly incarnation: number }
}

/** Dead members that are remembered. The heartbeats of the oldest have ended long ago. */
const MAX_DEAD_MEMBERS = 10_000
/** What a default name has after the name of the host. */
const RANDOM_SUFFIX = /-[0-9a-f]{8}$/

interface Known {
  readonly name: string
  readonly address: string
  readonly isDead: boolean
  /** Whether it runs hearsay. A Go program may keep its ring alive in another process. */
  readonly isOurs: boolean
}

/**
 * Tells rings which members are dead or have left. Membership knows it seconds later, while heartbeats in a ring time out after a minute.
 * An instance often has another port than its member, and another name. It belongs to the member with its address, or else to those of
 * hearsay on its host: the one with its name, or all of them.
 */
export class DeadMembers implements DeathWatch {
  version = 0
  /** By name, the latest change last. */
  readonly #members = new Map<string, Known>()
  readonly #byHost = new Map<string, Set<Known>>()
  readonly #watchers = new Set<() => void>()
  readonly #runsHearsay: (incarnation: number) => boolean
  #deadCount = 0

  /** `runsHearsay` tells members of hearsay from Go programs by their incarnation. */
  constructor(runsHearsay: (incarnation: number) => boolean) {
    this.#runsHearsay = runsHearsay
  }

  /** For every change of a member. */
  memberChanged({ type, member: { name, address, incarnation } }: MemberEvent): void {
    // mutant: death-noted
    const isDead = type === 'fail' || type === 'leave'
    if (!isDead && type !== 'join' && type !== 'alive') return
    const former = this.#members.get(name)
    this.#forget(former)
    const known: Known = { name, address, isDead, isOurs: this.#runsHearsay(incarnation) }
    const host = hostOf(address)
    const neighbours = this.#byHost.get(host) ?? new Set()
    const mayMatter = isDead || former?.isDead || Array.from(neighbours).some((each) => each.isDead)
    this.#members.set(name, known)
    this.#byHost.set(host, neighbours.add(known))
    this.#deadCount += Number(isDead)
    if (this.#deadCount > MAX_DEAD_MEMBERS) this.#forget([...this.#members.values()].find((each) => each.isDead))
    if (!mayMatter) return
    this.version++
    for (const watcher of this.#watchers) watcher()
  }

  isDead({ id, address }: { readonly id: string; readonly address: string }): boolean {
    const here = [...(this.#byHost.get(hostOf(address)) ?? [])]
    const areDead = (members: readonly Known[]): boolean => members.every((member) => member.isDead)
    const atAddress = here.filter((member) => member.address === address)
    if (atAddress.length > 0) return areDead(atAddress)
    const named = here.filter(({ name, isOurs }) => isOurs && (name === id || name.replace(RANDOM_SUFFIX, '') === id))
    if (named.length > 0) return areDead(named)
    return here.length > 0 && here.every(({ isOurs }) => isOurs) && areDead(here)
  }

  watch(onChange: () => void): () => void {
    this.#watchers.add(onChange)
    return () => this.#watchers.delete(onChange)
  }

  #forget(known: Known | undefined): void {
    if (!known) return
    const host = hostOf(known.address)
    const neighbours = this.#byHost.get(host)
    neighbours?.delete(known)
    if (neighbours?.size === 0) this.#byHost.delete(host)
    this.#members.delete(known.name)
    this.#deadCount -= Number(known.isDead)
  }
}

export const hostOf = (address: string): string => address.slice(0, address.lastIndexOf(':'))
