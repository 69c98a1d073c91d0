// Goal: hearsay reads the stores, their settings and runtime files as dskit does. Method: both get the same input, with
// real servers.
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { type Config, parseConfig } from '@hearsay/config'
import { readMultiSwitch } from '@hearsay/config/internal'
import { readRings } from '@hearsay/ring-stores'
import { StorePeer } from '@hearsay/test-kit/go/store-peer.ts'
import { HOST, temporaryFolder } from '@hearsay/test-kit/processes/programs.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { consulServer, etcdServer, type RingServer } from '@hearsay/test-kit/servers/ring-servers.ts'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { hearsay } from '../src/hearsay-command.ts'
import { addInstance, closedAfterTest, idsIn, KEY, startDaemon, useServerFolders } from '../src/ring-store-scene.ts'

useServerFolders()

const servers = {} as Record<'etcd' | 'consul', RingServer>
let folder: string
beforeAll(async () => {
  folder = temporaryFolder()
  servers.etcd = await etcdServer()
  servers.consul = await consulServer()
})
afterAll(async () => {
  for (const server of Object.values(servers)) await server[Symbol.asyncDispose]()
})

let fileCount = 0
function fileWith(content: string | Uint8Array, extension = 'yaml'): string {
  const file = join(folder, `${fileCount++}.${extension}`)
  writeFileSync(file, content)
  return file
}

function configOf(flags: readonly string[], environment = {}): Config {
  const request = parseConfig(['-profile=mimir', ...flags], environment)
  if (request.kind !== 'run') throw new Error(JSON.stringify(request))
  return request.config
}

describe.each(['etcd', 'consul'] as const)('other keys in %s', (store) => {
  /** Loki's common block, which covers all rings under a prefix. */
  const fileFor = (prefix: string): string => {
    const { address } = servers[store]
    const kvstore = { store, prefix, [store]: store === 'etcd' ? { endpoints: [address] } : { host: address } }
    return fileWith(JSON.stringify({ common: { ring: { kvstore } } }))
  }
  const peerFor = (prefix: string): Promise<StorePeer> =>
    StorePeer.start([`-ingester.ring.store=${store}`, `-ingester.ring.prefix=${prefix}`, ...servers[store].flags])
  const seed = Buffer.from('{"UID":"0c9f3a52-7d41-4b6e-9a10-5e2f8c7d1b34","created_at":"2026-01-05T10:00:00Z"}')

  it('ignores the non-ring values that Loki, Mimir and Tempo store next to their rings', async () => {
    await using go = await peerFor('loki/')
    await servers[store].put('loki/usagestats_token', seed)
    // The bytes of "p1" are also a valid protobuf field, so that value resembles a ring with one entry.
    for (const replica of ['prometheus-0', 'p1']) await go.electReplica(`ha-tracker/tenant/${replica}`, replica)
    await go.electReplica('ha-tracker/tenant/ring', 'a')
    await go.join('ring', 'ingester-0')
    const file = fileFor('loki/')
    const daemon = await startDaemon(`-config.file=${file}`)
    await waitFor('the ring is shown', () => daemon.node.rings().includes('loki/ring'))
    expect(daemon.node.rings()).toEqual(['loki/ring'])
    expect(daemon.log()).not.toMatch(/HEARSAY_RING_STORE|usagestats/)
    const observed = JSON.parse((await hearsay('observe', '--json', `--config=${file}`)).out)
    expect(observed.rings).toMatchObject([{ key: 'loki/ring' }])
    expect(JSON.stringify(observed)).not.toContain('VALUE_INVALID')
  })

  it('shows the rings among 1,100 other keys without a prefix', async () => {
    const server = servers[store]
    for (let batch = 0; batch < 22; batch++)
      await Promise.all(Array.from({ length: 50 }, (_, at) => server.put(`app/${batch}/${at}`, Buffer.from('on'))))
    await using go = await peerFor('')
    await go.join('ring', 'ingester-0')
    const daemon = await startDaemon(`-config.file=${fileFor('')}`)
    await waitFor('the ring is shown', () => daemon.node.rings().includes('ring'))
    await go.join('distributor', 'distributor-0')
    await waitFor('a later ring is shown', () => daemon.node.rings().includes('distributor'))
    expect(idsIn(daemon.node.ring('ring'))).toEqual(['ingester-0'])
    expect(daemon.log()).not.toContain('HEARSAY_RING_STORE')
  })

  it('reports a non-ring value in a key that is opened as a ring, without suggesting its deletion', async () => {
    await servers[store].put('tempo/usagestats_token', seed)
    const remote = closedAfterTest(servers[store].open({ watchPrefix: 'tempo/' }))
    await remote.load('tempo/')
    const error = await remote.load('tempo/usagestats_token').catch((error: unknown) => error)
    expect(error).toMatchObject({ code: 'VALUE_INVALID', message: expect.not.stringMatching(/delete/i) })

    await servers[store].put('damaged/ring', seed)
    const daemon = await startDaemon(`-config.file=${fileFor('damaged/')}`)
    await waitFor('a warning', () => daemon.log().includes('HEARSAY_RING_STORE_VALUE_INVALID'))
  })
})

