/** Warns when a running instance has published other ring settings than this program uses. */

import { impliedHeartbeatMs } from '../instances/heartbeat-pause.ts'
import type { InstanceDesc } from '../instances/instance-desc.ts'
import { SETTINGS_COMPONENT } from '../instances/marks.ts'
import { RingDesc } from '../instances/ring-desc.ts'
import {
  asksForReplicas,
  DEFAULT_HEARTBEAT_TIMEOUT_MS,
  DEFAULT_REPLICATION_FACTOR,
  packSettings,
  type RingSettings,
  unpackSettings,
} from '../instances/stated-settings.ts'
import { silencesFor } from '../members/watch-deaths.ts'
import { type RingOptions, ringLoggerOf } from '../options/ring-options.ts'

/** Maximum number of different settings that one ring object compares with its own, each of them once. */
export const MAX_COMPARED_SETTINGS = 16

const withDefaults = ({
  replicationFactor = DEFAULT_REPLICATION_FACTOR,
  zoneAwareness = false,
  heartbeatTimeoutMs = DEFAULT_HEARTBEAT_TIMEOUT_MS,
}: RingSettings) => ({ replicationFactor, zoneAwareness, heartbeatTimeoutMs })

export class SettingsWatch {
  readonly #options: RingOptions
  /** The packed settings that have been compared. Invariant: at most {@link MAX_COMPARED_SETTINGS}. */
  readonly #compared = new Set<bigint>()
  #checked = RingDesc.empty

  constructor(options: RingOptions) {
    this.#options = options
  }

  /** Checks the entries that have changed since the last call. */
  check(ring: RingDesc, wallNow: number): void {
    if (ring === this.#checked) return
    const before = this.#checked
    this.#checked = ring
    ring.forEachUnlike(before, (id, entry) => this.#compare(id, entry, wallNow))
  }

  #compare(id: string, entry: InstanceDesc, wallNow: number): void {
    const { key, instance, store } = this.#options
    const { versions, isTombstone } = entry
    const item = versions.get(SETTINGS_COMPONENT)
    if (item === undefined || this.#compared.has(item) || this.#compared.size >= MAX_COMPARED_SETTINGS) return
    const theirs = withDefaults(unpackSettings(item))
    // The entry of a stopped instance, or of this one's previous process, does not show what a program uses now.
    const ageMs = wallNow - impliedHeartbeatMs(entry, wallNow, silencesFor(store))
    if (isTombstone || id === instance.id || ageMs > theirs.heartbeatTimeoutMs) return
    this.#compared.add(item)
    // Packed first, so that both sides are rounded alike.
    const ours = withDefaults(unpackSettings(packSettings(this.#options)))
    const differences = (Object.keys(ours) as (keyof RingSettings)[])
      .filter((name) => ours[name] !== theirs[name])
      .map((name) => `${name} is ${ours[name]} here and ${theirs[name]} there`)
    // The default factor places keys like a stated one, but its instances are forgotten after a crash.
    if (differences.length === 0 && asksForReplicas(this.#options) && !asksForReplicas(unpackSettings(item)))
      differences.push(`replicationFactor is ${ours.replicationFactor} here and not stated there`)
    if (differences.length === 0) return
    ringLoggerOf(this.#options).warn(
      'an instance uses other settings for this ring, so the two may place keys differently or forget stopped instances. Share one defineRing() between all programs',
      { ring: key, otherInstance: id, differences: differences.join(', '), code: 'HEARSAY_RING_SETTINGS_DIFFER' },
    )
  }
}
