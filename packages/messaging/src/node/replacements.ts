/**
 * Decides which unreachable members a stopping member warns about. A member counts as replaced if this one has
 * connected to a new process since it lost its connection to that member, as it does after a crash but not while it is
 * cut off.
 */
import type { Memberlist } from '@hearsay/membership'
import type { Messaging } from '../calls/messaging.ts'
import { remember } from './departures.ts'

export class Replacements {
  readonly #messaging: Messaging
  readonly #runs = new Map<string, string | undefined>()
  /** The members that have joined or had a connection since the first connection to the newest process. */
  #current = new Map<string, true>()

  constructor(memberlist: Memberlist, messaging: Messaging) {
    this.#messaging = messaging
    memberlist.on('member', ({ type, member: { name, address } }) => {
      // Gossip about a process that crashed at its start may arrive after its successor has connected.
      const isSuccessor = (other: string): boolean => other !== name && memberlist.member(other)?.address === address
      if (type === 'join') remember(this.#current, name, true)
      else if ((type === 'suspect' || type === 'fail') && [memberlist.name, ...messaging.connected()].some(isSuccessor))
        this.#current.delete(name)
    })
  }

  /** Called when a connection opens. */
  connected(member: string): void {
    const run = this.#messaging.process(member)?.run
    if (!this.#runs.has(member) || this.#runs.get(member) !== run)
      this.#current = new Map(this.#messaging.connected().map((name) => [name, true]))
    remember(this.#current, member, true)
    remember(this.#runs, member, run)
  }

  isReplaced(member: string): boolean {
    return !this.#current.has(member) && !this.#messaging.isMemberlistOnly(member)
  }
}
