// Goal: seed providers are called before every round, and their failures do not stop a node. DNS lookups are counted as
// in dskit. Method: nodes on a memory network, and a real file.
import { mkdtemp, rename, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CountingResolver } from '@hearsay/discovery/internal'
import { memoryNetwork } from '@hearsay/transport'
import { afterEach, describe, expect, it } from 'vitest'
import { type SeedProvider, seedFile } from '../src/index.ts'
import { failure, soon, start, statuses } from './nodes.ts'
import { hasSymlinks } from './symlinks.ts'

const seed = (host: number) => `10.0.0.${host}:7946`
const folders: string[] = []
const folder = async () => {
  const made = await mkdtemp(join(tmpdir(), 'hearsay-seeds-'))
  folders.push(made)
  return made
}
afterEach(() => Promise.all(folders.splice(0).map((each) => rm(each, { recursive: true }))))
const alone = { rejoinIntervalMs: 0 }

it('a seed function is called before each round', async () => {
  const network = memoryNetwork()
  const answers = [[], [seed(2)]]
  const a = await start({
    name: 'a',
    transport: network.transport(seed(1)),
    join: [async () => answers.shift() ?? [seed(2)]],
    rejoinIntervalMs: 10,
  })
  expect(a.joined).toBe(false)
  await start({ name: 'b', transport: network.transport(seed(2)) })
  await soon(() => expect(statuses(a)).toEqual({ a: 'alive', b: 'alive' }))
  await soon(() => expect(a.seeds()).toEqual([{ seed: seed(2), outcome: 'joined' }]))
})

it('the last seeds of a provider are used when it fails, and the failure is logged', async () => {
  const network = memoryNetwork()
  let round = 0
  const catalogue: SeedProvider = {
    name: 'the catalogue',
    seeds: () => {
      if (round++ > 0) throw new Error('out of order')
      return [seed(2)]
    },
  }
  const warnings: unknown[] = []
  const ignore = () => {}
  const logger = { debug: ignore, info: ignore, error: ignore, warn: (...line: unknown[]) => void warnings.push(line) }
  const a = await start({
    name: 'a',
    transport: network.transport(seed(1)),
    join: [catalogue],
    rejoinIntervalMs: 10,
    logger,
  })
  await soon(() => expect(JSON.stringify(warnings)).toContain('out of order'))
  await start({ name: 'b', transport: network.transport(seed(2)) })
  await soon(() => expect(a.joined).toBe(true))
})

it('a provider that returns no seeds or does not respond is listed as a failed seed', async () => {
  const transport = memoryNetwork()
  const silent = { name: 'silence', seeds: () => new Promise<string[]>(() => {}) }
  const join = [
    silent,
    function nobody() {
      return []
    },
    () => 'a text' as unknown as string[],
  ]
  const error = await failure({ name: 'a', transport, join, requireJoin: true, joinTimeoutMs: 50 })
  expect(error.code).toBe('JOIN_FAILED')
  expect(error.seeds.map(({ reason }) => reason)).toEqual([
    'silence failed to provide seeds: timed out',
    'nobody returned no seeds',
    expect.stringContaining('it must return an array of strings'),
  ])
})

describe('a seed file', () => {
  it('is rejected with an invalid path or invalid options', () => {
    const invalid = (...paths: string[]) =>
      expect.objectContaining({
        code: 'CONFIG_INVALID',
        problems: paths.map((path) => expect.objectContaining({ path })),
      })
    expect(() => seedFile('', { pollMs: -1, pollms: 5 } as never)).toThrow(
      invalid('path', 'options.pollms', 'options.pollMs'),
    )
    expect(() => seedFile(5 as never)).toThrow(invalid('path'))
  })

  it('may contain comments, and is reported as a failed seed when it does not exist', async () => {
    const path = join(await folder(), 'seeds')
    await writeFile(path, `# the old ones\r\n${seed(2)}, ${seed(3)}  # north\n\n${seed(4)}\n`)
    const { signal } = new AbortController()
    expect(await seedFile(path).seeds({ signal })).toEqual([seed(2), seed(3), seed(4)])
    const error = await failure({
      transport: memoryNetwork(),
      join: [seedFile('/nowhere/seeds')],
      requireJoin: true,
    })
    expect(error.message).toMatch(/file \/nowhere\/seeds failed to provide seeds: ENOENT/)
  })

  it.runIf(hasSymlinks)('has its new seeds joined immediately, even through a symbolic link', async () => {
    const network = memoryNetwork()
    const directory = await folder()
    const path = join(directory, 'seeds')
    await writeFile(join(directory, 'first'), '')
    await symlink(join(directory, 'first'), path)
    const a = await start({
      name: 'a',
      transport: network.transport(seed(1)),
      join: [seedFile(path, { pollMs: 10 })],
      ...alone,
    })
    await start({ name: 'b', transport: network.transport(seed(2)) })
    expect(statuses(a)).toEqual({ a: 'alive' })
    await writeFile(join(directory, 'second'), seed(2))
    await symlink(join(directory, 'second'), join(directory, 'link'))
    await rename(join(directory, 'link'), path)
    await soon(() => expect(statuses(a)).toEqual({ a: 'alive', b: 'alive' }))
  })
})

it.each([[[3]], [[{}]], [[{ name: 'x' }]], ['host:1'], [['']]])('%j is rejected as a list of seeds', async (join) => {
  const error = await failure({ transport: memoryNetwork(), join } as never)
  expect(error.problems.map(({ path }) => path)).toEqual(['join'])
})

// As in dskit's dns/provider.go and dns/resolver.go (July 2026), each seed with a "+" is one lookup, and "not found" is
// not a failure.
it('DNS lookups are counted as in dskit, with the last result of each seed', async () => {
  const answers = [
    ['10.0.0.1', '10.0.0.2'],
    ['10.0.0.3'],
    new Error('no answer'),
    Object.assign(new Error('no such name'), { code: 'ENOTFOUND' }),
    ['10.0.0.4'],
  ]
  const seeds = ['dns+members:7946', 'dnssrv+_gossip', 'dns+gone:7946', 'plain:7946']
  const lookups = new CountingResolver(
    {
      addresses: async () => {
        const answer = answers.shift()!
        if (answer instanceof Error) throw answer
        return answer
      },
      services: async () => [{ host: 'a.internal', port: 1 }],
    },
    (name) => seeds.find((seed) => seed.includes(name)),
  )
  expect(await lookups.addresses('members')).toHaveLength(2)
  await lookups.services('_gossip')
  await lookups.addresses('a.internal')
  await expect(lookups.addresses('members')).rejects.toThrow('no answer')
  await expect(lookups.addresses('gone')).rejects.toThrow('no such name')
  await lookups.addresses('plain')
  const results = new Map([
    ['dns+members:7946', 2],
    ['dnssrv+_gossip', 1],
    ['dns+gone:7946', 0],
    ['plain:7946', 1],
  ])
  expect(lookups.metrics).toEqual({ lookups: 4, failures: 1, results })
})

it('the metrics of a node include the DNS lookup counts', async () => {
  const node = await start({
    name: 'a',
    transport: memoryNetwork(),
    join: ['dns+localhost:1'],
    joinTimeoutMs: 2000,
  })
  const { lookups, failures, results } = node.metrics().nameLookups
  expect(lookups).toBeGreaterThan(0)
  expect([failures, [...results.keys()]]).toEqual([0, ['dns+localhost:1']])
})
