// Goal: an instance that is named after its host keeps the tokens on its volume when that name changes.
// Method: whole nodes in the simulator with the ring options of hearsayd. A new container is a new process with another
// id, on the same disk.
import { createNode, type NodeOptions, type RingOptions } from '@hearsay/node'
import { type JoinOptions, Ring } from '@hearsay/ring'
import { warningLogger } from '@hearsay/test-kit/simulation/loggers.ts'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'
import { describe, expect, it } from 'vitest'

const KEY = 'workers'
const addressOf = (host: number): string => `10.0.0.${host + 1}:7946`
const tokensById = (ring: Ring) => Object.fromEntries(ring.instances().map(({ id, tokens }) => [id, tokens.join()]))

describe.each<[string, NodeOptions, RingOptions]>([
  ['dataDir', { dataDir: '/data' }, {}],
  ['tokensFile', {}, { tokensFile: '/data/tokens' }],
  ['dataDir under mimir', { dataDir: '/data', profile: 'mimir' }, {}],
  ['tokensFile under mimir', { profile: 'mimir' }, { tokensFile: '/data/tokens' }],
])('with a %s', (_, options, ringOptions) => {
  async function setUp(joining: JoinOptions = {}) {
    const scene = new Simulation(1, 1)
    const warnings: unknown[] = []
    const logger = warningLogger((_message, fields) => {
      if (/RING|TOKENS/.test(String(fields?.code))) warnings.push(fields?.code)
    })
    let runs = 0
    /** Starts a container at the address of `host`, with the disk of `volume`. */
    const open = async (id: string, host: number, volume = host) => {
      const process = scene.hosts.at(addressOf(host)).spawn()
      const mount = volume === host ? process : scene.hosts.at(addressOf(volume)).spawn()
      const { disk, processes } = mount.options.system
      const system = { ...process.options.system, disk, processes }
      const name = options.profile === 'mimir' ? `${id}-${String(runs++).padStart(8, '0')}` : id
      const join = host === 0 ? [] : [addressOf(0)]
      const node = await scene.finish(createNode({ ...process.options, system, name, join, logger, ...options }))
      const ring = node.ring(KEY, { instanceId: id, hasDefaultId: true, hasHostId: true, ...ringOptions })
      const crash = (): void => {
        for (const each of new Set([process, mount])) each.crash()
      }
      return { node, ring, system, crash }
    }
    const start = async (...where: Parameters<typeof open>) => {
      const member = await open(...where)
      await scene.finish(member.ring.join({ tokens: 16, lifecycler: 'classic', ...joining }))
      return member
    }
    const members = [await start('seed', 0), await start('peer', 1), await start('old', 2)] as const
    await scene.wait(6000)
    return { scene, warnings, open, start, members, before: tokensById(members[0].ring) }
  }

  it.each([
    { end: 'leave', host: 2 },
    { end: 'leave', host: 3 },
    { end: 'keepOnLeave', host: 3 },
    { end: 'crash', host: 2 },
    { end: 'crash', host: 3 },
  ])('a new name gets the tokens, and replaces the old entry: %o', async ({ end, host }) => {
    const { scene, warnings, start, members, before } = await setUp({ keepOnLeave: end === 'keepOnLeave' })
    let last = members[2]
    for (const [id, at] of [
      ['new', host],
      ['newer', 2],
      ['old', host],
    ] as const) {
      if (end !== 'crash') await scene.finish(last.node.leave())
      last.crash()
      last = await start(id, at, 2)
      await scene.wait(60_000)
      for (const { ring } of [members[0], last])
        expect(tokensById(ring)).toEqual({ seed: before.seed, peer: before.peer, [id]: before.old })
    }
    expect(warnings).toEqual([])
  })

  it('the only seed keeps its tokens, although it receives the ring after its join', async () => {
    const { scene, warnings, start, members, before } = await setUp()
    members[0].crash()
    const seed = await start('new', 0)
    await scene.wait(60_000)
    for (const { ring } of [seed, members[1]])
      expect(tokensById(ring)).toEqual({ new: before.seed, peer: before.peer, old: before.old })
    expect(warnings).toEqual([])
  })

  it('the tokens survive another crash before the first one is detected', async () => {
    const { scene, start, members, before } = await setUp()
    members[2].crash()
    const brief = await start('brief', 3, 2)
    await scene.wait(200)
    expect(tokensById(brief.ring).brief).not.toBe(before.old)
    brief.crash()
    const { ring } = await start('new', 4, 2)
    await scene.wait(60_000)
    expect(tokensById(ring).new).toBe(before.old)
  })

  it('hosts that keep their names keep their tokens when they exchange addresses', async () => {
    const { scene, warnings, start, members, before } = await setUp({ keepOnLeave: true })
    for (const { node, crash } of members.slice(1)) await scene.finish(node.leave().then(crash))
    await start('peer', 2, 1)
    await scene.wait(60_000)
    expect(tokensById(members[0].ring)).toEqual(before)
    await start('old', 1, 2)
    await scene.wait(1000)
    expect([tokensById(members[0].ring), warnings]).toEqual([before, []])
  })

  it("a copy of a running instance's file takes nothing from it, and then holds the new tokens", async () => {
    const { scene, warnings, start, members, before } = await setUp()
    const path = ringOptions.tokensFile ?? `/data/tokens/${KEY}/old.json`
    const { disk } = scene.hosts.at(addressOf(3)).spawn().options.system
    const copy = async (): Promise<void> => {
      if (options.dataDir) for (const each of ['/data', '/data/tokens', `/data/tokens/${KEY}`]) await disk.mkdir(each)
      else await disk.mkdir('/data')
      await (await disk.open(path, 'w')).writeFile(await members[2].system.disk.readFile(path))
    }
    await scene.finish(copy())
    const clone = await start('clone', 3)
    await scene.wait(60_000)
    const after = tokensById(members[0].ring)
    expect(after).toEqual({ ...before, clone: expect.not.stringContaining(before.old!) })
    await scene.finish(clone.node.leave().then(clone.crash))
    expect([tokensById((await start('clone', 3)).ring), warnings]).toEqual([after, []])
  })

  it("another program's entry with the saved tokens stays", async () => {
    const { scene, start, members, before } = await setUp()
    await scene.finish(members[2].node.leave().then(members[2].crash))
    const { node, system } = members[0]
    const theirs = new Ring({ key: KEY, store: node.kv, instance: { id: 'theirs', address: '10.0.1.1:9095' }, system })
    const tokens = Uint32Array.from(before.old!.split(','), Number)
    await scene.finish(theirs.join({ tokens: 16, keepOnLeave: true, generator: { generate: () => tokens } }))
    await scene.finish(theirs.leave())
    const { ring } = await start('new', 2)
    await scene.wait(60_000)
    // A LEAVING instance loses every token conflict.
    expect(tokensById(ring)).toMatchObject({ theirs: '', new: before.old })
  })
})