describe('runtime files', () => {
  let go: StorePeer
  beforeAll(async () => {
    go = await StorePeer.start(['-ingester.ring.store=memberlist'])
  })
  afterAll(() => go.kill())

  const plain = 'multi_kv_config:\n  primary: etcd\n  mirror_enabled: false\n'
  const anchor = 'overrides:\n  a: &m {primary: etcd, mirror_enabled: true}\n'
  const mirror = (value: string): string => `multi_kv_config: {mirror_enabled: ${value}}`
  const gzipped = (text: string) => ({ gzip: gzipSync(text) })
  type Content = string | Uint8Array | ReturnType<typeof gzipped>
  const filesOf = (contents: readonly Content[]): string[] =>
    contents.map((each) => (typeof each === 'object' && 'gzip' in each ? fileWith(each.gzip, 'gz') : fileWith(each)))

  it.each<[string, ...Content[]]>([
    ['a trailing ---', `${plain}---\n`],
    ['both document markers', `---\n${plain}...\n`],
    ['a directive', `%YAML 1.1\n---\n${plain}`],
    ['a second document', `${plain}---\nmulti_kv_config: {primary: consul}\n`],
    ['an empty first document', `---\n---\n${plain}`],
    ['an alias for the block', `${anchor}multi_kv_config: *m`],
    ['aliases for values', 'overrides: {a: &p etcd, b: &b true}\nmulti_kv_config: {primary: *p, mirror_enabled: *b}'],
    ['an alias for a key', 'overrides: {a: &k primary}\nmulti_kv_config: {*k : etcd}'],
    ['a merge key', `${anchor}multi_kv_config: {primary: consul, <<: *m}`],
    ['a list of merged blocks', `${anchor}multi_kv_config: {<<: [{primary: consul}, *m]}`],
    ['a merge at the top level', 'overrides: {a: &all {multi_kv_config: {primary: etcd}}}\n<<: *all'],
    ['JSON with tabs', JSON.stringify({ multi_kv_config: { primary: 'etcd', mirror_enabled: true } }, null, '\t')],
    ['tags', 'multi_kv_config: !!map {primary: !!str etcd, mirror_enabled: !!bool true}'],
    ['CRLF', plain.replaceAll('\n', '\r\n')],
    ['CR', plain.replaceAll('\n', '\r')],
    ['a byte order mark', `\ufeff${plain}`],
    ['UTF-16', Buffer.from(`\ufeff${plain}`, 'utf16le')],
    ['gzip', gzipped(plain)],
    [
      'a list continued at the indentation of its key',
      `overrides:\n  t:\n    l: [\n    a,\n    "]", [b,\nc]\n    ]\n${plain}`,
    ],
    ['a block in braces without indentation', 'multi_kv_config: {\nprimary: etcd, # }\nmirror_enabled: true\n}\n'],
    [
      'strings continued at the indentation of their keys',
      `overrides:\n  t:\n    q: "a\n    b"\n    r: 'a\nb'\n${plain}`,
    ],
    ['a continued primary', 'overrides:\n  a: |\n    "[\n  b: x"[\nmulti_kv_config:\n  primary: "et\\\n  cd"\n'],
    ['comments without a space before them', `overrides:\n  t: {a: "x"}#c\n  u: "x"#c\n  v: [a,#c\n  b]\n${plain}`],
    ['long numeric tenant ids', `overrides:\n  1234567890123456789: {a: 1}\n  1234567890123456788: {a: 2}\n${plain}`],
    ['tenant ids with the same numeric value', `overrides:\n  1: {a: 1}\n  01: {a: 2}\n${plain}`],
    ['empty files', plain, '', '# nothing\n', 'null', '{}'],
    ['a later empty block', plain, 'multi_kv_config:'],
    ['a later empty primary', plain, 'multi_kv_config: {primary: ""}'],
    ['later null values', plain, 'multi_kv_config: {primary: ~, mirror_enabled: }'],
    ['an invalid value that a later file replaces', mirror('maybe'), mirror('true')],
    ...['yes', 'Off', '"on"', 'N', 'TRUE'].map((value): [string, string] => [`the boolean ${value}`, mirror(value)]),
  ])('reads %s as dskit does', async (_, ...contents) => {
    const files = filesOf(contents)
    expect(readMultiSwitch(files)).toEqual(await go.runtimeConfig(files))
  })

  it.each<[string, ...Content[]]>([
    ['primary appears twice', `${plain}  primary: consul\n`],
    ['multi_kv_config appears twice', plain + plain],
    ['01 appears twice', `overrides:\n  01: {a: 1}\n  01: {a: 2}\n${plain}`],
    ['is not YAML', `overrides:\n  t: [\n  a,\n${plain}`],
    ['is not YAML', `overrides:\n  t: "a\n${plain}`],
    ['there is no anchor &m', 'multi_kv_config: *m'],
    ['multi_kv_config.mirror-enabled is unknown', 'multi_kv_config: {mirror-enabled: true}'],
    ['did you mean multi_kv_config', 'multi_kv_confg: {primary: etcd}'],
    ['primary must be indented', 'multi_kv_config:\nprimary: etcd'],
    ['with ordinary spaces', plain.replaceAll('  ', '\u00a0\u00a0')],
    ['multi_kv_config must be a block', 'multi_kv_config: etcd'],
    ['primary must be the name of a store', 'multi_kv_config: {primary: [etcd]}'],
    ['must be blocks of keys', '- multi_kv_config'],
    ['must end with .gz', gzipSync(plain)],
    ['cannot be read as gzip', { gzip: Buffer.from(plain) }],
    ['is not UTF-8', Buffer.from(`${plain}# café\n`, 'latin1')],
    ...['"true"', '1', 't', 'yEs', '""', '!!str true'].map((value): [string, string] => [
      'must be true or false',
      mirror(value),
    ]),
  ])('rejects the same files as dskit: %s (%#)', async (message, ...contents) => {
    const files = filesOf(contents)
    await expect(go.runtimeConfig(files)).rejects.toThrow('failed to load runtime config')
    expect(() => readMultiSwitch(files)).toThrow(message)
  })

  it('starts to mirror although the primary store is unknown, as dskit does', async () => {
    const multi = ['store=multi', 'multi.primary=memberlist', 'multi.secondary=consul', 'prefix=mirrored/']
    const flags = [...multi.map((flag) => `-ingester.ring.${flag}`), ...servers.consul.flags]
    await using peer = await StorePeer.start(flags)
    await peer.join('ring', 'go')
    await peer.switchTo({ primary: 'zookeeper', mirror: true })
    await waitFor('dskit mirrors', async () => (await peer.ring('ring', 'consul')).go)

    const file = fileWith('multi_kv_config: {primary: zookeeper, mirror_enabled: true}\n---\n')
    const ring = ['-ring.key=mirrored/ring', '-ring.instance-id=daemon', '-ring.heartbeat-period=500ms']
    const daemon = await startDaemon(
      ...flags,
      ...ring,
      `-memberlist.join=${peer.address}`,
      `-runtime-config.file=${file}`,
    )
    await peer.switchTo({ mirror: false })
    const before = Math.ceil(Date.now() / 1000)
    await waitFor('hearsayd mirrors', async () => ((await peer.ring('ring', 'consul')).daemon?.timestamp ?? 0) > before)
    expect(daemon.log()).toMatch(/zookeeper.*HEARSAY_RUNTIME_CONFIG_INVALID/)
  })
})

