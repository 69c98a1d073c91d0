/** How the configuration says that a ring is read. */
import type { Config } from '@hearsay/config'

export interface RingSettings {
  readonly heartbeatTimeoutMs: number
  readonly replicationFactor?: number | undefined
  readonly zoneAwareness?: boolean | undefined
  readonly excludedZones?: readonly string[] | undefined
}

/** dskit's default. */
const HEARTBEAT_TIMEOUT_MS = 60_000

/** From the block of the component that has this ring, or from hearsayd's own `ring` block. */
export function ringSettings({ rings, values }: Config, key: string): RingSettings {
  if (key === values['ring.key']) return { heartbeatTimeoutMs: values['ring.heartbeat-timeout'] }
  const { key: _, heartbeatTimeoutMs = 0, ...settings } = rings.find((ring) => ring.key === key) ?? { key }
  return { ...settings, heartbeatTimeoutMs: heartbeatTimeoutMs > 0 ? heartbeatTimeoutMs : HEARTBEAT_TIMEOUT_MS }
}
