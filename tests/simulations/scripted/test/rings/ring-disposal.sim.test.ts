// Goal: the end of a block with `await using ring` leaves no key without a running owner. Method: nodes on virtual time.
import { KvStore } from '@hearsay/kv'
import { defineRing } from '@hearsay/node'
import { Ring } from '@hearsay/ring'
import { Cluster, type Member, trio, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { expect, it, onTestFinished, vi } from 'vitest'

const hang = () => new Promise<never>(() => {})
const fail = () => Promise.reject(new Error('out of order'))
const states = ({ node }: Member, key = 'jobs') =>
  node
    .ring(key)
    .instances()
    .map(({ id, state }) => `${id} ${state}`)

async function joinInBlock(handle: Ring, options?: Parameters<Ring['join']>[0]): Promise<void> {
  await using ring = handle
  await ring.join(options)
}

it.each([
  ['the defaults', {}, ['a ACTIVE']],
  ['the classic lifecycler', { lifecycler: 'classic' }, ['a ACTIVE']],
  ['keepOnLeave', { keepOnLeave: true }, ['a ACTIVE', 'b LEAVING']],
] as const)(
  'disposing of a ring that has joined with %s gives its keys to the others',
  async (_, options, expected) => {
    const { cluster, a, b } = await trio()
    await cluster.finish(a.node.ring('jobs').join())
    const hooks: string[] = []
    const ring = b.node.ring('jobs')
    const [onDrain, onLeaving] = ['onDrain', 'onLeaving'].map((name) => () => void hooks.push(name))
    await cluster.finish(joinInBlock(ring, { ...options, onDrain, onLeaving }))
    await cluster.wait(50)
    expect(upTo(100).filter((key) => !a.node.ring('jobs').owns(`${key}`))).toEqual([])
    expect([states(a), hooks, b.warnings]).toEqual([expected, ['onDrain', 'onLeaving'], []])
    await expect(ring.join()).rejects.toMatchObject({ code: 'CLOSED' })
    await cluster.finish(b.node.ring('jobs').join(options))
    expect(states(a)).toEqual(['a ACTIVE', 'b ACTIVE'])
  },
)

it('a ring from the constructor leaves when it is disposed of', async () => {
  const { cluster, a, b } = await trio()
  const instance = { id: 'own', address: b.node.address }
  await cluster.finish(
    joinInBlock(new Ring({ key: 'jobs', store: b.node.kv, instance, system: b.process.options.system })),
  )
  await cluster.wait(50)
  expect(states(a)).toEqual([])
})

it('disposing of an object that only reads the ring leaves the instance of another object in it', async () => {
  const { cluster, a, b } = await trio()
  const joiner = b.node.ring('jobs')
  await cluster.finish(joiner.join())
  await cluster.finish(b.node.ring('jobs', { heartbeatTimeoutMs: 120_000 })[Symbol.asyncDispose]())
  await cluster.wait(50)
  expect([states(a), joiner.isJoined]).toEqual([['b ACTIVE'], true])
})

/** Two instances that share 100 keys. `beforeWrite` delays or fails what the first one receives from then on. */
async function withHandover(hooks: Parameters<Ring['join']>[0] = {}) {
  const { cluster, a, b } = await trio()
  const definition = defineRing('data', { replicationFactor: 1 })
  const faults: { beforeWrite?: () => Promise<unknown>; beforeDrop?: () => Promise<unknown> } = {}
  const join = (ring: Ring, keys: Set<string>, options = {}) =>
    ring.join({
      ...options,
      keepOnLeave: false,
      handover: {
        read: (ranges) => [...keys].filter((key) => ranges.includes(key)),
        async write(items) {
          await faults.beforeWrite?.()
          for (const key of items) keys.add(key as string)
        },
        async drop(ranges) {
          await faults.beforeDrop?.()
          for (const key of keys) if (ranges.includes(key)) keys.delete(key)
        },
      },
    })
  const [kept, moved] = [new Set(upTo(100).map(String)), new Set<string>()]
  await cluster.finish(join(a.node.ring(definition), kept))
  const ring = b.node.ring(definition)
  await cluster.finish(join(ring, moved, hooks))
  await cluster.until(() => moved.size > 0 && kept.size + moved.size === 100, 60_000)
  const sleep = (ms: number) => new Promise<void>((resolve) => cluster.world.schedule(ms, resolve))
  const dispose = () => cluster.finish(ring[Symbol.asyncDispose](), 200_000)
  return { cluster, a, b, ring, kept, faults, sleep, dispose }
}

it.each([0, 8000])('disposing of a ring with handover finishes a move of %i ms, and then its hooks', async (ms) => {
  let isFlushed = false
  const scene = await withHandover({
    async onFlush() {
      await scene.sleep(1000)
      isFlushed = true
    },
  })
  scene.faults.beforeWrite = () => scene.sleep(ms)
  await scene.dispose()
  await scene.cluster.wait(50)
  expect([scene.kept.size, states(scene.a, 'data'), isFlushed]).toEqual([100, ['a ACTIVE'], true])
  expect(scene.b.warnings).toEqual([])
})

it.each(['onDrain', 'drop'])('disposing of a ring with handover moves its data although %s hangs', async (hook) => {
  const { cluster, a, kept, faults, dispose } = await withHandover(hook === 'onDrain' ? { onDrain: hang } : {})
  if (hook === 'drop') faults.beforeDrop = hang
  const outcome = await dispose().catch(({ code }) => code)
  await cluster.wait(50)
  expect([kept.size, states(a, 'data')]).toEqual([100, ['a ACTIVE']])
  expect(outcome).toBe(hook === 'drop' ? undefined : 'HOOK_FAILED')
})

it('an instance whose data cannot be moved rejects its disposal, and goes on running', async () => {
  const { cluster, a, b, ring, kept, faults, dispose } = await withHandover()
  faults.beforeWrite = fail
  await expect(dispose()).rejects.toMatchObject({ code: 'MOVE_FAILED' })
  await cluster.wait(90_000)
  expect([ring.isJoined, a.node.ring('data').working().length]).toEqual([true, 2])
  delete faults.beforeWrite
  await cluster.finish(b.node.leave())
  expect([kept.size, states(a, 'data')]).toEqual([100, ['a ACTIVE']])
})

it.each([
  ['onDrain', 'hangs', hang],
  ['onDrain', 'throws', fail],
  ['onLeaving', 'hangs', hang],
  ['onFlush', 'hangs', hang],
])('a ring whose %s %s is left after 5 s at most, and its disposal rejects', async (name, _, hook) => {
  const { cluster, a, b } = await trio()
  const ring = b.node.ring('jobs')
  await expect(cluster.finish(joinInBlock(ring, { [name]: hook }), 5100)).rejects.toMatchObject({ code: 'HOOK_FAILED' })
  await cluster.wait(50)
  expect([states(a), b.warnings]).toEqual([[], []])
  await expect(ring.join()).rejects.toMatchObject({ code: 'CLOSED' })
})

it('disposing of a ring waits for a long finalSleepMs', async () => {
  const { cluster, a, b } = await trio()
  await cluster.finish(joinInBlock(b.node.ring('jobs'), { finalSleepMs: 8000 }))
  await cluster.wait(50)
  expect([states(a), b.warnings]).toEqual([[], []])
})

it('a disposal rejects if the entry cannot be removed, and keeps the error of the block', async () => {
  const { cluster, b } = await trio()
  const { system } = b.process.options
  const store = new KvStore({ system, logger: false })
  const block = async (): Promise<void> => {
    await using ring = new Ring({
      key: 'jobs',
      store,
      instance: { id: 'own', address: b.node.address },
      system,
      logger: false,
    })
    await ring.join()
    store.close()
    await fail()
  }
  const { error, suppressed } = await cluster.finish(block().catch((error) => error))
  expect([error?.code, suppressed?.message]).toEqual(['LEAVE_FAILED', 'out of order'])
})

it('disposing of a ring during the leave of its node does not fail that leave', async () => {
  const { cluster, a, b } = await trio()
  const ring = b.node.ring('jobs')
  const drained = Promise.withResolvers<void>()
  await cluster.finish(ring.join({ onDrain: () => drained.promise }))
  cluster.world.schedule(1000, drained.resolve)
  await cluster.finish(Promise.all([b.node.leave(), ring[Symbol.asyncDispose]()]))
  expect([states(a), b.warnings]).toEqual([[], []])
})

it('disposing of a ring does nothing after its node has closed', async () => {
  const { cluster, b } = await trio()
  const ring = b.node.ring('jobs')
  await cluster.finish(ring.join())
  await cluster.finish(b.node.close())
  await ring[Symbol.asyncDispose]()
  expect(b.warnings).toEqual([])
})

it('a ring is left although its simulated clock stands still', async () => {
  const member = await new Cluster().start('lone')
  await joinInBlock(member.node.ring('jobs'))
  expect(states(member)).toEqual([])
})

it.each([
  ['a hook hangs', { onDrain: hang }, undefined],
  ['its leave needs a timer', { finalSleepMs: 1000 }, 'LEAVE_FAILED'],
])('a disposal ends although its simulated clock stands still and %s', async (_, options, code) => {
  const member = await new Cluster().start('lone')
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  onTestFinished(() => void vi.useRealTimers())
  const ring = member.node.ring('jobs')
  await ring.join(options)
  const disposal = ring[Symbol.asyncDispose]().catch((error) => error.code)
  await vi.advanceTimersByTimeAsync(5000)
  expect([await disposal, states(member)]).toEqual([code, code ? ['lone LEAVING'] : []])
})
