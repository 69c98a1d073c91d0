/** Evaluates rings with the settings from the options of `doctor`, or else from the configuration. */
import { type ClusterFacts, evaluateRing, isAuxiliaryRing, type RingFacts } from '@hearsay/admin/internal'
import type { Config } from '@hearsay/config'
import { type Product, parseDuration } from '@hearsay/config/internal'
import type { UnixMs } from '@hearsay/kv'
import { type Reading, type RingDesc, RingView, type RingViewOptions } from '@hearsay/ring'
import { silencesOf } from '@hearsay/ring/internal'
import { CommandError, exitCodes } from './errors.ts'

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

/** Throws a {@link CommandError} for an invalid value. */
export function ringOverrides(flags: RingFlags): RingOverrides {
  const count = (text: string) => (/^[1-9]\d{0,3}$/.test(text) ? Number(text) : undefined)
  const bool = (text: string) => (/^(true|false)$/i.test(text) ? /^t/i.test(text) : undefined)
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

/** Returns the settings in the block of the ring's component, or in hearsayd's own `ring` block. */
function configuredSettings({ rings, values, given }: Config, key: string): RingViewOptions {
  if (key !== values['ring.key']) return rings.find((ring) => ring.key === key) ?? {}
  return {
    heartbeatTimeoutMs: given.has('ring.heartbeat-timeout') ? values['ring.heartbeat-timeout'] : undefined,
    replicationFactor: given.has('ring.replication-factor') ? values['ring.replication-factor'] : undefined,
    zoneAwareness: values['ring.zone-awareness-enabled'],
    excludedZones: values['ring.excluded-zones'],
  }
}

/** Returns the settings of a ring that an option or the configuration provides. */
export function ringSettings(config: Config, key: string, overrides: RingOverrides): RingViewOptions {
  const settings = configuredSettings(config, key)
  // Replication options without a ring name apply only to rings that need a quorum, which excludes compactors, for
  // example.
  const option = <Value>(
    values: ByRing<Value> | undefined,
    takesUnnamed = !isAuxiliaryRing(key, []),
  ): Value | undefined => values?.get(key) ?? (takesUnnamed ? values?.get('') : undefined)
  const timeoutMs = option(overrides.heartbeatTimeoutMs, true) ?? settings.heartbeatTimeoutMs ?? 0
  return {
    heartbeatTimeoutMs: timeoutMs > 0 ? timeoutMs : undefined,
    replicationFactor: option(overrides.replicationFactor) ?? settings.replicationFactor,
    zoneAwareness: option(overrides.zoneAwareness) ?? settings.zoneAwareness,
    excludedZones: settings.excludedZones,
  }
}

/** The state that a command has read from the members and stores. */
interface FetchedState extends Pick<ClusterFacts, 'partitionRings' | 'members' | 'liveMembers'> {
  readonly rings: ReadonlyMap<string, RingDesc>
  /** The subset of `rings` that was read from etcd or Consul. */
  readonly storedRings: ReadonlyMap<string, RingDesc>
  readonly nowMs: UnixMs
}

/** Evaluates all rings, sorted by key. */
export function evaluateRings(
  state: FetchedState,
  config: Config,
  overrides: RingOverrides = {},
): readonly RingFacts[] {
  const { servers } = config
  const ringKeys = [...state.rings.keys()].sort()
  const cluster: ClusterFacts = { ...state, ringKeys, servers, product: overrides.product ?? servers?.product }
  const silences = silencesOf(state.members)
  return ringKeys.map((key) => {
    const ring = state.rings.get(key)!
    const configured = ringSettings(config, key, overrides)
    const view = (reading: Reading): RingView =>
      new RingView(ring, state.nowMs, { ...configured, ...reading, silences })
    return evaluateRing({ key, configured, gossiped: state.storedRings.has(key) ? undefined : ring, view }, cluster)
  })
}
