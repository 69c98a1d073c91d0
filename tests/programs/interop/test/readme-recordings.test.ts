// Goal: the bytes that the READMEs present as recordings are what the Go libraries write. Method: the ring is compared
// with the output of dskit's codec, and the packet with the recorded vectors.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fnv1a32, operations, ringDesc } from '@hearsay/ring'
import { expect, it } from 'vitest'
import { startedOracle } from '../src/rings/oracle-run.ts'

const oracle = startedOracle()
const read = (path: string) => readFileSync(join(import.meta.dirname, '../../../..', path), 'utf8')
const recordedIn = (readme: string) => /const recorded =\s+'(.+)'/.exec(readme)![1]!
const ringReadme = read('packages/ring/README.md')

it("the ring in the ring's README is byte for byte what dskit encodes", async () => {
  const recorded = recordedIn(ringReadme)
  // Go writes a map in random order. The rarer order of two entries has a chance of one in eight.
  const encodings = await Promise.all(
    Array.from({ length: 300 }, () => oracle().ask<{ state: string }>('merge-rings', { rings: [recorded] })),
  )
  expect(encodings.map(({ state }) => state)).toContain(recorded)
})

it("dskit finds the owner that the ring's README prints for its recording", async () => {
  const [, key = '', owner] = /\.owner\('(.+?)'\).*\/\/ (.+)/.exec(ringReadme)!
  const desc = ringDesc.decode(Buffer.from(recordedIn(ringReadme), 'base64'))
  // The recorded heartbeats only get older.
  const heartbeatTimeoutMs = 100 * 365 * 86_400_000
  const [answer] = await oracle().askRing(
    desc,
    { replicationFactor: 1, zoneAwareness: false, heartbeatTimeoutMs, excludedZones: [], ignoreUnhealthy: false },
    [{ ask: 'get', key: fnv1a32(key), replicationFactor: 1, operation: operations.write }],
  )
  expect(answer).toMatchObject({ instances: [owner] })
})

it("the packet in the wire's README was recorded from memberlist", () => {
  const hex = Buffer.from(recordedIn(read('packages/wire/README.md')), 'base64').toString('hex')
  expect(read('tests/programs/interop/vectors/memberlist-v0.5.4/packets.jsonl').includes(`"${hex}"`)).toBe(true)
})