it("the dskit peer can poll a ring more often than Consul's limit of 200 connections per address", async () => {
  const flags = ['-ingester.ring.store=consul', '-ingester.ring.prefix=polled/', ...servers.consul.flags]
  await using go = await StorePeer.start(flags)
  for (let poll = 0; poll < 300; poll++) expect(await go.ring('ring')).toEqual({})
})

describe("Consul's settings", () => {
  /** What each request reveals of its client's settings. */
  const requests: object[] = []
  // Passes requests on without the path and the parameters that only a gateway or Consul Enterprise would accept.
  const gateway = createServer(async (request, response) => {
    const { pathname, searchParams } = new URL(request.url!, `http://${HOST}`)
    const [base, key] = pathname.split('/v1/kv/')
    const { 'x-consul-token': token, authorization } = request.headers
    requests.push({ base, token, authorization, ns: searchParams.get('ns'), partition: searchParams.get('partition') })
    const query = searchParams.has('recurse') ? '?recurse' : ''
    const answer = await fetch(`http://${servers.consul.address}/v1/kv/${key}${query}`)
    const headers = [...answer.headers].filter(([name]) => name.startsWith('x-consul'))
    response.writeHead(answer.status, Object.fromEntries(headers)).end(await answer.text())
  })
  let address: string
  beforeAll(async () => {
    await once(gateway.listen(0, HOST), 'listening')
    address = `${HOST}:${(gateway.address() as AddressInfo).port}`
    const remote = servers.consul.open()
    await addInstance(remote, 'a').finally(() => remote.close())
  })
  afterAll(() => void gateway.close().closeAllConnections())

  const token = { CONSUL_HTTP_TOKEN: 'of-variable' }
  const tokenFile = (text: string) => ({ CONSUL_HTTP_TOKEN_FILE: fileWith(text) })
  type Row = { readonly flags?: string[]; readonly environment?: Record<string, string>; readonly ignored?: string[] }

  it.each<[string, () => Row]>([
    ['a token in a variable', () => ({ environment: token })],
    ['a token file', () => ({ environment: { ...token, ...tokenFile('of-file\n') } })],
    ['an empty token file', () => ({ environment: { ...token, ...tokenFile('\n') } })],
    [
      'a token in a setting',
      () => ({ flags: ['acl-token=of-flag'], environment: { ...token, ...tokenFile('of-file') } }),
    ],
    [
      'a setting that repeats the variable',
      () => ({ flags: ['acl-token=of-variable'], environment: { ...token, ...tokenFile('of-file') } }),
    ],
    ['a namespace and a partition', () => ({ environment: { CONSUL_NAMESPACE: 'team a', CONSUL_PARTITION: 'eu' } })],
    ['a path in the address', () => ({ flags: [`hostname=http://${address}/consul`] })],
    ['an empty host', () => ({ flags: ['hostname='], environment: { CONSUL_HTTP_ADDR: address } })],
    [
      'limits in other notations',
      () => ({ flags: ['watch-rate-limit=1e1', 'watch-burst-size=-1', 'client-timeout=2h'] }),
    ],
    [
      'variables without an effect',
      () => {
        const environment = {
          CONSUL_HTTP_ADDR: servers.consul.address,
          CONSUL_HTTP_AUTH: 'user:password',
          CONSUL_HTTP_SSL: 'true',
          CONSUL_CACERT: join(folder, 'missing.pem'),
        }
        return { environment, ignored: Object.keys(environment) }
      },
    ],
  ])('sends the same requests as dskit with %s', async (_, row) => {
    const { flags = [], environment = {}, ignored = [] } = row()
    const all = [
      '-ingester.ring.store=consul',
      ...[`hostname=${address}`, ...flags].map((flag) => `-ingester.ring.consul.${flag}`),
    ]
    await using go = await StorePeer.start(all, environment)
    requests.length = 0
    expect(Object.keys(await go.ring('ring'))).toEqual(['a'])
    const config = configOf(all, environment)
    // Checks the address first, so that a bug never sends a request to the default address.
    expect(config.kvstore?.consul?.address).toContain(address)
    expect([...(await readRings(config.kvstore!)).rings.keys()]).toEqual([KEY])
    expect(requests).toEqual([requests[0], requests[0]])
    expect(config.ignored.map((each) => each.split(' ')[0])).toEqual(ignored)
  })

  it('refuses a missing token file, as dskit does', async () => {
    const flags = ['-ingester.ring.store=consul', ...servers.consul.flags]
    const environment = { CONSUL_HTTP_TOKEN_FILE: join(folder, 'missing') }
    await using go = await StorePeer.start(flags, environment)
    await expect(go.ring('ring')).rejects.toThrow('token file')
    await expect(readRings(configOf(flags, environment).kvstore!)).rejects.toThrow('CONSUL_HTTP_TOKEN_FILE')
  })
})

