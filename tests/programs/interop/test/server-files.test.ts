// Goal: a server's file, page or flags mean to hearsay what they mean to that server, except for its identity. Method:
// real dskit members, etcd, Consul, and the Go libraries that expand variables.
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: variables of files are written so
import { execFileSync } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { connectionOf } from '@hearsay/cli/src/connection.ts'
import { parseConfig } from '@hearsay/config'
import { settingScopes } from '@hearsay/config/src/setting-scopes.ts'
import { observe } from '@hearsay/node'
import { DskitPeer } from '@hearsay/test-kit/go/dskit-peer.ts'
import { goBinary } from '@hearsay/test-kit/go/go-build.ts'
import { StorePeer } from '@hearsay/test-kit/go/store-peer.ts'
import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'
import { HOST, temporaryFolder } from '@hearsay/test-kit/processes/programs.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { type RingServer, ringServers } from '@hearsay/test-kit/servers/ring-servers.ts'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { authorities, member } from '../src/certificates.ts'
import { hearsay } from '../src/hearsay-command.ts'
import { addInstance, closedAfterTest, idsIn, KEY, startDaemon, useServerFolders } from '../src/ring-store-scene.ts'

useServerFolders()

function fileWith(content: object | string): string {
  const file = join(temporaryFolder(), 'server.yaml')
  writeFileSync(file, typeof content === 'string' ? content : JSON.stringify(content))
  return file
}

/** Returns a loopback address on which a test can bind a fixed port. */
const ownLoopback = (): string => `127.${randomInt(100, 250)}.${randomInt(256)}.${randomInt(1, 255)}`

const loki = { schema_config: {} }
const pageDefaults = { gossip_nodes: 3, leave_timeout: '20s', message_history_buffer_bytes: 0 }
const lokiWith = (kvstore: object) => ({ ...loki, ingester: { lifecycler: { ring: { kvstore } } } })

it("classifies exactly dskit's memberlist keys as settings of servers", () => {
  const classified = Object.entries(settingScopes).flatMap(([path, scope]) =>
    path.startsWith('memberlist.') && scope !== 'hearsay' ? path.slice('memberlist.'.length) : [],
  )
  // Two experimental keys, which hearsayd ignores with a warning.
  const ignored = ['cas_retry_min_backoff', 'cas_retry_max_backoff']
  expect([...classified, ...ignored].toSorted()).toEqual(DskitPeer.yamlKeys().toSorted())
})

describe('hearsayd among dskit members', () => {
  it("joins and is joined with the servers' TLS flags, and refuses a client without a certificate", async () => {
    using files = await member((await authorities())[0])
    await using go = await DskitPeer.start('go-1', files.flags)
    const flags = Object.entries(files.flags).map(([name, value]) => `-memberlist.${name}=${value}`)
    const daemon = await startDaemon('-profile=mimir', ...flags, `-memberlist.join=${go.address}`)
    await using second = await DskitPeer.start('go-2', files.flags)
    expect(await second.join(daemon.node.address)).toBe(1)
    await waitFor('three members', () => daemon.node.members().length === 3)
    const observing = observe([daemon.node.address], { tls: { caPath: files.tls.caPath } })
    await expect(observing).rejects.toMatchObject({ code: 'NOT_OBSERVED' })
    await daemon.stop()
  })

  const inFile =
    (blocks: object, more = {}) =>
    (port: string) => [
      `-config.file=${fileWith({ ...blocks, memberlist: { ...more, node_name: 'loki-1', advertise_addr: HOST, advertise_port: port } })}`,
    ]
  const inFlags = (port: string) => [
    '-target=all',
    ...['nodename=loki-1', `advertise-addr=${HOST}`, `advertise-port=${port}`].map((flag) => `-memberlist.${flag}`),
  ]

  it.each([
    ['file', inFile(loki)],
    ['saved page', inFile(loki, pageDefaults)],
    ['memberlist block alone', inFile({})],
    ['flags', inFlags],
  ])("announces its own address and name, given a server's %s", async (_, flagsFor) => {
    await using go = await DskitPeer.start('loki-1', { 'memberlist.randomize-node-name': true })
    const daemon = await startDaemon(...flagsFor(go.address.split(':')[1]!), `-memberlist.join=${go.address}`)
    expect(daemon.node.address).not.toBe(go.address)
    expect(daemon.node.name).toMatch(/^hearsay-/)
    expect(daemon.log()).toMatch(/advertise.addr.*HEARSAY_SETTINGS_IGNORED/)
    await waitFor('two members', async () => (await go.metric('memberlist_client_cluster_members_count')) === 2)
    expect(go.complaints()).toEqual([])
    await daemon.stop()
  })

  it.each(['file', 'flag'])('dials port 7946 for a seed without a port in a %s, as dskit does', async (source) => {
    const host = ownLoopback()
    await using _seed = await DskitPeer.start('seed', { 'bind-addr': host, 'memberlist.bind-port': 7946 })
    await using go = await DskitPeer.start('go', { 'memberlist.bind-port': await freePort() })
    expect(await go.join(host)).toBe(1)
    const file = fileWith({ ...loki, memberlist: { join_members: [host] } })
    const seeds = source === 'file' ? [`-config.file=${file}`] : ['-target=all', `-memberlist.join=${host}`]
    const daemon = await startDaemon(...seeds, `-memberlist.bind-port=${await freePort()}`)
    await waitFor('the seed is joined', () => daemon.node.members().some(({ name }) => name === 'seed'))
    expect(daemon.log()).not.toContain('SEED_UNREACHABLE')
    await daemon.stop()
  })

  it('joins only the cluster on its own port if the host of a seed in a flag has two, even if it starts later', async () => {
    const [host, port] = [ownLoopback(), await freePort()]
    await using other = await DskitPeer.start('other', { 'bind-addr': host, 'memberlist.bind-port': 7946 })
    const daemon = await startDaemon(`-memberlist.join=${host}`, `-memberlist.bind-port=${port}`)
    await using _seed = await DskitPeer.start('seed', { 'bind-addr': host, 'memberlist.bind-port': port })
    await waitFor('the seed is joined', () => daemon.node.members().some(({ name }) => name === 'seed'))
    expect(await other.metric('memberlist_client_cluster_members_count')).toBe(1)
    await daemon.stop()
  })
})

