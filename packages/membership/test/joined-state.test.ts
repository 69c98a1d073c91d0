// The application state may be large, so a joining member receives it once per cluster, however many members it
// contacts.
import type { PushPull } from '@hearsay/wire'
import { describe, expect, it } from 'vitest'
import { lan } from '../src/types/tuning.ts'
import { aliveOf, Bench, type BenchOptions, Cluster, endpoint, settled, stateOf, streams } from './harness.ts'

const userState = new Uint8Array(8)
/** Tuning in which periodic push/pulls never occur during a test, but catch-up push/pulls do. */
const tuning = { ...lan, pushPull: { ...lan.pushPull, intervalMs: 1e9 } }

/** Returns how many application states each member has received since the last call. */
function received(cluster: Cluster): number[] {
  const lines = cluster.trace.splice(0).filter((line) => line.includes('"kind":"remote-state"'))
  return cluster.machines.map((_, node) => lines.filter((line) => line.split(' ')[1] === String(node)).length)
}

function clusterOf(size: number, options: BenchOptions = {}): Cluster {
  return new Cluster(size, { tuning, localState: () => userState, ...options })
}

const join = (cluster: Cluster, node: number, ...hosts: number[]) => {
  for (const host of hosts) cluster.give(node, { kind: 'join', request: host, addresses: [endpoint(host)] })
}

describe('the application state', () => {
  it('is transferred once in each direction when a member joins', () => {
    const cluster = clusterOf(2)
    join(cluster, 1, 0)
    cluster.runTo(20_000)
    expect(received(cluster)).toEqual([1, 1])
  })

  it('is fetched from only one of several seeds in the same cluster', () => {
    const cluster = clusterOf(5)
    for (const node of [1, 2, 3]) join(cluster, node, 0)
    cluster.runTo(60_000)
    received(cluster)
    join(cluster, 4, 0, 1, 2, 3)
    cluster.runTo(80_000)
    expect(received(cluster)[4]).toBe(1)
    expect(Object.keys(cluster.view(4))).toHaveLength(5)
  })

  it('is fetched from each cluster when a member joins several at once', () => {
    const cluster = clusterOf(5)
    join(cluster, 1, 0)
    join(cluster, 3, 2)
    cluster.runTo(60_000)
    received(cluster)
    join(cluster, 4, 0, 1, 2, 3)
    cluster.runTo(80_000)
    expect(received(cluster)[4]).toBe(2)
    for (const node of [0, 2, 4]) expect(Object.keys(cluster.view(node))).toHaveLength(5)
  })

  it('is transferred with every push/pull of a join when confirmedJoin is off, as in memberlist', () => {
    const cluster = clusterOf(2, { policy: { confirmedJoin: false, catchUp: false } })
    join(cluster, 1, 0)
    cluster.runTo(20_000)
    expect(received(cluster)).toEqual([1, 1])
  })

  it('is fetched from another member when the transfer from the first fails', () => {
    const bench = new Bench({ localState: () => userState })
    const nodes = [8, 9].map((host) => {
      const { address, port, versions } = aliveOf(host, 1)
      return { name: `n${host}`, address, port, meta: null, versions, incarnation: 1, state: 0 }
    })
    const [first, second] = [8, 9].map(
      (host) => streams(bench.give({ kind: 'join', request: host, addresses: [endpoint(host)] }))[0]!,
    )
    const answer = ({ exchange }: { readonly exchange: number }) =>
      streams(bench.give({ kind: 'stream-reply', exchange, message: { ...stateOf(nodes), membersOnly: true } }))
    const [full] = answer(first!)
    const [check] = answer(second!)
    const hasState = (stream: typeof full) => (stream!.message as PushPull).userState.length > 0
    expect([first, second, full, check].map(hasState)).toEqual([false, false, true, false])
    const { exchange } = full!
    const said = bench.give({ kind: 'stream-failed', exchange, contacted: true, reason: 'closed' })
    expect(streams(said).map(hasState)).toEqual([true])
    expect(settled(said)).toMatchObject([{ seeds: [{ address: endpoint(8), ok: false }] }])
    // The join still succeeds if only the confirming push/pull fails.
    const end = bench.give({ kind: 'stream-failed', exchange: check!.exchange, contacted: true, reason: 'closed' })
    expect(settled(end)).toMatchObject([{ seeds: [{ address: endpoint(9), ok: true, confirmed: false }] }])
  })
})
