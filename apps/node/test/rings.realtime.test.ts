// Goal: a ring instance keeps its keys across restarts, loses them when it stops responding, and can finish its work
// when leaving. Method: nodes on a memory network.
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { RingChange } from '@hearsay/ring'
import { memoryNetwork } from '@hearsay/transport'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { createNode } from '../src/create-node.ts'
import type { HearsayNode } from '../src/node.ts'

const soon = <T>(look: () => T) => expect.poll(look)

let dataDir: string
beforeEach(() => {
  dataDir = mkdtempSync(join(tmpdir(), 'rings-'))
})
afterEach(() => rmSync(dataDir, { recursive: true, force: true }))

const tokensOf = (node: HearsayNode): number[] => [...node.ring('workers').instances()[0]!.tokens]

describe('with a data directory, instances', () => {
  it('restore their tokens after leaving and after a crash', async () => {
    const start = () => createNode({ name: 'a', transport: memoryNetwork(), dataDir, snapshotIntervalMs: 3_600_000 })
    const first = await start()
    await first.ring('workers').join({ tokens: 16 })
    const tokens = tokensOf(first)
    await first.leave()
    const second = await start()
    await second.ring('workers').join({ tokens: 16 })
    expect(tokensOf(second)).toEqual(tokens)
    await second.close()
    const third = await start()
    await third.ring('workers').join({ tokens: 17 })
    expect(tokensOf(third)).toEqual(expect.arrayContaining(tokens))
    expect(tokensOf(third)).toHaveLength(17)
    await third.close()
    expect(readdirSync(join(dataDir, 'tokens', 'workers'))).toEqual(['a.json'])
    const fourth = await start()
    await fourth.ring('workers').join({ tokens: 16 })
    await fourth.ring('workers').leave({ forgetTokens: true })
    expect(readdirSync(join(dataDir, 'tokens', 'workers'))).toEqual([])
    await fourth.close()
  })

  it('keep their tokens in files with portable names', async () => {
    const a = await createNode({ name: 'a*', transport: memoryNetwork(), dataDir })
    for (const key of ['..', 'a/b:c*', 'end.']) await a.ring(key).join({ tokens: 1 })
    await a.close()
    expect(readdirSync(join(dataDir, 'tokens')).sort()).toEqual(['%2E%2E', 'a%2Fb%3Ac%2A', 'end%2E'])
    expect(readdirSync(join(dataDir, 'tokens', 'end%2E'))).toEqual(['a%2A.json'])
  })

  it('reject the tokens file of another instance and leave it unchanged', async () => {
    const node = await createNode({ name: 'a', transport: memoryNetwork() })
    const tokensFile = join(dataDir, 'tokens.json')
    writeFileSync(tokensFile, '{"tokens":[1,2],"instance":"b"}')
    await expect(node.ring('workers', { tokensFile }).join()).rejects.toMatchObject({
      code: 'JOIN_FAILED',
      message: expect.stringMatching(/^a: .*tokens file belongs to "b", not "a"/),
    })
    expect(node.ring('workers').isJoined).toBe(false)
    expect(readFileSync(tokensFile, 'utf8')).toBe('{"tokens":[1,2],"instance":"b"}')
    await node.close()
  })
})

it('node.ring without options returns the ring that the node has joined', async () => {
  const node = await createNode({ name: 'a', transport: memoryNetwork() })
  const ring = node.ring('workers', { zone: 'z', heartbeatTimeoutMs: 30_000 })
  expect(node.ring('workers', { heartbeatTimeoutMs: 30_000, zone: 'z' })).toBe(ring)
  await ring.join()
  const reader = node.ring('workers', { replicationFactor: 1 })
  expect(reader).not.toBe(ring)
  expect(node.ring('workers')).toBe(ring)
  await node.ring('workers').leave()
  expect(node.ring('workers')).toBe(reader)
  await node.close()
})

