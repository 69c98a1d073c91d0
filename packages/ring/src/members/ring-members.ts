/** Connects the rings of a node with its membership. */
import { RingDesc } from '../instances/ring-desc.ts'
import type { InstanceView } from '../lookup/ring-view.ts'
import type { AskInstance, RequestTime } from '../requests/owner-request.ts'
import type { DeathWatch } from '../ring-changes.ts'
import type { RingStore } from '../ring-options.ts'
import { nodeSystem, type RingSystem } from '../system.ts'
import { DeadMembers, type MemberEvent } from './dead-members.ts'
import { type MemberMarks, markOfMember } from './marks.ts'
import { OwnInstances } from './own-instances.ts'
import { RingMerges, type RingMergesOptions } from './ring-merges.ts'

export interface RingMembersOptions {
  readonly memberlist: {
    readonly name: string
    on(type: 'member', listener: (event: MemberEvent) => void): unknown
    member(name: string): { readonly name: string; readonly address: string; readonly status: string } | undefined
  }
  readonly store: RingStore & {
    on(
      type: 'change',
      listener: (change: { readonly key: string; readonly value: unknown; readonly deleted?: boolean }) => void,
    ): unknown
  }
  /** Sends a request to a member. */
  readonly request: (member: string, name: string, body: unknown, time: RequestTime) => Promise<unknown>
  /** Creates the error for a request that was not sent. Its code must be UNREACHABLE. */
  readonly unreachable: (message: string) => Error
  /** Tells members of hearsay from Go programs by their incarnation. */
  readonly runsHearsay: (incarnation: number) => boolean
  /** False: entries hold only what dskit would write. */
  readonly writesMarks: boolean
  readonly system: RingSystem | undefined
  /** Gets the warning that the rings show two clusters. */
  readonly warnOfMerge?: RingMergesOptions['warnOfMerge'] | undefined
}

/** To be created before the memberlist starts. */
export class RingMembers extends DeadMembers implements DeathWatch {
  readonly marks: MemberMarks
  readonly #own: OwnInstances
  readonly #merges: RingMerges | undefined
  readonly #options: RingMembersOptions

  constructor(options: RingMembersOptions) {
    const { memberlist, store, runsHearsay, writesMarks, warnOfMerge, system = nodeSystem } = options
    super(runsHearsay, system)
    this.#options = options
    this.#own = new OwnInstances(store, system, () => {
      const self = writesMarks ? memberlist.member(memberlist.name) : undefined
      return self && markOfMember(self)
    })
    this.marks = { isAlive: (mark) => this.isAlive(mark), claim: (key, id) => this.#own.claim(key, id) }
    const merges = warnOfMerge && new RingMerges({ name: memberlist.name, runsHearsay, system, warnOfMerge })
    this.#merges = merges
    if (merges) store.on('change', (change) => merges.storeChanged(change))
    memberlist.on('member', (event) => {
      merges?.memberChanged(event)
      this.memberChanged(event)
      if (event.member.name === memberlist.name) this.#own.resume()
    })
    if (writesMarks) store.on('change', ({ key, value }) => value instanceof RingDesc && this.#own.checkSoon(key))
  }

  /** See {@link AskInstance}. */
  ask(instance: InstanceView, name: string, body: unknown, time: RequestTime): Promise<unknown> {
    const { memberlist, request, unreachable } = this.#options
    const member = this.memberOf(instance)
    if (memberlist.member(member)?.status !== 'suspect') return request(member, name, body, time)
    // The connection to a host that has vanished stays open. A request that is written to it could not go to the next owner.
    return Promise.reject(unreachable(`${member} is suspected of having failed, so the request was not sent`))
  }

  override close(): void {
    super.close()
    this.#own.close()
    this.#merges?.close()
  }
}
