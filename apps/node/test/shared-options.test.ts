// Goal: an option has the same shape in createNode or node.ring as in the layer below.
// Method: `npm run typecheck` compares the types of all options that share a name. The tests pass one value of each to
// both layers, and the type of each table of values requires an entry for every shared name.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { SeedJoiner } from '@hearsay/discovery'
import { KvStore } from '@hearsay/kv'
import { lan, Memberlist, nodeSystem } from '@hearsay/membership'
import { Messaging } from '@hearsay/messaging'
import { DataDir } from '@hearsay/persistence'
import { type PartitionOwner, PartitionRing, type PartitionRingEditor, Ring, type watchDeaths } from '@hearsay/ring'
import type { Serf } from '@hearsay/serf'
import { memoryNetwork, type TcpOptions, tcpTransport, type udpTcpTransport } from '@hearsay/transport'
import { describe, expect, expectTypeOf, it, onTestFinished } from 'vitest'
import type { HearsayNode, NodeOptions, RingOptions } from '../src/index.ts'
import { failure, soon, start } from './nodes.ts'

type Init<Class extends new (...args: never) => unknown, Index extends number = 0> = NonNullable<
  ConstructorParameters<Class>[Index]
>
type Argument<Call extends (...args: never) => unknown, Index extends number = 0> = NonNullable<Parameters<Call>[Index]>
/** The names of the options that have a value in `Upper` which `Lower` does not accept. */
type Mismatch<Upper, Lower> = {
  [Name in keyof Upper & keyof Lower]-?: NonNullable<Upper[Name]> extends Lower[Name] ? never : Name
}[keyof Upper & keyof Lower]
/** A value for each option that `Upper` and `Lower` have in common. */
type Shared<Upper, Lower> = { [Name in Extract<keyof Upper, keyof Lower>]: NonNullable<Upper[Name] & Lower[Name]> }

/**
 * `'udp'` and `'tcp'` stand for a transport together with options such as `bindPort`, which a Memberlist does not have.
 */
type WithoutNamedTransports = Omit<NodeOptions, 'transport'> & { transport: Exclude<NodeOptions['transport'], string> }

expectTypeOf<Mismatch<NodeOptions, Init<typeof Memberlist>>>().toEqualTypeOf<'transport'>()
expectTypeOf<Mismatch<WithoutNamedTransports, Init<typeof Memberlist>>>().toBeNever()
expectTypeOf<Mismatch<NodeOptions, Argument<typeof udpTcpTransport>>>().toBeNever()
expectTypeOf<Mismatch<NodeOptions & NonNullable<NodeOptions['tcp']>, TcpOptions>>().toBeNever()
expectTypeOf<Mismatch<NodeOptions, Init<typeof KvStore>>>().toBeNever()
expectTypeOf<Mismatch<NodeOptions & RingOptions, Init<typeof Ring>>>().toBeNever()
expectTypeOf<Mismatch<NodeOptions, Init<typeof PartitionRing>>>().toBeNever()
expectTypeOf<Mismatch<NodeOptions, Init<typeof PartitionOwner>>>().toBeNever()
expectTypeOf<Mismatch<NodeOptions, Init<typeof PartitionRingEditor>>>().toBeNever()
expectTypeOf<Mismatch<NodeOptions, Argument<typeof watchDeaths>>>().toBeNever()
expectTypeOf<Mismatch<NodeOptions, Init<typeof SeedJoiner, 1>>>().toBeNever()
expectTypeOf<Mismatch<NodeOptions, Init<typeof Messaging, 1>>>().toBeNever()
expectTypeOf<Mismatch<NodeOptions, Init<typeof DataDir>>>().toBeNever()
expectTypeOf<Mismatch<NodeOptions, Init<typeof Serf>>>().toBeNever()
expectTypeOf<Mismatch<Argument<HearsayNode['leave']>, Argument<Memberlist['leave']>>>().toBeNever()
expectTypeOf<Mismatch<Argument<HearsayNode['send'], 2>, Argument<Memberlist['send'], 2>>>().toBeNever()
expectTypeOf<Mismatch<Argument<HearsayNode['request'], 3>, Argument<Messaging['request'], 3>>>().toBeNever()

/** The tuning example from docs/members.md. */
const tuning = { probe: { intervalMs: 100, timeoutMs: 50 } }
const common = { logger: false, system: nodeSystem() } as const
const newMemberlist = () => new Memberlist({ name: 'a', transport: memoryNetwork() })

/** Checks that a node and a lower layer both accept `options`. */
async function expectBothAccept<Options extends NodeOptions>(options: Options, create: (options: Options) => unknown) {
  await expect(start({ transport: memoryNetwork(), ...options })).resolves.toBeDefined()
  expect(() => create(options)).not.toThrow()
}