describe.each(['etcd', 'consul'] as const)('with the ingesters in %s', (store) => {
  let server: RingServer
  let go: StorePeer
  let kvstore: object
  beforeAll(async () => {
    server = await ringServers[store]()
    kvstore = { store, [store]: store === 'etcd' ? { endpoints: [server.address] } : { host: server.address } }
    go = await StorePeer.start([`-ingester.ring.store=${store}`, ...server.flags])
    await go.join('ring', 'ingester-0')
  })
  afterAll(async () => {
    await go.kill()
    await server[Symbol.asyncDispose]()
  })
  const findings = async (config: string) =>
    JSON.parse((await hearsay('doctor', '--json', '--replication-factor=1', '--timeout=30s', `--config=${config}`)).out)
      .findings

  it("doctor and hearsayd skip the default Consul in a page's unused blocks", async () => {
    const unused = { ring: { kvstore: { store: 'consul', consul: { host: 'localhost:8500' } } } }
    const page = { ...lokiWith(kvstore), common: unused, ruler: unused, memberlist: pageDefaults }
    const http = closedAfterTest(createServer((_, response) => response.end(JSON.stringify(page))).listen(0, HOST))
    await once(http, 'listening')
    const url = `http://${HOST}:${(http.address() as AddressInfo).port}/config`
    const saved = `-config.file=${fileWith(page)}`
    // Checks the addresses first, so that a bug never sends a request to the default one.
    const configs = [await connectionOf([], { config: url, timeout: '30s' }), parseConfig(['-profile=mimir', saved])]
    expect(JSON.stringify(configs)).not.toContain('localhost:8500')
    expect(await findings(url)).toEqual([])
    const daemon = await startDaemon(saved)
    await waitFor('the ring is shown', () => idsIn(daemon.node.ring(KEY)).includes('ingester-0'))
  })

  it("observe does not attribute another store's failure to the ingesters", async () => {
    const common = {
      ring: {
        kvstore: { store: 'consul', consul: { host: `${HOST}:${await freePort()}`, http_client_timeout: '100ms' } },
      },
    }
    const patient = { ...kvstore, consul: { host: server.address, http_client_timeout: '30s' } }
    const { out } = await hearsay('observe', '--json', `--config=${fileWith({ ...lokiWith(patient), common })}`)
    expect(JSON.parse(out)).toMatchObject({ rings: [{ key: KEY }], storeErrors: [{ key: 'collectors/*' }] })
  })

  it('observe, forget and hearsayd work although the unused join_members do not answer', async () => {
    const seed = `${HOST}:${await freePort()}`
    const file = fileWith({
      ...lokiWith(kvstore),
      memberlist: { join_members: [seed], abort_if_cluster_fast_join_fails: true },
    })
    expect(await hearsay('observe', `--config=${file}`)).toMatchObject({
      status: 0,
      out: expect.stringMatching(`ingester-0[^]*not shown: .*${seed}`),
    })
    expect(JSON.parse((await hearsay('observe', '--json', `--config=${file}`)).out).seedError).toContain(seed)
    expect((await hearsay('observe', `--config=${file}`, seed)).status).toBe(1)
    await addInstance(closedAfterTest(server.open()), 'gone')
    expect((await hearsay('forget', KEY, 'gone', '--force', `--config=${file}`)).status).toBe(0)
    const daemon = await startDaemon(`-config.file=${file}`)
    await waitFor('the ring is shown', () => idsIn(daemon.node.ring(KEY)).includes('ingester-0'))
  })

  it('without an optional runtime file, the commands trust the primary store only if heartbeats agree', async () => {
    await using seed = await DskitPeer.start('seed')
    const fileFor = (primary: string, secondary: string): string =>
      fileWith({
        ...lokiWith({ ...kvstore, store: 'multi', multi: { primary, secondary } }),
        memberlist: { join_members: [seed.address] },
        runtime_config: { file: `${join(temporaryFolder(), 'absent')};optional-on-startup` },
      })
    const outdated = `--config=${fileFor('memberlist', store)}`
    expect((await hearsay('observe', outdated)).status).toBe(2)
    expect((await hearsay('forget', KEY, 'ingester-0', outdated)).status).toBe(2)
    expect((await hearsay('observe', `--config=${fileFor(store, 'memberlist')}`)).out).toContain('ingester-0')
    expect(await findings(fileFor(store, 'memberlist'))).toEqual([])
  })

  it('observe and hearsayd follow a switch of stores in an optional runtime file', async () => {
    const runtime = fileWith({ multi_kv_config: { primary: store } })
    const file = fileWith({
      ...lokiWith({ ...kvstore, store: 'multi', multi: { primary: 'memberlist', secondary: store } }),
      runtime_config: { file: `${runtime};optional-on-startup,${runtime}.absent;optional-on-startup` },
    })
    expect((await hearsay('observe', `--config=${file}`)).out).toContain('ingester-0')
    const daemon = await startDaemon(`-config.file=${file}`)
    await waitFor('the ring is shown', () => idsIn(daemon.node.ring(KEY)).includes('ingester-0'))
  })
})

