import { lan } from '@hearsay/membership'
import type { Input, Outcome } from '@hearsay/membership/internal'
import { varied } from '@hearsay/test-kit/simulation/seeds.ts'
import { describe, expect, it } from 'vitest'
import { Cluster } from '../src/cluster.ts'
import { fixed } from '../src/links.ts'
import type { SimNode } from '../src/node.ts'
import { Recorder } from './recorder.ts'

const tuning = {
  ...lan,
  probe: { ...lan.probe, intervalMs: 0 },
  gossip: { ...lan.gossip, intervalMs: 0 },
  pushPull: { intervalMs: 0, nodes: 1 },
  rejoin: { ...lan.rejoin, intervalMs: 0 },
  streamTimeoutMs: 10_000,
}

function formed(size = 3) {
  const recorder = new Recorder()
  const cluster = new Cluster({ seed: varied(), tuning, network: { delay: fixed(1) }, observers: [recorder] })
  cluster.form(size)
  const [a, b, c] = cluster.nodes as unknown as [SimNode, SimNode, SimNode]
  return { cluster, recorder, network: cluster.network, a, b, c }
}

const reliably = (from: SimNode, to: SimNode, request = 1): void =>
  from.input({ kind: 'send', request, to: to.name, payload: Uint8Array.of(9), reliable: true })

const outcomes = (recorder: Recorder, node: SimNode): { outcome: Outcome; now: number }[] =>
  recorder.effects.flatMap((each) =>
    each.node === node && each.effect.kind === 'settle' ? [{ outcome: each.effect.outcome, now: each.now }] : [],
  )

const at = (recorder: Recorder, node: SimNode, kind: Input['kind']): number[] =>
  recorder.of(node, kind).map(({ now }) => now)

