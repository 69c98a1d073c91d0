/** A member in the shape of a node, for the packages that take either. Its parts add their own methods. */
import type { ProblemLogger } from '@hearsay/runtime'
import { type NodeView, startedAtMs, uuid } from '@hearsay/runtime/internal'
import type { Encryption, Keyring } from '@hearsay/wire'
import type { MemberProblem } from '../contract/problems.ts'
import type { TaggedMember, TaggedMemberEvent } from '../io/member-tags.ts'
import type { MemberlistMetrics } from '../io/metrics.ts'
import type { MemberlistSettings } from '../io/options.ts'
import type { JoinedSeed } from '../seeds/join-seeds.ts'

interface SignalOption {
  readonly signal?: AbortSignal | undefined
}

/** What this file reads of a `Memberlist`. */
interface Memberlist {
  readonly name: string
  readonly address: string
  readonly phase: string
  readonly self: TaggedMember
  readonly keyring: Keyring
  readonly encryption: Encryption
  readonly startup: { readonly isRunning: boolean }
  readonly shutdown: { readonly isLeaving: boolean }
  readonly hasSeeds: boolean
  readonly hasOnlyOtherSeeds: boolean
  readonly hasJoined: boolean
  readonly isFetchingState: boolean
  hasJoinedSeed(seed: string): boolean
  members(): readonly TaggedMember[]
  member(name: string): TaggedMember | undefined
  events(options: SignalOption): AsyncIterableIterator<TaggedMemberEvent>
  problems(): readonly MemberProblem[]
  metrics(): MemberlistMetrics
}

interface SeedStatus {
  readonly seed: string
  readonly outcome: 'pending' | 'joined' | 'failed'
  readonly reason?: string
}

interface OwnMetrics {
  readonly membership: MemberlistMetrics
  readonly transport: ReturnType<MemberlistSettings['transport']['stats']>
}

export class MemberAsNode implements NodeView {
  /** The results of the application's latest join. A `SeedJoiner` has its own, and replaces `seeds` and `joined`. */
  latestJoin: readonly JoinedSeed[] = []
  readonly #memberlist: Memberlist
  readonly #settings: MemberlistSettings
  readonly #problemSources: (() => readonly MemberProblem[])[] = []
  readonly #metricSources: (() => object)[] = []
  #bootId: string | undefined
  #hasJoined = false

  constructor(memberlist: Memberlist, settings: MemberlistSettings) {
    this.#memberlist = memberlist
    this.#settings = settings
  }

  provide(members: object): void {
    Object.defineProperties(this, Object.getOwnPropertyDescriptors(members))
  }

  addMetrics(source: () => object): void {
    this.#metricSources.push(source)
  }

  addProblemSource(source: () => readonly MemberProblem[]): void {
    this.#problemSources.push(source)
  }

  get name(): string {
    return this.#memberlist.name
  }

  get address(): string {
    return this.#memberlist.address
  }

  get bootId(): string {
    this.#bootId ??= uuid(this.#settings.system)
    return this.#bootId
  }

  /** Whether the member has the state of its seeds' cluster, or has no seed but itself. */
  get joined(): boolean {
    const memberlist = this.#memberlist
    if (this.#hasJoined) return true
    if (memberlist.phase !== 'running' || memberlist.startup.isRunning) return false
    if (!memberlist.hasSeeds) return true
    if (memberlist.isFetchingState) return false
    const seeds = this.seeds()
    const isJoined = ({ outcome }: SeedStatus): boolean => outcome === 'joined'
    this.#hasJoined = memberlist.hasJoined
      ? !memberlist.hasOnlyOtherSeeds || seeds.some(isJoined) || hasOlderMember(memberlist)
      : seeds.length > 0 && seeds.every(isJoined)
    return this.#hasJoined
  }

  get keyring(): Keyring {
    return this.#memberlist.keyring
  }

  get encryption(): { readonly verifyIncoming: boolean; readonly verifyOutgoing: boolean } {
    const { verifyIncoming = true, verifyOutgoing = true } = this.#memberlist.encryption
    return { verifyIncoming, verifyOutgoing }
  }

  get isLeaving(): boolean {
    return this.#memberlist.shutdown.isLeaving
  }

  get sharedSystem(): MemberlistSettings['system'] | undefined {
    return this.#settings.hasInjectedSystem ? this.#settings.system : undefined
  }

  get sharedLogger(): ProblemLogger | undefined {
    return this.#settings.logger
  }

  members(): readonly TaggedMember[] {
    return this.#memberlist.members()
  }

  member(name: string): TaggedMember | undefined {
    return this.#memberlist.member(name)
  }

  events(options: SignalOption): AsyncIterableIterator<TaggedMemberEvent> {
    return this.#memberlist.events(options)
  }

  seeds(): readonly SeedStatus[] {
    return this.latestJoin.map((result) => {
      const { seed } = result
      if (result.ok || result.isSelf || this.#memberlist.hasJoinedSeed(seed)) return { seed, outcome: 'joined' }
      return { seed, outcome: 'failed', reason: result.reason }
    })
  }

  /** `MemberRings` replaces this. */
  rings(): readonly string[] {
    return []
  }

  problems(): readonly MemberProblem[] {
    return [...this.#memberlist.problems(), ...this.#problemSources.flatMap((source) => source())]
  }

  metrics(): OwnMetrics {
    const own = { membership: this.#memberlist.metrics(), transport: this.#settings.transport.stats() }
    return Object.assign(own, ...this.#metricSources.map((source) => source()))
  }
}

/** Whether a live member started before this one, so that this one has joined its cluster and not the reverse. */
export function hasOlderMember(memberlist: Memberlist): boolean {
  const ownMs = startedAtMs(memberlist.self.incarnation) ?? Number.NEGATIVE_INFINITY
  return memberlist
    .members()
    .some(({ status, incarnation }) => status === 'alive' && (startedAtMs(incarnation) ?? ownMs) < ownMs)
}