describe("etcd's settings", () => {
  it.each([
    ['username=mimir', ['-ingester.ring.etcd.username']],
    ['password=secret', ['-ingester.ring.etcd.password']],
    ['max-retries=3', ['-ingester.ring.etcd.max-retries']],
    ['tls-ca-path=missing.pem', ['-ingester.ring.etcd.tls-ca-path']],
    ['dial-timeout=2h', []],
  ])('reads the same ring as dskit with %s', async (flag, ignored) => {
    await addInstance(closedAfterTest(servers.etcd.open()), 'a')
    const flags = ['-ingester.ring.store=etcd', ...servers.etcd.flags, `-ingester.ring.etcd.${flag}`]
    await using go = await StorePeer.start(flags)
    const config = configOf(flags)
    expect((await readRings(config.kvstore!)).rings.get(KEY)?.names()).toEqual(Object.keys(await go.ring('ring')))
    expect(config.ignored).toEqual(ignored)
  })

  it('loads a ring by key when the values under the prefix exceed the response size limit', async () => {
    const value = Buffer.alloc(1024 * 1024, 'x')
    for (let at = 0; at < 33; at++) await servers.etcd.put(`crowded/${at}`, value)
    await addInstance(closedAfterTest(servers.etcd.open()), 'a', 'crowded/ring')
    const remote = closedAfterTest(servers.etcd.open({ watchPrefix: 'crowded/', timeoutMs: 60_000 }))
    await remote.load('crowded/ring')
    expect([remote.ringKeys(), remote.problem('crowded/')?.code]).toEqual([['crowded/ring'], 'TOO_LARGE'])
  })
})