describe('streams', () => {
  it('take a round trip to open, then half a round trip in each direction', () => {
    const { cluster, recorder, a, b } = formed()
    a.join([b])
    cluster.run(100)
    expect(recorder.streams.map(({ fate, now }) => [fate, now])).toEqual([
      ['opened', 2],
      ['answered', 4],
      // A join requests the state in a second stream, after it has received the member list.
      ['opened', 6],
      ['answered', 8],
    ])
    expect(at(recorder, b, 'stream-request')).toEqual([3, 7])
    expect(at(recorder, a, 'stream-reply')).toEqual([4, 8])
    expect(cluster.network.counts).toMatchObject({ streamsOpened: 2, streamsAnswered: 2, streamsFailed: 0 })
    const [request] = recorder.of(b, 'stream-request')
    expect(request!.input.from).toMatch(/^10\.0\.0\.1:(3[2-9]|[45]\d|60)\d{3}$/)
  })

  it('complete when a message that expects no reply has been read', () => {
    const { cluster, recorder, a, b } = formed()
    reliably(a, b)
    cluster.run(100)
    expect(at(recorder, a, 'stream-done')).toEqual([4])
    expect(recorder.effects.some(({ node, effect }) => node === b && effect.kind === 'user-message')).toBe(true)
  })

  it('are refused after a round trip if no process is listening', () => {
    const { cluster, recorder, a, b } = formed()
    b.crash()
    reliably(a, b)
    cluster.run(100)
    expect(recorder.of(a, 'stream-failed')).toMatchObject([{ now: 2, input: { contacted: false } }])
    expect(recorder.streams.map(({ fate }) => fate)).toEqual(['refused'])
    expect(cluster.network.counts).toMatchObject({ streamsRefused: 1, streamsOpened: 0 })
  })

  it('are refused only in the direction that refuseStreams blocks', () => {
    const { cluster, recorder, network, a, b } = formed()
    network.refuseStreams(a, b)
    reliably(a, b)
    reliably(b, a)
    cluster.run(100)
    expect(recorder.fates(a, b)).toEqual(['refused'])
    expect(recorder.fates(b, a)).toEqual(['opened', 'answered'])
    network.freeStreams(a, b)
    reliably(a, b, 2)
    cluster.run(200)
    expect(recorder.fates(a, b)).toEqual(['refused', 'opened', 'answered'])
  })

  it('carry no data while stalled, and then time out', () => {
    const { cluster, recorder, network, a, b } = formed()
    network.stallStreams(a, b)
    reliably(a, b)
    cluster.run(20_000)
    expect(recorder.fates(a, b)).toEqual(['opened', 'stalled', 'failed'])
    expect(recorder.of(a, 'stream-failed')).toMatchObject([{ now: 10_002, input: { contacted: true } }])
    expect(recorder.of(b, 'stream-request')).toEqual([])
    expect(network.counts).toMatchObject({ streamsStalled: 1, streamsFailed: 1 })
  })

  it('resume if they are unblocked before the timeout', () => {
    const { cluster, recorder, network, a, b } = formed()
    network.stallStreams(a, b)
    reliably(a, b)
    cluster.world.schedule(3000, () => network.freeStreams(a, b))
    cluster.run(20_000)
    expect(recorder.fates(a, b)).toEqual(['opened', 'stalled', 'answered'])
  })

  it('wait on a cut link, and fail as not contacted if it stays cut', () => {
    const { cluster, recorder, network, a, b, c } = formed()
    network.cut(a, b)
    reliably(a, b)
    network.partition([[a, b]])
    reliably(a, c, 2)
    cluster.world.schedule(2000, () => network.mend(a, b))
    cluster.run(20_000)
    expect(recorder.fates(a, b)).toEqual(['cut', 'opened', 'answered'])
    expect(recorder.fates(a, c)).toEqual(['cut', 'failed'])
    expect(recorder.of(a, 'stream-failed')).toMatchObject([{ now: 10_000, input: { contacted: false } }])
    expect(network.counts).toMatchObject({ streamsCut: 2 })
  })

  it('fail when only the return path is cut', () => {
    const { cluster, recorder, network, a, b } = formed()
    a.join([b])
    cluster.world.schedule(2.5, () => network.cut(b, a))
    cluster.run(20_000)
    expect(recorder.of(b, 'stream-request').length).toBe(1)
    expect(recorder.of(a, 'stream-failed')).toMatchObject([{ now: 10_002, input: { contacted: true } }])
  })

  it('are accepted for a stalled member, and read when it resumes', () => {
    const { cluster, recorder, a, b } = formed()
    b.stall(500)
    a.join([b])
    cluster.run(1000)
    expect(at(recorder, b, 'stream-request')).toEqual([500, 504])
    expect(at(recorder, a, 'stream-reply')).toEqual([501, 505])
  })

  it('are reset if the remote process ends or restarts before reading the request', () => {
    const { cluster, recorder, a, b } = formed()
    b.stall(500)
    a.join([b])
    cluster.world.schedule(100, () => b.crash())
    cluster.run(1000)
    expect(recorder.of(a, 'stream-failed')).toMatchObject([{ now: 101, input: { contacted: true } }])
    b.restart({ incarnation: 'higher', address: 'same' })
    a.join([b])
    cluster.world.schedule(2.5, () => {
      b.crash()
      b.restart({ incarnation: 'higher', address: 'same' })
    })
    cluster.run(2000)
    expect(recorder.of(a, 'stream-failed').at(-1)).toMatchObject({ now: 1004, input: { contacted: true } })
    expect(outcomes(recorder, a).map(({ outcome }) => outcome.type === 'join' && outcome.seeds[0]!.ok)).toEqual([
      false,
      false,
    ])
  })

  it('that time out during a local stall fail when the process resumes', () => {
    const { cluster, recorder, network, a, b } = formed()
    network.stallStreams(a, b)
    reliably(a, b)
    cluster.world.schedule(9000, () => a.stall(6000))
    cluster.run(20_000)
    expect(at(recorder, a, 'stream-failed')).toEqual([15_000])
  })
})
