// Goal: invalid options are rejected in one error that names all of them. Method: one case of each kind.
import { lan } from '@hearsay/membership'
import { expect, it } from 'vitest'
import { Cluster } from '../src/cluster.ts'
import { World } from '../src/world.ts'

const badOption = (...names: readonly string[]) =>
  expect.objectContaining({
    code: 'BAD_OPTION',
    message: expect.stringMatching(new RegExp(names.map((name) => `${name}: `).join('.*'))),
  })

it.each<[string, () => unknown, readonly string[]]>([
  ['a world', () => new World({ seed: Number.NaN }), ['seed']],
  [
    'a cluster',
    () => new Cluster({ seeds: 1, bytes: 'yes', packetBudgetBytes: -1 } as never),
    ['seeds', 'bytes', 'packetBudgetBytes'],
  ],
  [
    'the network of a cluster',
    () => new Cluster({ network: { loss: 5, duplicate: -1, receiveQueue: 0.5 } }),
    ['loss', 'duplicate', 'receiveQueue'],
  ],
  ['a link', () => new Cluster().network.setLink('all', 'all', { reorder: 2, lost: 1 } as never), ['reorder', 'lost']],
  ['form()', () => new Cluster().form(2, { nam: 'x' } as never), ['nam']],
  ['a member', () => new Cluster().add({ incarnation: -1 }), ['incarnation']],
  [
    'the protocol settings of a cluster',
    () =>
      new Cluster({
        tuning: { ...lan, gossip: { ...lan.gossip, intervalMs: -1 } },
        policy: { lagAwarenes: true } as never,
        packetBudgetBytes: 100,
      }),
    ['tuning.gossip.intervalMs', 'policy.lagAwarenes', 'packetBudgetBytes'],
  ],
  [
    'a tuning whose groups are not objects',
    () => new Cluster({ tuning: { probe: 1, gossip: [] } as never }),
    ['tuning.probe', 'tuning.gossip'],
  ],
  ['a fractional cluster size', () => new Cluster().form(2.5, { meta: new Uint8Array(600) }), ['size', 'meta.length']],
  ['a negative cluster size', () => new Cluster().form(-1), ['size']],
  [
    'per-member options passed to form()',
    () => new Cluster().form(1, { name: 'a', address: '10.0.0.1:7946', incarnation: 2 } as never),
    ['name', 'address', 'incarnation'],
  ],
  ['duplicate generated names', () => new Cluster({ nameOf: () => 'same' }).form(2), ['nameOf']],
  ['empty generated names', () => new Cluster({ nameOf: () => '' }).add(), ['nameOf']],
  ['an empty name', () => new Cluster().add({ name: '' }), ['name']],
  ['a name that is too long', () => new Cluster().add({ name: 'x'.repeat(300) }), ['name']],
  [
    'a member with several problems',
    () => new Cluster().add({ address: 'nowhere', tuning: { probe: 1 } as never }),
    ['address', 'tuning.probe'],
  ],
  ['the network of an application', () => new World().network({ loss: 5 }), []],
])('reports the invalid options for %s', (_, make, names) => {
  expect(make).toThrow(names.length > 0 ? badOption(...names) : /loss: must be/)
})

it('treats an undefined option as omitted', () => {
  const trace = (options: object): string => {
    const cluster = new Cluster(options)
    cluster.form(3)
    cluster.run(5000)
    return cluster.trace.hash()
  }
  expect(trace({ network: { delay: undefined, loss: undefined }, tuning: undefined })).toBe(trace({}))
})

it('finds a member by its address in any notation', () => {
  const cluster = new Cluster()
  const first = cluster.add({ address: '[fd00:0::2]:7946' })
  const second = cluster.add()
  second.join([first])
  cluster.run(1000)
  expect(first.endpoint).toBe('[fd00::2]:7946')
  expect([first, second].map(({ machine }) => machine.memberCount())).toEqual([2, 2])
  expect(() => cluster.add({ address: '[fd00::0002]:7946' })).toThrow(badOption('address'))
})
