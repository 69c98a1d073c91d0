/**
 * Decides whether an instance without a disk has ended, so that its data is gone. Silence never shows that: the instance
 * has to say so, or the platform, by giving its address to another process or by dropping it from a list in DNS.
 */
import { hash } from 'node:crypto'
import { TimeLimit } from '@hearsay/runtime/internal'
import { handoverIn, isKept, LISTED_COMPONENT, NO_DATA } from '../instances/marks.ts'
import type { InstanceView } from '../lookup/instance-view.ts'
import type { KnownRing, SeedList } from './host.ts'
import { quorumOf } from './placement.ts'

/** How long instances that a list has dropped may still be serving, if they have a quorum among themselves. */
export const CUT_OFF_MS = 600_000
/** The time in which DNS usually lists a new member. */
const LISTED_WITHIN_MS = 90_000
/** Minimum interval of the lookups, and how long a caller waits for one. */
const LOOKUP_MS = 2000

const hashOf = (text: string): bigint => BigInt(hash('sha256', text, 'buffer').readUInt32BE())
const markOf = (seed: string, address: string): bigint => (hashOf(seed) << 32n) | hashOf(address)

export class Endings {
  /** The result of the latest lookup. */
  lists: readonly SeedList[] | undefined
  /** The value of `LISTED_COMPONENT` for this member's instances, once a list has had its address. */
  ownMark: bigint | undefined
  readonly #link: KnownRing
  readonly #createdAtMs: number
  #lookup: { readonly startMs: number; readonly done: Promise<void> } | undefined
  /** Since when a list has lacked each stopped instance that it once had. */
  #droppedSince = new Map<string, number>()
  /** Whether those could serve calls or change the layout by themselves. */
  #mayServe = false
  /** The marks of the members that have announced their leave, by instance. The member list soon forgets them. */
  readonly #left = new Map<string, number | undefined>()

  constructor(link: KnownRing) {
    this.#link = link
    this.#createdAtMs = link.host.system.now()
  }

  hasEnded(entry: InstanceView): boolean {
    const { host } = this.#link
    const { id, versions, memberMark } = entry
    if (isKept(versions, false) || this.#link.routeTo(id) !== undefined) return false
    if (host.hasLeft(entry)) this.#left.set(id, memberMark)
    if (this.#left.has(id) && this.#left.get(id) === memberMark) return true
    if (entry.state === 'LEAVING' && handoverIn(versions) === NO_DATA) return true
    const droppedForMs = host.system.now() - (this.#droppedSince.get(id) ?? Number.POSITIVE_INFINITY)
    const waitMs = this.#mayServe ? CUT_OFF_MS : 0 // mutant: dropped-majority-waits
    const member = this.#link.placement?.seats.get(id)?.member ?? id
    return host.isDead(entry) && (host.isAddressInUse(entry, member) || droppedForMs >= waitMs)
  }

  /** Whether this member's seeds have a list, or may have one, in which it has not seen its address. */
  get mayBeListed(): boolean {
    return this.ownMark === undefined && this.lists?.length !== 0
  }

  /** Whether the address is likely to appear there soon. */
  get awaitsListing(): boolean {
    return this.mayBeListed && this.#link.host.system.now() - this.#createdAtMs < LISTED_WITHIN_MS
  }

  /** Whether every list has this member's address, and only those of members that it knows. */
  get areListsCurrent(): boolean {
    return this.lists?.every(({ own, unjoined }) => own !== undefined && unjoined.length === 0) ?? false
  }

  /** Whether a list has dropped an instance, which may nevertheless be running. */
  isDropped(id: string): boolean {
    return this.#droppedSince.has(id) && this.#link.routeTo(id) === undefined
  }

  /** Whether some instance will have ended once it has been dropped for long enough. */
  get isPending(): boolean {
    const { instances } = this.#link.host.view()
    return instances.some((entry) => this.isDropped(entry.id) && !this.hasEnded(entry))
  }

  /** Looks up the lists, unless that has just been done. Does not wait long for DNS. */
  async refresh(): Promise<void> {
    const { host } = this.#link
    const startMs = host.system.now()
    if (this.#lookup === undefined || startMs - this.#lookup.startMs >= LOOKUP_MS)
      this.#lookup = { startMs, done: host.lookUpLists().then((lists) => this.#examine(lists)) }
    await new TimeLimit(host.system, LOOKUP_MS).allows(this.#lookup.done)
  }

  #examine(lists: readonly SeedList[]): void {
    const link = this.#link
    const view = link.host.view()
    this.lists = lists
    for (const id of this.#left.keys()) if (view.instance(id) === undefined) this.#left.delete(id)
    // A list that lacks this member too says nothing about the others: this one may be cut off.
    const own = lists.filter((list) => list.own !== undefined) // mutant: list-has-self
    if (own.length > 0) this.ownMark ??= markOf(own[0]!.seed, own[0]!.own!)
    const stopped = view.instances.filter(({ id, versions }) => !isKept(versions, false) && !link.routeTo(id))
    if (own.length === 0 && stopped.length > 0) return
    const seeds = new Set(own.map(({ seed }) => hashOf(seed)))
    const listed = new Set(
      stopped.length > 0 ? own.flatMap(({ seed, addresses }) => addresses.map((each) => markOf(seed, each))) : [],
    )
    const isDropped = ({ versions }: InstanceView): boolean => {
      const mark = versions.get(LISTED_COMPONENT)
      return mark !== undefined && seeds.has(mark >> 32n) && !listed.has(mark)
    }
    const now = link.host.system.now()
    this.#droppedSince = new Map(stopped.filter(isDropped).map(({ id }) => [id, this.#droppedSince.get(id) ?? now]))
    this.#mayServe = this.#haveQuorum([...this.#droppedSince.keys()])
  }

  #haveQuorum(ids: readonly string[]): boolean {
    const { placement } = this.#link
    if (placement === undefined) return true
    const isQuorum = (all: readonly string[]): boolean => all.filter((id) => ids.includes(id)).length >= quorumOf(all)
    const groups = placement.groupsIn(placement.rangesOf(...ids))
    return isQuorum([...placement.seats.keys()]) || groups.some(({ current }) => isQuorum(current))
  }

  /**
   * Returns the instances of the layout whose data is gone: they have ended, or a process without a disk has restarted
   * under their id. Returns none if any other does not answer, since the data that is left would then be incomplete.
   */
  async gone(): Promise<string[]> {
    const link = this.#link
    const ids = [...(link.placement?.seats.keys() ?? [])]
    const [answers] = await Promise.all([link.poll(ids), this.refresh()])
    const isGone = (id: string): boolean => {
      const entry = link.host.view().instance(id)
      if (entry === undefined || isKept(entry.versions, false)) return false
      return answers.has(id) ? answers.get(id)!.state === 'empty' : this.hasEnded(entry)
    }
    return ids.every((id) => answers.has(id) || isGone(id)) ? ids.filter(isGone) : [] // mutant: all-others-answer
  }

  /** Reports that acknowledged writes of this fraction of the keys may have ended with these instances. */
  reportLoss(ids: readonly string[], share: number): void {
    this.#link.host.logger.warn(
      'instances have ended with their data, and the ring goes on with the writes that remain',
      {
        ring: this.#link.key,
        instances: ids.join(', '),
        shareOfKeys: Number(share.toPrecision(2)),
        code: 'HEARSAY_RING_DATA_LOST',
      },
    )
  }
}
