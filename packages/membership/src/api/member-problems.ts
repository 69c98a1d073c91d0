/** Collects the problems that `Memberlist.problems` reports, from the effects of the state machine. */

import type { EffectOf } from '../io/streams.ts'
import type { Machine } from '../machine/machine.ts'
import type { MemberlistSettings } from '../options/options.ts'
import type { MemberEvent } from '../types/members.ts'
import { type MemberProblem, nameInUse } from '../types/problems.ts'
import { AdvertisedAddress } from './advertised-address.ts'
import { declinedProblem, Isolation } from './split-diagnostics.ts'

/** How long a name conflict is reported after it was last confirmed. Push/pulls renew the confirmation. */
const NAME_PROBLEM_MS = 5 * 60_000

export class MemberProblems {
  readonly advertised: AdvertisedAddress
  readonly #settings: MemberlistSettings
  readonly #machine: Pick<Machine, 'table' | 'dskitGroups'>
  readonly #isolation: Isolation
  #nameConflict: { readonly message: string; readonly untilMs: number } | undefined

  constructor(settings: MemberlistSettings, machine: Pick<Machine, 'table' | 'dskitGroups'>, advertised: string) {
    this.advertised = new AdvertisedAddress(advertised, settings.system, settings.logger, settings.isPartOfNode)
    this.#settings = settings
    this.#machine = machine
    this.#isolation = new Isolation(settings.system, settings.logger)
  }

  list(): MemberProblem[] {
    const now = this.#settings.system.now()
    const conflict = this.#nameConflict
    const name = conflict && now <= conflict.untilMs ? { ...nameInUse, message: conflict.message } : undefined
    const declined = this.#machine.dskitGroups.declined(now)
    const split = declined ? declinedProblem(declined) : this.#isolation.problem
    return [this.advertised.problem, name, split].filter((problem) => problem !== undefined)
  }

  memberEvent(event: MemberEvent): void {
    // A failed probe may be caused by a problem with this host's own address.
    if (event.evidence.probe) this.advertised.check()
    if (this.#settings.transport.carriedPackets) this.#isolation.observe(event, this.#machine.table)
  }

  nameInUse(conflict: EffectOf<'name-in-use'>): void {
    if (conflict.name !== this.#settings.name) return
    this.#nameConflict = { message: sharedName(conflict), untilMs: this.#settings.system.now() + NAME_PROBLEM_MS }
  }

  forgetNameConflict(): void {
    this.#nameConflict = undefined
  }

  rejoinDeclined(declined: EffectOf<'rejoin-declined'>): void {
    const { message, code } = declinedProblem(declined)
    this.#settings.logger?.warn(message, { code })
  }

  stop(): void {
    this.#isolation.end()
  }
}

const sharedName = ({ name, address, claimedBy }: EffectOf<'name-in-use'>): string =>
  `the name ${name} is also used by the live member at ${claimedBy}, so some members reject this one at ${address}; ` +
  'give each member a unique name'
