// Tests how `replicate` attaches a store to a real memberlist and messaging.
import { Keyring } from '@hearsay/wire'
import { describe, expect, it } from 'vitest'
import { asUnixMs, replicate } from '../src/index.ts'
import { encodePair } from '../src/replica/codec.ts'
import { ComposedMembers } from './composed-members.ts'

describe('replicate', () => {
  it.each([true, false])("has the seed's store when it is ready (messaging: %s)", async (hasMessaging) => {
    const cluster = new ComposedMembers(hasMessaging)
    const a = await cluster.start('a')
    await cluster.write(a, 300)
    // Merging takes no virtual time, so only an empty slice spreads it over several turns.
    const b = await cluster.start('b', a, { store: { mergeSliceMs: 0 } })
    expect(b.keysWhenReady).toBe(300)
  })

  it('refuses to send a message that receivers would merge into their stores', async () => {
    const { memberlist } = await new ComposedMembers().start('a')
    const pair = encodePair({
      key: 'k',
      codecId: 'c',
      value: Uint8Array.of(1),
      deleted: false,
      updateTimeMs: asUnixMs(0),
    })
    expect(() => memberlist.broadcast('key', pair)).toThrow(/Prefix it/)
    await expect(memberlist.send('a', pair)).rejects.toThrow(/Prefix it/)
  })

  it('limits an encrypted store to what a stream can carry, unless the store has its own limit', async () => {
    const cluster = new ComposedMembers()
    const memberlist = { encryption: { keyring: new Keyring([new Uint8Array(16)]) } }
    const fill = async (options = {}, count = 21) =>
      cluster.write(await cluster.start('a', undefined, options), count, 2 ** 20)
    await expect(fill({ memberlist })).rejects.toMatchObject({ code: 'STORE_FULL' })
    await expect(fill()).resolves.toHaveLength(21)
    await expect(fill({ memberlist, store: { maxStateBytes: 1000 } }, 1)).rejects.toThrow(/limited to 1000 bytes/)
  })

  it('says what to do after each wrong order of calls', async () => {
    const cluster = new ComposedMembers()
    const { store, memberlist, messaging } = cluster.parts()
    const options = { memberlist, messaging }
    expect(() => replicate(options as never, options)).toThrow(/must be a KvStore/)
    expect(() => replicate(store, { memberlist, messaging: cluster.parts().messaging })).toThrow(
      /new Messaging\(memberlist\)/,
    )
    const withDelegate = cluster.parts().memberlist.use(store.delegate())
    expect(() => replicate(store, { memberlist: withDelegate })).toThrow(/remove memberlist.use/)
    const replication = replicate(store, options)
    expect(() => replicate(store, options)).toThrow(/Call replicate\(\) once/)
    expect(() => memberlist.use(store.delegate())).toThrow(/remove memberlist.use/)
    await expect(replication.ready()).rejects.toThrow(/Await memberlist.start\(\)/)
    await cluster.finish(memberlist.start())
    expect(() => replicate(cluster.parts().store, options)).toThrow(/before memberlist.start\(\)/)
    store.close()
    await expect(replication.leave()).rejects.toThrow(/before you close/)
    await cluster.finish(memberlist.close())
    expect(() => replicate(cluster.parts().store, options)).toThrow(/Create a new one/)
  })

  it('lets a handler await leave()', async () => {
    const cluster = new ComposedMembers()
    const a = await cluster.start('a')
    const b = await cluster.start('b', a)
    let hasLeft = false
    b.messaging!.handle('stop', async () => {
      await b.replication.leave()
      hasLeft = true
      return null
    })
    await cluster.finish(a.messaging!.notify('b', 'stop', null))
    await cluster.wait(4000)
    expect(hasLeft).toBe(true)
  })
})
