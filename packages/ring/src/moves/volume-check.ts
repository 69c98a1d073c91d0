/** Recognizes an old copy of an instance's volume, by a generation that grows while it runs and that others remember. */
import { pause, shown, whenAborted } from '@hearsay/runtime/internal'
import type { Holder } from './holder.ts'
import type { RingLink } from './link.ts'
import { named } from './waits.ts'

/** Number of instances with which one compares layouts in a round. */
export const PEERS_PER_ROUND = 3
/** How long an instance that starts waits for further peers after the first has responded. */
const CHECK_WAIT_MS = 500
/** How long an instance that has restarted waits for DNS, which takes up to 30 s to list a new pod. */
const LATE_LIST_MS = 45_000
/** A container that restarts keeps its address, so an old list has it too. The others then dial it every 2 s. */
const DIALLED_WITHIN_MS = 3000
const RETRY_MS = 250

export class VolumeCheck {
  readonly #link: RingLink
  readonly #holder: Holder
  /**
   * Set if the data is from the volume. A generation between these two was reported by an earlier process after the
   * volume was written. `unasked` has the instances that have not said which they know.
   */
  #volume: { readonly savedGeneration: number; ownGeneration: number; readonly unasked: Set<string> } | undefined

  constructor(link: RingLink, holder: Holder) {
    this.#link = link
    this.#holder = holder
  }

  /** Called when the instance copies its data anew. */
  reset(): void {
    this.#volume = undefined
  }

  /**
   * Checks the volume of an instance that is joining. DNS may still list only the former addresses of the others, and a
   * deploy would go on without them, so it waits until the list is current. It cannot wait for the others themselves: after
   * a full stop, a StatefulSet starts the next pod only when this one is ready.
   */
  async checkAtStart(signal: AbortSignal): Promise<void> {
    const [link, holder] = [this.#link, this.#holder]
    const { system } = link.host
    const subject = `join ${holder.id}`
    try {
      for (const startMs = system.now(); ; await link.pause(RETRY_MS, signal)) {
        signal.throwIfAborted()
        await this.check(signal)
        const missing = holder.hasData ? this.#lastSeenRunning() : []
        const hasReached = holder.isChecked && missing.some((id) => link.routeTo(id) !== undefined)
        if (missing.length === 0 || hasReached || system.now() - startMs >= LATE_LIST_MS) return
        await link.endings.refresh()
        const mayBeDialled = link.endings.lists?.length !== 0 && system.now() - startMs < DIALLED_WITHIN_MS
        if (link.endings.areListsCurrent && !mayBeDialled) return // mutant: restart-awaits-list
        link.waits.note(
          subject,
          `${shown(holder.id)} has not reached the other instances of the ring ${link.key} (${named(missing)}), and waits for DNS to list them. Check the seeds and the network`,
        )
      }
    } finally {
      link.waits.end(subject)
    }
  }

  /** Returns the other instances whose entries do not say that they have stopped. */
  #lastSeenRunning(): string[] {
    const { host, layout } = this.#link
    const isRunning = (id: string): boolean => id !== this.#holder.id && host.view().instance(id)?.state !== 'LEAVING'
    return layout!.seats.map(({ id }) => id).filter(isRunning)
  }

  /**
   * Asks the other instances whether this one has run since its volume was written. It serves only after an answer, and
   * asks those that are stopped when they return.
   */
  async check(signal: AbortSignal): Promise<void> {
    const [link, holder] = [this.#link, this.#holder]
    if (!holder.hasData) return
    const { isChecked, record } = holder
    const others = link.layout!.seats.flatMap(({ id }) => (id === holder.id ? [] : [id]))
    if (!isChecked)
      this.#volume ??= {
        savedGeneration: record.generation,
        ownGeneration: Number.POSITIVE_INFINITY,
        unasked: new Set(others),
      }
    const asked = isChecked ? others.filter((id) => this.#volume?.unasked.has(id) && link.routeTo(id)) : others
    if (isChecked && asked.length === 0) return
    let answerCount = 0
    const ended = new AbortController()
    const ask = async (id: string): Promise<void> => {
      if (!this.#learn(id, await link.hello(id, { from: holder.id }))) return
      if (++answerCount === 1) void pause(link.host.system, CHECK_WAIT_MS, ended.signal).then(() => ended.abort())
    }
    const stopListening = whenAborted(signal, () => ended.abort())
    await Promise.race([
      Promise.all(asked.map(ask)),
      new Promise((resolve) => whenAborted(ended.signal, () => resolve(null))),
    ])
    stopListening()
    ended.abort()
    if (isChecked) return
    // Alone, it is no quorum anyway.
    holder.isChecked = answerCount > 0 || others.length === 0 || link.placement?.quorum === 1
    if (holder.isChecked && holder.hasData) await this.compare(true).catch(() => {})
  }

  /** Notes the generation that another instance knows of this one. Returns whether it has answered. */
  #learn(id: string, answer: { readonly generation: number } | undefined): boolean {
    if (answer === undefined) return false
    const [{ record }, volume, { generation }] = [this.#holder, this.#volume, answer]
    const isOld = volume !== undefined && generation > volume.savedGeneration && generation < volume.ownGeneration
    if (isOld) record.filled = null // mutant: old-volume
    record.generation = Math.max(record.generation, generation)
    volume?.unasked.delete(id)
    return true
  }

  /** Compares layouts with other instances, and tells them the volume's generation. */
  async compare(withAll: boolean): Promise<void> {
    const [link, holder] = [this.#link, this.#holder]
    const { record } = holder
    const others = (link.layout?.seats ?? []).flatMap(({ id }) => (id === holder.id ? [] : [id]))
    // The clock keeps it above the generations of a lost volume, which a stopped instance may remember.
    const raised = Math.max(record.generation + 1, Math.floor(link.host.system.wallNow()))
    if (holder.isChecked && (withAll || holder.hasServed)) record.generation = raised
    if (holder.isChecked && this.#volume) this.#volume.ownGeneration = Math.min(this.#volume.ownGeneration, raised)
    holder.hasServed = false
    const { generation } = record
    await holder.save()
    const asked = link.sample(others, withAll ? others.length : PEERS_PER_ROUND)
    const ended = new AbortController()
    const isDone = Promise.all(
      asked.map(async (id) => this.#learn(id, await link.hello(id, { from: holder.id, generation }))),
    )
    await Promise.race([isDone, pause(link.host.system, CHECK_WAIT_MS, ended.signal)]).finally(() => ended.abort())
    await holder.save()
  }
}