describe('in a ring with other members', () => {
  it('a leaving instance finishes its work before others own its keys', async () => {
    const network = memoryNetwork()
    const a = await createNode({ name: 'a', transport: network })
    const b = await createNode({ name: 'b', transport: network, join: [a.address] })
    const [ofA, ofB] = [a.ring('workers'), b.ring('workers')]
    const changes = ofB.changes({ initial: false })
    let finish = () => {}
    const finished = new Promise<void>((resolve) => {
      finish = resolve
    })
    const said: string[] = []
    await ofA.join({
      onDrain: () => {
        said.push(`draining, the key is ${ofB.owner('job')!.instance.id}'s`)
        return finished
      },
      onLeaving: () => void said.push('leaving'),
    })
    await soon(() => ofB.owner('job')?.instance.id).toBe('a')
    expect((await changes.next()).value).toMatchObject({ joined: ['a'], gained: [], lost: [] })
    await ofB.join({ state: 'JOINING' })
    expect(ofB.owns('job')).toBe(false)
    const leaving = a.leave()
    await soon(() => said).toEqual(["draining, the key is a's"])
    expect(ofB.owns('job')).toBe(false)
    finish()
    await leaving
    expect(said).toEqual(["draining, the key is a's", 'leaving'])
    await soon(() => ofB.instances().map(({ id }) => id)).toEqual(['b'])
    await ofB.setState('ACTIVE')
    expect(ofB.owns('job')).toBe(true)
    for (;;) {
      const { value } = await changes.next()
      if (!value || value.gained.length === 0) continue
      expect(value.gained).toEqual([{ start: 0, end: 2 ** 32 - 1, from: 'a', to: 'b' }])
      break
    }
    await b.close()
  })

  it('a shutdown hook that never resolves does not keep an instance in the ring after the leave timeout', async () => {
    const network = memoryNetwork()
    const a = await createNode({ name: 'a', transport: network })
    const b = await createNode({ name: 'b', transport: network, join: [a.address] })
    let wasHurried = false
    const onDrain = (signal: AbortSignal) =>
      new Promise<void>(() => {
        signal.addEventListener('abort', () => {
          wasHurried = true
        })
      })
    await a.ring('workers').join({ onDrain })
    await soon(() => b.ring('workers').instances().length).toBe(1)
    await a.leave({ timeoutMs: 2000 })
    expect(wasHurried).toBe(true)
    await soon(() => b.ring('workers').instances()).toEqual([])
    await b.close()
  })

  it('the keys of a crashed member move as soon as it is declared dead', async () => {
    const network = memoryNetwork()
    const tuning = { probe: { intervalMs: 100, timeoutMs: 50 }, gossip: { intervalMs: 50 } }
    const [a, b, c] = await Promise.all(['a', 'b', 'c'].map((name) => createNode({ name, transport: network, tuning })))
    await b!.join([a!.address])
    await c!.join([a!.address])
    const rings = [a!, b!, c!].map((node) => node.ring('workers', { heartbeatTimeoutMs: 3_600_000 }))
    for (const ring of rings) await ring.join({ tokens: 8 })
    await soon(() => rings[0]!.instances().length).toBe(3)
    // Use tokens from all around the ring, because similar strings hash close together.
    const key = Array.from({ length: 4096 }, (_, index) => index * 2 ** 20).find((each) =>
      rings[2]!.owns({ token: each }),
    )!
    await c!.close()
    for (const ring of rings.slice(0, 2)) await soon(() => ring.owner({ token: key })!.instance.id).not.toBe('c')
    const silent = rings[0]!.instances().find(({ id }) => id === 'c')
    expect(silent?.isHeartbeatHealthy).toBe(true)
    await Promise.all([a!.close(), b!.close()])
  })

  it('an instance without heartbeats loses its keys, and is then removed', async () => {
    const network = memoryNetwork()
    const quick = { heartbeatPeriodMs: 500, heartbeatTimeoutMs: 2000, autoForgetAfterMs: 3500 }
    const a = await createNode({ name: 'a', transport: network })
    const b = await createNode({ name: 'b', transport: network, join: [a.address] })
    const c = await createNode({ name: 'c', transport: network, join: [a.address] })
    const rings = [a, b, c].map((node) => node.ring('workers', quick))
    for (const ring of rings) await ring.join({ tokens: 8 })
    await soon(() => rings[0]!.instances().length).toBe(3)
    const changes = rings[0]!.changes({ initial: false })
    await c.close()
    // On a busy machine, other instances may briefly miss their heartbeats too.
    const seen: RingChange[] = []
    for await (const change of changes) {
      seen.push(change)
      if (change.left.includes('c')) break
    }
    const silent = seen.find(({ changed }) => changed.includes('c'))!
    expect(silent.moved.some(({ from, to }) => from === 'c' && to !== 'c')).toBe(true)
    await Promise.all([a.close(), b.close()])
  })
})
