// Goal: a process with the default, random name replaces the ring entries of its earlier processes, and no others.
// Method: whole nodes in the simulator, which crash and restart on their hosts.
import { KvStore } from '@hearsay/kv'
import { createNode, type NodeOptions, type RingOptions } from '@hearsay/node'
import { TokensFile } from '@hearsay/persistence/src/data-files.ts'
import { type JoinOptions, Ring } from '@hearsay/ring'
import { warningLogger } from '@hearsay/test-kit/simulation/loggers.ts'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'
import { describe, expect, it } from 'vitest'

const KEY = 'workers'
const HTTP_ADDRESS = '10.0.0.1:8080'
const addressOf = (host: number): string => `10.0.0.1:${7946 + host}`
const idsIn = (ring: Ring): string[] => ring.instances().map(({ id }) => id)
const tokensIn = (ring: Ring): string[] =>
  ring
    .instances()
    .map(({ tokens }) => tokens.join())
    .sort()

/** Starts three members in a ring, with the first as the only seed. The options are the defaults of `start`. */
async function setUp(common: NodeOptions, commonRing: RingOptions = {}, joining: JoinOptions = {}) {
  const { world, hosts } = new Simulation(1, 1)
  const warnings: string[] = []
  const warn = (_: string, { code }: { code?: unknown } = {}): void => {
    if (/RING|TOKENS/.test(String(code))) warnings.push(String(code))
  }
  const logger = warningLogger(warn)
  const start = async (
    host: number,
    options: NodeOptions = {},
    ringOptions = commonRing,
    advertised = addressOf(host),
  ) => {
    const process = hosts.at(addressOf(host)).spawn()
    const { transport } = process.options
    const listen = transport.listen.bind(transport)
    transport.listen = async (handler) => ({ ...(await listen(handler)), advertised })
    const node = await world.finish(
      createNode({ ...process.options, join: [addressOf(0)], logger, ...common, ...options }),
    )
    const ring = node.ring(KEY, ringOptions)
    await world.finish(ring.join({ tokens: 16, ...joining }))
    return { process, node, ring }
  }
  const members = [await start(0), await start(1), await start(2)]
  await world.advance(5000)
  const tokens = tokensIn(members[0]!.ring)
  const restart = async (host: number, downMs = 100): Promise<void> => {
    members[host]!.process.crash()
    await world.advance(downMs)
    members[host] = await start(host)
  }
  const expectOnlyMembers = (): void => {
    for (const { ring } of members) expect(idsIn(ring)).toEqual(members.map(({ node }) => node.name).sort())
    expect(warnings).toEqual([])
  }
  const expectSameRing = (): void => {
    expectOnlyMembers()
    for (const { ring } of members) expect(tokensIn(ring)).toEqual(tokens)
  }
  return { world, hosts, members, tokens, warnings, start, restart, expectOnlyMembers, expectSameRing }
}

