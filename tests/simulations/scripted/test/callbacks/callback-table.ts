/** Every callback that an application can give to hearsay, with the steps that make hearsay call it. */
import { createAdmin } from '@hearsay/admin'
import { SeedJoiner } from '@hearsay/discovery'
import { KvStore, register } from '@hearsay/kv'
import { createLeases, memoryLeases } from '@hearsay/lease'
import { type Delegate, Memberlist } from '@hearsay/membership'
import { Messaging } from '@hearsay/messaging'
import { defineKey, defineRequest, defineTopic, type HearsayNode, type StandardSchema } from '@hearsay/node'
import { ClientPool, doBatch, doForReplicas, doUntilQuorum, type JoinOptions, Ring, ringDesc } from '@hearsay/ring'
import { multiRingStore } from '@hearsay/ring-stores'
import { createAdapter } from '@hearsay/socket.io-adapter'
import { Server } from 'socket.io'
import { z } from 'zod'
import * as mini from 'zod/mini'
import { logger, type Stage } from './stage.ts'

export interface Scene {
  readonly stage: Stage
  readonly a: HearsayNode
  readonly b: HearsayNode
  /** A name that is unique to each run of a row, because the runs share their nodes. */
  readonly name: string
  /** The callback under test. It throws, rejects or returns something hostile. */
  readonly bad: () => never
}

export interface CallbackRow {
  readonly title: string
  /**
   * Triggers the callback. The promise may reject, since an error that reaches an awaiting caller does not terminate
   * the process.
   */
  readonly run: (scene: Scene) => Promise<unknown>
  /**
   * `empty` for a registered callback, `caller` for the body of one call, and `any` for a pure function or an injected
   * dependency.
   */
  readonly context: 'empty' | 'caller' | 'any'
  /** Whether the callback's type forbids a promise, so that it is tested only with throws. */
  readonly isSynchronous?: boolean
  /** Whether triggering the callback takes a long partition, so that only some failure modes are tested. */
  readonly isExpensive?: boolean
}

const rows = (
  traits: Omit<CallbackRow, 'title' | 'run'>,
  runs: Readonly<Record<string, CallbackRow['run']>>,
): CallbackRow[] => Object.entries(runs).map(([title, run]) => ({ title, run, ...traits }))

const bytes = new Uint8Array([1, 2, 3])
const text = register<string>()
const write = (store: Pick<KvStore, 'update'>, key: string) => store.update(key, text, (value) => value.set('x'))
const fail = (): never => {
  throw new Error('an ordinary failure')
}
const settled = (...promises: Promise<unknown>[]) => Promise.allSettled(promises)
const asynchronous = (bad: () => never) => async () => bad()
const instances = ['x', 'y', 'z'].map((address) => ({ address, zone: address }))
const replicas = { instances, maxErrors: 1 }
const batch = { ring: { instances, get: () => replicas }, keys: ['key'] }
const loggerOf = (bad: () => never) => ({ debug: bad, info: bad, warn: bad, error: bad })

const schemas: Readonly<Record<string, (bad: () => never) => StandardSchema>> = {
  'a custom schema': (bad) => ({ '~standard': { version: 1, vendor: 'test', validate: bad } }),
  'a Zod check': (bad) => z.object({ id: z.number().refine(asynchronous(bad)) }),
  'two Zod checks of one field': (bad) =>
    z.object({ id: z.number().refine(asynchronous(bad)).superRefine(asynchronous(bad)).refine(fail) }),
  'a Zod check beside a transform that throws': (bad) =>
    z.lazy(() => z.object({ id: z.number().refine(asynchronous(bad)), more: z.number().transform(fail) })),
  'a Zod transform': (bad) => z.object({ id: z.number().transform(asynchronous(bad)) }),
  'a Zod Mini transform': (bad) => mini.object({ id: mini.pipe(mini.number(), mini.transform(asynchronous(bad))) }),
}
const body = { id: 1, more: 2 } as never

