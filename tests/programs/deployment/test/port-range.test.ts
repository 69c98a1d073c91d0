// Goal: `bindPortRange` of `createNode` on real sockets. Method: nodes of this process on loopback, beside sockets that
// only hold a port.
import { createNode, type HearsayNode, type NodeOptions, register } from '@hearsay/node'
import { freeRange, occupy } from '@hearsay/test-kit/processes/ports.ts'
import { describe, expect, it, onTestFinished } from 'vitest'

async function host(size: number, usual: NodeOptions = {}) {
  const bindPortRange = await freeRange(size)
  const warnings: string[] = []
  const warn = (message: string): void => void warnings.push(message)
  const logger = { debug() {}, info() {}, warn, error: warn }
  const start = async (options: NodeOptions = {}): Promise<HearsayNode> => {
    const node = await createNode({ bindAddress: '127.0.0.1', bindPortRange, logger, ...usual, ...options })
    onTestFinished(() => node.close())
    return node
  }
  const hold = async (protocol: 'tcp' | 'udp', offset: number): Promise<void> => {
    const free = await occupy(protocol, bindPortRange.first + offset)
    onTestFinished(async () => void (await free()))
  }
  return { ...bindPortRange, warnings, start, hold }
}

const aliveCount = (node: HearsayNode): number => node.members().filter(({ status }) => status === 'alive').length

describe.each(['udp', 'tcp'] as const)('bindPortRange with the %s transport', (transport) => {
  it('a replacement node has the replicated store as soon as it has started', async () => {
    const { first, warnings, start } = await host(16, { transport, requireJoin: true })
    let old = await start()
    await old.kv.update('flag', register, (flag) => flag.set(true))
    for (const offset of [1, 0, 1]) {
      const next = await start()
      expect(next.address).toBe(`127.0.0.1:${first + offset}`)
      expect([aliveCount(next), next.kv.get('flag', register)?.value, next.problems()]).toEqual([2, true, []])
      await old.leave()
      old = next
    }
    expect(warnings).toEqual([])
  })

  it('a seed on an unused port of the range is not reported as a failure', async () => {
    const { last, warnings, start } = await host(4, { transport, requireJoin: true })
    for (const join of [[`127.0.0.1:${last}`], ['127.0.0.1']]) {
      const node = await start({ join })
      expect([node.joined, node.seeds()]).toEqual([true, [{ seed: join[0], outcome: 'joined' }]])
    }
    expect(warnings).toEqual([])
  })

  it('an exhausted range causes an error that names the range', async () => {
    const { first, last, start } = await host(2, { transport })
    await Promise.all([start(), start()])
    await expect(start()).rejects.toMatchObject({
      code: 'PORT_RANGE_FULL',
      message: expect.stringContaining(`from ${first} to ${last}`),
    })
  })
})

it('skips ports that another program holds for TCP or for UDP alone', async () => {
  const { first, warnings, start, hold } = await host(4)
  await hold('tcp', 0)
  await hold('udp', 1)
  const nodes = [await start(), await start()]
  expect(nodes.map(({ address }) => address)).toEqual([`127.0.0.1:${first + 2}`, `127.0.0.1:${first + 3}`])
  await expect.poll(() => nodes.map(aliveCount)).toEqual([2, 2])
  expect(warnings).toEqual([])
})

it('refuses a second worker with the same name', async () => {
  const { start } = await host(4, { name: 'app' })
  await start()
  await expect(start()).rejects.toMatchObject({ code: 'NAME_IN_USE' })
})

it.each<[string, (first: number) => object]>([
  ['two ports from 1 to 65535', (first) => ({ bindPortRange: [first, first + 1] })],
  ['two ports from 1 to 65535', (first) => ({ bindPortRange: { first } })],
  ['two ports from 1 to 65535', () => ({ bindPortRange: null })],
  ['must not end before it begins', (first) => ({ bindPortRange: { first: first + 1, last: first } })],
  ['at most 256 ports, not 257', (first) => ({ bindPortRange: { first, last: first + 256 } })],
  ['bindPort,', (first) => ({ bindPort: first })],
  ['advertisePort,', (first) => ({ advertisePort: first })],
])('rejects invalid options with "%s"', async (message, optionsFor) => {
  const { first, start } = await host(2)
  await expect(start(optionsFor(first))).rejects.toMatchObject({
    code: 'CONFIG_INVALID',
    problems: [{ path: 'bindPortRange', message: expect.stringContaining(message) }],
  })
})
