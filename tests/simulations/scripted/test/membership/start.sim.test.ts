// Goal: a start neither claims a store that it lacks, nor succeeds with another key or a name in use, and correct
// programs start as quickly as ever. Method: nodes and composed members on virtual time.
import { register } from '@hearsay/kv'
import { createNode, type NodeOptions } from '@hearsay/node'
import { type HostProcess, LoadBalancer } from '@hearsay/simulator'
import { Cluster, type Member, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { composed, startComposed } from '@hearsay/test-kit/simulation/composed.ts'
import { hostAddress } from '@hearsay/test-kit/simulation/hosts.ts'
import { codeLogger } from '@hearsay/test-kit/simulation/loggers.ts'
import { TransportError, type TransportStream } from '@hearsay/transport'
import { describe, expect, it } from 'vitest'

const KEYS = 100
const NOBODY = hostAddress(200)
const keysOf = (...fills: number[]): Uint8Array[] => fills.map((fill) => new Uint8Array(16).fill(fill))
const viewOf = ({ node }: Member) => [node.joined, node.kv.keys().length]

class Scene extends Cluster {
  addresses(names: Iterable<string>): string[] {
    return Array.from(names, (name) => this.hosts.named(name).address)
  }

  /** Starts the member `s`, and fills its store. */
  async seed(options?: NodeOptions): Promise<Member> {
    const seed = await this.start('s', undefined, options)
    await this.finish(
      Promise.all(upTo(KEYS).map((key) => seed.node.kv.update(`${key}`, register, (it) => it.set(key)))),
    )
    return seed
  }

  /** Starts members together. Each has a name of one letter, and a list of such names as its seeds. */
  spawnAll(seeds: Record<string, string>, options?: NodeOptions): Promise<Member>[] {
    return Object.entries(seeds).map(([name, join]) =>
      this.spawn(name, undefined, { join: this.addresses(join), ...options }),
    )
  }

  /** Runs a proxy whose program is gone on the host `x`. */
  async proxy(onStream: (stream: TransportStream) => void): Promise<void> {
    const ignore = (): void => {}
    const { transport } = this.hosts.named('x').spawn().options
    await this.finish(transport.listen({ onPacket: ignore, onDrop: ignore, onStream }))
  }

  async timed<T>(work: Promise<T>): Promise<[T, number]> {
    const sinceMs = this.world.now
    return [await this.finish(work), this.world.now - sinceMs]
  }
}

describe('while the seed with the store accepts connections and does not reply', () => {
  const lists: Record<string, string>[] = [
    { a: 'sab', b: 'sab' },
    { a: 'sb', b: 'sa' },
    { a: 's', b: 'a' },
    { a: 's', b: 'a', c: 'b' },
  ]

  it.each(lists)('members with the seeds %j start unjoined, and have the store once they are joined', async (seeds) => {
    const scene = new Scene()
    ;(await scene.seed()).process.pause(11_000)
    const [members, tookMs] = await scene.timed(Promise.all(scene.spawnAll(seeds)))
    expect(members.map(viewOf)).toEqual(members.map(() => [false, 0]))
    expect(tookMs).toBeLessThan(10_500)
    const isEarly = ({ node }: Member): boolean => node.joined && node.kv.keys().length < KEYS
    await scene.until(() => members.some(isEarly) || members.every(({ node }) => node.joined), 10_000)
    expect(members.map(viewOf)).toEqual(members.map(() => [true, KEYS]))
    expect(members.flatMap(({ warnings }) => warnings)).toEqual([])
  })

  it.each(lists)('members with the seeds %j fail requireJoin', async (seeds) => {
    const scene = new Scene()
    ;(await scene.seed()).process.pause(11_000)
    const results = await scene.finish(Promise.allSettled(scene.spawnAll(seeds, { requireJoin: true })))
    expect(results).toMatchObject(results.map(() => ({ reason: { code: 'JOIN_FAILED' } })))
  })

  it.each(lists)('members with the seeds %j wait for it within joinTimeoutMs', async (seeds) => {
    const scene = new Scene()
    ;(await scene.seed()).process.pause(11_000)
    const starts = scene.spawnAll(seeds, { joinTimeoutMs: 30_000 }).map((start) => start.then(viewOf))
    expect(await scene.finish(Promise.all(starts))).toEqual(starts.map(() => [true, KEYS]))
  })

  it('composed members start unjoined, and join later', async () => {
    const scene = new Scene()
    ;(await scene.seed()).process.pause(11_000)
    const members = ['a', 'b'].map((name) => composed(scene, name))
    const views = () => members.map(({ memberlist, store }) => [memberlist.seeds.joined, store.keys().length])
    await scene.finish(Promise.all(members.map(({ memberlist }) => memberlist.start({ join: scene.addresses('sab') }))))
    expect(views()).toEqual(members.map(() => [false, 0]))
    await scene.wait(10_000)
    expect(views()).toEqual(members.map(() => [true, KEYS]))
  })

  it('replicas behind its load balancer start unjoined', async () => {
    const scene = new Scene()
    ;(await scene.seed()).process.pause(15_000)
    const backends = scene.addresses('abs')
    let count = 0
    new LoadBalancer(scene.network, NOBODY, () => backends[count++ % backends.length])
    const members = await scene.finish(Promise.all(scene.spawnAll({ a: '', b: '' }, { join: [NOBODY] })))
    await scene.wait(3000)
    expect(members.map(viewOf)).toEqual(members.map(() => [false, 0]))
    await scene.wait(20_000)
    expect(members.map(viewOf)).toEqual(members.map(() => [true, KEYS]))
  })

  it('members found a cluster once it has crashed', async () => {
    const scene = new Scene()
    const { process } = await scene.seed()
    process.pause(60_000)
    const members = await scene.finish(Promise.all(scene.spawnAll({ a: 'sab', b: 'sab' })))
    process.crash()
    await scene.wait(10_000)
    expect(members.map(({ node }) => node.joined)).toEqual([true, true])
  })
})

it('a member gets the store from a seed that needs longer than the stream timeout for every reply', async () => {
  const scene = new Scene()
  await scene.seed()
  const { options } = scene.hosts.named('a').spawn()
  const dial = options.transport.dial.bind(options.transport)
  // Each request waits for 3 s, as in the accept queue of an overloaded seed.
  options.transport.dial = async (...args) => {
    const stream = await dial(...args)
    const write = stream.write.bind(stream)
    stream.write = (bytes) => Boolean(options.system.arm(3000, () => write(bytes)))
    return stream
  }
  const tuning = { streamTimeoutMs: 2000 }
  const join = scene.addresses('s')
  const node = await scene.finish(createNode({ ...options, join, tuning, joinTimeoutMs: 12_000, logger: false }))
  expect([node.joined, node.kv.keys().length]).toEqual([true, KEYS])
})

it('a member whose only seed has not found its own seed starts at once, and is joined when that one is', async () => {
  const scene = new Scene()
  await scene.start('a', undefined, { join: scene.addresses('s') })
  const [member, tookMs] = await scene.timed(scene.spawnAll({ b: 'a' })[0]!)
  expect(member.node.joined).toBe(false)
  expect(tookMs).toBeLessThan(100)
  await scene.seed()
  await scene.wait(10_000)
  expect(viewOf(member)).toEqual([true, KEYS])
})

describe('a member whose seed is down, and which an older member joins', () => {
  it.each([undefined, '/data'])(
    'is not joined if that one is a job that waits for it, with dataDir %s',
    async (dataDir) => {
      const scene = new Scene()
      await scene.finish((await scene.seed({ dataDir })).node.leave())
      const starting = scene.spawnAll({ j: 's' })[0]!
      await scene.wait(2)
      const { node } = await scene.start('s', undefined, { dataDir, join: scene.addresses('x') })
      const job = await scene.finish(starting)
      await scene.wait(120_000)
      expect(node.members()).toHaveLength(2)
      expect([node.joined, job.node.joined]).toEqual([false, dataDir !== undefined])
      await scene.start('x')
      await scene.until(() => node.joined && job.node.joined, 120_000)
    },
  )

  it('is joined if that one has the store', async () => {
    const scene = new Scene()
    const seed = await scene.seed()
    await scene.start('a', seed)
    await scene.finish(seed.node.leave())
    const next = await scene.start('s', undefined, { join: scene.addresses('x') })
    await scene.until(() => next.node.joined, 120_000)
    expect(viewOf(next)).toEqual([true, KEYS])
  })
})

describe('a spare or stale seed', () => {
  const silent = (stream: TransportStream): void => stream.receive({ onData() {}, onEnd() {}, onClose() {} })

  it('does not hold up the only replica once its load balancer leads back to it', async () => {
    const scene = new Scene()
    await scene.proxy(silent)
    let backend = 'x'
    new LoadBalancer(scene.network, NOBODY, () => scene.addresses(backend)[0])
    const { node } = await scene.start('a', undefined, { join: [NOBODY] })
    await scene.wait(2000)
    backend = 'a'
    await scene.wait(60_000)
    expect(node.joined).toBe(true)
  })

  it('does not hold up a job whose seed has restored data', async () => {
    const scene = new Scene()
    const options = { dataDir: '/data', join: scene.addresses('x') }
    const first = await scene.seed({ dataDir: options.dataDir })
    await scene.finish(first.node.leave())
    const seed = await scene.start('s', undefined, options)
    await scene.wait(5000)
    const [job, tookMs] = await scene.timed(scene.spawnAll({ j: 's' }, { requireJoin: true })[0]!)
    expect([viewOf(job), seed.node.joined]).toEqual([[true, KEYS], false])
    expect(tookMs).toBeLessThan(500)
  })

  it('fails requireJoin quickly, and never lets an empty member stand in for the cluster', async () => {
    const scene = new Scene()
    const members = await scene.finish(Promise.all(scene.spawnAll({ a: 'x', b: 'a', c: 'ab' })))
    const [job] = scene.spawnAll({ j: 'a' }, { requireJoin: true })
    const [error, tookMs] = await scene.timed(job!.catch((error: unknown) => error))
    expect(error).toMatchObject({ code: 'JOIN_FAILED' })
    expect(tookMs).toBeLessThan(2000)
    await scene.wait(50_000)
    expect(members.map(({ node }) => node.joined)).toEqual([false, false, false])
    await scene.wait(400_000)
    expect(members.map(({ node }) => node.joined)).toEqual([false, false, false])
  })

  it('that is silent holds up a new cluster for five minutes', async () => {
    const scene = new Scene()
    await scene.proxy(silent)
    const members = await scene.finish(Promise.all(scene.spawnAll({ a: 'abx', b: 'abx', c: 'a' })))
    await scene.wait(280_000)
    expect(members.map(({ node }) => node.joined)).toEqual([false, false, false])
    await scene.wait(50_000)
    expect(members.map(({ node }) => node.joined)).toEqual([true, true, true])
  })
})

it('a member that is still merging the store does not supply it', async () => {
  const scene = new Scene()
  const seed = await scene.seed()
  const { memberlist } = composed(scene, 'a')
  // The merge of a large state takes many turns of the event loop.
  let isMergingState = true
  Object.defineProperty(memberlist.parts.store, 'isMergingState', { get: () => isMergingState })
  await scene.finish(memberlist.start({ join: [seed.node.address] }))
  const [starting] = scene.spawnAll({ b: 'a' })
  const sinceMs = scene.world.now
  seed.process.options.system.arm(200, () => (isMergingState = false))
  expect(viewOf(await scene.finish(starting!))).toEqual([true, KEYS])
  expect(scene.world.now - sinceMs).toBeGreaterThanOrEqual(200)
})

describe('a start is joined without a long wait', () => {
  it.each<Record<string, string>>([
    { a: 'abc', b: 'abc', c: 'abc' },
    { a: 'abx', b: 'abx' },
    { a: 'ab', b: 'ab', c: 'ab' },
    { a: 'bc', b: 'ac', c: 'ab' },
    { a: 'b', b: 'c', c: 'a' },
  ])('if members with the seeds %j start together', async (seeds) => {
    const scene = new Scene()
    const starts = scene.spawnAll(seeds).map(async (start) => (await start).node.joined)
    const [joined, tookMs] = await scene.timed(Promise.all(starts))
    expect(joined).toEqual(starts.map(() => true))
    expect(tookMs).toBeLessThan(300)
  })

  it('if a proxy hangs up for a seed of a new cluster', async () => {
    const scene = new Scene()
    await scene.proxy((stream) => stream.destroy())
    const [members, tookMs] = await scene.timed(Promise.all(scene.spawnAll({ a: 'abx', b: 'abx' })))
    expect(members.map(({ node }) => node.joined)).toEqual([true, true])
    expect(tookMs).toBeLessThan(300)
  })

  it('if a proxy is silent for one seed, and a joined member has supplied the store', async () => {
    const scene = new Scene()
    await scene.seed()
    await scene.proxy((stream) => stream.receive({ onData() {}, onEnd() {}, onClose() {} }))
    const [member, tookMs] = await scene.timed(scene.spawnAll({ a: 'xs' }, { requireJoin: true })[0]!)
    expect(viewOf(member)).toEqual([true, KEYS])
    expect(tookMs).toBeLessThan(2500)
  })
})

describe('encryption keys', () => {
  const plaintext = { gossipVerifyIncoming: false, gossipVerifyOutgoing: false }

  it.each<[string, NodeOptions, NodeOptions]>([
    ['another key', { encryptionKeys: keysOf(1) }, { encryptionKeys: keysOf(2) }],
    ['no key', { encryptionKeys: keysOf(1) }, {}],
    ['a key that the cluster lacks', {}, { encryptionKeys: keysOf(1) }],
    ['a new key too early', { encryptionKeys: keysOf(1) }, { encryptionKeys: keysOf(2, 1) }],
    ['a key that it does not use', { encryptionKeys: keysOf(1) }, { encryptionKeys: keysOf(1), ...plaintext }],
    ['encryption too early', {}, { encryptionKeys: keysOf(1), gossipVerifyIncoming: false }],
  ])('a start with %s fails at once', async (_, theirs, ours) => {
    const scene = new Scene()
    await scene.start('s', undefined, theirs)
    const [error, tookMs] = await scene.timed(scene.spawnAll({ a: 'sa' }, ours)[0]!.catch((error: unknown) => error))
    expect(error).toMatchObject({ code: 'JOIN_FAILED', message: expect.stringContaining('same encryption keys') })
    expect(tookMs).toBeLessThan(100)
  })

  it('two new replicas with another key fail beside two old ones, although they reach each other', async () => {
    const scene = new Scene()
    await scene.finish(Promise.all(scene.spawnAll({ s: 'st', t: 'st' }, { encryptionKeys: keysOf(1) })))
    const starts = scene.spawnAll({ a: 'stab', b: 'stab' }, { encryptionKeys: keysOf(2) })
    expect(await scene.finish(Promise.allSettled(starts))).toMatchObject(
      starts.map(() => ({ reason: { code: 'JOIN_FAILED' } })),
    )
  })

  it.each<Record<string, string>>([{ a: 'staxy' }, { a: 'stabx', b: 'stabx' }])(
    'new replicas with another key and the seeds %j fail beside two old ones',
    async (seeds) => {
      const scene = new Scene()
      await scene.finish(Promise.all(scene.spawnAll({ s: 'st', t: 'st' }, { encryptionKeys: keysOf(1) })))
      const starts = scene.spawnAll(seeds, { encryptionKeys: keysOf(2) })
      expect(await scene.finish(Promise.allSettled(starts))).toMatchObject(
        starts.map(() => ({ reason: { code: 'JOIN_FAILED' } })),
      )
    },
  )

  it('two reused addresses and a stale one fail no start if a seed supplies the store', async () => {
    const scene = new Scene()
    await scene.seed({ encryptionKeys: keysOf(1) })
    await scene.finish(Promise.all(scene.spawnAll({ x: '', y: '' }, { encryptionKeys: keysOf(2) })))
    const [start] = scene.spawnAll({ a: 'xyzs' }, { encryptionKeys: keysOf(1) })
    expect(viewOf(await scene.finish(start!))).toEqual([true, KEYS])
  })

  it('a start fails if its seed answers late with another key', async () => {
    const scene = new Scene()
    ;(await scene.start('s', undefined, { encryptionKeys: keysOf(1) })).process.pause(11_000)
    const [start] = scene.spawnAll({ a: 's' }, { encryptionKeys: keysOf(2), joinTimeoutMs: 30_000 })
    await expect(scene.finish(start!)).rejects.toMatchObject({ code: 'JOIN_FAILED' })
  })

  it('a composed member without the key fails', async () => {
    const scene = new Scene()
    await scene.start('s', undefined, { encryptionKeys: keysOf(1) })
    await expect(startComposed(scene, 'a', scene.addresses('s'))).rejects.toMatchObject({ code: 'JOIN_FAILED' })
  })

  it.each([hostAddress(1), NOBODY, 'unborn.test:7946'])('a reused address beside %s fails no start', async (good) => {
    const scene = new Scene()
    await scene.start('s', undefined, { encryptionKeys: keysOf(1) })
    const stranger = await scene.start('x', undefined, { encryptionKeys: keysOf(2) })
    const options = { join: [stranger.node.address, good], encryptionKeys: keysOf(1) }
    expect((await scene.start('a', undefined, options)).node.joined).toBe(good === hostAddress(1))
  })

  it('each step of turning encryption on and of a rotation joins the step before', async () => {
    const scene = new Scene()
    let previous = await scene.seed()
    for (const [index, options] of [
      { encryptionKeys: keysOf(1), ...plaintext },
      { encryptionKeys: keysOf(1), gossipVerifyIncoming: false },
      ...[[1], [1, 2], [2, 1], [2]].map((fills) => ({ encryptionKeys: keysOf(...fills) })),
    ].entries()) {
      const next = await scene.start(`step-${index}`, previous, options)
      expect(viewOf(next)).toEqual([true, KEYS])
      await scene.finish(previous.node.leave())
      previous = next
    }
  })
})

describe('a failed TLS handshake', () => {
  /** Starts a member whose handshakes with `x` fail. The simulated network has no TLS of its own. */
  async function start(seeds: string, isCertificateRejected: boolean) {
    const scene = new Scene()
    await scene.seed()
    const wrap = ({ transport }: HostProcess['options']) => {
      const dial = transport.dial.bind(transport)
      const error = Object.assign(new TransportError('TLS_FAILED', 'it failed'), { isCertificateRejected })
      transport.dial = (to, options) => (scene.addresses('x').includes(to) ? Promise.reject(error) : dial(to, options))
      return transport
    }
    return scene.start('a', undefined, { join: scene.addresses(seeds), sidecar: { wrap } })
  }

  it('fails a start if the certificate of the only other seed is rejected', async () => {
    await expect(start('ax', true)).rejects.toMatchObject({
      code: 'JOIN_FAILED',
      message: expect.stringContaining('TLS certificate'),
    })
  })

  it('fails no start if the seed has merely hung up, or is one among good seeds', async () => {
    expect(viewOf(await start('ax', false))).toEqual([false, 0])
    expect(viewOf(await start('asx', true))).toEqual([true, KEYS])
  })
})

describe('a start under the name of another process', () => {
  async function running() {
    const scene = new Scene()
    const seed = await scene.seed()
    const holder = await scene.start('a', seed)
    await scene.wait(5000)
    return { scene, seed, holder }
  }
  const others = (warnings: string[]) => warnings.filter((code) => code !== 'HEARSAY_NAME_IN_USE')

  it.each(['s', 'a', 'sax'])('rejects with the seeds %s, and leaves the holder undisturbed', async (seeds) => {
    const { scene, seed, holder } = await running()
    const heard = await scene.listen(holder, 'news')
    const events: string[] = []
    seed.node.on('member', ({ type }) => void events.push(type))
    const twin = composed(scene, 'twin', { name: 'a' })
    const join = scene.addresses(seeds)
    await expect(scene.finish(twin.memberlist.start({ join }))).rejects.toMatchObject({ code: 'NAME_IN_USE' })
    const warnings: string[] = []
    const logger = codeLogger(warnings)
    await expect(scene.start('b', undefined, { name: 'a', join, logger })).rejects.toMatchObject({
      code: 'NAME_IN_USE',
    })
    await scene.publish(seed, 'news', 'still here')
    await scene.wait(70_000)
    expect(others([...warnings, ...twin.warnings, ...seed.warnings, ...holder.warnings])).toEqual([])
    expect(events.filter((type) => type !== 'conflict')).toEqual([])
    expect([heard, seed.node.member('a')?.address]).toEqual([['still here'], holder.node.address])
  })

  it('does not make a holder forget that it has the state of its cluster', async () => {
    const scene = new Scene()
    const seed = await scene.seed()
    const { memberlist } = await startComposed(scene, 'a', [seed.node.address])
    await expect(scene.start('b', seed, { name: 'a' })).rejects.toMatchObject({ code: 'NAME_IN_USE' })
    await scene.wait(5000)
    expect(memberlist.hasMerged).toBe(true)
  })

  it.each(['a', 'b'].flatMap((host) => ['left', 'crashed'].map((end) => [host, end])))(
    'succeeds on the host %s if that one has %s',
    async (host, end) => {
      const { scene, seed, holder } = await running()
      if (end === 'left') await scene.finish(holder.node.leave())
      else holder.process.crash()
      const [next, tookMs] = await scene.timed(scene.spawn(host, seed, { name: 'a' }))
      expect([viewOf(next), next.warnings]).toEqual([[true, KEYS], []])
      expect(tookMs).toBeLessThan(2000)
    },
  )

  it.each([false, true])('succeeds if that one leaves 2 s later, with requireJoin: %s', async (requireJoin) => {
    const { scene, seed, holder } = await running()
    const starting = scene.spawn('b', seed, { name: 'a', requireJoin })
    await scene.wait(2000)
    const [next] = await scene.finish(Promise.all([starting, holder.node.leave()]))
    expect([viewOf(next), next.node.problems(), others(next.warnings)]).toEqual([[true, KEYS], [], []])
    await scene.wait(5000)
    expect(seed.node.member('a')).toMatchObject({ status: 'alive', address: next.node.address })
  })
})
