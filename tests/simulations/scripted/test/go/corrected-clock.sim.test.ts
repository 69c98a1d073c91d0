// Goal: after its clock is corrected, a member writes only what every version of dskit accepts, and converges with all
// of them. Method: whole nodes on virtual time, beside models of an older and a newer dskit. A seed chooses the size of
// the error, and when the member restarts or changes its entry.
import type { KvStore, UnixMs, ValueType } from '@hearsay/kv'
import {
  InstanceState,
  type PartitionRingDesc,
  PartitionState,
  partitionRingDesc,
  type RingDesc,
  ringDesc,
} from '@hearsay/ring'
import { Chance } from '@hearsay/test-kit/chance.ts'
import { PARTITIONS, RING } from '@hearsay/test-kit/go/dskit-situations.ts'
import { upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { hostAddress } from '@hearsay/test-kit/simulation/hosts.ts'
import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { expect, it } from 'vitest'
import { Scene, seeds } from './dskit-scene.ts'
import { DSKIT_LIMITS, dskitTypes } from './dskit-versions.ts'

const MINUTE_MS = 60_000
const LIMIT_MS = DSKIT_LIMITS.newer * 1000
/** Time for a heartbeat and a push/pull. */
const SETTLING_MS = MINUTE_MS

type Member = { readonly kv: KvStore }
const entryIn = ({ kv }: Member) => (kv.entry(RING)?.state as RingDesc | undefined)?.get('me')
const partitionsIn = ({ kv }: Member) => kv.entry(PARTITIONS)?.state as PartitionRingDesc | undefined

function seenBy(member: Member) {
  const [entry, ring] = [entryIn(member), partitionsIn(member)]
  return {
    state: entry?.state,
    readOnly: entry?.readOnly,
    partition: ring?.partitions.get(1)?.state,
    owned: ring?.owners.get('me')?.ownedPartition,
  }
}

interface Story {
  readonly aheadMs: number
  /** Whether the member first starts with the wrong clock, so that a newer dskit has never listed it. */
  readonly startsAhead: boolean
  /** How its process ends when the clock is corrected. Another one then starts. */
  readonly ending: 'none' | 'crash' | 'leave'
  readonly readOnly: boolean
}

async function check(seed: number, { aheadMs, startsAhead, ending, readOnly }: Story): Promise<void> {
  const scene = new Scene(seed)
  const older = await scene.member('older', seeds[0]!, [], undefined, dskitTypes('older'))
  const newer = await scene.member('newer', seeds[1]!, [seeds[0]!], undefined, dskitTypes('newer'))
  const peer = await scene.ours(1)
  const trueMs = (): number => newer.system.wallNow()
  const host = scene.hosts.at(hostAddress(2))
  const writtenTooFar: string[] = []
  let writeCount = 0
  async function start() {
    const member = await scene.ours(2)
    member.kv.on('change', ({ key, codecId, change, origin }) => {
      if (origin !== 'local' || ![RING, PARTITIONS].includes(key)) return
      const type = (codecId === ringDesc.codecId ? ringDesc : partitionRingDesc) as ValueType<unknown>
      writeCount++
      // With the Unix epoch as the time, every timestamp is listed.
      for (const { name, timestampMs } of type.implausible!(change, 0 as UnixMs))
        if (timestampMs > member.process.options.system.wallNow() + LIMIT_MS) writtenTooFar.push(`${key} ${name}`)
    })
    const ring = member.node.ring(RING, { instanceId: 'me' })
    await scene.finish(ring.join({ tokens: 4 }))
    await scene.finish(member.node.partitionRing(PARTITIONS).own({ partition: 1, instanceId: 'me' }).joined)
    return { ...member, ring }
  }
  if (startsAhead) host.jumpClock(aheadMs)
  let me = await start()
  await scene.wait(20_000)
  if (!startsAhead) host.jumpClock(aheadMs)
  await scene.wait(SETTLING_MS)
  if (ending === 'leave') await scene.finish(me.node.leave())
  else if (ending === 'crash') me.process.crash()
  host.jumpClock(-aheadMs)
  const acceptedAtMs = trueMs() + aheadMs - LIMIT_MS
  if (ending !== 'none') me = await start()
  await scene.finish(me.ring.setReadOnly(readOnly))
  await scene.wait(SETTLING_MS)

  const expected = { state: InstanceState.ACTIVE, readOnly, partition: PartitionState.Active, owned: 1 }
  for (; trueMs() < acceptedAtMs + 3 * SETTLING_MS; await scene.wait(10_000)) {
    // The older member brings back the last entry of the wrong clock, as soon as the others accept its timestamp.
    if (Math.abs(trueMs() - acceptedAtMs) < SETTLING_MS) continue
    const members = trueMs() > acceptedAtMs ? { me, peer, newer, older } : { me, peer, newer }
    for (const [name, member] of Object.entries(members)) {
      const when = `${name}, ${Math.round((trueMs() - acceptedAtMs) / 1000)} s after the old entry became acceptable`
      expect(seenBy(member), when).toEqual(expected)
      expect(Number(entryIn(member)!.timestamp) * 1000, when).toBeGreaterThan(trueMs() - MINUTE_MS)
    }
  }
  expect(writeCount).toBeGreaterThan(10)
  expect(me.warnings).not.toContain('HEARSAY_STORE_LISTENER_FAILED')
  expect(writtenTooFar).toEqual([])
  const placements = [me, peer, newer, older].map((member) => [...entryIn(member)!.tokens].join())
  expect(new Set(placements).size).toBe(1)
}

it.each<Story>([
  { aheadMs: 30 * MINUTE_MS, startsAhead: true, ending: 'none', readOnly: true },
  ...nightlyOnly<Story>(
    { aheadMs: 14 * MINUTE_MS, startsAhead: false, ending: 'leave', readOnly: false },
    { aheadMs: 14 * MINUTE_MS, startsAhead: true, ending: 'crash', readOnly: true },
  ),
])('a member converges with both versions of dskit after its clock is corrected: %j', (story) => check(1, story))

it.each([1, ...nightlyOnly(...upTo(19).map((at) => at + 2))])(
  'a member converges with both versions of dskit in the random story %i',
  (seed) => {
    const chance = new Chance(seed)
    return check(seed, {
      aheadMs: 5 * MINUTE_MS + chance.upTo(seed === 1 ? 600 : 4000) * 1000,
      startsAhead: chance.often(0.5),
      ending: (['none', 'crash', 'leave'] as const)[chance.upTo(2)]!,
      readOnly: chance.often(0.5),
    })
  },
)

it('a newer dskit accepts a leave and an edit of a partition that directly follow the correction', async () => {
  const scene = new Scene(1)
  const newer = await scene.member('newer', seeds[0]!, [], undefined, dskitTypes('newer'))
  const { node } = await scene.ours(1)
  const host = scene.hosts.at(hostAddress(1))
  const [ring, partitions] = [node.ring(RING, { instanceId: 'me' }), node.partitionRing(PARTITIONS)]
  await scene.finish(ring.join({ tokens: 4 }))
  await scene.finish(partitions.own({ partition: 1, instanceId: 'me' }).joined)
  host.jumpClock(30 * MINUTE_MS)
  await scene.wait(20_000)
  expect(seenBy(newer)).toMatchObject({ state: InstanceState.ACTIVE, partition: PartitionState.Pending })
  host.jumpClock(-30 * MINUTE_MS)
  await scene.finish(Promise.all([ring.leave(), partitions.editor.changeState(1, 'Inactive')]))
  await scene.wait(5000)
  expect(seenBy(newer)).toMatchObject({ state: InstanceState.LEFT, partition: PartitionState.Inactive })
  expect(Number(entryIn(newer)!.timestamp) * 1000).toBeGreaterThan(newer.system.wallNow() - MINUTE_MS)
})

it.each([1, 2, 3, ...nightlyOnly(4, 5, 6, 7, 8, 9)])(
  "an operator's change of a partition survives the correction of an owner's clock, with seed %i",
  async (seed) => {
    const scene = new Scene(seed)
    const newer = await scene.member('newer', seeds[0]!, [], undefined, dskitTypes('newer'))
    const host = scene.hosts.at(hostAddress(2))
    const right = await scene.ours(1)
    const partitions = right.node.partitionRing(PARTITIONS)
    await scene.finish(partitions.own({ partition: 0, instanceId: 'right' }).joined)
    host.jumpClock(30 * MINUTE_MS)
    const ahead = await scene.ours(2)
    await scene.finish(ahead.node.partitionRing(PARTITIONS).own({ partition: 1, instanceId: 'me' }).joined)
    await scene.finish(partitions.own({ partition: 1, instanceId: 'other' }).joined)
    await scene.wait(SETTLING_MS + seed * 7000)
    await scene.finish(partitions.editor.changeState(1, 'Inactive'))
    await scene.wait(SETTLING_MS)
    host.jumpClock(-30 * MINUTE_MS)
    await scene.wait(2 * SETTLING_MS)
    const expected = { partition: PartitionState.Inactive, owned: 1 }
    expect([ahead, right, newer].map(seenBy)).toMatchObject([expected, expected, expected])
  },
)
