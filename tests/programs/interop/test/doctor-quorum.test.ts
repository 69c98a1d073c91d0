// Goal: the ring checks report lost quorum exactly when dskit fails a read or a write. Method: dskit looks up every
// token range of small rings, for each replication factor, zone layout and pair of instance conditions.

import { evaluateRing } from '@hearsay/admin/internal'
import { checkRings } from '@hearsay/admin/src/checks/ring-checks.ts'
import { asUnixMs } from '@hearsay/kv'
import { operations, type RingDesc, RingView, ringDesc } from '@hearsay/ring'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type OracleSet, RingOracle, type RingQuestion } from '../src/ring-oracle.ts'

const key = 'collectors/ring'
const cluster = { ringKeys: [key], partitionRings: new Map(), members: [], liveMembers: [], servers: {} }
const nowS = Math.floor(Date.now() / 1000)
const conditions: readonly object[] = [
  {},
  { timestamp: nowS - 7200 },
  { state: 'LEAVING' },
  { state: 'JOINING' },
  { state: 'PENDING', tokens: [] },
  { read_only: true, read_only_updated_timestamp: nowS - 60 },
]
const pairs = conditions.flatMap((first, index) => conditions.slice(index).map((second) => [first, second]))

let oracle: RingOracle
beforeAll(async () => {
  oracle = await RingOracle.start()
})
afterAll(() => oracle.kill())

function ringOf(zones: string, changes: readonly object[]): RingDesc {
  const entries = Array.from(zones, (zone, index) => [
    `ingester-${index}`,
    {
      addr: `127.0.0.1:${9000 + index}`,
      zone,
      state: 'ACTIVE',
      timestamp: nowS,
      tokens: [index + 1],
      ...changes[index],
    },
  ])
  return ringDesc.fromJson({ ingesters: Object.fromEntries(entries) })
}

test.for(
  [1, 2, 3, 5].flatMap((replicationFactor) => [
    { replicationFactor, zones: 'aaa', zoneAwareness: false },
    { replicationFactor, zones: 'abcabc', zoneAwareness: true },
    { replicationFactor, zones: 'aabbcc', zoneAwareness: true },
  ]),
)(
  'reports lost quorum when dskit fails, with $replicationFactor replicas in zones $zones',
  async ({ zones, ...rest }) => {
    const configured = { ...rest, heartbeatTimeoutMs: 3_600_000 }
    const within = Array.from(
      zones,
      (_, token): RingQuestion => ({
        ask: 'get',
        key: token,
        operation: operations['write-no-extend'],
        replicationFactor: 0,
      }),
    )
    for (const changes of pairs) {
      const ring = ringOf(zones, changes)
      const [read, writes] = (await oracle.askRing(ring, { ...configured, excludedZones: [], ignoreUnhealthy: false }, [
        { ask: 'replication-set', operation: operations.read },
        { ask: 'shard', identifier: 'tenant', size: 0, lookbackMs: 0, nowMs: 0, within },
      ])) as [OracleSet, OracleSet[]]
      const facts = evaluateRing(
        { key, configured, gossiped: ring, view: (reading) => new RingView(ring, asUnixMs(Date.now()), reading) },
        cluster,
      )
      const lost = checkRings([facts], []).find(({ code }) => code === 'QUORUM_LOST')
      expect(lost?.quorum ?? { reads: true, writes: true }, JSON.stringify(changes)).toEqual({
        reads: !read.error,
        writes: writes.every(({ error }) => !error),
      })
    }
  },
)
