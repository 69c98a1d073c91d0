// Goal: the counters, sets and maps that each earlier commit has stored open whole, and stores of the release and of
// today agree on them. Method: each commit's own store, built from git history.

import * as today from '@hearsay/kv'
import { DATA_WRITERS, importReleased, RELEASE } from '@hearsay/test-kit/releases.ts'
import { describe, expect, it, onTestFinished } from 'vitest'
import { MixedCluster } from '../mixed-cluster.ts'

type Kv = typeof today

const released = await importReleased<Kv>(RELEASE, 'kv')

/** A store with the value types of its own version. */
class Member {
  readonly kv: Kv
  readonly store: today.KvStore

  constructor(kv: Kv) {
    this.kv = kv
    this.store = new kv.KvStore()
    onTestFinished(() => this.store.close())
  }

  count(edit: (count: today.Counter) => today.Counter): Promise<unknown> {
    return this.store.update('count', this.kv.counter, edit)
  }

  editSet(edit: (set: today.OrSet<unknown>) => today.OrSet<unknown>): Promise<unknown> {
    return this.store.update('set', this.kv.orSet<unknown>(), edit)
  }

  get value(): number | undefined {
    return this.store.get('count', this.kv.counter)?.value
  }

  get set(): today.OrSet<today.PlainValue> {
    return this.store.get('set', this.kv.orSet)!
  }
}

async function exchange(...members: readonly Member[]): Promise<void> {
  for (const { store: from } of [...members, ...members])
    for (const { store: to } of members) {
      to.delegate().mergeRemoteState(from.delegate().localState(false), false, { from: 'peer', channel: 'stream' })
      await to.idle()
    }
}

describe.each(DATA_WRITERS)('a snapshot of %s', (writer) => {
  // These commits accept a number as a name, and tell set elements apart by the order of their properties.
  const isEarly = writer === '607bccd' || writer === '46ded5b'
  const start = async () => [new Member(await importReleased(writer, 'kv')), new Member(today)] as const

  it('restores a counter that was cleared, and that counts on', async () => {
    const [old, member] = await start()
    for (const edit of [(c) => c.add(5), (c) => c.clear(), (c) => c.add(7), (c) => c.add(-3)] as Parameters<
      Member['count']
    >[0][])
      await old.count(edit)
    member.store.restore(old.store.snapshot())
    expect(member.value).toBe(4)
    await member.count((c) => c.add(1))
    expect(member.value).toBe(5)
  })

  it('restores a set element that was added in two property orders as one, which a delete removes', async () => {
    const [old, member] = await start()
    await old.editSet((set) => set.add({ c: 3, b: 2, a: 1 }).add({ b: 2, a: 1, c: 3 }).add('kept').add('removed'))
    await old.editSet((set) => set.delete('removed'))
    member.store.restore(old.store.snapshot())
    expect([old.set.size, member.set.size, member.set.has({ a: 1, b: 2, c: 3 })]).toEqual([isEarly ? 3 : 2, 2, true])
    await member.editSet((set) => set.delete({ a: 1, c: 3, b: 2 }))
    expect([...member.set]).toEqual(['kept'])
  })

  it('restores a map with a numeric entry name', async () => {
    const [old, member] = await start()
    await old.store.update('map', old.kv.lastWriterMap, (map) => map.set('a', 1).set((isEarly ? 42 : '42') as never, 2))
    member.store.restore(old.store.snapshot())
    expect(Object.fromEntries(member.store.get('map', today.lastWriterMap) ?? [])).toEqual({ a: 1, 42: 2 })
  })
})

describe('beside a store of the release', () => {
  it.each(['today', 'released'])('an add on a member of %s survives a concurrent clear everywhere', async (version) => {
    const [old, clearer] = [new Member(released), new Member(today)]
    const adder = new Member(version === 'today' ? today : released)
    const all = [old, adder, clearer]
    await adder.count((c) => c.add(5))
    await exchange(...all)
    await clearer.count((c) => c.clear())
    await adder.count((c) => c.add(100))
    // The two changes are merged on the released member first.
    await exchange(old, clearer)
    await exchange(...all)
    expect(all.map(({ value }) => value)).toEqual([100, 100, 100])
    await adder.count((c) => c.add(1))
    await exchange(...all)
    expect(all.map(({ value }) => value)).toEqual([101, 101, 101])
    await old.count((c) => c.clear())
    await exchange(...all)
    expect(all.map(({ value }) => value)).toEqual([0, 0, 0])
  })

  it('a clear on the released store and a concurrent add converge on all members', async () => {
    const [old, adder] = [new Member(released), new Member(today)]
    await adder.count((c) => c.add(5))
    await exchange(old, adder)
    await old.count((c) => c.clear())
    await adder.count((c) => c.add(100))
    await exchange(old, adder)
    expect([old.value, adder.value]).toEqual([100, 100])
  })

  it('a set element stored in two property orders is one element in the current store, whose delete removes both', async () => {
    const [old, member] = [new Member(released), new Member(today)]
    await old.editSet((set) => set.add({ c: 3, b: 2, a: 1 }).add({ b: 2, a: 1, c: 3 }))
    await exchange(old, member)
    expect([old.set.size, member.set.size, member.set.has({ a: 1, b: 2, c: 3 })]).toEqual([1, 1, true])
    await member.editSet((set) => set.delete({ a: 1, c: 3, b: 2 }))
    await exchange(old, member)
    expect([old.set.size, member.set.size]).toEqual([0, 0])
  })

  it('the released store deletes a set element given in the property order in which the current store added it', async () => {
    const [old, member] = [new Member(released), new Member(today)]
    await member.editSet((set) => set.add({ port: 1, host: 'h' }))
    await exchange(old, member)
    await old.editSet((set) => set.delete({ port: 1, host: 'h' }))
    await exchange(old, member)
    expect([old.set.size, member.set.size]).toEqual([0, 0])
  })
})

it.each([RELEASE])(
  'a counter keeps its total after a member of %s has relayed increments that a compaction preserved',
  async (release) => {
    const { counter } = today
    const cluster = new MixedCluster()
    const [a, b, c] = [
      await cluster.start('a', 'today'),
      await cluster.start('b', release),
      await cluster.start('c', 'today'),
    ]
    const add = (amount: number) => cluster.finish(c.kv.update('hits', counter, (count) => count.add(amount)))
    const compact = () => cluster.finish(a.kv.update('hits', counter, (count) => count.clear().add(count.value)))
    const links = [
      [a, b],
      [b, c],
      [a, c],
    ].map(([one, other]) => [one!.address, other!.address] as const)
    await add(11)
    await cluster.wait(2000)
    for (const link of [links[0]!, links[2]!]) cluster.network.cut(...link, 'both')
    await add(100)
    await cluster.wait(2000)
    cluster.network.cut(...links[1]!, 'both')
    await add(1000)
    await cluster.wait(60_000)
    await compact()
    await cluster.wait(400_000)
    for (const [one, other] of links) {
      cluster.network.heal(one, other)
      cluster.network.heal(other, one)
      await cluster.wait(90_000)
    }
    await compact()
    await cluster.wait(60_000)
    expect([a, c].map(({ kv }) => kv.get('hits', counter)?.value)).toEqual([1111, 1111])
  },
)