const schemaRows = Object.entries(schemas).flatMap(([kind, schemaOf]) => [
  ...rows(
    { context: 'empty' },
    {
      [`${kind} for a request and a notification`]: ({ a, b, name, bad }) => {
        const definition = defineRequest(name, { body: schemaOf(bad) as StandardSchema<number> })
        b.rpc(definition).handle(() => {})
        return settled(
          ...[a, b].flatMap((node) => [
            node.rpc(definition).request('b', body),
            node.rpc(definition).notify('b', body),
          ]),
        )
      },
      [`${kind} for an answer`]: ({ a, b, name, bad }) => {
        b.handle(name, () => body)
        return a.rpc(defineRequest(name, { answer: schemaOf(bad) as StandardSchema<number> })).request('b')
      },
      [`${kind} for a subscriber`]: async ({ a, b, name, bad }) => {
        await b.topic(defineTopic(name, { body: schemaOf(bad) as StandardSchema<number> })).subscribe(() => {})
        await settled(a.topic(name).publish(body), b.topic(name).publish(body))
      },
    },
  ),
  ...rows(
    { context: 'caller' },
    {
      [`${kind} for a publisher`]: ({ a, name, bad }) =>
        a.topic(defineTopic(name, { body: schemaOf(bad) as StandardSchema<number> })).publish(body),
      [`${kind} for a stored value`]: async ({ a, name, bad }) => {
        const key = a.kv.key(defineKey(name, { value: schemaOf(bad) as StandardSchema<number> }))
        await settled(key.set(body), a.kv.key(defineKey(name)).set(body))
        await key.watch().return?.()
      },
    },
  ),
])

/** Two memberlists that have joined each other and exchanged a message and probes. */
async function memberlists({ stage }: Scene, prepare: (list: Memberlist) => unknown): Promise<Memberlist[]> {
  const lists = ['one', 'two'].map((name) => stage.own(new Memberlist({ name, logger, ...stage.process() })))
  for (const list of lists) prepare(list)
  for (const list of lists) await list.start()
  await lists[0]!.join([lists[1]!.address])
  await settled(lists[0]!.send('two', bytes), stage.sleep(2000))
  return lists
}

const hooks: readonly (keyof Delegate)[] = [
  ...(['attach', 'onMessage', 'localState', 'mergeRemoteState', 'alive', 'merge'] as const),
  ...(['meta', 'pingPayload', 'onPing'] as const),
]

async function messaging(scene: Scene, listen: (messaging: Messaging) => unknown): Promise<void> {
  const ends: Messaging[] = []
  await memberlists(scene, (list) => {
    const messaging = scene.stage.own(new Messaging(list))
    ends.push(messaging)
    listen(messaging)
  })
  const [one] = ends as [Messaging]
  await settled(one.send('one', bytes), one.send('two', bytes), one.notify('two', 'note', bytes))
}

async function ringHooks({ a, name }: Scene, options: JoinOptions): Promise<void> {
  await a.ring(name).join({ tokens: 1, ...options })
  await a.ring(name).leave()
}

async function ringWith(
  { stage, a, name }: Scene,
  options: Partial<ConstructorParameters<typeof Ring>[0]>,
): Promise<Ring> {
  const instance = { id: 'a', address: a.address }
  const ring = stage.own(
    new Ring({ key: name, store: a.kv, instance, logger, system: stage.system, heartbeatPeriodMs: 100, ...options }),
  )
  await Promise.race([settled(ring.join({ tokens: 1 })), stage.sleep(100)])
  return ring
}

async function pool({ stage }: Scene, options: Partial<ConstructorParameters<typeof ClientPool>[0]>): Promise<void> {
  const clients = new ClientPool({ create: () => ({}), checkIntervalMs: 10, logger, system: stage.system, ...options })
  await settled(clients.get('x'), stage.sleep(20))
  await clients.close()
}

const leasesOf = ({ stage }: Scene, options: Partial<Parameters<typeof createLeases>[0]> = {}) =>
  stage.own(createLeases({ store: memoryLeases(), logger, system: stage.system, ...options }))

/** The adapter has real timers, so real turns of the event loop have to pass. */
async function servers({ stage, name, a, b }: Scene): Promise<[Server, Server]> {
  const [one, two] = [a, b].map((node) => new Server({ adapter: createAdapter(node, { key: name, logger }) })) as [
    Server,
    Server,
  ]
  for (const server of [one, two]) stage.own({ close: () => server.of('/').adapter.close() })
  while ((await one.of('/').adapter.serverCount()) < 2) await stage.sleep(50)
  return [one, two]
}

