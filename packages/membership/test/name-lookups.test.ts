// Names resolve as they do for the system's own programs, and an unresponsive name server blocks nothing. Uses a small
// name server on loopback, and temporary files in place of /etc/hosts and /etc/resolv.conf.
import { createSocket, type Socket } from 'node:dgram'
import { Resolver } from 'node:dns/promises'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { addressesInHosts, fullNames, hostsFile } from '../src/io/names.ts'
import { nameResolver } from '../src/io/system.ts'
import { resolveSeed, SharedLookups } from '../src/seeds/seeds.ts'

const sockets: Socket[] = []
const folders: string[] = []
afterEach(() => {
  for (const socket of sockets.splice(0)) socket.close()
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true })
})

const nameBytes = (name: string): Buffer =>
  Buffer.concat([...name.split('.').map((part) => Buffer.from([part.length, ...Buffer.from(part)])), Buffer.of(0)])

/**
 * Starts a name server with records keyed by type and full name, such as `A a.internal`. With `undefined`, it never
 * responds.
 */
async function server(records: Readonly<Record<string, readonly Buffer[]>> | undefined) {
  const socket = createSocket('udp4')
  sockets.push(socket)
  const asked: string[] = []
  socket.on('message', (query, { port, address }) => {
    const parts: string[] = []
    let at = 12
    for (; query[at]! > 0; at += 1 + query[at]!) parts.push(query.toString('latin1', at + 1, at + 1 + query[at]!))
    const type = query.readUInt16BE(at + 1)
    const key = `${{ 1: 'A', 28: 'AAAA', 33: 'SRV' }[type]} ${parts.join('.').toLowerCase()}`
    asked.push(key)
    if (!records) return
    const found = records[key] ?? []
    const header = Buffer.from(query.subarray(0, 12))
    header.writeUInt16BE(found.length > 0 ? 0x8180 : 0x8183, 2)
    for (const [place, count] of [1, found.length, 0, 0].entries()) header.writeUInt16BE(count, 4 + 2 * place)
    const answers = found.map((data) => {
      const answer = Buffer.from([0xc0, 12, 0, type, 0, 1, 0, 0, 0, 1, 0, data.length])
      return Buffer.concat([answer, data])
    })
    socket.send(Buffer.concat([header, query.subarray(12, at + 5), ...answers]), port, address)
  })
  await new Promise<void>((resolve) => socket.bind(0, '127.0.0.1', resolve))
  const folder = mkdtempSync(join(tmpdir(), 'names-'))
  folders.push(folder)
  const [resolvConf, hosts] = [join(folder, 'resolv.conf'), join(folder, 'hosts')]
  writeFileSync(resolvConf, 'search flags.ns.svc.cluster.local svc.cluster.local\noptions ndots:5\n')
  writeFileSync(hosts, '10.0.0.9 known.internal known\n')
  const resolver = nameResolver({ servers: [`127.0.0.1:${socket.address().port}`], resolvConf, hosts })
  return { resolver, asked }
}

const service = (port: number, target: string): Buffer =>
  Buffer.concat([Buffer.from([0, 0, 0, 0, port >> 8, port & 255]), nameBytes(target)])

describe('an SRV name', () => {
  it('is resolved with the search domains, skipping targets that have no address', async () => {
    const { resolver } = await server({
      'SRV _gossip._tcp.flags.ns.svc.cluster.local': [service(7001, 'a.internal'), service(7002, 'gone.internal')],
      'A a.internal': [Buffer.of(10, 0, 0, 1)],
    })
    const found = await resolveSeed('dnssrv+_gossip._tcp.flags.ns', 7946, resolver)
    expect(found).toMatchObject({ addresses: ['10.0.0.1:7001'], reason: undefined })
  })
})

describe('an unresponsive name server', () => {
  it('gets one query per name at a time, and none after cancellation', async () => {
    const { resolver, asked } = await server(undefined)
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
    const { resolver, asked } = await server(undefined)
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

  it('a failed SRV lookup names the flag that enables search domains', async () => {
    const { resolver } = await server({})
    denyAll()
    await expect(resolver.services('_gossip._tcp.flags')).rejects.toThrow(/--allow-fs-read=\S+resolv\.conf/)
  })
})

describe('the system resolver files', () => {
  it('yield fully qualified names in the same order as Go and glibc', () => {
    const conf = 'nameserver 10.0.0.1 # ours\nsearch b.c. c ; more\noptions timeout:1 ndots:2\n'
    expect(fullNames(conf, 'a')).toEqual(['a.b.c', 'a.c', 'a'])
    expect(fullNames(conf, 'x.y.z')).toEqual(['x.y.z', 'x.y.z.b.c', 'x.y.z.c'])
    expect(fullNames(conf, 'a.')).toEqual(['a.'])
    expect(fullNames('', 'a')).toEqual(['a'])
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
