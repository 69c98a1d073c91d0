/**
 * Generates random rings with zones, all states, unhealthy, read-only and new instances, token conflicts and
 * tombstones.
 */
import { InstanceDesc, InstanceState, RingDesc } from '@hearsay/ring'
import type { Chance } from '@hearsay/test-kit/chance.ts'
import type { OracleRingOptions } from '../ring-oracle.ts'

/** A ring and the options for reading it. */
export interface RandomRing {
  readonly ring: RingDesc
  readonly options: OracleRingOptions
}

export const HEARTBEAT_TIMEOUT_MS = 3_600_000
/** Margin between heartbeat ages and the timeout, because both implementations read a running clock. */
const MARGIN_S = 600

/** Generates a random ring as of `nowS`. */
export function randomRing(chance: Chance, nowS: number): RandomRing {
  const zones = Array.from({ length: chance.upTo(5) + 1 }, (_, zone) => `zone-${zone}`)
  if (chance.often(0.15)) zones[0] = ''
  const isLarge = chance.often(0.05)
  const count = isLarge ? 40 + chance.upTo(100) : chance.upTo(16)
  const tokensEach = isLarge ? 64 : 1 + chance.upTo(12)
  // A small token space produces conflicting and adjacent tokens.
  const space = chance.often(0.3) ? 64 : 2 ** 32
  const calm = chance.often(0.5)
  const entries = Array.from({ length: count }, (_, index): [string, InstanceDesc] => {
    const id = `${chance.pick(['ingester', 'i', 'Z', 'é'])}-${index}`
    return [id, randomInstance(chance, { id, zones, tokensEach, space, calm, nowS })]
  })
  return {
    ring: RingDesc.of(entries),
    options: {
      replicationFactor: 1 + chance.upTo(chance.often(0.2) ? 6 : 3),
      zoneAwareness: chance.often(0.65),
      heartbeatTimeoutMs: HEARTBEAT_TIMEOUT_MS,
      excludedZones: chance.often(0.1) ? [chance.pick(zones)] : [],
      ignoreUnhealthy: chance.often(0.3),
    },
  }
}

interface Surroundings {
  readonly id: string
  readonly zones: readonly string[]
  readonly tokensEach: number
  readonly space: number
  readonly calm: boolean
  readonly nowS: number
}

function randomInstance(chance: Chance, { id, zones, tokensEach, space, calm, nowS }: Surroundings): InstanceDesc {
  const { ACTIVE, LEAVING, PENDING, JOINING, LEFT } = InstanceState
  const isOdd = chance.often(calm ? 0.08 : 0.5)
  const isSilent = chance.often(calm ? 0.03 : 0.2)
  const timeoutS = HEARTBEAT_TIMEOUT_MS / 1000
  const age = isSilent ? timeoutS + MARGIN_S + chance.upTo(9999) : chance.upTo(timeoutS - MARGIN_S)
  const isReadOnly = chance.often(calm ? 0.05 : 0.25)
  const hasNoTokens = chance.often(0.07)
  return new InstanceDesc({
    id: chance.often(0.9) ? id : '',
    addr: `${id}:9095`,
    timestamp: nowS - age,
    state: isOdd ? chance.pick([ACTIVE, LEAVING, PENDING, JOINING, LEFT]) : ACTIVE,
    zone: chance.pick(zones),
    tokens: Array.from({ length: hasNoTokens ? 0 : tokensEach }, () => chance.upTo(space - 1)),
    registeredTimestamp: chance.often(0.1) ? 0 : nowS - recently(chance),
    readOnly: isReadOnly,
    readOnlyUpdatedTimestamp: chance.often(isReadOnly ? 0.9 : 0.2) ? nowS - recently(chance) : 0,
  })
}

/** Returns a random age in seconds, near the boundaries of the queried look-back windows. */
export const recently = (chance: Chance): number => chance.pick([10, 20, 30, 40, 50])