it('logs in to etcd with a password that contains a $', async () => {
  await using server = await ringServers.etcd()
  await addInstance(closedAfterTest(server.open()), 'ingester-0')
  const [name, password] = ['root', 'Xk7$mq2Lp9']
  const calls = {
    'user/add': { name, password },
    'role/add': { name },
    'user/grant': { user: name, role: name },
    enable: {},
  }
  for (const [path, body] of Object.entries(calls))
    expect(
      (await fetch(`http://${server.address}/v3/auth/${path}`, { method: 'POST', body: JSON.stringify(body) })).ok,
    ).toBe(true)
  const kvstore = { store: 'etcd', etcd: { endpoints: [server.address], username: name, password } }
  const expanded = fileWith(lokiWith({ ...kvstore, prefix: '${PREFIX:-collectors/}' }))
  const mimirWithoutVariables = fileWith({ ingester: { ring: { kvstore } } })
  for (const file of [expanded, mimirWithoutVariables])
    expect((await hearsay('observe', `--config=${file}`)).out).toContain('ingester-0')
  const daemon = await startDaemon(`-config.file=${expanded}`, '-config.expand-env')
  await waitFor('the ring is shown', () => idsIn(daemon.node.ring(KEY)).includes('ingester-0'))
})

describe('variables', () => {
  const env = { A: 'loki-Zone-a-12', UP: 'EU', DIR: '/a/b.c.d', EMPTY: '' }
  const plain =
    'Xk7$mq2Lp9 $A $A-1 ${A} ${NO}x ${EMPTY} a$$b $${A} $$${A} $1a $@ $-x cost$ $% ${} a\\\\b a\\/b a\\b ${A-b} $constructor'.split(
      ' ',
    )
  const operators =
    ':-b :=b =b :?b :+b :b :- :-a:1 :-${UP}x :-${NO:-y} :-a$$b :5 :5:4 :99 :2:99 , ,, ^ ^^ #*- ##*- %-* %%-* %.* ##*/ #l?k #[k-m] #[ /-/_ //-/_ //-/ /#loki/x /%12/x /#loki/ //\\//_ /-/${UP} /- .b'.split(
      ' ',
    )
  const expressions = ['A', 'UP', 'DIR', 'NO'].flatMap((name) => [
    `\${#${name}}`,
    ...operators.map((operator) => `\${${name}${operator}}`),
  ])

  it.each([
    ['Loki', 'schema_config: {}', 'envsubst', [...plain, ...expressions, '${A']],
    ['Tempo', 'storage: {trace: {}}', 'envsubst', plain],
    ['Mimir', 'blocks_storage: {}', 'standard', [...plain, '${A']],
  ])("in %s's file expand as in Go", (_, block, library, texts) => {
    const results = JSON.parse(execFileSync(goBinary('expansion-oracle'), texts, { env, encoding: 'utf8' }))
    const ours = (text: string): string | null => {
      const content = `${block}\nmemberlist:\n  cluster_label: '${text}'\n`
      const request = parseConfig(['-config.file=x.yaml', '-config.expand-env'], env, 'mimir', content)
      return request.kind === 'run' ? request.config.values['memberlist.cluster-label'] : null
    }
    expect(texts.map((text) => [text, ours(text)])).toEqual(texts.map((text) => [text, results[text][library]]))
  })
})
