/**
 * Decides which unreachable members a stopping member warns about. A member counts as replaced if this one has
 * connected to a new process since it lost its connection to that member, as it does after a crash but not while it is
 * cut off. For a hearsay member without messaging, an answered probe stands in for the connection.
 */
import type { Memberlist } from '@hearsay/membership'
import { isAlone } from '@hearsay/membership/internal'
import { runsHearsay } from '@hearsay/runtime/internal'
import type { MessagingCore } from '../calls/core.ts'
import { remember } from './departures.ts'

export class Replacements {
  readonly #messaging: MessagingCore
  readonly #runs = new Map<string, string | undefined>()
  readonly #runsHearsay = new Map<string, boolean>()
  /**
   * What has happened since the newest process arrived: true if a member has joined or had a connection, and false if
   * it has a successor. Any other member is current if it is connected.
   */
  readonly #isCurrent = new Map<string, boolean>()

  constructor(memberlist: Memberlist, messaging: MessagingCore) {
    this.#messaging = messaging
    memberlist.use({
      onPing: ({ name }) => {
        if (messaging.isMemberlistOnly(name) && this.#runsHearsay.get(name)) this.connected(name)
      },
    })
    memberlist.on('member', ({ type, member: { name, address, incarnation } }) => {
      // A process can connect before it is listed. It arrives after the other members of the list that names it.
      if (!this.#runsHearsay.has(name) && messaging.isConnected(name))
        void Promise.resolve().then(() => this.#isCurrent.clear())
      remember(this.#runsHearsay, name, runsHearsay(incarnation))
      // Gossip about a process that crashed at its start may arrive after its successor has connected.
      const isSuccessor = (other: string): boolean => other !== name && memberlist.member(other)?.address === address
      // Probes take a while to reach every member, but the last live peer cannot have been replaced.
      const isLastPeer = type === 'fail' && messaging.isMemberlistOnly(name) && isAlone(memberlist)
      if (type === 'join' || isLastPeer) remember(this.#isCurrent, name, true)
      else if ((type === 'suspect' || type === 'fail') && [memberlist.name, ...messaging.connected()].some(isSuccessor))
        remember(this.#isCurrent, name, false)
    })
  }

  /** Called when a connection opens. */
  connected(member: string): void {
    const run = this.#messaging.process(member)?.run
    if (!this.#runs.has(member) || this.#runs.get(member) !== run) this.#isCurrent.clear()
    remember(this.#isCurrent, member, true)
    remember(this.#runs, member, run)
  }

  /** Called when the last connection to a member closes. */
  disconnected(member: string): void {
    this.#isCurrent.getOrInsert(member, true)
  }

  isReplaced(member: string): boolean {
    const isGo = this.#messaging.isMemberlistOnly(member) && !this.#runsHearsay.get(member)
    return !(this.#isCurrent.get(member) ?? this.#messaging.isConnected(member)) && !isGo
  }
}
