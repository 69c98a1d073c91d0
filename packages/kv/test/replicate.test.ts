// Tests `replicate` with a real memberlist and messaging on a memory network.
import { Memberlist } from '@hearsay/membership'
import { encodeBody, Messaging } from '@hearsay/messaging'
import { memoryNetwork } from '@hearsay/transport'
import { Keyring } from '@hearsay/wire'
import { describe, expect, it, onTestFinished } from 'vitest'
import { asUnixMs, KvStore, register, replicate } from '../src/index.ts'
import { encodePair } from '../src/replication/codec.ts'

const text = register<string>()
const tuning = { gossip: { intervalMs: 10 } }

function cluster(hasMessaging = true) {
  const transport = memoryNetwork()
  const warnings: unknown[] = []
  const warn = (_: string, fields?: { code?: unknown }) => void warnings.push(fields?.code)
  const logger = { debug() {}, info() {}, warn, error: warn }
  const parts = (name = 'a', options = {}, storeOptions = {}) => {
    const memberlist = new Memberlist({ name, transport, logger, tuning, ...options })
    const messaging = hasMessaging ? new Messaging(memberlist) : undefined
    const store = new KvStore({ logger, ...storeOptions })
    onTestFinished(async () => {
      for (const part of [store, messaging, memberlist]) await part?.close()
    })
    return { memberlist, messaging, store }
  }
  const start = async (name: string, seeds: string[] = [], options = {}, storeOptions = {}) => {
    const { memberlist, messaging, store } = parts(name, options, storeOptions)
    const replication = replicate(store, { memberlist, messaging })
    await memberlist.start()
    await memberlist.join(seeds)
    await replication.ready()
    return { memberlist, messaging, store, replication, seeds: [memberlist.address] }
  }
  return { parts, start, warnings }
}

const write = (store: KvStore, count: number, bytes = 500) =>
  Promise.all(
    Array.from({ length: count }, (_, key) => store.update(`k${key}`, text, (old) => old.set('x'.repeat(bytes)))),
  )

describe.each([
  ['with messaging', true],
  ['without messaging', false],
])('a composed member %s', (_, hasMessaging) => {
  it("has the seed's store when it is ready", async () => {
    const { start } = cluster(hasMessaging)
    const a = await start('a')
    await write(a.store, 2000)
    expect((await start('b', a.seeds)).store.keys()).toHaveLength(2000)
  })

  it.each(['alone', 'after memberlist.leave()'])('hands over its last writes with leave() %s', async (order) => {
    const { start, warnings } = cluster(hasMessaging)
    const a = await start('a')
    const b = await start('b', a.seeds)
    await write(b.store, 1000)
    if (order !== 'alone') await b.memberlist.leave()
    await b.replication.leave()
    await b.memberlist.close()
    await a.store.idle()
    expect([a.store.keys().length, a.memberlist.member('b')?.status, warnings]).toEqual([1000, 'left', []])
  })

  it('warns if there is no time to hand over', async () => {
    const { start, warnings } = cluster(hasMessaging)
    const b = await start('b', (await start('a')).seeds)
    await write(b.store, 1)
    await b.replication.leave({ timeoutMs: 0 })
    expect(warnings).toEqual(['HEARSAY_STORE_NOT_TRANSFERRED'])
  })
})

describe('replicate', () => {
  it('refuses to send a message that receivers would merge into their stores', async () => {
    const { memberlist } = await cluster().start('a')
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
    const { start } = cluster()
    const encrypted = { encryption: { keyring: new Keyring([new Uint8Array(16)]) } }
    const fill = async (...options: object[]) => write((await start('a', [], ...options)).store, 21, 2 ** 20)
    await expect(fill(encrypted)).rejects.toMatchObject({ code: 'STORE_FULL' })
    await expect(fill()).resolves.toHaveLength(21)
    await expect(fill(encrypted, { maxStateBytes: 1000 })).rejects.toThrow(/limited to 1000 bytes/)
  })

  it('says what to do after each wrong order of calls', async () => {
    const { parts } = cluster()
    const { store, ...options } = parts()
    const { memberlist } = options
    expect(() => replicate(store, { memberlist, messaging: parts().messaging })).toThrow(/new Messaging\(memberlist\)/)
    const withDelegate = parts().memberlist.use(store.delegate())
    expect(() => replicate(store, { memberlist: withDelegate })).toThrow(/remove memberlist.use/)
    const replication = replicate(store, options)
    expect(() => replicate(store, options)).toThrow(/Call replicate\(\) once/)
    expect(() => memberlist.use(store.delegate())).toThrow(/remove memberlist.use/)
    await expect(replication.ready()).rejects.toThrow(/Await memberlist.start\(\)/)
    await memberlist.start()
    expect(() => replicate(parts().store, options)).toThrow(/before memberlist.start\(\)/)
    store.close()
    await expect(replication.leave()).rejects.toThrow(/before you close/)
  })

  it('lets a handler await leave()', async () => {
    const { start } = cluster()
    const a = await start('a')
    const b = await start('b', a.seeds)
    let hasLeft = false
    b.messaging!.handle('stop', async () => {
      await b.replication.leave()
      hasLeft = true
      return encodeBody(null)
    })
    await a.messaging!.notify('b', 'stop', encodeBody(null))
    await expect.poll(() => hasLeft, { timeout: 4000 }).toBe(true)
  })
})
