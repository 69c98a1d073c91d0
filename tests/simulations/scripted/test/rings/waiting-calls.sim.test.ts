// Goal: calls to replicas that wait for capacity behave like those that run at once. Method: whole nodes on virtual
// time. A call weighs its ring's replication factor, so a few hundred calls to a ring with a large one fill the member.
import { defineRequest, defineRing } from '@hearsay/node'
import { upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { get, put, ReplicatedStore } from '@hearsay/test-kit/simulation/replicated-store.ts'
import { expect, it } from 'vitest'

const wide = defineRing('wide', { replicationFactor: 127 })
/** Calls to `wide` that a member runs at a time. */
const RUNNING = 256
const hold = defineRequest<number>('hold')
const note = defineRequest<{ n: number }[]>('note')

async function stage(hasHandover = true) {
  const cluster = await ReplicatedStore.create()
  const stores = await cluster.add(['a', 'b', 'c'], () => (hasHandover ? {} : { hooks: null, keepOnLeave: true }))
  const { node, ring } = stores[0]!
  const handover = { read: () => [], write() {}, drop() {} }
  await cluster.finish(node.ring(wide).join({ tokens: 1, keepOnLeave: false, handover }))
  const noted: unknown[] = []
  for (const store of stores)
    store.node.rpc(note).handle((items, { headers }) => void (store.name === 'b' && noted.push([items, headers.tag])))
  const fill = (handler: (depth: number) => Promise<unknown>, length = RUNNING) => {
    node.rpc(hold).handle(async (depth) => void (await handler(depth)))
    const rpc = node.ring(wide).rpc(hold)
    return Promise.all(upTo(length).map(() => rpc.quorum('key', 0)))
  }
  const sleep = (ms: number) => () => new Promise<void>((resolve) => cluster.world.schedule(ms, resolve))
  return { cluster, stores, node, ring, noted, fill, sleep }
}

const codeOf = (call: Promise<unknown>) =>
  call.then(
    () => 'resolved',
    (error) => error.code ?? error,
  )

it.each([true, false])('waiting calls start in order, as they were made (handover: %s)', async (hasHandover) => {
  const { cluster, ring, noted, fill, sleep } = await stage(hasHandover)
  const filled = fill(sleep(500))
  const [rpc, body, headers] = [ring.rpc(note), [{ n: 0 }], { tag: '0' }]
  const calls = [
    () => rpc.quorum('key', body, { headers }),
    () => rpc.batch(body, { key: () => 'key', headers }),
    () => rpc.all(body, { op: 'write-no-extend', headers }),
    () => rpc.instance('b', body, { headers }),
  ].map((call) => {
    const made = call()
    headers.tag = String(++body[0]!.n)
    return made
  })
  await cluster.wait(400)
  expect(noted).toEqual([])
  await cluster.finish(Promise.all([filled, ...calls]))
  await cluster.wait(100)
  expect(noted).toEqual(upTo(4).map((n) => [[{ n }], String(n)]))
})

it('a waiting call ends at its timeout or with its signal, and is not sent', async () => {
  const { cluster, ring, noted, fill, sleep } = await stage()
  const filled = fill(sleep(500))
  const [rpc, controller] = [ring.rpc(note), new AbortController()]
  const codes: unknown[] = []
  for (const options of [{ timeoutMs: 100 }, { signal: controller.signal }, { signal: AbortSignal.abort('early') }])
    void codeOf(rpc.quorum('key', [], options)).then((code) => codes.push(code))
  await cluster.wait(150)
  controller.abort('late')
  await cluster.wait(1)
  expect(codes).toEqual(['early', 'WAIT_TIMED_OUT', 'late'])
  await cluster.finish(filled)
  await cluster.wait(100)
  expect(noted).toEqual([])
})

it('the wait counts towards the timeout of a call that starts', async () => {
  const { cluster, node, fill, sleep } = await stage()
  const filled = fill(sleep(500))
  const late = codeOf(node.ring(wide).rpc(hold).instance('a', 0, { timeoutMs: 800 }))
  expect(await cluster.finish(Promise.all([late, filled]))).toContain('TIMEOUT')
})

it('calls without a timeout all succeed, although the burst takes minutes', async () => {
  const { cluster, node, sleep } = await stage()
  // The calls settle one by one, fast enough for the member to open no spare lane.
  let last = Promise.resolve()
  node.rpc(hold).handle(() => (last = last.then(sleep(80))))
  const rpc = node.ring(wide).rpc(hold)
  const calls = upTo(6 * RUNNING).map(() => codeOf(rpc.quorum('key', 0)))
  expect(new Set(await cluster.finish(Promise.all(calls), 180_000))).toEqual(new Set(['resolved']))
})

it('calls without a timeout all fail within a minute if the replicas hang', async () => {
  const { cluster, node, fill } = await stage()
  await cluster.finish(fill(async (depth) => (depth === 0 ? undefined : new Promise(() => {})), 2 * RUNNING))
  const rpc = node.ring(wide).rpc(hold)
  const codes: unknown[] = []
  const burst = () => {
    for (let count = 0; count < 3 * RUNNING; count++) void codeOf(rpc.quorum('key', 1)).then((code) => codes.push(code))
  }
  burst()
  const timed = codeOf(rpc.quorum('key', 0, { timeoutMs: 120_000 }))
  burst()
  await cluster.wait(29_000)
  expect(codes).toEqual([])
  await cluster.wait(32_000)
  expect([codes.length, new Set(codes)]).toEqual([6 * RUNNING, new Set(['NO_QUORUM', 'WAIT_TIMED_OUT'])])
  expect(await timed).toBe('resolved')
})

it('handlers that call the ring finish although their callers fill the member', async () => {
  const { cluster, node, ring, fill } = await stage()
  const nested = (depth: number) =>
    depth === 0 ? node.ring(wide).rpc(hold).quorum('key', 1) : ring.rpc(get).quorum('key', 'key')
  expect(await cluster.finish(fill(nested, 4 * RUNNING), 60_000)).toHaveLength(4 * RUNNING)
})

it.each([
  ['ring.close', 'resolved'],
  ['node.leave', 'resolved'],
  ['node.close', 'CLOSED'],
] as const)('after %s(), a waiting call ends as %s', async (step, code) => {
  const { cluster, stores, node, ring, fill, sleep } = await stage()
  const filled = codeOf(fill(sleep(500)))
  const call = codeOf(ring.rpc(put).quorum('key', { key: 'key', version: 1 }))
  const steps = { 'ring.close': () => ring.close(), 'node.leave': () => node.leave(), 'node.close': () => node.close() }
  // The only instance of `wide` has nobody to hand its keys to, which is no concern here.
  await cluster.finish(Promise.all([codeOf(steps[step]()), filled, call]), 120_000)
  expect([await call, stores[1]!.data.has('key')]).toEqual([code, code === 'resolved'])
})
