// Tests the choice of the advertised address on hosts with various network interfaces.
import { Socket } from 'node:dgram'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import {
  advertiseAddressProblem,
  chooseAdvertiseIp,
  defaultBindIp,
  hostIpTowards,
  ipProblem,
  toldIpProblem,
} from '../src/sockets/advertised-address.ts'
import { tcpTransport } from '../src/sockets/dskit-tcp.ts'
import type { InterfaceTable } from '../src/sockets/interface-address.ts'
import { TcpListener } from '../src/sockets/tcp-listener.ts'
import { Recorder } from './recorder.ts'

const up = (cidr: string) => ({
  address: cidr.split('/')[0]!,
  internal: cidr.startsWith('127.') || cidr === '::1/128',
  cidr,
})
const host = (table: Record<string, string[]>): InterfaceTable =>
  Object.fromEntries(Object.entries(table).map(([name, cidrs]) => [name, cidrs.map(up)]))

const lo = ['127.0.0.1/8', '::1/128']
const everywhere = { bindAddress: '0.0.0.0' }

describe('an interface name or a network as the advertised address', () => {
  const interfaces = host({
    lo,
    eth0: ['10.0.1.5/24', 'fd00:1::5/64', 'fe80::1/64'],
    eth1: ['172.18.0.3/16', '172.19.0.3/16'],
    eth2: ['fd00:2::5/64', 'fe80::2/64'],
    eth3: ['fe80::3/64'],
  })
  const choose = (advertiseAddress: string, bindAddress: string = defaultBindIp(advertiseAddress, interfaces)) =>
    chooseAdvertiseIp({ advertiseAddress, bindAddress, interfaces })

  it.each([
    ['eth0', '10.0.1.5'],
    ['eth2', 'fd00:2::5'],
    ['lo', '127.0.0.1'],
    ['10.0.0.0/8', '10.0.1.5'],
    ['172.19.7.7/16', '172.19.0.3'],
    ['FD00:1::/64', 'fd00:1::5'],
  ])('%s selects %s, which the default bind address covers', (selector, ip) => {
    expect(choose(selector)).toBe(ip)
  })

  it.each([
    ['eth1', 'matches several addresses: 172.18.0.3 on eth1, 172.19.0.3 on eth1; use a network'],
    ['fd00::/16', 'matches several addresses: fd00:1::5 on eth0, fd00:2::5 on eth2'],
    ['eth3', 'matches no address'],
    ['192.168.0.0/16', 'matches no address that other members could use; this host has 127.0.0.1 on lo'],
    ['eth9', 'an interface that is up, not "eth9"; this host has 127.0.0.1 on lo'],
    ['constructor', 'an interface that is up'],
    ['10.0.1.0/33', 'a network such as'],
    ['10.0.1.0/', 'a network such as'],
  ])('%s is rejected: %s', (selector, message) => {
    expect(() => choose(selector)).toThrow(
      expect.objectContaining({ code: 'INVALID_ADDRESS', message: expect.stringContaining(message) }),
    )
  })

  it('is rejected if the selected address is not bound', () => {
    expect(() => choose('eth2', '0.0.0.0')).toThrow('selects fd00:2::5, but only 0.0.0.0 is bound')
    expect(() => choose('eth0', '172.18.0.3')).toThrow('selects 10.0.1.5, but only 172.18.0.3 is bound')
  })
})

