/**
 * Resolves a ring's settings from the options of `doctor`, the configuration, or the product's defaults, in that order.
 */
import { needsQuorum } from '@hearsay/admin/internal'
import type { Config } from '@hearsay/config'
import { type Product, parseDuration, productDefaults } from '@hearsay/config/internal'
import { CommandError, exitCodes } from './errors.ts'

export interface RingSettings {
  readonly heartbeatTimeoutMs: number
  /** Whether neither an option nor the configuration sets the timeout. */
  readonly isTimeoutAssumed: boolean
  readonly replicationFactor?: number | undefined
  readonly zoneAwareness?: boolean | undefined
  readonly excludedZones?: readonly string[] | undefined
}

/** The ring options, as parsed by commander. Each list item is `VALUE` or `RING=VALUE`. */
export interface RingFlags {
  readonly product?: Product
  readonly heartbeatTimeout?: readonly string[]
  readonly replicationFactor?: readonly string[]
  readonly zoneAware?: readonly string[]
}

/** Option values by ring key. A value given without a ring name is stored under the empty key. */
type ByRing<Value> = ReadonlyMap<string, Value>

export interface RingOverrides {
  readonly product?: Product | undefined
  readonly heartbeatTimeoutMs?: ByRing<number>
  readonly replicationFactor?: ByRing<number>
  readonly zoneAwareness?: ByRing<boolean>
}

/** dskit's default heartbeat timeout. */
const HEARTBEAT_TIMEOUT_MS = 60_000

/** Throws a {@link CommandError} for an invalid value. */
export function ringOverrides(flags: RingFlags): RingOverrides {
  const count = (text: string) => (/^[1-9]\d{0,3}$/.test(text) ? Number(text) : undefined)
  const bool = (text: string) => (/^(true|false)$/.test(text) ? text === 'true' : undefined)
  return {
    product: flags.product,
    heartbeatTimeoutMs: byRing('--heartbeat-timeout', flags.heartbeatTimeout, timeoutMsOf, 'a duration such as 10m'),
    replicationFactor: byRing('--replication-factor', flags.replicationFactor, count, 'a number from 1 to 9999'),
    zoneAwareness: byRing('--zone-aware', flags.zoneAware, bool, 'true or false'),
  }
}

/** Parses a heartbeat timeout. As in the servers' files, 0 turns it off. */
export function timeoutMsOf(text: string): number | undefined {
  const timeoutMs = parseDuration(text)
  return timeoutMs === undefined || timeoutMs < 0 ? undefined : timeoutMs || Number.POSITIVE_INFINITY
}

function byRing<Value>(
  flag: string,
  given: readonly string[] = [],
  parse: (text: string) => Value | undefined,
  expected: string,
): ByRing<Value> {
  return new Map(
    given.map((each) => {
      const at = each.lastIndexOf('=')
      const text = each.slice(at + 1)
      const value = parse(text)
      if (value === undefined)
        throw new CommandError(`${flag}: ${JSON.stringify(text)} is not ${expected}`, exitCodes.usage)
      return [each.slice(0, Math.max(at, 0)), value]
    }),
  )
}

/** The keys of the rings that the options name. */
export const overriddenRings = (overrides: RingOverrides = {}): readonly string[] =>
  [overrides.heartbeatTimeoutMs, overrides.replicationFactor, overrides.zoneAwareness].flatMap((values) =>
    [...(values?.keys() ?? [])].filter((key) => key !== ''),
  )

/**
 * Resolves a ring's settings. Configured values come from the block of the ring's component, or from hearsayd's own
 * `ring` block.
 */
export function ringSettings({ rings, values }: Config, key: string, overrides: RingOverrides = {}): RingSettings {
  const { key: _, ...configured } =
    key === values['ring.key']
      ? { key, heartbeatTimeoutMs: values['ring.heartbeat-timeout'] }
      : (rings.find((ring) => ring.key === key) ?? { key })
  const settings: Partial<RingSettings> = configured
  const defaults = productDefaults(overrides.product, key)
  // Replication options without a ring name apply only to rings that need a quorum, which excludes compactors, for
  // example.
  const option = <Value>(values: ByRing<Value> | undefined, takesUnnamed = needsQuorum(key)): Value | undefined =>
    values?.get(key) ?? (takesUnnamed ? values?.get('') : undefined)
  const timeoutMs = option(overrides.heartbeatTimeoutMs, true) ?? settings.heartbeatTimeoutMs ?? 0
  return {
    heartbeatTimeoutMs: timeoutMs > 0 ? timeoutMs : (defaults.heartbeatTimeoutMs ?? HEARTBEAT_TIMEOUT_MS),
    isTimeoutAssumed: timeoutMs <= 0,
    replicationFactor: option(overrides.replicationFactor) ?? settings.replicationFactor ?? defaults.replicationFactor,
    zoneAwareness: option(overrides.zoneAwareness) ?? settings.zoneAwareness,
    excludedZones: settings.excludedZones,
  }
}
