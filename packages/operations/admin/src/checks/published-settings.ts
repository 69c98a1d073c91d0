/** The ring settings that hearsay's instances publish in their entries. */
import type { InstanceView } from '@hearsay/ring'
import { given } from '@hearsay/runtime/internal'
import type { RingFacts } from './facts.ts'

/** dskit's default heartbeat timeout, which is also hearsay's. */
export const DEFAULT_TIMEOUT_MS = 60_000
/** dskit's default replication factor, which is also hearsay's. */
export const DEFAULT_REPLICAS = 3

/** Instances that place keys alike. */
export interface SettingsGroup {
  /** The settings with defaults applied, as `doctor`'s options. */
  readonly options: string
  readonly instances: readonly InstanceView[]
}

/**
 * Groups the instances that publish their settings, the largest group first. Instances without a recent heartbeat count
 * only if there are no others.
 */
export function settingsGroups({ instances, wallNow }: RingFacts['view']): readonly SettingsGroup[] {
  const publishing = instances.filter(({ settings }) => settings !== undefined)
  const running = publishing.filter(
    ({ settings, heartbeatAtMs, isDead }) =>
      !isDead && wallNow - heartbeatAtMs <= (settings!.heartbeatTimeoutMs ?? DEFAULT_TIMEOUT_MS),
  )
  const groups = new Map<string, InstanceView[]>()
  for (const instance of running.length > 0 ? running : publishing) {
    const {
      replicationFactor = DEFAULT_REPLICAS,
      zoneAwareness = false,
      heartbeatTimeoutMs = DEFAULT_TIMEOUT_MS,
    } = instance.settings!
    const options = `replication-factor=${replicationFactor} zone-aware=${zoneAwareness} heartbeat-timeout=${heartbeatTimeoutMs / 1000}s`
    groups.getOrInsert(options, []).push(instance)
  }
  return Array.from(groups, ([options, members]) => ({ options, instances: members })).sort(
    (a, b) => b.instances.length - a.instances.length,
  )
}

/**
 * Returns the settings that most instances use. An unstated setting means hearsay's default only if no other program
 * shares the ring. The replication factor stays unset if the instances have not asked for replicas.
 */
export function publishedSettings(view: RingFacts['view']): RingFacts['configured'] {
  const [largest] = settingsGroups(view)
  if (largest === undefined) return {}
  const stated: { -readonly [Name in keyof RingFacts['configured']]: RingFacts['configured'][Name] } = {}
  for (const { settings } of largest.instances) Object.assign(stated, given(settings!))
  if (view.instances.some(({ settings }) => settings === undefined)) return stated
  const replicas = stated.zoneAwareness && { replicationFactor: DEFAULT_REPLICAS }
  return { zoneAwareness: false, heartbeatTimeoutMs: DEFAULT_TIMEOUT_MS, ...replicas, ...stated }
}
