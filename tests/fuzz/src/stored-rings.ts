/** Helpers for the etcd and Consul stages: random store contents, and a check that a replica survives any response. */
import { isDeepStrictEqual } from 'node:util'
import { InstanceDesc, RingDesc, ringDesc } from '@hearsay/ring'
import type { Snapshot } from '@hearsay/ring-stores/src/backend.ts'
import { Replica } from '@hearsay/ring-stores/src/replica.ts'
import type { Damage } from './damage.ts'
import { type Evidence, Finding } from './finding.ts'
import type { Random } from './random.ts'

export const SCOPE = { prefix: 'collectors/' } as const
const KEY = 'collectors/ring'
const OTHER_KEYS = ['collectors/usagestats_token', 'collectors/distributor', 'collectors/ha/tenant/é"\\']

export interface StoredValue {
  readonly key: string
  readonly bytes: Uint8Array
  readonly revision: number
}

const ringOf = (id: string, tokens: readonly number[]): Uint8Array =>
  ringDesc.encode(RingDesc.single(id, new InstanceDesc({ id, timestamp: 1, tokens: Uint32Array.from(tokens).sort() })))

/** Changes a copy of the bytes in one of several ways. */
export const damaged = (random: Random, damage: Damage, bytes: Uint8Array): Uint8Array =>
  random.pick([damage.flip, damage.lie, damage.cut, damage.stretch]).call(damage, bytes).slice()

/** Rings, damaged rings and the values of other programs, with rising revisions above `after`. */
export function randomValues(random: Random, damage: Damage, after: number): readonly StoredValue[] {
  const ring = (): Uint8Array => ringOf(`ingester-${random.below(9)}`, [random.edge(), random.u32()])
  const values = [ring, () => damaged(random, damage, ring()), () => random.bytes(random.below(40))]
  const keys = [KEY, ...OTHER_KEYS].filter(() => !random.oneIn(3))
  return keys.map((key, at) => ({ key, bytes: random.pick(values)(), revision: after + at + 1 }))
}

/** Throws a `Finding` unless the values were read as they were sent. */
export function assertSame(read: unknown, sent: unknown, evidence: Evidence): void {
  const plain = (value: unknown): unknown =>
    JSON.parse(
      JSON.stringify(value ?? null, function (this: Record<string, unknown>, key, each) {
        const original = this[key]
        return original instanceof Uint8Array ? Buffer.from(original).toString('hex') : each
      }),
    )
  if (!isDeepStrictEqual(plain(read), plain(sent)))
    throw new Finding('wrong-message', 'an intact response was not read as it was sent', evidence)
}

const intact = ringOf('intact', [1])

/** Applies a snapshot to a new replica, which must then still accept a valid ring. Throws a `Finding`. */
export function checkReplica(snapshot: Snapshot, evidence: Evidence): void {
  const ignore = (): void => {}
  const replica = new Replica({ onChange: ignore, onDeleted: ignore, onInvalid: ignore, onFull: ignore })
  try {
    replica.applySnapshot(SCOPE, snapshot, false)
    // A ring that was accepted is written back by the next heartbeat.
    for (const { lastGood } of replica.entries.values()) lastGood?.type?.encode(lastGood.state)
    replica.applySnapshot(SCOPE, { revision: 1, states: [{ key: KEY, bytes: intact, revision: 1 }] }, true)
  } catch (error) {
    throw new Finding('escape', `the replica threw ${error}`, evidence, { cause: error })
  }
  const ring = replica.entries.get(KEY)?.lastGood?.state
  if (!(ring instanceof RingDesc && ring.get('intact')))
    throw new Finding('odd-outcome', 'a valid ring was not accepted after this response', evidence)
}
