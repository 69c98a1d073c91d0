/** Describes splits of a dskit cluster that need an operator's attention. */
import type { ProblemLogger } from '@hearsay/runtime'
import type { Timers } from '@hearsay/runtime/internal'
import type { DeclinedRejoin } from '../sync/dskit-groups.ts'
import type { MemberEvent, PeerTable } from '../types/members.ts'
import type { MemberProblem } from '../types/problems.ts'

/** Time from the failure of the last peer until a member reports that it is cut off. */
const ISOLATED_AFTER_MS = 120_000

const reasons: Readonly<Record<DeclinedRejoin['reason'], string>> = {
  unrelated: 'are not known to have been part of this cluster, and joining them would merge the rings of both',
  expired:
    'have been apart from this cluster for longer than tombstones last, and joining them could revive removed instances',
}

export const declinedProblem = ({ address, reason }: DeclinedRejoin): MemberProblem => ({
  code: 'HEARSAY_REJOIN_DECLINED',
  message:
    `did not reconnect to ${address}: its servers ${reasons[reason]}; restart the members of one group, ` +
    'or set rejoinEveryMs (-memberlist.rejoin-interval) to join the seeds regardless',
})

/** Reports a member whose last peer has failed, and that has found no other since. */
export class Isolation {
  problem: MemberProblem | undefined
  readonly #system: Timers
  readonly #logger: ProblemLogger | undefined
  /** Cancels the report. It stays set afterwards, so that one isolation is reported once. */
  #disarm: (() => void) | undefined

  constructor(system: Timers, logger: ProblemLogger | undefined) {
    this.#system = system
    this.#logger = logger
  }

  observe({ type }: MemberEvent, table: PeerTable): void {
    if (table.liveCount > 1 || table.status(table.selfIndex) === 'left') this.end()
    else if (type === 'fail') this.#disarm ??= this.#system.arm(ISOLATED_AFTER_MS, () => this.#report(), false)
  }

  #report(): void {
    this.problem = {
      code: 'HEARSAY_MEMBER_ISOLATED',
      message:
        'all other members have been unreachable for over two minutes; check the network, and that the seeds (join, -memberlist.join) lead to running members',
    }
    this.#logger?.warn(this.problem.message, { code: this.problem.code })
  }

  end(): void {
    this.#disarm?.()
    this.#disarm = undefined
    this.problem = undefined
  }
}
