/** A member in the shape of a node. `createNode` returns one, and the packages that take a node get one. */
import type { ProblemLogger } from '@hearsay/runtime'
import type { MemberClient } from '@hearsay/runtime/internal'
import type { Keyring } from '@hearsay/wire'
import type { MemberlistMetrics } from '../io/metrics.ts'
import type { TaggedMember, TaggedMemberEvent } from '../options/member-tags.ts'
import type { MemberlistSettings } from '../options/options.ts'
import type { Seeds } from '../seeds/seeds.ts'
import type { Parts, SeedStatus } from '../types/parts.ts'
import type { MemberProblem } from '../types/problems.ts'

interface SignalOption {
  readonly signal?: AbortSignal | undefined
}

/** What this file reads of a `Memberlist`. */
interface Memberlist {
  readonly name: string
  readonly address: string
  readonly bootId: string
  readonly phase: string
  readonly self: TaggedMember
  readonly settings: MemberlistSettings
  readonly parts: Parts
  readonly isStarting: boolean
  readonly shutdown: { readonly isLeaving: boolean; readonly clients: Set<MemberClient> }
  readonly seeds: Seeds
  members(filter?: unknown): readonly TaggedMember[]
  member(name: string): TaggedMember | undefined
  events(options?: SignalOption): AsyncIterableIterator<TaggedMemberEvent>
  problems(): readonly MemberProblem[]
  metrics(): MemberlistMetrics
}

interface OwnMetrics {
  readonly membership: MemberlistMetrics
  readonly transport: ReturnType<MemberlistSettings['transport']['stats']>
}

/** The methods of the parts are assigned to it. `HearsayNode` and `NodeInternals` document its members. */
export class NodeView {
  readonly name: string
  readonly bootId: string
  readonly #memberlist: Memberlist
  readonly #problemSources: (() => readonly MemberProblem[])[] = []
  #hasJoined = false

  constructor(memberlist: Memberlist) {
    this.name = memberlist.name
    this.bootId = memberlist.bootId
    this.#memberlist = memberlist
  }

  get address(): string {
    return this.#memberlist.address
  }

  get joined(): boolean {
    const { phase, isStarting, parts, seeds } = this.#memberlist
    if (this.#hasJoined || phase === 'new' || isStarting || parts.store?.isMergingState) return this.#hasJoined
    this.#hasJoined = seeds.joined
    return this.#hasJoined
  }

  get keyring(): Keyring {
    return this.#memberlist.settings.encryption.keyring
  }

  get encryption(): { readonly verifyIncoming: boolean; readonly verifyOutgoing: boolean } {
    const { verifyIncoming = true, verifyOutgoing = true } = this.#memberlist.settings.encryption
    return { verifyIncoming, verifyOutgoing }
  }

  get isLeaving(): boolean {
    return this.#memberlist.shutdown.isLeaving
  }

  get sharedSystem(): MemberlistSettings['system'] | undefined {
    const { hasInjectedSystem, system } = this.#memberlist.settings
    return hasInjectedSystem ? system : undefined
  }

  get sharedLogger(): ProblemLogger | undefined {
    return this.#memberlist.settings.logger
  }

  get dataDir(): string | undefined {
    return this.#memberlist.parts.store?.files?.path
  }

  addClient(client: MemberClient): void {
    this.#memberlist.shutdown.clients.add(client)
  }

  members(filter?: unknown): readonly TaggedMember[] {
    return this.#memberlist.members(filter)
  }

  member(name: string): TaggedMember | undefined {
    return this.#memberlist.member(name)
  }

  events(options?: SignalOption): AsyncIterableIterator<TaggedMemberEvent> {
    return this.#memberlist.events(options)
  }

  seeds(): readonly SeedStatus[] {
    return this.#memberlist.seeds.status()
  }

  /** `MemberRings` has its own. */
  rings(): readonly string[] {
    return []
  }

  addProblemSource(source: () => readonly MemberProblem[]): void {
    this.#problemSources.push(source)
  }

  problems(): readonly MemberProblem[] {
    const { messaging, store, rings } = this.#memberlist.parts
    const own = [this.#memberlist, messaging, store, rings].flatMap((part) => part?.problems() ?? [])
    return [...own, ...this.#problemSources.flatMap((source) => source())]
  }

  metrics(): OwnMetrics {
    const { parts, settings } = this.#memberlist
    const ofParts = { ...parts.store?.metrics(), ...parts.messaging?.metrics() }
    return { membership: this.#memberlist.metrics(), transport: settings.transport.stats(), ...ofParts }
  }
}
