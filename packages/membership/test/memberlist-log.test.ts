// Failures, recoveries and name conflicts are logged. Runs complete members on virtual time.
import type { Logger } from '@hearsay/runtime'
import { expect, it } from 'vitest'

import type { Memberlist } from '../src/api/memberlist.ts'
import { World } from './virtual-world.ts'

/** Starts members with these names that share one log, which omits debug messages. */
async function logged(...names: string[]) {
  const world = new World()
  const network = world.network()
  const lines: [level: string, message: string, fields: unknown][] = []
  const at = (level: string) => (message: string, fields?: unknown) => void lines.push([level, message, fields])
  const logger: Logger = { debug: () => {}, info: at('info'), warn: at('warn'), error: at('error') }
  const members = names.map((name) => world.member(name, network, { logger }))
  for (const member of members) await world.finish(member.start())
  return { world, network, lines, members: members as [Memberlist, Memberlist] }
}

it('logs a member declared dead with its accuser, and logs its return', async () => {
  const { world, network, lines, members } = await logged('a', 'b')
  const [a, b] = members
  await world.finish(b.join([a.address]))
  network.cut(a.address, b.address, 'both')
  await world.until(() => a.member('b')?.status === 'dead')
  network.heal()
  await world.until(() => a.member('b')?.status === 'alive')
  expect(lines.filter(([, , fields]) => (fields as { readonly name: string }).name === 'b')).toEqual([
    ['info', 'a member is dead', { name: 'b', address: b.address, accuser: 'a' }],
    ['info', 'a member is back', { name: 'b', address: b.address }],
  ])
})

it('warns once about a member that is repeatedly declared dead', async () => {
  const { world, network, lines, members } = await logged('a', 'b')
  const [a, b] = members
  await world.finish(b.join([a.address]))
  for (let round = 1; round <= 5; round++) {
    network.cut(a.address, b.address, 'both')
    await world.until(() => a.member('b')?.status === 'dead')
    network.heal()
    await world.until(() => a.member('b')?.status === 'alive')
    const warnings = lines.filter(([level, , fields]) => level === 'warn' && (fields as { name: string }).name === 'b')
    expect(warnings.map(([, message]) => message)).toEqual(
      round < 3 ? [] : [expect.stringMatching(/flapping.*advertised address/)],
    )
  }
})

it('warns once a minute about two members with the same name', async () => {
  const { world, lines, members } = await logged('vm', 'vm')
  const [one, other] = members
  for (let round = 0; round < 3; round++) await world.finish(other.join([one.address]))
  const told = (address: string, claimedBy: string) => [
    'warn',
    expect.stringContaining('the same name'),
    { name: 'vm', address, claimedBy, code: 'HEARSAY_NAME_IN_USE' },
  ]
  expect(lines).toHaveLength(2)
  expect(lines).toEqual(expect.arrayContaining([told(one.address, other.address), told(other.address, one.address)]))
})

it('warns once, with the reason, a minute after repeated joins have reached no seed', async () => {
  const { world, network, lines, members } = await logged('a', 'b')
  const [a, b] = members
  network.cut(a.address, b.address, 'both')
  for (let round = 0; round < 2; round++) await world.finish(b.join([a.address, b.address]))
  const fields = { seed: a.address, reason: expect.stringContaining(a.address), code: 'HEARSAY_SEED_UNREACHABLE' }
  const waiting = ['info', 'waiting for a seed', { seed: fields.seed, reason: fields.reason }]
  expect(lines).toEqual([waiting])
  await world.pass(60_000)
  expect(lines).toEqual([waiting, ['warn', 'a seed could not be joined', fields]])
})

it('does not warn about a spare seed, during or after the join that succeeds', async () => {
  const { world, lines, members } = await logged('a', 'b')
  const [a, b] = members
  await world.finish(b.join([a.address, '10.9.9.9:7946']))
  await world.finish(b.join(['10.9.9.9:7946']))
  expect(lines).toEqual([])
})