describe('the advertised address', () => {
  it('is the configured one, in canonical form', () => {
    const interfaces = host({ eth0: ['10.0.0.5/24'] })
    expect(chooseAdvertiseIp({ ...everywhere, advertiseAddress: '192.0.2.1', interfaces })).toBe('192.0.2.1')
    expect(chooseAdvertiseIp({ ...everywhere, advertiseAddress: '2001:DB8:0::1', interfaces })).toBe('2001:db8::1')
    expect(chooseAdvertiseIp({ ...everywhere, advertiseAddress: '::ffff:10.1.1.1', interfaces })).toBe('10.1.1.1')
  })

  it('cannot be configured as a host name or a wildcard', () => {
    for (const advertiseAddress of ['localhost', '10.0.0.1:7946', '0.0.0.0', '::', '10.0.0'])
      expect(() => chooseAdvertiseIp({ ...everywhere, advertiseAddress, interfaces: {} })).toThrow(
        expect.objectContaining({ code: 'INVALID_ADDRESS', message: expect.stringContaining(advertiseAddress) }),
      )
  })

  it('is the bind address if that is not a wildcard', () => {
    expect(chooseAdvertiseIp({ bindAddress: '127.0.0.1', interfaces: host({ eth0: ['10.0.0.5/24'] }) })).toBe(
      '127.0.0.1',
    )
  })

  it('is the first bind address, or an address covered by the bound ones if the first is a wildcard', () => {
    const interfaces = host({ eth0: ['10.0.0.5/24', 'fd00::5/64'], eth1: ['10.0.1.5/24'] })
    const choose = (...bindAddress: string[]) => chooseAdvertiseIp({ bindAddress, interfaces })
    expect(choose('10.0.1.5', '10.0.0.5')).toBe('10.0.1.5')
    expect(choose('fd00::5', '0.0.0.0')).toBe('fd00::5')
    expect(choose('0.0.0.0', '::')).toBe('10.0.0.5')
    expect(choose('::')).toBe('10.0.0.5')
    // When an IPv4 address is also bound, `::` covers only IPv6.
    expect(choose('::', '10.0.1.5')).toBe('10.0.1.5')
    expect(choose('::', '192.168.1.1')).toBe('fd00::5')
    expect(choose('0.0.0.0', 'fd00::7')).toBe('10.0.0.5')
  })

  it('is a private address of an interface rather than a public one', () => {
    const interfaces = host({ lo, eth0: ['8.8.4.4/24'], eth1: ['10.0.0.5/24'] })
    expect(chooseAdvertiseIp({ ...everywhere, interfaces })).toBe('10.0.0.5')
    expect(chooseAdvertiseIp({ ...everywhere, interfaces, defaultRouteIp: '8.8.4.4' })).toBe('10.0.0.5')
  })

  it('is on the interface of the default route, where there are several private ones', () => {
    const interfaces = host({ docker0: ['172.17.0.1/16'], eth0: ['10.0.0.5/24'] })
    expect(chooseAdvertiseIp({ ...everywhere, interfaces, defaultRouteIp: '10.0.0.5' })).toBe('10.0.0.5')
    // Without route information, larger networks rank first and container bridges last.
    expect(chooseAdvertiseIp({ ...everywhere, interfaces })).toBe('10.0.0.5')
    const others = host({ eth1: ['172.20.0.1/16'], eth0: ['10.0.0.5/24'] })
    expect(chooseAdvertiseIp({ ...everywhere, interfaces: others })).toBe('172.20.0.1')
  })

  it('is not that of a host-internal switch of Windows', () => {
    const interfaces = host({ 'vEthernet (WSL)': ['172.20.0.1/20'], 'vEthernet (External)': ['192.168.1.5/24'] })
    expect(chooseAdvertiseIp({ ...everywhere, interfaces })).toBe('192.168.1.5')
  })

  it('is a public address rather than that of a container bridge', () => {
    const interfaces = host({ lo, docker0: ['172.17.0.1/16'], 'br-4f2a': ['172.18.0.1/16'], eth0: ['8.8.4.4/24'] })
    for (const defaultRouteIp of [undefined, '8.8.4.4'])
      expect(chooseAdvertiseIp({ ...everywhere, interfaces, defaultRouteIp })).toBe('8.8.4.4')
  })

  it('is the source address of the route to the first seed outside this host', () => {
    const interfaces = host({ lo, eth0: ['8.8.4.4/24', '2600::1/64'], eth1: ['10.0.0.5/24'], eth2: ['10.9.0.5/16'] })
    const choose = (...seedRouteIps: string[]) => chooseAdvertiseIp({ ...everywhere, interfaces, seedRouteIps })
    expect(choose('127.0.0.1', '2600::1', '8.8.4.4', '10.0.0.5')).toBe('8.8.4.4')
    expect(choose('10.0.0.5')).toBe('10.0.0.5')
    expect(choose('127.0.0.1')).toBe('10.9.0.5')
  })

  it('is loopback on a host without any network', () => {
    for (const interfaces of [host({ lo }), host({ lo, wlan0: ['fe80::1/64'] })]) {
      expect(chooseAdvertiseIp({ ...everywhere, interfaces })).toBe('127.0.0.1')
      expect(chooseAdvertiseIp({ bindAddress: '::', interfaces })).toBe('127.0.0.1')
    }
  })

  it('is IPv6 on an IPv6-only host, as is the default bind address', () => {
    const interfaces = host({ lo, eth0: ['2600::1/64'] })
    expect(defaultBindIp(undefined, interfaces)).toBe('::')
    expect(defaultBindIp(undefined, host({ lo, eth0: ['2600::1/64', '10.0.0.5/24'] }))).toBe('0.0.0.0')
    expect(defaultBindIp('2600::1', host({ lo, eth0: ['2600::1/64', '10.0.0.5/24'] }))).toBe('::')
    expect(defaultBindIp('2600::1', host({ lo: ['127.0.0.1/8'] }))).toBe('0.0.0.0')
    expect(defaultBindIp(undefined, host({ lo }))).toBe('0.0.0.0')
    // The error must suggest binding `::`.
    expect(() => chooseAdvertiseIp({ ...everywhere, interfaces })).toThrow('set bindAddress to ::')
    expect(chooseAdvertiseIp({ bindAddress: '::', interfaces })).toBe('2600::1')
  })

  it('treats shared and unique local addresses as private', () => {
    expect(chooseAdvertiseIp({ ...everywhere, interfaces: host({ eth0: ['100.64.0.9/10'] }) })).toBe('100.64.0.9')
    expect(chooseAdvertiseIp({ bindAddress: '::', interfaces: host({ eth0: ['fd00::9/64'] }) })).toBe('fd00::9')
  })

  it('prefers IPv4 when both families are bound, and is never IPv6 when only IPv4 is bound', () => {
    const interfaces = host({ eth0: ['fd00::9/64', '10.0.0.5/24'] })
    expect(chooseAdvertiseIp({ bindAddress: '::', interfaces })).toBe('10.0.0.5')
    expect(() => chooseAdvertiseIp({ ...everywhere, interfaces: host({ eth0: ['fd00::9/64'] }) })).toThrow(
      expect.objectContaining({ code: 'NO_ADVERTISABLE_ADDRESS' }),
    )
  })

  it('is a global address if there is no private one', () => {
    expect(chooseAdvertiseIp({ ...everywhere, interfaces: host({ lo, eth0: ['8.8.4.4/24'] }) })).toBe('8.8.4.4')
    expect(chooseAdvertiseIp({ bindAddress: '::', interfaces: host({ lo, eth0: ['2600::1/64'] }) })).toBe('2600::1')
  })

  it('is the source address of the default route where interfaces have only reserved addresses', () => {
    const interfaces = host({ lo, eth0: ['192.0.2.2/24'] })
    expect(chooseAdvertiseIp({ ...everywhere, interfaces, defaultRouteIp: '192.0.2.2' })).toBe('192.0.2.2')
    expect(() => chooseAdvertiseIp({ ...everywhere, interfaces })).toThrow()
  })

  it('is not chosen from loopback, link-local or documentation addresses', () => {
    const interfaces = host({ lo, eth0: ['169.254.3.4/16', 'fe80::1/64', '198.51.100.7/24', '2001:db8::7/32'] })
    for (const bindAddress of ['0.0.0.0', '::'])
      for (const defaultRouteIp of [undefined, '127.0.0.1', '169.254.3.4'])
        expect(() => chooseAdvertiseIp({ bindAddress, interfaces, defaultRouteIp })).toThrow(
          expect.objectContaining({
            code: 'NO_ADVERTISABLE_ADDRESS',
            message: expect.stringContaining('advertiseAddress'),
          }),
        )
  })
})

