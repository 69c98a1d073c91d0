/** Removes the stopped instances that are not kept, since they would return empty. */
import { codeOf, messageOf } from '@hearsay/runtime/internal'
import { handoverIn, isKept, lineageIn, NO_DATA } from '../instances/marks.ts'
import type { InstanceView } from '../lookup/instance-view.ts'
import type { RingLink } from './link.ts'
import { runMove } from './mover.ts'

/** How long the removal of a dead instance may go without progress. */
export const FORGET_STALL_MS = 10_000
/** How long an instance that has joined waits for the verdict on those that were silent, which it may be replacing. */
const REPLACES_FOR_MS = 60_000

export class Removals {
  readonly #link: RingLink
  /** How long a stopped instance stays, unless it has ended, or another joins or leaves. */
  readonly #forgetAfterMs: number
  #stoppedSince = new Map<string, number>()
  #silentAtJoin: { readonly ids: readonly string[]; readonly untilMs: number } | undefined

  constructor(link: RingLink, forgetAfterMs: number) {
    this.#link = link
    this.#forgetAfterMs = forgetAfterMs
  }

  get hasStopped(): boolean {
    return this.#stoppedSince.size > 0
  }

  get isReplacing(): boolean {
    return this.#replaced.length > 0
  }

  /** Called when the instance has joined. Those that do not answer now are removed as soon as they are dead. */
  async noteSilent(): Promise<void> {
    const link = this.#link
    const ids = [...link.placement!.seats.keys()]
    const answers = await link.poll(ids)
    this.#silentAtJoin = {
      ids: ids.filter((id) => !answers.has(id)),
      untilMs: link.host.system.now() + REPLACES_FOR_MS,
    }
  }

  /** Removes those that are due. Between two rounds, only if any may have ended. */
  async tend(isRound: boolean, signal: AbortSignal): Promise<void> {
    const { endings } = this.#link
    const stopped = this.#observe().filter(({ id }) => this.#isSeated(id))
    if (stopped.length > 0) await endings.refresh()
    const isUrgent = stopped.some((entry) => endings.hasEnded(entry) || (isRound && endings.isDropped(entry.id)))
    if (isRound || isUrgent || this.isReplacing) await this.removeExpired(signal)
  }

  removeExpired(signal: AbortSignal): Promise<void> {
    return this.#remove(this.#forgetAfterMs, signal)
  }

  removeStopped(signal: AbortSignal): Promise<void> {
    return this.#remove(0, signal)
  }

  close(): void {
    for (const id of this.#stoppedSince.keys()) this.#link.waits.end(`removal ${id}`)
  }

  get #replaced(): readonly string[] {
    const silent = this.#silentAtJoin
    return silent && this.#link.host.system.now() < silent.untilMs ? silent.ids : []
  }

  #isSeated(id: string): boolean {
    return this.#link.placement?.seats.has(id) ?? false
  }

  /** Returns the stopped instances that the ring will do without. */
  #observe(): InstanceView[] {
    const link = this.#link
    const isLeftOver = (entry: InstanceView): boolean => {
      const { id, versions } = entry
      if (handoverIn(versions) === undefined) return false
      if (this.#isSeated(id)) return !isKept(versions, false)
      const isRemoved = link.layout !== undefined && lineageIn(versions) === link.layout.lineage
      return handoverIn(versions) === NO_DATA || isRemoved || link.endings.hasEnded(entry)
    }
    const isStopped = (entry: InstanceView): boolean =>
      (link.host.isDead(entry) || !entry.isHeartbeatHealthy || entry.state === 'LEAVING') && !link.routeTo(entry.id)
    const stopped = link.host.view().instances.filter((entry) => isStopped(entry) && isLeftOver(entry))
    const before = this.#stoppedSince
    this.#stoppedSince = new Map(stopped.map(({ id }) => [id, before.get(id) ?? link.host.system.now()]))
    for (const id of before.keys()) if (!this.#stoppedSince.has(id)) link.waits.end(`removal ${id}`)
    return stopped
  }

  /** A removal that lacks instances is left for later, or for `forget`. */
  async #remove(afterMs: number, signal: AbortSignal): Promise<void> {
    const link = this.#link
    const { endings, host, waits } = link
    for (const entry of this.#observe()) {
      const { id } = entry
      const isNeeded = (): boolean => this.#isSeated(id) && link.routeTo(id) === undefined
      const isExpired = host.system.now() - (this.#stoppedSince.get(id) ?? 0) >= afterMs
      const isDue = isExpired || this.#replaced.includes(id) || endings.hasEnded(entry) || endings.isDropped(id)
      if (this.#isSeated(id) && !isDue) continue
      await runMove(link, { kind: 'leave', id, isNeeded, stallMs: FORGET_STALL_MS, blockedMs: 0, signal }).catch(
        (error: unknown) => codeOf(error) === 'MOVE_BLOCKED' && waits.note(`removal ${id}`, messageOf(error)),
      )
      if (!this.#isSeated(id) && link.routeTo(id) === undefined) await host.removeEntry(id)
    }
  }
}