describe('options shared with createNode are accepted by', () => {
  it('Memberlist', async () => {
    const options: Shared<NodeOptions, Init<typeof Memberlist>> = {
      ...common,
      name: 'a',
      transport: memoryNetwork(),
      tuning,
      label: 'prod',
      labelMode: 'ignore',
      protocolVersion: 3,
      allowedCidrs: ['10.0.0.0/8'],
      compression: 'snappy',
      meta: Uint8Array.of(1),
      tags: {},
      delegateProtocol: { min: 1, max: 3, current: 2 },
      initialIncarnation: 7,
      packetSizeBytes: 1000,
      waitingPackets: 100,
    }
    await expectBothAccept(options, (each) => new Memberlist(each))
  })

  it('tcpTransport', async () => {
    const options: Omit<Shared<NodeOptions, TcpOptions>, 'tls' | 'bindPortRange'> = {
      bindAddress: ['127.0.0.1'],
      bindPort: 0,
      advertiseAddress: '127.0.0.1',
      advertisePort: 0,
    }
    const tcp: Shared<NonNullable<NodeOptions['tcp']>, TcpOptions> = {
      packetDialTimeoutMs: 100,
      packetWriteTimeoutMs: 0,
      maxConcurrentWrites: 2,
      acquireWriterTimeoutMs: 0,
      maxAcceptsPerTurn: 1,
    }
    await expectBothAccept({ ...options, tcp, transport: 'tcp' }, () => tcpTransport({ ...options, ...tcp }))
  })

  it('KvStore', async () => {
    const options: Shared<NodeOptions, Init<typeof KvStore>> = {
      ...common,
      leftIngestersTimeoutMs: 0,
      obsoleteEntriesTimeoutMs: 0,
      notifyIntervalMs: 0,
      inboxPairsPerKey: 1,
      messageHistoryBytes: 0,
    }
    await expectBothAccept(options, (each) => new KvStore(each).close())
  })

  it('SeedJoiner', async () => {
    const options: Shared<NodeOptions, Init<typeof SeedJoiner, 1>> = {
      ...common,
      join: [() => []],
      joinTimeoutMs: 100,
      requireJoin: false,
      joinMinNodes: 1,
      joinRetry: { maxRetries: 0 },
      rejoinIntervalMs: 0,
      rejoinEveryMs: 0,
      rejoinSeeds: [],
    }
    await expectBothAccept(options, (each) => new SeedJoiner(newMemberlist(), each))
  })

  it('Messaging', async () => {
    const options: Shared<NodeOptions, Init<typeof Messaging, 1>> = { system: common.system }
    await expectBothAccept(options, (each) => new Messaging(newMemberlist(), each).close())
  })

  it('DataDir', async () => {
    const options: Shared<NodeOptions, Init<typeof DataDir>> = {
      ...common,
      name: 'a',
      label: 'prod',
      labelMode: 'ignore',
      snapshotIntervalMs: 0,
    }
    await expectBothAccept(options, () => {})
    const path = join(await mkdtemp(join(tmpdir(), 'hearsay-options-')), 'data')
    onTestFinished(() => rm(dirname(path), { recursive: true }))
    const dataDir = new DataDir({ ...options, path, store: new KvStore() })
    expect(await dataDir.open()).toEqual({ ok: true })
    await dataDir.close()
  })

  it('Ring and PartitionRing', async () => {
    const options: Shared<RingOptions, Init<typeof Ring>> = {
      replicationFactor: 2,
      zoneAwareness: true,
      isZoneOptional: true,
      excludedZones: ['b'],
      heartbeatPeriodMs: 1000,
      heartbeatTimeoutMs: 5000,
      autoForgetAfterMs: Number.POSITIVE_INFINITY,
      instance: { id: 'a', address: 'a:1' },
    }
    const node = await start({ ...common, transport: memoryNetwork() })
    const place = { ...common, key: 'ring', store: new KvStore() }
    expect(node.ring('ring', options).instances()).toEqual([])
    expect(new Ring({ ...options, ...place }).instances()).toEqual([])
    expect(new PartitionRing(place).key).toBe('ring')
  })
})

it('a Memberlist applies a partial tuning, and detects a crash sooner than the lan preset can', async () => {
  const transport = memoryNetwork()
  const [a, b] = [new Memberlist({ name: 'a', transport, tuning }), new Memberlist({ name: 'b', transport, tuning })]
  onTestFinished(() => a.close())
  await Promise.all([a.start(), b.start()])
  await b.join([a.address])
  let suspectedForMs: number | undefined
  a.on('member', ({ evidence }) => {
    suspectedForMs ??= evidence.suspectedForMs
  })
  await b.close()
  await soon(() => expect(suspectedForMs).toBeDefined())
  expect(suspectedForMs).toBeLessThan(lan.suspicion.multiplier * lan.probe.intervalMs)
})

it('a Memberlist and a node report the same problems of a partial tuning', async () => {
  const invalid = { probe: { intervalMs: 5000, timeoutMs: 6000 }, gosip: {} }
  const options = { name: 'a', transport: memoryNetwork(), tuning: invalid }
  const { problems } = await failure(options)
  expect(problems?.map(({ path }) => path)).toEqual(['tuning.gosip', 'tuning.probe.timeoutMs'])
  expect(() => new Memberlist(options)).toThrow(expect.objectContaining({ problems }))
})

it.each([
  ['udp', 'udpTcpTransport'],
  ['tcp', 'tcpTransport'],
])(
  'a Memberlist rejects the transport name %s with an error that suggests the factory function',
  (transport, factory) => {
    expect(() => new Memberlist({ name: 'a', transport: transport as never })).toThrow(`pass ${factory}({ bindPort })`)
  },
)
