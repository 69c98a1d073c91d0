// Names resolve as they do for the system's own programs, and an unresponsive name server blocks nothing. Uses a small
// name server on loopback, and temporary files in place of /etc/hosts and /etc/resolv.conf.
import { execFile } from 'node:child_process'
import dns, { Resolver } from 'node:dns/promises'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { nodeClock } from '@hearsay/runtime/internal'
import { type Reply, startNameServer, type Zone } from '@hearsay/test-kit/servers/name-server.ts'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { addressesInHosts, fullNames, hostsFile, nameServersIn, queryTimeoutMs } from '../src/dns/files.ts'
import { dnsError, findRecords } from '../src/dns/search.ts'
import { nameResolver } from '../src/dns/system.ts'
import { resolveSeed, SharedLookups } from '../src/seeds/resolve-seed.ts'

/** Starts a name server for each zone, and returns a resolver that uses them in order. */
async function server(...zones: Zone[]) {
  const asked: string[] = []
  const servers: string[] = []
  for (const zone of zones) {
    const { address, close } = await startNameServer((question) => {
      asked.push(`${question.type} ${question.name}`)
      return zone(question)
    })
    onTestFinished(close)
    servers.push(address)
  }
  const folder = mkdtempSync(join(tmpdir(), 'names-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const [resolvConf, hosts] = [join(folder, 'resolv.conf'), join(folder, 'hosts')]
  writeFileSync(resolvConf, 'search flags.ns.svc.cluster.local svc.cluster.local\noptions ndots:5\n')
  writeFileSync(hosts, '10.0.0.9 known.internal known\n')
  const sources = { servers, resolvConf, hosts }
  return { resolver: nameResolver(sources), asked, sources }
}

const zoneOf =
  (records: Record<string, Reply>): Zone =>
  ({ name }) =>
    records[name] ?? 'NXDOMAIN'

describe('an SRV name', () => {
  const zone = zoneOf({
    '_gossip._tcp.flags.ns.svc.cluster.local': [
      ['SRV', 'a.internal:7001'],
      ['SRV', 'gone.internal:7002'],
    ],
    'a.internal': [['A', '10.0.0.1']],
    'a.internal.svc.cluster.local': [['A', '10.9.9.9']],
    loose: [
      ['SRV', 'b:1'],
      ['SRV', '10.0.0.3:1'],
    ],
    'b.svc.cluster.local': [['A', '10.0.0.2']],
  })

  it('is resolved with the search domains, and its targets as written, skipping those without an address', async () => {
    const { resolver } = await server(zone)
    const found = await resolveSeed('dnssrv+_gossip._tcp.flags.ns', 7946, resolver)
    expect(found).toMatchObject({ addresses: ['10.0.0.1:7001'], reason: undefined })
  })

  it('may have a short name or an IP address as its target', async () => {
    const { resolver } = await server(zone)
    expect((await resolveSeed('dnssrv+loose', 7946, resolver)).addresses).toEqual(['10.0.0.2:1', '10.0.0.3:1'])
  })

  it.each(['SERVFAIL', 'REFUSED', 'referral'] as const)('is found on the second server after %s', async (reply) => {
    const { resolver } = await server(() => reply, zone)
    expect(await resolver.services('_gossip._tcp.flags.ns')).toHaveLength(2)
  })

  it('is found once an unreadable resolv.conf is readable again', async () => {
    const { resolver, sources } = await server(zone)
    rmSync(sources.resolvConf)
    mkdirSync(sources.resolvConf)
    await expect(resolver.services('_gossip._tcp')).rejects.toMatchObject({ code: 'ENOTFOUND' })
    rmSync(sources.resolvConf, { recursive: true })
    writeFileSync(sources.resolvConf, 'domain flags.ns.svc.cluster.local')
    expect(await resolver.services('_gossip._tcp')).toHaveLength(2)
  })
})

it('finds addresses over TCP when UDP fails', async () => {
  const records: Reply = [
    ['CNAME', 'b.internal'],
    ['A', '10.0.0.1'],
    ['AAAA', 'fd00:0:0:0:0:0:0:1'],
  ]
  const { resolver } = await server(({ isTcp }) => (isTcp ? records : 'REFUSED'))
  expect((await resolveSeed('a', 1, resolver)).addresses).toEqual(['10.0.0.1:1', '[fd00::1]:1'])
})

// The child process needs `ulimit`.
it.skipIf(process.platform === 'win32')('reports EMFILE without free descriptors, and recovers', async () => {
  const { sources } = await server(() => [
    ['A', '10.0.0.1'],
    ['SRV', 'a:1'],
  ])
  const program = `
    import { closeSync, openSync } from 'node:fs'
    import { nameResolver } from '${new URL('../src/dns/system.ts', import.meta.url)}'
    const resolver = nameResolver(${JSON.stringify(sources)})
    const [held, results] = [[], []]
    try { for (;;) held.push(openSync('/dev/null')) } catch {}
    for (let free = 0; free < 8; free++, closeSync(held.pop()))
      results.push(await Promise.all([resolver.addresses('a'), resolver.services('a')].map((it) => it.catch((error) => error.code))))
    console.log(JSON.stringify(results))`
  const node = [process.execPath, '-C', '@hearsay/source', '--input-type=module', '-e', program]
  const results = JSON.parse((await promisify(execFile)('sh', ['-c', 'ulimit -n 128; exec "$0" "$@"', ...node])).stdout)
  expect(results[0]).toEqual(['EMFILE', 'EMFILE'])
  expect(results.at(-1)).toEqual([['10.0.0.1'], [{ host: 'a.', port: 1 }]])
})

describe('a search on virtual time', () => {
  type Server = (name: string) => Promise<string[]>
  const silent: Server = () => new Promise(() => {})
  const unknown: Server = () => Promise.reject(dnsError('ENOTFOUND'))
  const after =
    (ms: number): Server =>
    (name) =>
      new Promise((resolve) => setTimeout(resolve, ms, [name]))
  const prompt: Server = async (name) => [name]
  const failing =
    (code: string, ms = 0): Server =>
    () =>
      ms ? new Promise((_, reject) => setTimeout(reject, ms, dnsError(code))) : Promise.reject(dnsError(code))

  /** Returns the records or the error code of a search, and the time that it took. */
  async function search(routes: Server[], lastRoute?: Server) {
    vi.useFakeTimers({ now: 0 })
    onTestFinished(() => void vi.useRealTimers())
    const { signal } = new AbortController()
    const names = ['a', 'b', 'c']
    const outcome = findRecords({ names, types: ['A'], routes, lastRoute, timeoutMs: 5000, timers: nodeClock, signal })
      .then(String, ({ code }) => code)
      .then((it) => [it, Date.now()])
    await vi.runAllTimersAsync()
    return outcome
  }

  it.each<[string, Server[], string, number]>([
    ['overlaps the timeouts of silent domains', [(name) => (name === 'c' ? prompt : silent)(name)], 'c', 5500],
    [
      'prefers a slow answer to that of a later domain',
      [(name) => (name === 'a' ? after(4000) : prompt)(name)],
      'a',
      4000,
    ],
    ['repeats a lost query', [(name) => (Date.now() === 0 ? silent : prompt)(name)], 'a', 2000],
    ['passes over a dead server', [silent, prompt], 'a', 2000],
    ['waits for a slow server if the next lacks the name', [after(4000), unknown], 'a', 4000],
    ['accepts NXDOMAIN from the first server', [unknown, prompt], 'ENOTFOUND', 0],
    ['ends within the default join timeout if nothing answers', [silent, silent, silent, silent], 'ETIMEOUT', 8500],
    ['gives a dead second server 500 ms after NODATA', [failing('ENODATA'), silent], 'ENODATA', 500],
    ['waits for a slow second server after SERVFAIL', [failing('ESERVFAIL'), after(4000)], 'a', 4000],
  ])('%s', async (_, routes, result, atMs) => {
    expect(await search(routes)).toEqual([result, atMs])
  })

  it.each(['ENODATA', 'ESERVFAIL', 'EREFUSED', 'ENOTIMP', 'EFORMERR', 'EBADRESP'])(
    'ends 500 ms after %s if TCP is dropped',
    async (code) => expect(await search([failing(code)], silent)).toEqual([code, 500]),
  )

  it.each<[string, Server[], Server, string, number]>([
    ['ends 500 ms after three servers fail', Array(3).fill(failing('ESERVFAIL')), silent, 'ESERVFAIL', 500],
    // The last two names start after 500 ms, and are answered 3 s later.
    ['ends 500 ms after a slow NXDOMAIN', [failing('ENOTFOUND', 3000)], silent, 'ENOTFOUND', 4000],
    ['accepts records over TCP within 500 ms of a refusal', [failing('EREFUSED')], after(499), 'a', 499],
    ['waits for TCP if the UDP port is closed', [failing('ECONNREFUSED')], after(4000), 'a', 4000],
    ['waits for TCP if UDP is dropped', [silent], after(4500), 'a', 6500],
  ])('%s', async (_, routes, overTcp, result, atMs) => {
    expect(await search(routes, overTcp)).toEqual([result, atMs])
  })
})

describe('an unresponsive name server', () => {
  it('gets one query per name at a time, and none after cancellation', async () => {
    const { resolver, asked } = await server(() => 'silence')
    const shared = new SharedLookups(resolver)
    const lookups = Array.from({ length: 5 }, () => shared.addresses('members.internal.').catch(({ code }) => code))
    await expect.poll(() => asked.length).toBeGreaterThan(1)
    expect(asked.sort()).toEqual(['A members.internal', 'AAAA members.internal'])
    const since = performance.now()
    shared.cancel()
    expect(await Promise.all(lookups)).toEqual(Array(5).fill('ECANCELLED'))
    // Without cancellation, the query would take at least five seconds to time out.
    expect(performance.now() - since).toBeLessThan(4000)
  })

  it('is not queried for names in /etc/hosts or for localhost', async () => {
    const { resolver, asked } = await server(() => 'silence')
    expect(await resolver.addresses('known')).toEqual(['10.0.0.9'])
    expect(await resolver.addresses('localhost')).toEqual(['127.0.0.1', '::1'])
    expect(asked).toEqual([])
  })
})

describe('under a permission model that denies the system resolver files', () => {
  function denyAll(): void {
    Object.defineProperty(process, 'permission', { value: { has: () => false }, configurable: true })
    onTestFinished(() => void Reflect.deleteProperty(process, 'permission'))
  }

  it('host names go to getaddrinfo, which applies these files', async () => {
    denyAll()
    const query = vi.spyOn(Resolver.prototype, 'resolve4')
    onTestFinished(() => query.mockRestore())
    // Only getaddrinfo accepts this abbreviated IPv4 notation.
    expect(await nameResolver().addresses('127.1')).toEqual(['127.0.0.1'])
    expect(query).not.toHaveBeenCalled()
  })

  it('a name that getaddrinfo does not answer delays neither another name nor a close', async () => {
    denyAll()
    const calls: { host: string; fail(error: Error): void }[] = []
    const getaddrinfo = vi.spyOn(dns, 'lookup')
    getaddrinfo.mockImplementation((host) => new Promise((_, fail) => calls.push({ host, fail })))
    syncBuiltinESMExports()
    onTestFinished(() => {
      getaddrinfo.mockRestore()
      syncBuiltinESMExports()
    })
    const resolver = nameResolver()
    // The real getaddrinfo would send no query for these names either.
    const [silent, other] = ['127.1', '127.2'].map((host) => resolver.addresses(host).catch(({ code }) => code))
    await expect.poll(() => calls).toHaveLength(2)
    calls.find(({ host }) => host === '127.2')!.fail(dnsError('ENOTFOUND'))
    expect(await other).toBe('ENOTFOUND')
    resolver.cancel?.()
    expect(await silent).toBe('ECANCELLED')
  })

  it('a failed SRV lookup names the flag that enables search domains', async () => {
    const { resolver } = await server(() => 'NXDOMAIN')
    denyAll()
    await expect(resolver.services('_gossip._tcp.flags')).rejects.toThrow(/--allow-fs-read=\S+resolv\.conf/)
  })
})

// The expected orders are those of glibc 2.36. tests/programs/interop compares these and further values with the real
// one.
describe('the resolver variables', () => {
  it.each([
    [{ LOCALDOMAIN: 'a\t \tb.' }, ['x.y.a', 'x.y.b', 'x.y']],
    [{ LOCALDOMAIN: 'a\nb' }, ['x.y.a', 'x.y']],
    [{ LOCALDOMAIN: ' a' }, ['x.y', 'x.y.a']],
    [{ LOCALDOMAIN: '' }, ['x.y']],
    [{ RES_OPTIONS: '' }, ['x.y.file', 'x.y']],
    [{ RES_OPTIONS: 'ndots:2\tndots:1' }, ['x.y', 'x.y.file']],
    [{ RES_OPTIONS: 'ndots: 2' }, ['x.y.file', 'x.y']],
  ])('%j yield the candidates %j', (variables, names) => {
    expect(fullNames('search file\noptions ndots:3', 'x.y', 'host.own', variables)).toEqual(names)
  })

  it('override the timeout of resolv.conf', () => {
    expect(queryTimeoutMs('options timeout:20', { RES_OPTIONS: 'timeout:9' })).toBe(9000)
  })

  it('are read for each lookup', async () => {
    onTestFinished(() => void vi.unstubAllEnvs())
    const { resolver } = await server(
      zoneOf({
        'a.b.svc.cluster.local': [['A', '10.0.0.1']],
        'a.b.other': [['A', '10.0.0.2']],
        'a.b': [['A', '10.0.0.3']],
      }),
    )
    expect(await resolver.addresses('a.b')).toEqual(['10.0.0.1'])
    vi.stubEnv('LOCALDOMAIN', 'other')
    expect(await resolver.addresses('a.b')).toEqual(['10.0.0.2'])
    vi.stubEnv('RES_OPTIONS', 'ndots:1')
    expect(await resolver.addresses('a.b')).toEqual(['10.0.0.3'])
  })
})

describe('the system resolver files', () => {
  it('yield fully qualified names in the same order as Go and glibc', () => {
    const conf = 'nameserver 10.0.0.1 # ours\nsearch b.c. c\n;search d\noptions timeout:1 ndots:2\n'
    expect(fullNames(conf, 'a')).toEqual(['a.b.c', 'a.c', 'a'])
    expect(fullNames(conf, 'x.y.z')).toEqual(['x.y.z', 'x.y.z.b.c', 'x.y.z.c'])
    expect(fullNames(conf, 'a.')).toEqual(['a.'])
    expect(fullNames('', 'a')).toEqual(['a'])
  })

  it.each([
    ['search b\rdomain c\r\ndomain\r\n', 'a', ['a.c', 'a']],
    ['search b # c', 'a', ['a.b', 'a.c', 'a']],
    ['', 'a', ['a.own', 'a']],
    ['search b\noptions ndots:5', 'a.b', ['a.b', 'a.b.b']],
  ])('yield from %j and the name %s the candidates %j', (conf, name, names) => {
    expect(fullNames(conf, name, 'host.own')).toEqual(names)
  })

  it('give the first three valid name servers', () => {
    const conf = ['x', '10.0.0.1 # ours', '', '::1', '10.0.0.2', '10.0.0.3']
      .map((it) => `nameserver ${it}\r\n`)
      .join('')
    expect(nameServersIn(`#nameserver 10.0.0.9\n${conf}`)).toEqual(['10.0.0.1', '::1', '10.0.0.2'])
  })

  it('can lengthen the timeout, up to 30 s', () => {
    expect([1, 9, 99].map((seconds) => queryTimeoutMs(`options timeout:${seconds}`))).toEqual([5000, 9000, 30_000])
  })

  it('may list a host with a trailing dot or an invalid address', () => {
    expect(addressesInHosts('10.0.0 a.b\n10.0.0.1 a.b.', 'a.b')).toEqual(['10.0.0.1'])
  })

  it('give all addresses of a host', () => {
    const hosts = '127.0.0.1 localhost\n::1 localhost ip6\n#10.0.0.1 Api\n10.0.0.2\tapi.internal API\n'
    expect(addressesInHosts(hosts, 'localhost')).toEqual(['127.0.0.1', '::1'])
    expect(addressesInHosts(hosts, 'api')).toEqual(['10.0.0.2'])
    expect(addressesInHosts(hosts, 'other')).toEqual([])
  })
})

it('finds the hosts file below the system root on Windows, and reads its line endings', () => {
  const env = { SystemRoot: 'D:\\Windows' }
  expect(hostsFile({ platform: 'win32', env })).toBe('D:\\Windows\\System32\\drivers\\etc\\hosts')
  expect(hostsFile({ platform: 'darwin', env })).toBe('/etc/hosts')
  expect(addressesInHosts('\uFEFF127.0.0.1\tseed\r\n# ::2 seed\r\n::1 seed\r\n', 'seed')).toEqual(['127.0.0.1', '::1'])
})