describe.each(['lan', 'mimir'] as const)('a restart with the default name under the profile %s', (profile) => {
  it.each([
    [100, 'basic'],
    [100, 'classic'],
    [3000, 'basic'],
    [100_000, 'basic'],
  ] as const)('keeps every shard, quorum and token after two crashes of %i ms (%s)', async (downMs, lifecycler) => {
    const { world, members, tokens, restart, expectSameRing } = await setUp({ profile }, {}, { lifecycler })
    for (let crash = 0; crash < 2; crash++) {
      await restart(2, downMs)
      expect(tokensIn(members[2]!.ring)).toEqual(tokens)
      await world.advance(500)
      expectSameRing()
    }
    await world.advance(70_000)
    expectSameRing()
    const { ring } = members[0]!
    for (let key = 0; key < 100; key++) {
      expect(ring.shard(`tenant-${key}`, 1).owner('job')).toBeDefined()
      expect(ring.replicas(`job-${key}`).instances).toHaveLength(3)
    }
  })

  it('restores the tokens of the only seed, which receives the ring after its join', async () => {
    const { world, members, restart, expectSameRing } = await setUp({ profile })
    await restart(0)
    const { ring } = members[0]!
    expect(idsIn(ring)).toHaveLength(1)
    await world.until(() => idsIn(ring).length > 1)
    await world.advance(1000)
    expectSameRing()
  })

  it('replaces only its own predecessor among workers that share an address', async () => {
    const { world, members, restart, expectSameRing } = await setUp({ profile }, { address: HTTP_ADDRESS })
    members[1]!.process.crash()
    await restart(2)
    expect(idsIn(members[2]!.ring)).toContain(members[1]!.node.name)
    await restart(1)
    await world.advance(1000)
    expectSameRing()
  })

  it('removes a predecessor with its own address option that membership has forgotten', async () => {
    const { world, restart, expectOnlyMembers } = await setUp({ profile }, { address: HTTP_ADDRESS })
    await restart(2, 100_000)
    await world.advance(1000)
    expectOnlyMembers()
  })

  it('replaces its predecessor in an external store', async () => {
    const { world, members, start } = await setUp({ profile })
    const ringStore = new KvStore({ system: members[0]!.process.options.system })
    const first = await start(3, { ringStore })
    const tokens = tokensIn(first.ring)
    first.process.crash()
    await world.advance(100)
    const { node, ring } = await start(3, { ringStore })
    expect([idsIn(ring), tokensIn(ring)]).toEqual([[node.name], tokens])
  })

  it('keeps the entries of a fixed name, a configured id and another program at its address', async () => {
    const { world, start } = await setUp({ profile })
    for (const [options, ringOptions] of [
      [{ name: 'fixed-0123abcd' }, {}],
      [{}, { instanceId: 'configured' }],
    ] as const) {
      const { process, node } = await start(3, options, ringOptions)
      const instance = { id: 'foreign', address: node.address }
      await world.finish(new Ring({ key: KEY, store: node.kv, instance, system: process.options.system }).join())
      await world.advance(1000)
      process.crash()
    }
    const { ring } = await start(3)
    await world.advance(90_000)
    expect(idsIn(ring)).toEqual(expect.arrayContaining(['fixed-0123abcd', 'configured', 'foreign']))
  })

  it('keeps the entry of a running member whose address it advertises by mistake', async () => {
    const { world, members, start, warnings } = await setUp({ profile })
    const { name, address } = members[2]!.node
    const tokensOf = (ring: Ring) => ring.view().instance(name)?.tokens.join()
    const before = tokensOf(members[0]!.ring)
    const { node, ring } = await start(3, {}, {}, address)
    expect(node.address).toBe(address)
    for (let second = 0; second < 90; second++) {
      expect([tokensOf(ring), tokensOf(members[0]!.ring)]).toEqual([before, before])
      await world.advance(1000)
      if (second > 30) expect(idsIn(members[2]!.ring)).toContain(node.name)
    }
    expect(warnings).toEqual([])
  })

  it.each([
    ['dataDir', { dataDir: '/data' }, {}],
    ['tokensFile', {}, { tokensFile: '/data/tokens' }],
  ])('keeps the tokens in %s through a full stop', async (_, options, ringOptions) => {
    const { world, members, start, expectSameRing } = await setUp({ profile, ...options }, ringOptions)
    for (const { node, process } of members) {
      await world.finish(node.leave())
      process.crash()
    }
    for (const host of members.keys()) members[host] = await start(host)
    await world.advance(1000)
    expectSameRing()
  })

  it.each([true, false])(
    'takes saved tokens to a new address only if their holder has crashed (%s)',
    async (hasCrashed) => {
      const scene = await setUp({ profile }, { tokensFile: '/data/tokens' })
      const { world, members, tokens } = scene
      const copier = scene.hosts.at(addressOf(3)).spawn()
      const { node, ring } = members[2]!
      const file = new TokensFile('/data/tokens', '(default)', undefined, copier.options.system.disk)
      await world.finish(file.save(Uint32Array.from(ring.view().instance(node.name)!.tokens)))
      copier.crash()
      if (hasCrashed) members.pop()!.process.crash()
      members.push(await scene.start(3))
      await world.advance(60_000)
      scene.expectOnlyMembers()
      expect(tokensIn(members[0]!.ring)).toEqual(expect.arrayContaining(tokens))
    },
  )
})

it("keeps the entry of a crashed host in sharded state's ring, whose id is set to the node's name", async () => {
  const { world, members, restart } = await setUp({})
  const join = async (): Promise<Ring> => {
    const { node } = members[2]!
    const ring = node.ring('sharding/carts', { instanceId: node.name })
    await world.finish(ring.join())
    await world.advance(20_000)
    return ring
  }
  await join()
  await restart(2)
  expect(idsIn(await join())).toHaveLength(2)
})

it.each(['quick writes', 'a clock that is set back'])('replaces an entry that is dated ahead by %s', async (cause) => {
  const { world, hosts, members, start, expectSameRing } = await setUp({})
  const { ring, process } = members[2]!
  if (cause === 'quick writes')
    for (let count = 0; count < 10; count++) await world.finish(ring.setReadOnly(count % 2 === 0))
  await world.advance(100)
  process.crash()
  if (cause !== 'quick writes') hosts.at(addressOf(2)).jumpClock(-30_000)
  members[2] = await start(2)
  await world.advance(1000)
  expectSameRing()
})
