/** Connects the moves of a member's rings to its memberlist and its messaging. */
import type { ProblemLogger } from '@hearsay/runtime'
import { advertises, runsHearsay, type TimeLimit } from '@hearsay/runtime/internal'
import { RingError } from '../errors.ts'
import { markOfMember } from '../instances/marks.ts'
import type { MemberDeathWatch, WatchDeathsOptions } from '../members/watch-deaths.ts'
import type { MovesHost, SeedList } from '../moves/host.ts'
import { type InstanceRequest, type MemberRequest, MOVES_REQUEST } from '../moves/protocol.ts'
import { RingMoves } from '../moves/ring-moves.ts'
import type { RingProblem } from '../moves/waits.ts'
import type { RequestTime } from '../options/ask-instance.ts'
import type { RingSystem } from '../system.ts'
import { encodeMoveReport } from './move-reports.ts'
import type { Ring } from './ring.ts'

/** Maximum number of rings for which a member answers without having opened them. */
export const MAX_WITNESSED_RINGS = 1024

/**
 * The time in which a running cluster finds a seed that has restarted. Its members dial it every 2 s, but a dial to a
 * host that was down takes 10 s to fail. On loopback, a dial fails at once.
 */
const FOUND_WITHIN_MS = 12_000
const FOUND_ON_LOOPBACK_MS = 3000
/** How long a leave waits for replicas to take its last reports. */
const LAST_REPORT_MS = 500
const LOOPBACK = /^(127\.|\[::1\])/

/** What rings use of a member's `Seeds`. */
export interface MemberSeeds extends Readonly<Record<'areAllOthers' | 'hasAny' | 'joined', boolean>> {
  lookUpLists(): Promise<readonly SeedList[]>
}

export interface MemberMovesOptions {
  /** Whether all members run in this process, as in samples and tests. */
  readonly isInProcess: boolean
  readonly memberlist: WatchDeathsOptions['memberlist'] & {
    readonly address: string
    reportMoves(report: () => string): void
    readonly seeds: MemberSeeds
  }
  readonly messaging: {
    handle(name: string, handler: (body: never) => unknown): unknown
    request(member: string, name: string, body: unknown, time: RequestTime): Promise<unknown>
  }
  readonly deaths: MemberDeathWatch
  readonly system: RingSystem
  readonly logger: Pick<ProblemLogger, 'warn'>
  /** Creates a ring that is only used for lookups and for removing entries. */
  createReader(key: string): Ring
}

export class MemberMoves {
  readonly #options: MemberMovesOptions
  readonly #startMs: number
  readonly #rings = new Map<string, RingMoves>()

  constructor(options: MemberMovesOptions) {
    this.#options = options
    this.#startMs = options.system.now()
    options.messaging.handle(MOVES_REQUEST, (request: InstanceRequest | MemberRequest) => {
      if (!this.#rings.has(request.ring) && this.#rings.size >= MAX_WITNESSED_RINGS)
        throw new RingError('MOVE_FAILED', `this member already takes part in ${MAX_WITNESSED_RINGS} rings`)
      return this.of(request.ring).answer(request)
    })
    options.memberlist.reportMoves(() =>
      encodeMoveReport([...this.#rings].flatMap(([key, { localStatus }]) => (localStatus ? [[key, localStatus]] : []))),
    )
  }

  find(key: string): RingMoves | undefined {
    return this.#rings.get(key)
  }

  of(key: string): RingMoves {
    return this.#rings.getOrInsertComputed(key, () => new RingMoves(key, this.#hostOf(key)))
  }

  problems(): RingProblem[] {
    return [...this.#rings.values()].flatMap((ring) => ring.problems())
  }

  /** Tells the replicas of the writes that they have missed, before the member ends. */
  async reportMisses(limit: TimeLimit): Promise<void> {
    const reports = [...this.#rings.values()].flatMap((ring) => ring.reportMisses())
    if (reports.length > 0) await limit.part(LAST_REPORT_MS).allows(Promise.all(reports))
  }

  close(): void {
    for (const ring of this.#rings.values()) ring.close()
  }

  #hostOf(key: string): MovesHost {
    const { memberlist, messaging, deaths, system, logger, createReader } = this.#options
    const reader = createReader(key)
    const cluster = deaths.marks!.cluster!
    const live = () => memberlist.members().filter(({ status }) => status === 'alive' || status === 'suspect')
    return {
      name: memberlist.name,
      system,
      logger,
      view: () => reader.view(),
      isDead: (instance) => deaths.isDead(instance),
      memberOf: (instance) => (deaths.isDead(instance) ? undefined : deaths.hearsayMemberOf(instance)),
      isLive: (member) => cluster.member(member)?.isLive ?? false,
      isAddressInUse: (instance, name) => {
        const former = cluster.member(deaths.hearsayMemberOf(instance) ?? '')?.address
        // A member that is no longer listed can be recognized by the mark.
        const wasAt = (address: string): boolean => markOfMember({ name, address }) === instance.memberMark
        return live().some(
          ({ address }) => address === instance.address || address === former || (!former && wasAt(address)),
        )
      },
      members: () =>
        live()
          .filter(({ incarnation }) => runsHearsay(incarnation))
          .sort((a, b) => a.incarnation - b.incarnation || (a.name < b.name ? -1 : 1))
          .map(({ name }) => name),
      hasLeft: (instance) => memberlist.member(deaths.hearsayMemberOf(instance) ?? '')?.status === 'left',
      knowsCompanions: (name) =>
        (name === undefined
          ? live().filter(({ incarnation }) => runsHearsay(incarnation))
          : [memberlist.member(name)]
        ).every((member) => advertises(member, 'movesTogether')),
      hasSeeds: () => memberlist.seeds.hasAny,
      lookUpLists: () => memberlist.seeds.lookUpLists(),
      isUnjoined: () => memberlist.seeds.areAllOthers && !memberlist.seeds.joined,
      isNew: () =>
        !this.#options.isInProcess &&
        system.now() - this.#startMs < (LOOPBACK.test(memberlist.address) ? FOUND_ON_LOOPBACK_MS : FOUND_WITHIN_MS),
      request: (member, body, time) => messaging.request(member, MOVES_REQUEST, body, time),
      watch: (onChange) => cluster.watch(key, onChange),
      removeEntry: (id) => reader.removeEntry(id),
    }
  }
}
