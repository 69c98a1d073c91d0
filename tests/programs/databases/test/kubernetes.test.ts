// Goal: leases in a real Kubernetes API, also when it restarts, refuses, or lets others change or delete them.
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { request as httpRequest } from 'node:http'
import { createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import * as lease from '@hearsay/lease'
import { createLeases, kubernetesLeases, type LeaseState } from '@hearsay/lease'
import { leaseStoreTests } from '@hearsay/lease/test-kit'
import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'
import { HOST } from '@hearsay/test-kit/processes/programs.ts'
import { startNetwork } from '@hearsay/test-kit/servers/cut-network.ts'
import * as client from '@kubernetes/client-node'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { runSample } from '../src/readme.ts'
import { type Kubernetes, startKubernetes, type User } from '../src/servers/kubernetes.ts'
import { type KubernetesProxy, startProxy } from '../src/servers/kubernetes-proxy.ts'

let server: Kubernetes
let proxy: KubernetesProxy
const { signal } = new AbortController()
const ask = (lease: string, holder: string, durationMs = 30_000) => ({ lease, holder, durationMs, signal })
const open = (user: User = 'app', url = server.url) => kubernetesLeases(server.configOf(user, url))
const inDefault = (name: string) => ({ namespace: 'default', name })
const until = async (holds: () => boolean) => {
  for (const started = performance.now(); !holds(); await sleep(10))
    if (performance.now() - started > 120_000) throw new Error(`never came true: ${holds}`)
}

beforeAll(async () => {
  server = await startKubernetes()
  proxy = await startProxy(server)
})
afterAll(async () => {
  proxy?.close()
  await server?.stop()
})

describe.concurrent('the Kubernetes lease store', () => {
  for (const { name, run } of leaseStoreTests({ open })) it(name, run)
})

it('the README sample for Kubernetes runs', async () => {
  process.env.KUBECONFIG = server.fileOf('app')
  await runSample('Kubernetes', { '@hearsay/lease': lease, '@kubernetes/client-node': client })
  const { spec } = await server.leases.readNamespacedLease(inDefault('nightly-report'))
  expect(spec).toMatchObject({ holderIdentity: '', leaseTransitions: 0 })
})

it('a namespace that enforces the level `restricted` admits the pod of the example manifest', async () => {
  const manifest = readFileSync(new URL('../../../../examples/feature-flags/kubernetes.yaml', import.meta.url), 'utf8')
  const [, statefulSet] = client.loadAllYaml(manifest) as [client.V1Service, client.V1StatefulSet]
  const core = server.configOf('admin').makeApiClient(client.CoreV1Api)
  const namespace = 'restricted'
  const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' }
  await core.createNamespace({ body: { metadata: { name: namespace, labels } } })
  // The level is enforced only on pods, and this server has no controller to create them.
  const { template, volumeClaimTemplates = [] } = statefulSet.spec!
  const claims = volumeClaimTemplates.map(({ metadata }) => ({
    name: metadata!.name!,
    persistentVolumeClaim: { claimName: metadata!.name! },
  }))
  const pod = { ...template.spec!, volumes: [...(template.spec!.volumes ?? []), ...claims] }
  const create = (spec: client.V1PodSpec) =>
    core.createNamespacedPod({ namespace, body: { metadata: { name: 'flags-0' }, spec } })
  await expect(create({ ...pod, securityContext: {} })).rejects.toThrow('violates PodSecurity')
  expect((await create(pod)).spec?.securityContext).toMatchObject({ runAsUser: 1000, fsGroup: 1000 })
})

describe('error handling of the Kubernetes store', () => {
  it('rejects invalid lease names, namespaces and clients', () => {
    const { problemOf } = open()
    for (const name of ['a', '0', 'nightly-report.v2', 'a'.repeat(200)]) expect(problemOf!(name), name).toBeUndefined()
    for (const name of ['Nightly', 'a_b', '-a', 'a.', 'a..b', 'a/../b', 'é', ' a', 'a\n'])
      expect(problemOf!(name), name).toContain('lower-case letters')
    for (const wrong of [undefined, {}, 'https://127.0.0.1'])
      expect(() => kubernetesLeases(wrong as never)).toThrow('requires a KubeConfig')
    for (const namespace of ['', 'a/b', 'A', 5 as never])
      expect(() => kubernetesLeases(server.configOf('app'), { namespace })).toThrow('namespace must be')
  })

  it('names the required RBAC rule when a permission is missing', async () => {
    const unusable = {
      code: 'STORE_UNUSABLE',
      message: expect.stringMatching(/Role in the namespace default.*"watch"/),
    }
    await expect(createLeases({ store: open('stranger') }).run('nightly', () => {})).rejects.toMatchObject(unusable)
    const reader = open('reader')
    expect((await reader.acquire(ask('read-only', 'a'))).holder).toBe('a')
    await expect(reader.watch!('read-only', () => {}, signal)).rejects.toMatchObject(unusable)
  })

  it('reports a namespace that does not exist', async () => {
    const store = kubernetesLeases(server.configOf('admin'), { namespace: 'nowhere' })
    await expect(store.acquire(ask('nightly', 'a'))).rejects.toMatchObject({
      code: 'STORE_UNUSABLE',
      message: expect.stringContaining('create the namespace nowhere'),
    })
  })

  it('reports a KubeConfig that is empty, or lacks the CA certificate or a valid token', async () => {
    const configOf = (user: object, cluster: object) => {
      const config = new client.KubeConfig()
      const all = { name: 'test', server: server.url, skipTLSVerify: false, ...cluster }
      config.loadFromClusterAndUser(all, { name: 'app', ...user })
      return config
    }
    const trusted = { caFile: server.certificates }
    for (const [config, message] of [
      [new client.KubeConfig(), /^the KubeConfig has no current cluster: call its `loadFromDefault\(\)` first$/],
      [configOf({ token: 'app' }, {}), /is not trusted \(.+\): give the KubeConfig the `caFile` or `caData`/],
      [configOf({ token: 'wrong' }, trusted), /401: Unauthorized: give the KubeConfig a valid token or certificate$/],
    ] as const) {
      const leases = createLeases({ store: kubernetesLeases(config), logger: false })
      const refusal = { message: expect.stringMatching(message) }
      await expect(leases.run('nightly', () => {}, { waitMs: 300 })).rejects.toMatchObject(refusal)
    }
  })

  it('reports an unreachable server, and aborts a request when its signal fires', async () => {
    const away = createLeases({ store: open('app', `https://${HOST}:${await freePort()}`), logger: false })
    const error = { code: 'STORE_UNREACHABLE', message: expect.stringContaining('ECONNREFUSED') }
    await expect(away.run('nightly', () => {}, { waitMs: 300 })).rejects.toMatchObject(error)
    const silent = createServer().listen(0, HOST)
    await once(silent, 'listening')
    const { port } = silent.address() as { port: number }
    const request = { lease: 'nightly', signal: AbortSignal.timeout(1000) }
    await expect(open('app', `https://${HOST}:${port}`).read(request)).rejects.toThrow('timeout')
    silent.close()
  })

  it('treats a 403 as transient while the server is still starting', async () => {
    const store = open('app', proxy.url)
    proxy.refuse = (request) => (request.endsWith('/readyz') ? 500 : 403)
    await expect(store.acquire(ask('starting', 'a'))).rejects.not.toHaveProperty('code')
    // Simulates a server that becomes ready just after it rejected the request.
    let refusals = 1
    proxy.refuse = () => (refusals-- > 0 ? 403 : undefined)
    expect((await store.acquire(ask('starting', 'a'))).holder).toBe('a')
    proxy.refuse = () => undefined
  })
})

it('waits for the Retry-After of a server that throttles it, and then acquires the lease', async () => {
  // The smallest priority level serves one request of `reader` at a time, and rejects the others.
  const admin = server.configOf('admin')
  const flows = admin.makeApiClient(client.FlowcontrolApiserverV1Api)
  const name = 'throttled'
  const metadata = { name }
  const limited = { nominalConcurrencyShares: 0, borrowingLimitPercent: 0, limitResponse: { type: 'Reject' } }
  await flows.createPriorityLevelConfiguration({ body: { metadata, spec: { type: 'Limited', limited } } })
  const rule = {
    subjects: [{ kind: 'User', user: { name: 'reader' } }],
    resourceRules: [{ apiGroups: ['*'], resources: ['leases'], verbs: ['*'], namespaces: ['default'] }],
  }
  await flows.createFlowSchema({ body: { metadata, spec: { priorityLevelConfiguration: metadata, rules: [rule] } } })
  const store = open('reader')
  const uploads = new AbortController()
  onTestFinished(() => uploads.abort())
  // An unfinished upload occupies that level. The new rules take effect a moment after they were created.
  const readDuringUpload = async () => {
    const headers = { authorization: 'Bearer reader', 'content-type': 'application/json' }
    const url = `${proxy.url}/apis/coordination.k8s.io/v1/namespaces/default/leases`
    httpRequest(url, { method: 'POST', headers, signal: uploads.signal })
      .on('error', () => {})
      .write('{')
    await sleep(100)
    return store.read({ lease: name, signal }).then(JSON.stringify, String)
  }
  await expect.poll(readDuringUpload).toContain('answered 429')

  const sentAt: number[] = []
  const acquire = store.acquire.bind(store)
  store.acquire = (request) => {
    sentAt.push(performance.now())
    return acquire(request)
  }
  const running = createLeases({ store, durationMs: 5000, logger: false }).run(name, () => 'done')
  await until(() => sentAt.length >= 2)
  uploads.abort()
  await flows.deleteFlowSchema({ name })
  expect(await running).toBe('done')
  // The server demands at least a second. The first backoff alone would last at most 250 ms.
  expect(sentAt[1]! - sentAt[0]!).toBeGreaterThanOrEqual(1000)
})

it('deleting the Lease object ends the lease, and the next holder gets a greater fence', async () => {
  const [one, two] = [open(), open()]
  const first = await one.acquire(ask('deleted', 'a'))
  await two.read({ lease: 'deleted', signal })
  await server.leases.deleteNamespacedLease(inDefault('deleted'))
  // A late renewal does not recreate the object.
  expect((await one.renew({ ...ask('deleted', 'a'), fence: first.fence })).holder).toBeUndefined()
  await one.release(ask('deleted', 'a'))
  const again = await one.acquire(ask('deleted', 'a'))
  expect(again.fence).toBeGreaterThan(first.fence)
  expect((await two.read({ lease: 'deleted', signal })).fence).toBe(again.fence)
})

it('a job with waitMs 0 acquires the expired lease of a process that died earlier', async () => {
  await open().acquire(ask('orphaned', 'dead', 1000))
  const job = () => createLeases({ store: open() }).run('orphaned', () => 'done', { waitMs: 0 })
  await expect(job()).rejects.toMatchObject({ code: 'HELD' })
  await sleep(1100)
  expect(await job()).toBe('done')
})

it('renewals preserve the fence, and labels that other clients added', async () => {
  const store = open()
  const { fence } = await store.acquire(ask('annotated', 'a'))
  const object = await server.leases.readNamespacedLease(inDefault('annotated'))
  expect(Number(object.metadata!.resourceVersion)).toBe(fence)
  object.metadata!.labels = { team: 'billing' }
  await server.leases.replaceNamespacedLease({ ...inDefault('annotated'), body: object })
  for (let renewals = 0; renewals < 3; renewals++)
    expect((await store.renew({ ...ask('annotated', 'a'), fence })).fence).toBe(fence)
  expect(await open().read({ lease: 'annotated', signal })).toMatchObject({ holder: 'a', fence })
  const after = await server.leases.readNamespacedLease(inDefault('annotated'))
  expect(after.metadata!.labels).toEqual({ team: 'billing' })
})

describe('the removal of unused names', () => {
  it('deletes only Lease objects that hearsay created, that are free and that have no job record', async () => {
    const namespace = 'orders'
    const config = server.configOf('admin')
    await config.makeApiClient(client.CoreV1Api).createNamespace({ body: { metadata: { name: namespace } } })
    const open = () => kubernetesLeases(config, { namespace, keepUnusedMs: 1000 })
    const create = (metadata: object, spec = {}) =>
      server.leases.createNamespacedLease({ namespace, body: { metadata, spec } })
    await create({ name: 'of-go' }, { holderIdentity: '', leaseDurationSeconds: 1 })
    await create({ name: 'labelled', labels: { team: 'billing' } })
    const crashed = open()
    const { fence } = await crashed.acquire(ask('crashed', 'a', 1000))
    await crashed.renew({ ...ask('crashed', 'a', 1000), fence })
    await sleep(1100)
    const leases = createLeases({ store: open() })
    await leases.run('held', () => {})
    await leases.hold('held')
    await leases.runOnce('scheduled', () => {}, { everyMs: 1000 })
    for (const name of ['labelled', ...Array.from({ length: 50 }, (_, index) => `order-${index}`)])
      await leases.run(name, () => {})
    const names = async () =>
      (await server.leases.listNamespacedLease({ namespace })).items.map(({ metadata }) => metadata!.name)
    await expect.poll(names).toEqual(['held', 'labelled', 'of-go', 'scheduled'])
    await leases.close()
  })

  it('logs a warning without the permission to delete', async () => {
    const warnings: unknown[] = []
    const logger = { warn: (_message: string, fields?: object) => void warnings.push(fields) }
    const leases = createLeases({ store: kubernetesLeases(server.configOf('reader'), { keepUnusedMs: 1000 }), logger })
    await leases.run('undeletable', () => {})
    await expect
      .poll(() => warnings)
      .toEqual([{ code: 'HEARSAY_LEASE_CLEANUP_DENIED', error: expect.stringContaining('"delete"') }])
    await leases.close()
  })
})

describe('a watch', () => {
  it('is shared by all listeners in a process, and resumes when the server closes it', async () => {
    const store = open('app', proxy.url)
    const stop = new AbortController()
    const heard: LeaseState[][] = [[], [], []]
    const watching = heard.map((states) => store.watch!('watched', (state) => states.push(state), stop.signal))
    await until(() => heard.every((states) => states.length > 0))
    const watches = () => proxy.requests.filter((request) => request.includes('name%3Dwatched&watch=true')).length
    await until(() => watches() === 1)
    await sleep(1100)
    proxy.endWatches()
    await until(() => watches() === 2)
    await open().acquire(ask('watched', 'a'))
    await until(() => heard.every((states) => states.at(-1)!.holder === 'a'))
    // A watch that closes immediately must not cause a retry storm. On a busy machine the second watch may last long
    // enough for one retry.
    const before = watches()
    const ending = setInterval(() => proxy.endWatches(), 5)
    await expect(Promise.all(watching)).rejects.toThrow('closed a watch immediately')
    clearInterval(ending)
    expect(watches()).toBeLessThanOrEqual(before + 1)
  })

  it('sends almost no requests while many members wait, and lets the next holder start immediately', async () => {
    const members = Array.from({ length: 12 }, () =>
      createLeases({ store: open('app', proxy.url), durationMs: 20_000 }),
    )
    const held = await members[0]!.hold('crowded')
    const next = Promise.race(members.slice(1).map((leases) => leases.hold('crowded')))
    await until(() => proxy.requests.filter((request) => request.includes('name%3Dcrowded&watch=true')).length === 11)
    await sleep(1000)
    const before = proxy.requests.length
    await sleep(4000)
    expect(proxy.requests.length - before).toBeLessThanOrEqual(2)
    const releasedAt = performance.now()
    await held.release()
    await next
    // A waiter that missed the event would retry only when the lease would have expired.
    expect(performance.now() - releasedAt).toBeLessThan(1500)
    await Promise.allSettled(members.map((leases) => leases.close()))
  })
})

describe('a lease handover', () => {
  const handOver = async (lease: string, urls: readonly string[], isReady: () => boolean, onRelease: () => void) => {
    const [one, two] = urls.map((url) => createLeases({ store: open('app', url), durationMs: 60_000 }))
    const held = await one!.hold(lease)
    const next = two!.hold(lease)
    await until(isReady)
    await sleep(500)
    onRelease()
    await Promise.all([held.release(), next])
    return two!
  }

  it('takes one request from the former holder and one from the next', async () => {
    const from = proxy.requests.length
    const isWatching = () => proxy.requests.slice(from).some((request) => request.includes('watch=true'))
    const leases = await handOver('counted', [proxy.url, proxy.url], isWatching, () => proxy.requests.splice(0))
    const request = expect.stringMatching(/^PUT .*\/counted$/)
    expect(proxy.requests).toEqual([request, request])
    await leases.close()
  })

  it('opens no new connection', async () => {
    const networks = await Promise.all([startNetwork(server.api.port), startNetwork(server.api.port)])
    const counts = () => networks.map(({ connections }) => connections)
    const urls = networks.map(({ port }) => `https://${HOST}:${port}`)
    let before: number[] = []
    // The waiter's second connection is for its watch.
    const isReady = () => counts()[1] === 2
    const leases = await handOver('warm', urls, isReady, () => {
      before = counts()
    })
    expect(counts()).toEqual(before)
    await leases.close()
    for (const network of networks) network.close()
  })
})

it('fails at most one request when the pooled connections go silent', async () => {
  const network = await startNetwork(server.api.port)
  const store = open('app', `https://${HOST}:${network.port}`)
  const read = (timeoutMs: number) => store.read({ lease: 'silent', signal: AbortSignal.timeout(timeoutMs) })
  await Promise.all(Array.from({ length: 5 }, () => read(60_000)))
  network.cut()
  await expect(read(300)).rejects.toThrow('timeout')
  expect((await read(60_000)).holder).toBeUndefined()
  network.close()
})

it('keeps a lease and hands it over across a restart of the API server', async () => {
  const [one, two] = [open(), open()].map((store) => createLeases({ store, durationMs: 60_000, logger: false }))
  const held = await one!.hold('restart')
  const next = two!.hold('restart')
  await sleep(500)
  await server.api.stop('SIGKILL')
  await server.start()
  expect(held.isHeld).toBe(true)
  await held.release()
  const { fence, release } = await next
  expect(fence).toBeGreaterThan(held.fence)
  await release.call(await next)
})

it('a watch can be restarted after it fails with a resource version that is too old', async () => {
  // The server has no watch history from before its restart.
  proxy.rewrite = (path) => path.replace(/resourceVersion=\d+/, 'resourceVersion=1')
  const store = open('app', proxy.url)
  const states: LeaseState[] = []
  const watch = () => store.watch!('forgotten', (state) => states.push(state), signal)
  await expect(watch()).rejects.toThrow('too old resource version')
  proxy.rewrite = (path) => path
  void watch().catch(() => {})
  await open().acquire(ask('forgotten', 'a'))
  await until(() => states.at(-1)?.holder === 'a')
})
