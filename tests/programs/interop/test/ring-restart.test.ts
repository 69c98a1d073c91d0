// Goal: dskit and hearsay lifecyclers share one ring. In a rolling restart of twelve ingesters in three zones, half of
// them Go, each regains its tokens, no stale entry remains, and every lookup has a quorum. Method: a Go and a hearsay
// ring client continuously look up random keys.

import type { HearsayNode } from '@hearsay/node'
import { announcedSeed, Chance } from '@hearsay/test-kit/chance.ts'
import { DskitPeer } from '@hearsay/test-kit/go/dskit-peer.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { expect, it } from 'vitest'
import { ourNode } from '../src/our-node.ts'

const key = 'collectors/ring'
const TOKENS = 32
const reading = { replicationFactor: 3, zoneAwareness: true } as const
const operations = ['write', 'write-no-extend', 'read'] as const

/** What dskit may log about a restart, depending on its timing. */
const OF_ANY_RESTART = [
  // In about 3% of restarts, memberlist's leave message misses a peer. hearsay's leave must not.
  /Conflicting address for ingester-go-/,
  // A member stops while it has a connection: before its first byte, or during a push/pull.
  /failed to read message type" err=EOF/,
  /Push\/Pull with ingester-\S+ failed: .*(EOF|connection refused|connection reset by peer|broken pipe)/,
]

/** An ingester of either side, which can be stopped and started. */
interface Ingester {
  readonly name: string
  start(seed: string): Promise<void>
  /** Stops the ingester. Its entry stays LEAVING unless `remove` is set. */
  stop(options?: { readonly remove?: boolean }): Promise<void>
  complaints(): readonly string[]
}

const seat = (index: number) => ({ zone: `zone-${'abc'[index % 3]}`, port: 9000 + index })

function goIngester(index: number): Ingester {
  const name = `ingester-go-${index}`
  let peer: DskitPeer | undefined
  return {
    name,
    async start(seed) {
      peer = await DskitPeer.start(name, { 'left-ingesters-timeout': '5m' })
      await peer.join(seed)
      await peer.takePart(key, name, { ...seat(index), tokens: TOKENS })
    },
    async stop(options) {
      await peer!.giveUp(options)
      await peer!.stop()
      await peer!.kill()
    },
    // A restarted member receives its own leave message and refutes it.
    complaints: () => peer!.complaints().filter((line) => !line.includes(`Refuting a dead message (from: ${name})`)),
  }
}

function ourIngester(index: number): Ingester {
  const name = `ingester-ts-${index}`
  const { zone, port } = seat(index)
  const options = { ...reading, address: `127.0.0.1:${port}`, zone, heartbeatPeriodMs: 2000 }
  let node: HearsayNode | undefined
  return {
    name,
    async start(seed) {
      node = await ourNode(name, { profile: 'mimir', join: [seed], requireJoin: true })
      await node.ring(key, options).join({ lifecycler: 'classic', tokens: TOKENS, keepOnLeave: true })
    },
    async stop({ remove = false } = {}) {
      await node!.ring(key).leave({ keepEntry: !remove })
      await node!.leave()
    },
    complaints: () => [],
  }
}

it('twelve Go and hearsay ingesters keep their tokens through a rolling restart, and every lookup has a quorum', async () => {
  await using watcher = await DskitPeer.start('watcher')
  await using ours = await ourNode('our-watcher', { profile: 'mimir', join: [watcher.address] })
  const ring = ours.ring(key, reading)
  const ingesters = Array.from({ length: 12 }, (_, index) => (index % 2 === 0 ? goIngester(index) : ourIngester(index)))
  await Promise.all(ingesters.map((ingester) => ingester.start(watcher.address)))
  const names = ingesters.map(({ name }) => name).sort()

  /** Tokens by instance, once both watchers see all twelve ACTIVE. */
  const settled = (what: string) =>
    waitFor(what, async () => {
      const theirs = (await watcher.ring(key)) ?? {}
      const mine = ring.instances()
      const areAll =
        Object.keys(theirs).sort().join() === names.join() && mine.map(({ id }) => id).join() === names.join()
      const areActive = [...Object.values(theirs), ...mine].every(({ state }) => state === 'ACTIVE')
      const tokens = Object.fromEntries(Object.entries(theirs).map(([id, entry]) => [id, entry.tokens.join()]))
      return areAll && areActive && mine.every((each) => each.tokens.join() === tokens[each.id]) && tokens
    })
  const before = await settled('both see twelve ACTIVE ingesters')
  await watcher.watch(key)

  // dskit's client selects the same replicas as hearsay, and its ring page lists hearsay's instances.
  const keys = Array.from({ length: 300 }, (_, index) => Math.imul(index, 2654435761) >>> 0)
  for (const op of operations)
    expect(await watcher.pick(keys, op), op).toEqual(
      keys.map((each) => ring.replicas({ token: each }, { op }).instances.map(({ address }) => address)),
    )
  const { shards } = await watcher.page()
  expect(shards.map(({ id, state }) => `${id} ${state}`)).toEqual(names.map((name) => `${name} ACTIVE`))

  const chance = new Chance(announcedSeed())
  const failures: string[] = []
  let asked = 0
  const asking = setInterval(() => {
    for (const op of operations) {
      asked++
      try {
        ring.replicas({ token: chance.below(2 ** 32) }, { op })
      } catch (error) {
        failures.push(`${op}: ${error}`)
      }
    }
  }, 20)
  try {
    for (const ingester of ingesters) {
      await ingester.stop()
      await ingester.start(watcher.address)
      await settled(`${ingester.name} is back`)
    }
  } finally {
    clearInterval(asking)
  }
  const theirs = await watcher.lookups()
  expect({ failures, theirs: theirs.errors }).toEqual({ failures: [], theirs: null })
  expect(Math.min(asked, theirs.asked)).toBeGreaterThan(300)
  expect(await settled('all are back')).toEqual(before)

  // After a permanent shutdown, no instance remains in the ring.
  const complaints = ingesters.flatMap((ingester) => ingester.complaints())
  await Promise.all(ingesters.map((ingester) => ingester.stop({ remove: true })))
  await waitFor('both rings are empty', async () => {
    const left = Object.keys((await watcher.ring(key)) ?? {})
    return left.length === 0 && ring.instances().length === 0
  })
  const isExpected = (line: string): boolean => OF_ANY_RESTART.some((pattern) => pattern.test(line))
  expect([...complaints, ...watcher.complaints()].filter((line) => !isExpected(line))).toEqual([])
})