it('the error for a mistyped IP address suggests the corrected address', () => {
  expect(ipProblem('::1')).toBeUndefined()
  for (const text of ['[::1]', '[::1]:80']) expect(ipProblem(text)).toMatch(/write ::1$/)
  expect(ipProblem('10.0.0.1:80')).toMatch(/write 10.0.0.1$/)
  expect(ipProblem('localhost')).toBe('must be an IP address, not "localhost"')
  for (const text of ['0.0.0.0', '::', '0::0', '::ffff:0.0.0.0']) expect(toldIpProblem(text)).toContain('connect to')
  expect(toldIpProblem('10.0.0.1')).toBeUndefined()
})

it('hostIpTowards returns the source address of the route to an IP address', async () => {
  expect(await hostIpTowards('127.0.0.1')).toBe('127.0.0.1')
  expect(await hostIpTowards('not an address')).toBeUndefined()
})

it('a transport on all interfaces advertises the source of its route to the seeds, and looks up 16 at most', async () => {
  // Stand-ins replace the listener and the routing table.
  onTestFinished(() => void vi.restoreAllMocks())
  vi.spyOn(TcpListener, 'listen').mockResolvedValue({ port: 7946, close: async () => {} } as TcpListener)
  const towardsSeeds = new Set<Socket>()
  vi.spyOn(Socket.prototype, 'connect').mockImplementation(function (this: Socket, _port: number, ip: unknown) {
    if (ip === '10.9.0.1') towardsSeeds.add(this)
    this.emit('connect')
  })
  vi.spyOn(Socket.prototype, 'address').mockImplementation(function (this: Socket) {
    return { address: towardsSeeds.has(this) ? '10.9.0.2' : '10.1.0.2', family: 'IPv4', port: 1 }
  })
  const transport = tcpTransport({ bindAddress: '0.0.0.0', seedIps: async () => Array(17).fill('10.9.0.1') })
  onTestFinished(() => transport.close())
  expect([(await transport.listen(new Recorder())).advertised, towardsSeeds.size]).toEqual(['10.9.0.2:7946', 16])
})

it('without a list of interfaces, loopback is advertised only if no route leaves the host', () => {
  const choose = (defaultRouteIp: string) =>
    chooseAdvertiseIp({ bindAddress: '0.0.0.0', interfaces: {}, defaultRouteIp })
  expect(choose('::1')).toBe('127.0.0.1')
  expect(() => choose('fd00::1')).toThrow('same IP version')
})

it('advertiseAddressProblem accepts an IP address or a local network, but no port', () => {
  expect(['10.0.0.1', '127.0.0.1/32', '10.0.0.1:80'].map(advertiseAddressProblem)).toEqual([
    undefined,
    undefined,
    expect.stringContaining('write 10.0.0.1'),
  ])
})
