/** Finds the instances that requests to replicas treat specially: new ones, and those with other settings. */
import { shown } from '@hearsay/runtime/internal'
import { RingError } from '../errors.ts'
import { InstanceState } from '../instances/instance-desc.ts'
import { isNew } from '../instances/marks.ts'
import { DEFAULT_REPLICATION_FACTOR, type RingSettings } from '../instances/stated-settings.ts'
import type { InstanceView } from '../lookup/instance-view.ts'
import type { RingView } from '../lookup/ring-view.ts'
import type { Topology } from '../lookup/topology.ts'
import type { RingOptions } from '../options/ring-options.ts'

/** A ring as requests to replicas see it. */
export interface SurveyedRing {
  /** Every instance, including dead ones: leaving them out would move keys to other replicas. */
  readonly whole: RingView
  /** The instances that count in quorums, which are all but the new ones. */
  readonly current: RingView
  /** The ring once its new instances are ACTIVE, or `undefined` if none is joining. */
  readonly future: RingView | undefined
}

const placementOf = ({ replicationFactor = DEFAULT_REPLICATION_FACTOR, zoneAwareness = false }: RingSettings) =>
  `replicationFactor: ${replicationFactor}, zoneAwareness: ${zoneAwareness}`

/** Examines only the entries that have changed, so that a heartbeat costs the same in a ring of any size. */
export class RingSurvey {
  readonly #options: RingOptions
  readonly #placement: string
  // Invariant: these are the instances of `#examined` that are new, and that publish another placement.
  readonly #new = new Set<string>()
  readonly #differing = new Set<string>()
  #examined: RingView | undefined
  #last: SurveyedRing | undefined
  /** The subrings of `#last` by the ids that they omit. They are reused, because shards are cached with them. */
  #parts = new Map<string, Topology>()

  constructor(options: RingOptions) {
    this.#options = options
    this.#placement = placementOf(options)
  }

  /** Throws {@link RingError} SETTINGS_DIFFER if a running instance places keys differently. */
  of(view: RingView): SurveyedRing {
    this.#examine(view)
    if (this.#differing.size > 0) for (const id of this.#differing) this.#assertStopped(view.instance(id)!)
    if (view !== this.#last?.whole) this.#last = this.#divide(view)
    return this.#last
  }

  /** The check of {@link of} for a ring with `handover`, which refuses the join of a new instance instead. */
  assertHoldersAgree(view: RingView): void {
    this.#examine(view)
    if (this.#differing.size > 0)
      for (const id of this.#differing) if (!this.#new.has(id)) this.#assertStopped(view.instance(id)!)
  }

  #examine(whole: RingView): void {
    if (whole === this.#examined) return
    const before = this.#examined?.roster
    this.#examined = whole
    for (const { id, versions, settings } of before ? whole.roster.renewedSince(before) : whole.instances) {
      include(this.#new, id, isNew(versions))
      include(this.#differing, id, settings !== undefined && placementOf(settings) !== this.#placement)
    }
    for (const ids of [this.#new, this.#differing]) for (const id of ids) include(ids, id, !!whole.instance(id))
  }

  #divide(whole: RingView): SurveyedRing {
    const known = this.#last?.whole.roster.topology === whole.roster.topology ? this.#parts : undefined
    this.#parts = new Map()
    const without = (ids: readonly string[]): RingView => {
      if (ids.length === 0) return whole
      const key = JSON.stringify(ids)
      const topology = known?.get(key) ?? whole.without(new Set(ids)).roster.topology
      this.#parts.set(key, topology)
      return whole.part(topology)
    }
    const all = [...this.#new]
    const stopped = all.filter((id) => whole.instance(id)!.stateNumber === InstanceState.LEAVING)
    return { whole, current: without(all), future: stopped.length < all.length ? without(stopped) : undefined }
  }

  #assertStopped(instance: InstanceView): void {
    const { key, deaths } = this.#options
    if (!instance.isHeartbeatHealthy || deaths?.isDead(instance)) return
    throw new RingError(
      'SETTINGS_DIFFER',
      `the request was not sent: the instance ${shown(instance.id)} of the ring ${key} runs with { ${placementOf(instance.settings!)} } and this program with { ${this.#placement} }, so reads would miss writes. Share one defineRing() between all programs. To change the settings, move the data to a ring with another key`,
    )
  }
}

function include(ids: Set<string>, id: string, isIncluded: boolean): void {
  if (isIncluded) ids.add(id)
  else ids.delete(id)
}
