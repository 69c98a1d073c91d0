// Goal: a mistake in the seeds that waiting cannot cure fails the start, or is reported at once.
// Method: nodes and composed members on virtual time.
import { SeedJoiner, type SeedOptions } from '@hearsay/discovery'
import { Memberlist } from '@hearsay/membership'
import { createNode } from '@hearsay/node'
import { Cluster } from '@hearsay/test-kit/simulation/cluster.ts'
import { codeLogger } from '@hearsay/test-kit/simulation/loggers.ts'
import { describe, expect, it } from 'vitest'

type Options = SeedOptions & { readonly join?: readonly string[] }
type Environment = ReturnType<typeof environment>

function environment(cluster: Cluster, address: string, warnings: string[]) {
  const { transport, system } = cluster.hosts.at(address).spawn().options
  return { transport, system: { ...system, hostAddresses: () => ['10.0.0.1'] }, logger: codeLogger(warnings) }
}

const starts = {
  createNode: (parts: Environment, options: Options) => createNode({ ...parts, ...options }),
  'a SeedJoiner': async (parts: Environment, options: Options) => {
    const member = new Memberlist(parts)
    await member.start({ join: new SeedJoiner(member, { ...options, system: parts.system, logger: parts.logger }) })
  },
  'start({ join })': (parts: Environment, { join }: Options) => new Memberlist(parts).start({ join }),
}

/** Resolves with the warnings of the start. */
async function start(how: keyof typeof starts, options: Options, address = '10.0.0.1:7946'): Promise<string[]> {
  const cluster = new Cluster()
  const warnings: string[] = []
  await cluster.finish<unknown>(starts[how](environment(cluster, address, warnings), options))
  return warnings
}

const invalid = (message: string) => ({ code: 'CONFIG_INVALID', message: expect.stringContaining(message) })

describe.each(['createNode', 'a SeedJoiner', 'start({ join })'] as const)('%s', (how) => {
  it.each([
    ['a,b', 'cannot contain a comma'],
    ['a:7946,b:7946', 'cannot contain a comma'],
    ['http://host', 'is not a valid host'],
    ['10.0.0.1:7946;10.0.0.3:7946', 'is not a valid host'],
    ['tcp:host:7946', 'is not a valid host'],
    ['["10.0.0.1:7946"]', 'is not a valid host'],
    ['$SEEDS', 'is not a valid host'],
    ['host:79460', 'the port must be a number'],
  ])('rejects the seed %s, even beside a valid one', async (seed, reason) => {
    await expect(start(how, { join: ['10.0.0.2:7946', seed] })).rejects.toMatchObject(invalid(reason))
  })

  it('starts without a warning if the name of its seed does not resolve', async () => {
    expect(await start(how, { join: ['missing.internal:7946'] })).toEqual([])
  })

  it('warns at once if the member advertises loopback, and its seed is on another host', async () => {
    expect(await start(how, { join: ['10.0.0.2:7946'] }, '127.0.0.1:7946')).toEqual(['HEARSAY_SEED_UNREACHABLE'])
  })
})

describe.each(['createNode', 'a SeedJoiner'] as const)('%s', (how) => {
  it.each([undefined, []])('rejects requireJoin with the seeds %j', async (join) => {
    const options = { requireJoin: true, ...(join && { join }) }
    await expect(start(how, options)).rejects.toMatchObject(invalid('requireJoin'))
  })

  it('rejects an invalid seed in rejoinSeeds', async () => {
    await expect(start(how, { rejoinSeeds: ['a,b'] })).rejects.toMatchObject(invalid('rejoinSeeds'))
  })
})

it("start({ join: [''] }) starts a new cluster, as for an empty variable that was split", async () => {
  expect(await start('start({ join })', { join: [''] })).toEqual([])
})
