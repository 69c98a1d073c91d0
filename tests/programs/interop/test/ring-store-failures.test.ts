// What rings in etcd and Consul do when the server fails, denies access or holds something else.
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { connect, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { parseConfig } from '@hearsay/config'
import { KvStore } from '@hearsay/kv'
import { ringDesc } from '@hearsay/ring'
import { consulRingStore, type KvstoreSettings, multiRingStore, readRings } from '@hearsay/ring-stores'
import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'
import { HOST, temporaryFolder } from '@hearsay/test-kit/processes/programs.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { NO_FSYNC, startEtcd } from '@hearsay/test-kit/servers/etcd.ts'
import { createCertificates } from '@hearsay/test-kit/servers/etcd-security.ts'
import { consulServer, etcdServer, ringServers } from '@hearsay/test-kit/servers/ring-servers.ts'
import { describe, expect, it } from 'vitest'
import { keptLog } from '../src/our-node.ts'
import {
  addInstance,
  closedAfterTest,
  idsIn,
  KEY,
  ringOn,
  startDaemon,
  useServerFolders,
} from '../src/ring-store-scene.ts'

useServerFolders()

const namesIn = (bytes: Uint8Array | undefined): string[] => (bytes ? ringDesc.decode(bytes).names() : [])

function settingsOf(...flags: readonly string[]): KvstoreSettings {
  const request = parseConfig(flags)
  if (request.kind !== 'run' || !request.config.kvstore) throw new Error(JSON.stringify(request))
  return request.config.kvstore
}

/** Calls etcd's JSON gateway, and throws unless it succeeds. */
async function callEtcd(address: string, path: string, body: object): Promise<{ header: { revision: string } }> {
  const response = await fetch(`http://${address}/v3/${path}`, { method: 'POST', body: JSON.stringify(body) })
  if (!response.ok) throw new Error(await response.text())
  return (await response.json()) as { header: { revision: string } }
}

describe.each(['etcd', 'consul'] as const)('%s', (name) => {
  it('keeps the last ring while the server is down, and registers the same tokens afterwards', async () => {
    await using server = await ringServers[name]()
    const { logger, lines } = keptLog()
    const store = closedAfterTest(server.open({ logger, timeoutMs: 1500 }))
    const ring = ringOn(store, 'a')
    await ring.join()
    const before = ring.instances()[0]!
    await server.process.stop('SIGKILL')
    await expect(addInstance(store, 'b')).rejects.toMatchObject({ code: 'UNAVAILABLE' })
    await waitFor('the watch fails', () => store.problem(KEY)?.code === 'UNAVAILABLE')
    expect(lines[0]?.fields).toMatchObject({ code: 'HEARSAY_RING_STORE_FAILED', reason: 'UNAVAILABLE' })
    expect(ring.owner('key')?.instance.id).toBe('a')

    await server.restart()
    await addInstance(closedAfterTest(server.open()), 'c')
    await waitFor('the ring is followed again', () => idsIn(ring).join() === 'a,c' && !store.problem(KEY))
    expect(ringDesc.decode((await server.get(KEY))!).get('a')?.tokens).toEqual(before.tokens)
    store.close()
    await expect(addInstance(store, 'b')).rejects.toMatchObject({ code: 'STOPPED' })
  })

  it('neither overwrites an undecodable value nor loses the last good ring', async () => {
    await using server = await ringServers[name]()
    const { logger, lines } = keptLog()
    const store = closedAfterTest(server.open({ logger, watchPrefix: 'collectors/' }))
    const ring = ringOn(store, 'reader')
    await addInstance(store, 'a')
    const text = Buffer.from('{"owner":"another program"}')
    await server.put(KEY, text)
    await expect(addInstance(store, 'b')).rejects.toMatchObject({ code: 'VALUE_INVALID' })
    expect(await server.get(KEY)).toEqual(text)
    expect(idsIn(ring)).toEqual(['a'])
    expect(store.problem(KEY)?.code).toBe('VALUE_INVALID')
    expect([...(await store.readRings('collectors/')).invalid.keys()]).toEqual([KEY])

    await server.delete(KEY)
    await waitFor('the deletion arrives', () => lines.length === 2)
    expect(lines.map(({ fields }) => fields.code)).toEqual([
      'HEARSAY_RING_STORE_VALUE_INVALID',
      'HEARSAY_RING_STORE_KEY_DELETED',
    ])
    expect(idsIn(ring)).toEqual(['a'])
    await addInstance(store, 'b')
    expect([idsIn(ring), namesIn(await server.get(KEY))]).toEqual([['b'], ['b']])
  })

  it('starts and stops hearsayd while the store is down, and joins the ring in between', async () => {
    await using server = await ringServers[name]()
    await server.process.stop('SIGKILL')
    const daemon = await startDaemon(
      `-ingester.ring.store=${name}`,
      ...server.flags,
      '-etcd.dial-timeout=1500ms',
      `-ring.key=${KEY}`,
      '-ring.instance-id=daemon',
    )
    await waitFor('a warning', () => daemon.log().includes('HEARSAY_RING_STORE_FAILED'))
    expect((await fetch(`${daemon.ready.http}/ready`)).status).toBe(503)
    await server.restart()
    await waitFor('the daemon is in the ring', async () => namesIn(await server.get(KEY)).includes('daemon'))
    await waitFor('it has joined', () => daemon.log().includes('joined the ring'))
    await server.process.stop('SIGKILL')
    await daemon.stop()
    expect(daemon.log()).toMatch(/giving up on a store.*HEARSAY_LEAVE_FAILED/s)
  })
})

describe('etcd', () => {
  it('catches up when the revisions that a watch missed were compacted', async () => {
    await using server = await etcdServer()
    const sockets = new Set<Socket>()
    let isCut = false
    const proxy = createServer((near) => {
      if (isCut) return void near.destroy()
      const far = connect(server.process.port, HOST)
      for (const socket of [near, far]) sockets.add(socket.on('error', () => {}))
      near.pipe(far).pipe(near)
    })
    const port = await freePort()
    await once(closedAfterTest(proxy).listen(port, HOST), 'listening')
    const writer = closedAfterTest(server.open())
    const store = closedAfterTest(server.open({ address: `${HOST}:${port}` }))
    const ring = ringOn(store, 'reader')
    await store.load(KEY)
    await addInstance(writer, 'a')
    await waitFor('the watch runs', () => idsIn(ring).join() === 'a')

    isCut = true
    for (const socket of sockets) socket.destroy()
    await addInstance(writer, 'b')
    await server.put('other', Buffer.from('1'))
    const { revision } = (await callEtcd(server.address, 'kv/put', { key: btoa('other') })).header
    await callEtcd(server.address, 'kv/compaction', { revision, physical: true })
    expect(idsIn(ring)).toEqual(['a'])
    isCut = false
    await waitFor('the missed change arrives', () => idsIn(ring).join() === 'a,b')
    await addInstance(writer, 'c')
    await waitFor('the watch runs again', () => idsIn(ring).join() === 'a,b,c')
  })

  it('logs in with the configured user, and reports a wrong password or a missing permission', async () => {
    await using server = await etcdServer()
    await addInstance(closedAfterTest(server.open()), 'a')
    const password = 'correct-horse'
    for (const name of ['root', 'mimir']) {
      await callEtcd(server.address, 'auth/user/add', { name, password })
      await callEtcd(server.address, 'auth/role/add', { name })
      await callEtcd(server.address, 'auth/user/grant', { user: name, role: name })
    }
    const perm = { permType: 'READWRITE', key: btoa('collectors/'), range_end: btoa('collectors0') }
    await callEtcd(server.address, 'auth/role/grant', { name: 'mimir', perm })
    await callEtcd(server.address, 'auth/enable', {})
    const read = (...flags: string[]) =>
      readRings(settingsOf('-ring.store=etcd', `-etcd.endpoints=${server.address}`, '-etcd.username=mimir', ...flags))
    expect((await read(`-etcd.password=${password}`)).rings.get(KEY)?.names()).toEqual(['a'])
    await expect(read(`-etcd.password=${password}`, '-ring.prefix=other/')).rejects.toMatchObject({
      code: 'ACCESS_DENIED',
    })
    const error = await read('-etcd.password=wrong-staple').catch((error: unknown) => error)
    expect(error).toMatchObject({ code: 'ACCESS_DENIED' })
    expect(inspect(error, { depth: 9 })).not.toContain('wrong-staple')
  })

  it('connects with the configured certificates', async () => {
    const path = createCertificates('etcd', 'client')
    const tls = {
      'cert-file': path('etcd.crt'),
      'key-file': path('etcd.key'),
      'trusted-ca-file': path('ca.crt'),
      'client-cert-auth': true,
    }
    const server = await startEtcd('3.4', { ...NO_FSYNC, ...tls })
    closedAfterTest({ close: () => server.stop('SIGKILL') })
    const files = [
      `-etcd.tls-ca-path=${path('ca.crt')}`,
      `-etcd.tls-cert-path=${path('client.crt')}`,
      `-etcd.tls-key-path=${path('client.key')}`,
    ]
    const read = (name: string) =>
      readRings(
        settingsOf(
          '-ring.store=etcd',
          `-etcd.endpoints=${HOST}:${server.port}`,
          '-etcd.tls-enabled',
          ...files,
          `-etcd.tls-server-name=${name}`,
        ),
      )
    expect((await read('etcd')).rings.size).toBe(0)
    await expect(read('another')).rejects.toMatchObject({ code: 'TLS_FAILED' })
  })
})

describe('consul', () => {
  it('keeps watching the ring when restoring a snapshot resets the index to a lower value', async () => {
    await using server = await consulServer()
    const writer = closedAfterTest(server.open())
    const ring = ringOn(closedAfterTest(server.open()), 'reader')
    const index = async () =>
      Number((await fetch(`http://${server.address}/v1/kv/${KEY}`)).headers.get('x-consul-index'))
    await addInstance(writer, 'a')
    const backup = await (await fetch(`http://${server.address}/v1/snapshot`)).arrayBuffer()
    await addInstance(writer, 'b')
    await waitFor('both are seen', () => idsIn(ring).join() === 'a,b')
    const before = await index()
    await fetch(`http://${server.address}/v1/snapshot`, { method: 'PUT', body: backup })
    expect(await index()).toBeLessThan(before)
    await waitFor('the restored ring is seen', () => idsIn(ring).join() === 'a')
    await addInstance(writer, 'c')
    await waitFor('the next change is seen', () => idsIn(ring).join() === 'a,c')
  })

  it('reports a denied token, also where Consul answers with an empty list, and never shows the token', async () => {
    const [admin, token] = ['admin-token-for-a-test', '11111111-2222-4333-8444-555555555555']
    await using server = await consulServer({
      primary_datacenter: 'dc1',
      acl: { enabled: true, default_policy: 'deny', tokens: { master: admin } },
    })
    const put = async (path: string, body: object) => {
      const init = { method: 'PUT', headers: { 'x-consul-token': admin }, body: JSON.stringify(body) }
      const response = await fetch(`http://${server.address}/v1/acl/${path}`, init)
      return response.ok && ((await response.json()) as { ID: string })
    }
    const rules = (policy: string) => ({ Name: 'rings', Rules: `key_prefix "collectors/" { policy = "${policy}" }` })
    const { ID } = await waitFor('ACLs are ready', () => put('policy', rules('write')))
    await put('token', { SecretID: token, Policies: [{ ID }] })
    const writer = closedAfterTest(consulRingStore({ address: server.address, token: admin, logger: false }))
    await addInstance(writer, 'a')
    const file = join(temporaryFolder(), 'loki.yaml')
    writeFileSync(
      file,
      JSON.stringify({
        common: { ring: { kvstore: { store: 'consul', consul: { host: server.address, acl_token: token } } } },
      }),
    )
    const daemon = await startDaemon(`-config.file=${file}`)
    const ring = daemon.node.ring(KEY)
    await waitFor('the daemon finds the ring', () => daemon.node.rings().includes(KEY))

    await put(`policy/${ID}`, rules('deny'))
    // The query in flight was authorized under the old policy, and a change ends it.
    let changes = 0
    await waitFor('a warning', async () => {
      await addInstance(writer, `b${changes++}`)
      return daemon.log().includes('ACCESS_DENIED')
    })
    await addInstance(writer, 'c')
    expect([daemon.node.rings(), idsIn(ring).filter((id) => !id.startsWith('b'))]).toEqual([[KEY], ['a']])
    const error = await ring.forget('a', { evenIfHealthy: true }).catch((error: unknown) => error)
    expect(error).toMatchObject({ code: 'ACCESS_DENIED' })
    await expect(
      readRings(settingsOf('-ring.store=consul', `-consul.hostname=${server.address}`)),
    ).rejects.toMatchObject({ code: 'ACCESS_DENIED' })
    const config = await daemon.get('/api/v1/config')
    expect(config).toContain('kvstore')
    expect([daemon.log(), config, await daemon.get('/metrics'), inspect(error, { depth: 9 })].join()).not.toContain(
      token,
    )

    await put(`policy/${ID}`, rules('write'))
    await waitFor('the ring is followed again', () => idsIn(ring).includes('c'))
  })

  it('connects with TLS, and verifies the name of the server', async () => {
    const path = createCertificates('consul', 'client')
    const https = await freePort()
    const files = { ca_file: path('ca.crt'), cert_file: path('consul.crt'), key_file: path('consul.key') }
    await using server = await consulServer({ ...files, verify_incoming_https: true, ports: { https } })
    const [ca, cert, key] = ['ca.crt', 'client.crt', 'client.key'].map((file) => readFileSync(path(file)))
    const open = (serverName: string) =>
      closedAfterTest(
        consulRingStore({ address: `${HOST}:${https}`, tls: { ca, cert, key, serverName }, logger: false }),
      )
    await addInstance(open('consul'), 'a')
    expect(namesIn(await server.get(KEY))).toEqual(['a'])
    await expect(open('another').load(KEY)).rejects.toMatchObject({ code: 'TLS_FAILED' })
  })

  it('reports an oversized ring, an unsupported key name, and a server that is not Consul', async () => {
    await using server = await consulServer()
    await using etcd = await etcdServer()
    const store = closedAfterTest(server.open())
    await addInstance(store, 'a')
    const tokens = Uint32Array.from({ length: 150_000 }, (_, at) => at * 28_000 + ((at * at) % 27_000))
    const growing = store.update(KEY, ringDesc, (ring) => ring.with([['a', ring.get('a')!.with({ tokens })]]))
    await expect(growing).rejects.toMatchObject({ code: 'TOO_LARGE' })
    await expect(addInstance(store, 'a', 'collectors/../other')).rejects.toMatchObject({ code: 'KEY_INVALID' })
    await expect(closedAfterTest(server.open({ address: etcd.address })).load(KEY)).rejects.toMatchObject({
      code: 'REJECTED',
    })
  })

  it('does not fail a write when the secondary store of multi hangs', async () => {
    await using server = await consulServer()
    const { logger, lines } = keptLog()
    const memberlist = closedAfterTest(new KvStore({ types: [ringDesc] }))
    const stores = { memberlist, consul: closedAfterTest(server.open({ timeoutMs: 3_600_000 })) }
    const store = multiRingStore({ stores, primary: 'memberlist', mirror: true, mirrorTimeoutMs: 100, logger })
    server.process.signal('SIGSTOP')
    await addInstance(store, 'a')
    expect(memberlist.get(KEY, ringDesc)?.names()).toEqual(['a'])
    expect(store.metrics()).toMatchObject({ mirrorWrites: 1, mirrorWriteErrors: 1 })
    expect(lines.map(({ fields }) => fields.code)).toEqual(['HEARSAY_RING_STORE_MIRROR_FAILED'])
  })
})