export const callbackRows: readonly CallbackRow[] = [
  ...schemaRows,
  ...rows(
    { context: 'empty', isExpensive: true },
    {
      'a rejoin listener': async ({ stage, bad }) => {
        const one = await stage.node({})
        const two = (await stage.node({ join: [one.address] })).on('rejoin', bad)
        stage.network.cut(one.address, two.address, 'both')
        await stage.sleep(15_000)
        stage.network.heal()
        await two.join([one.address])
        await stage.sleep(1000)
      },
      'a gap listener and onGap': async ({ stage, name, bad }) => {
        const one = (await stage.node({})).on('gap', bad)
        const two = await stage.node({ join: [one.address] })
        await one.topic(name).subscribe(() => {}, { onGap: bad })
        await two.topic(name).publish(1)
        stage.network.cut(one.address, two.address, 'both')
        await settled(two.topic(name).publish(2), two.broadcast(2, { to: 'all' }), stage.sleep(70_000))
        stage.network.heal()
        await two.join([one.address])
        await stage.sleep(15_000)
      },
    },
  ),
  ...rows(
    { context: 'empty' },
    {
      'a request handler': ({ a, b, name, bad }) => {
        b.handle(name, bad)
        return settled(a.request('b', name), b.request('b', name))
      },
      'a notification handler': ({ a, b, name, bad }) => {
        b.handle(name, bad)
        return settled(a.notify('b', name), b.notify('b', name))
      },
      'a handler that is queued behind a message': ({ b, name, bad }) => {
        b.once('message', () => {}).handle(name, bad)
        return settled(b.send('b', 1), b.request('b', name))
      },
      'a message listener': ({ a, b, bad }) => {
        b.on('message', bad)
        return settled(a.send('b', 1), b.send('b', 1), a.broadcast(1, { to: 'all' }))
      },
      'a member listener': ({ a, bad }) => a.once('member', bad).updateMeta(crypto.getRandomValues(new Uint8Array(16))),
      'a topic listener': async ({ a, b, name, bad }) => {
        await b.topic(name).subscribe(bad)
        await settled(a.topic(name).publish(1), b.topic(name).publish(1))
      },
      'a store listener': ({ a, name, bad }) => {
        a.kv.on('change', bad)
        return write(a.kv, name)
      },
      'a listener of a store without a logger': ({ stage, name, bad }) => {
        const store = stage.own(new KvStore())
        store.on('change', bad)
        return write(store, name)
      },
      'a fault listener': ({ a, name, bad }) => {
        a.kv.on('change', fail)
        a.kv.on('fault', bad)
        return write(a.kv, name)
      },
      'the logger of a node': async ({ stage, bad }) => {
        const node = await stage.node({ logger: loggerOf(bad), join: [stage.address()], joinTimeoutMs: 100 })
        node.on('message', fail).handle('fail', fail)
        node.kv.on('change', fail)
        await settled(node.send(node.name, 1), node.request(node.name, 'fail'), write(node.kv, 'key'))
      },
      'a logger that takes the fields first': ({ stage, bad }) =>
        stage.node({
          logger: { ...loggerOf(bad), bindings() {} } as typeof logger,
          join: [stage.address()],
          joinTimeoutMs: 100,
        }),
      'the logger of a client pool': (scene) => pool(scene, { logger: loggerOf(scene.bad), close: fail }),
      'the logger of a ring': (scene) =>
        ringWith(scene, {
          logger: loggerOf(scene.bad),
          tokenStore: { load: async () => undefined, save: fail, remove: fail },
        }),
      'the logger of leases': (scene) =>
        leasesOf(scene, {
          logger: loggerOf(scene.bad),
          store: { name: 'failing', acquire: fail, renew: fail, release: fail, read: fail },
        }).run('lease', () => {}, { waitMs: 3000 }),
      'the logger of the admin API': ({ stage, a, bad }) =>
        stage
          .own(createAdmin(a, { authorize: () => true, logger: loggerOf(bad), whyNotReady: fail }))
          .fetch(new Request('http://localhost/ready')),
      'a seed provider': ({ stage, bad }) => stage.node({ join: [bad] }),
      'the watch method of a seed provider': ({ stage, bad }) =>
        stage.node({ join: [{ name: 'seeds', seeds: () => [], watch: bad }] }),
      onJoinFailed: async ({ stage, bad }) => {
        await stage.node({ join: [() => []], joinRetry: { maxRetries: 1, minBackoffMs: 10 }, onJoinFailed: bad })
        await stage.sleep(100)
      },
      'onOutcome of a SeedJoiner': async (scene) => {
        const [one, two] = await memberlists(scene, () => {})
        await new SeedJoiner(one!, {
          join: [two!.address],
          onOutcome: scene.bad,
          logger,
          system: scene.stage.system,
        }).joinFirst()
      },
      'a Serf listener': async ({ stage, name, bad }) => {
        const one = await stage.node({ profile: 'serf' })
        const two = await stage.node({ profile: 'serf', join: [one.address] })
        one.serf!.on('event', bad)
        two.serf!.event(name)
        await stage.sleep(1000)
      },
      'a listener of a Memberlist': (scene) =>
        memberlists(scene, (list) => list.on('member', scene.bad).on('message', scene.bad)),
      ...Object.fromEntries(
        hooks.map((hook) => [
          `the ${hook} hook of a delegate`,
          (scene: Scene) => memberlists(scene, (list) => list.use({ localState: () => bytes, [hook]: scene.bad })),
        ]),
      ),
      'a listener of Messaging': (scene) => messaging(scene, (each) => each.on('message', scene.bad)),
      'a handler of Messaging': (scene) => messaging(scene, (each) => each.handle('note', scene.bad)),
      onDrain: (scene) => ringHooks(scene, { onDrain: scene.bad }),
      onLeaving: (scene) => ringHooks(scene, { onLeaving: scene.bad }),
      onFlush: (scene) => ringHooks(scene, { onFlush: scene.bad }),
      'the save method of a token store': (scene) =>
        ringWith(scene, { tokenStore: { load: async () => undefined, save: scene.bad, remove: fail } }),
      'the update method of a ring store': async (scene) => {
        const { kv } = scene.a
        let update = kv.update.bind(kv)
        await ringWith(scene, {
          store: { get: kv.get.bind(kv), watch: kv.watch.bind(kv), update: (...call) => update(...call) },
        })
        update = scene.bad
        await scene.stage.sleep(300)
      },
      ...Object.fromEntries(
        ['create', 'close', 'addresses', 'checkHealth'].map((option) => [
          `${option} of a client pool`,
          (scene: Scene) => pool(scene, { [option]: scene.bad }),
        ]),
      ),
      'cleanup of doUntilQuorum': ({ bad }) => doUntilQuorum({ replicas, call: () => 1, cleanup: bad }),
      'cleanup of doBatch': ({ bad }) => doBatch({ ...batch, send() {}, cleanup: bad }),
    },
  ),
  ...rows(
    { context: 'caller' },
    {
      'the function of kv.update': ({ a, name, bad }) => a.kv.update(name, text, bad),
      'the function of kv.cas': ({ a, name, bad }) => a.kv.cas(name, text, bad),
      'the function of a typed key': ({ a, name, bad }) => a.kv.key(defineKey(name)).update(bad),
      'call of doUntilQuorum': ({ bad }) => doUntilQuorum({ replicas, call: bad }),
      'a hedged call of doUntilQuorum': ({ stage, bad }) => {
        let count = 0
        const call = () => (++count > 2 ? bad() : stage.sleep(20))
        return doUntilQuorum({ replicas, call, minimizeRequests: true, hedgeAfterMs: 10, system: stage.system })
      },
      'a spared call of doForReplicas': ({ stage, bad }) =>
        doForReplicas({
          replicas,
          call: ({ address }) => (address === 'z' ? bad() : stage.sleep(20)),
          spareForMs: 10,
          system: stage.system,
        }),
      'send of doBatch': ({ bad }) => doBatch({ ...batch, send: bad }),
      'the work of a lease': (scene) => leasesOf(scene).run(scene.name, scene.bad),
      'the job of runOnce': (scene) => leasesOf(scene).runOnce(scene.name, scene.bad, { everyMs: 60_000 }),
      'the load method of a token store': (scene) =>
        ringWith(scene, { tokenStore: { load: scene.bad, save: fail, remove: fail } }),
      'the callback of serverSideEmit': async (scene) => {
        const [one, two] = await servers(scene)
        two.on('ask', (answer: () => void) => answer())
        await new Promise<void>((resolve) =>
          one.serverSideEmit('ask', () => {
            resolve()
            return scene.bad()
          }),
        )
      },
    },
  ),
  ...rows(
    { context: 'empty', isSynchronous: true },
    {
      'a listener of serverSideEmit': async (scene) => {
        const [one, two] = await servers(scene)
        two.on('ask', scene.bad)
        await one.serverSideEmitWithAck('ask')
      },
    },
  ),
  ...rows(
    { context: 'caller', isSynchronous: true },
    {
      isTerminal: ({ bad }) => doUntilQuorum({ replicas, call: fail, isTerminal: bad }),
      sortZones: ({ bad }) =>
        doUntilQuorum({
          replicas: { instances, maxErrors: 0, maxUnavailableZones: 1 },
          call: fail,
          minimizeRequests: true,
          sortZones: bad,
        }),
      isClientError: ({ bad }) => doBatch({ ...batch, send: fail, isClientError: bad }),
      whyNotReady: ({ stage, a, bad }) =>
        stage
          .own(createAdmin(a, { authorize: () => true, logger, whyNotReady: bad }))
          .fetch(new Request('http://localhost/ready')),
      authorize: ({ stage, a, bad }) =>
        stage.own(createAdmin(a, { logger, authorize: bad })).fetch(new Request('http://localhost/api/v1/members')),
      'config of the admin API': ({ stage, a, bad }) =>
        stage
          .own(createAdmin(a, { authorize: () => true, logger, config: bad }))
          .fetch(new Request('http://localhost/api/v1/config')),
      'the function of a ring store': ({ a, b, name, bad }) =>
        multiRingStore({ stores: { a: a.kv, b: b.kv }, primary: 'a', logger }).update(name, ringDesc, bad),
      'the ringStore option': ({ stage, bad }) => stage.node({ ringStore: bad }),
    },
  ),
  ...rows(
    { context: 'any', isSynchronous: true },
    {
      ...Object.fromEntries(
        ['decode', 'merge', 'encode'].map((method) => [
          `${method} of a value type`,
          async ({ stage, name, bad }: Scene) => {
            const { codecId, empty, encode, decode, merge, replace, ...rest } = text
            const type = { ...rest, codecId: 'custom', empty, encode, decode, merge, replace }
            const one = await stage.node({
              values: [{ ...type, encodeInSteps: undefined, decodeInSteps: undefined, [method]: bad } as never],
            })
            const two = await stage.node({ values: [type], join: [one.address] })
            for (const value of ['x', 'y']) await two.kv.update(name, type, (state) => state.set(value))
            await stage.sleep(500)
            await stage.node({ join: [one.address] })
          },
        ]),
      ),
      'a token generator': (scene) => ringHooks(scene, { generator: { generate: scene.bad } }),
      'the send method of a transport': async ({ stage, bad }) => {
        const { system, transport } = stage.process()
        transport.send = bad
        const one = await stage.node({})
        await stage.node({ system, transport, join: [one.address] })
        await stage.sleep(2000)
      },
    },
  ),
  ...rows(
    { context: 'any' },
    {
      'the dial method of a transport': async ({ stage, bad }) => {
        const { system, transport } = stage.process()
        const one = await stage.node({})
        const two = await stage.node({ system, transport, join: [one.address] })
        const three = await stage.node({ join: [two.address] })
        transport.dial = asynchronous(bad)
        await settled(two.join([one.address]), two.request(three.name, 'none'), two.send(three.name, bytes))
      },
      'a name resolver': ({ stage, bad }) => {
        const { system, transport } = stage.process()
        return stage.node({
          transport,
          system: { ...system, resolver: { addresses: asynchronous(bad), services: fail } },
          join: ['seed.test'],
        })
      },
      'an incarnation store': async ({ stage, bad }) => {
        let save: () => Promise<void> = async () => {}
        const incarnationStore = { load: async () => undefined, save: () => save() }
        await stage
          .own(
            new Memberlist({
              name: 'one',
              logger,
              incarnationStore: { ...incarnationStore, load: bad },
              ...stage.process(),
            }),
          )
          .start()
          .catch(() => {})
        save = bad
        await stage.own(new Memberlist({ name: 'two', logger, incarnationStore, ...stage.process() })).start()
      },
      'the mirror of a multi ring store': async (scene) => {
        const { kv } = scene.a
        const mirror = { get: () => undefined, watch: kv.watch.bind(kv), update: scene.bad }
        await ringWith(scene, {
          store: multiRingStore({ stores: { kv, mirror }, primary: 'kv', mirror: true, logger }),
        })
      },
      ...Object.fromEntries(
        (['acquire', 'renew', 'release', 'read', 'watch'] as const).map((method) => [
          `the ${method} method of a lease store`,
          async (scene: Scene) => {
            const store = Object.assign(memoryLeases(), method === 'read' && { watch: undefined }, {
              [method]: scene.bad,
            })
            const leases = leasesOf(scene, { store, durationMs: 1000 })
            const work = () => scene.stage.sleep(600)
            const watching = leases.watch('lease')
            await settled(
              leases.run('lease', work, { waitMs: 500 }),
              scene.stage.sleep(10).then(() => leasesOf(scene, { store }).run('lease', work, { waitMs: 500 })),
            )
            await watching.return?.()
          },
        ]),
      ),
    },
  ),
]
