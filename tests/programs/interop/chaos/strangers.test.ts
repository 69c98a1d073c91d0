// Goal: a program that the options do not admit reads and writes nothing, and a running cluster of the release adopts
// the options without harm. Method: nodes in network namespaces. Documentation addresses stand for public ones.

import { memberPort, Network, trustedNetwork } from '@hearsay/test-kit/namespaces/network.ts'
import { run } from '@hearsay/test-kit/namespaces/tools.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { RELEASE } from '@hearsay/test-kit/releases.ts'
import { authority } from '@hearsay/transport/test/certificates.ts'
import { describe, expect, it } from 'vitest'
import type { Version } from '../src/nodes/build.ts'
import { NodeProcess, type ProcessOptions } from '../src/nodes/node-process.ts'

/** Removes what {@link NodeProcess} sets in a namespace. */
const defaults = { bindAddress: undefined, allowedCidrs: undefined, label: undefined }
const publicHost = (port: number): string => `203.0.113.${port + 1}`
const seedAt = (host: string): string => `${host}:${memberPort}`

async function publicNetwork(label: string, size: number): Promise<Network> {
  const network = await Network.make(label, size)
  for (let port = 0; port < size; port++) {
    const { program, args } = network.commandIn(port, 'ip', ['-batch', '-'])
    const lines = [
      'address flush dev eth0',
      `address add ${publicHost(port)}/24 dev eth0`,
      'route add default dev eth0',
    ]
    await run(program, args, `${lines.join('\n')}\n`)
  }
  return network
}

const start = (network: Network, port: number, options: ProcessOptions, version: Version = 'today') =>
  NodeProcess.start(`n${port}`, version, { ...defaults, ...options }, { network, port })

/** Lets each of two members try to join the other, and expects that neither learns anything. */
async function expectApart(
  member: NodeProcess,
  stranger: NodeProcess,
  hosts: readonly [string, string],
): Promise<void> {
  await member.write('secret', 'by', 'member')
  await stranger.write('forged', 'by', 'stranger')
  expect(await stranger.join(seedAt(hosts[0])).catch(() => 0)).toBe(0)
  expect(await member.join(seedAt(hosts[1])).catch(() => 0)).toBe(0)
  expect([await stranger.written('secret', 'by', 'member'), await member.written('forged', 'by', 'stranger')]).toEqual([
    0, 0,
  ])
  expect([(await member.states()).length, (await stranger.states()).length]).toEqual([1, 1])
}

describe.concurrent('on a machine whose only address is public', () => {
  const networks = { allowedCidrs: ['203.0.113.0/30'], label: '' }
  const tcp = { transport: 'tcp' } as const

  it.for<[string, ProcessOptions, ProcessOptions]>([
    ['defaults', {}, {}],
    ['mimir', { profile: 'mimir' }, tcp],
  ])('a stranger gets nothing from a member with %s', async ([name, options, ofStranger]) => {
    await using network = await publicNetwork(`closed-${name}`, 2)
    await using member = await start(network, 0, options)
    await using stranger = await start(network, 1, ofStranger, RELEASE)
    await expectApart(member, stranger, [publicHost(0), publicHost(1)])
  })

  it.for<[string, ProcessOptions, ProcessOptions]>([
    ['key', { encryptionKeys: ['07'.repeat(16)] }, {}],
    ['networks', networks, {}],
    ['networks-tcp', { ...networks, ...tcp }, tcp],
    ['networks-mimir', { allowedCidrs: networks.allowedCidrs, profile: 'mimir' }, tcp],
  ])('a peer joins and a stranger does not: %s', async ([name, options, ofStranger]) => {
    await using network = await publicNetwork(name, 4)
    await using member = await start(network, 0, options)
    await using stranger = await start(network, 3, ofStranger, RELEASE)
    await expectApart(member, stranger, [publicHost(0), publicHost(3)])
    await using peer = await start(network, 1, { ...options, join: [seedAt(publicHost(0))] })
    expect(await peer.request('n0', 'hello')).toBe('hello')
  })

  it('a CA admits the holders of its certificates, and no others', async () => {
    const [ca, other] = await Promise.all([authority('cluster'), authority('other')])
    const certificate = { name: 'member', names: ['member'] }
    const trust = { ca: ca.cert, serverName: 'member' }
    const options = { ...tcp, tls: { ...(await ca.issue(certificate)), ...trust } }
    await using network = await publicNetwork('tls', 3)
    await using member = await start(network, 0, options)
    await using stranger = await start(
      network,
      2,
      { ...tcp, tls: { ...(await other.issue(certificate)), ...trust } },
      RELEASE,
    )
    await expectApart(member, stranger, [publicHost(0), publicHost(2)])
    await using peer = await start(network, 1, { ...options, join: [seedAt(publicHost(0))] })
    expect(await peer.request('n0', 'hello')).toBe('hello')
  })
})

it.concurrent('another application at the address of a seed gets nothing if the labels differ', async () => {
  await using network = await Network.make('reused', 2)
  await using member = await start(network, 0, { ...trustedNetwork, label: 'flags' })
  await using other = await start(network, 1, { ...trustedNetwork, label: 'billing' })
  await expectApart(member, other, [network.host(0), network.host(1)])
})

it.concurrent('a cluster of the release upgrades one member at a time, without a false death or a lost write', async () => {
  await using network = await Network.make('upgrade', 3)
  const ports = [0, 1, 2]
  const join = ports.map((port) => seedAt(network.host(port)))
  const all: NodeProcess[] = []
  await using _processes = {
    [Symbol.asyncDispose]: async () => void (await Promise.all(all.map((node) => node[Symbol.asyncDispose]()))),
  }
  for (const port of ports) all.push(await start(network, port, { join, ...trustedNetwork }, RELEASE))
  const running = [...all]
  const written: string[] = []
  const write = async (node: NodeProcess): Promise<void> => {
    const key = `key${written.length}-`
    await node.write(key, 'by', 'member')
    written.push(key)
  }
  for (const port of ports) {
    for (const node of running) await write(node)
    await running[port]!.leave()
    await running[port]![Symbol.asyncDispose]()
    await write(running[(port + 1) % ports.length]!)
    running[port] = await start(network, port, { join, ...trustedNetwork })
    all.push(running[port]!)
    for (const node of running)
      for (const key of written)
        await waitFor(`${node.name} has ${key}`, async () => (await node.written(key, 'by', 'member')) === 1)
  }
  expect(all.flatMap(({ events }) => events.filter(({ event }) => event === 'fail'))).toEqual([])
})
