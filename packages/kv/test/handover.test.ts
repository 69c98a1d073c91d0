// A leaving member hands its store to one that stays, or reports the loss.
import { describe, expect, it } from 'vitest'
import { register, replicate } from '../src/index.ts'
import { ComposedMembers } from './composed-members.ts'

const LOSS = { code: 'WRITES_UNCONFIRMED' }

describe.each([
  ['with messaging', true],
  ['without messaging', false],
])('leave() %s', (_, hasMessaging) => {
  async function pair(flushTimeoutMs?: number) {
    const cluster = new ComposedMembers(hasMessaging)
    const memberlist = { compression: 'none' } as const
    const stayer = await cluster.start('stayer', undefined, { memberlist })
    const leaver = await cluster.start('leaver', stayer, { memberlist, flushTimeoutMs })
    await cluster.wait(1000)
    return { cluster, stayer, leaver }
  }

  it.each(['alone', 'after memberlist.leave()'])('hands over more writes than gossip can carry, %s', async (order) => {
    const { cluster, stayer, leaver } = await pair()
    await cluster.write(leaver, 100, 1000)
    if (order !== 'alone') await cluster.finish(leaver.memberlist.leave())
    await cluster.leave([leaver])
    await cluster.finish(stayer.store.idle())
    expect([stayer.store.keys().length, stayer.memberlist.member('leaver')?.status]).toEqual([100, 'left'])
    expect([...leaver.warnings, ...stayer.warnings]).toEqual([])
  })

  it('is announced only after a slow transfer has ended', async () => {
    const { cluster, stayer, leaver } = await pair()
    leaver.sidecar.bytesPerMs = 50
    await cluster.write(leaver, 100, 1000)
    void leaver.replication.leave()
    await cluster.until(() => stayer.memberlist.member('leaver')?.status === 'left', 20_000)
    expect(stayer.store.keys()).toHaveLength(100)
  })

  it.each([9999, 10_000, 10_001])('ends a transfer that makes progress at a flushTimeoutMs of %i', async (ms) => {
    const { cluster, leaver } = await pair(ms)
    leaver.sidecar.bytesPerMs = 50
    await cluster.write(leaver, 10, 80_000)
    await expect(cluster.leave([leaver])).rejects.toMatchObject(LOSS)
  })

  it('hands over the writes made during its announcement, and then rejects writes', async () => {
    const { cluster, stayer, leaver } = await pair()
    void leaver.replication.leave()
    await cluster.until(() => leaver.memberlist.member('leaver')?.status === 'left', 5000)
    leaver.sidecar.bytesPerMs = 50
    await cluster.write(leaver, 100, 1000)
    await cluster.leave([leaver])
    await cluster.finish(stayer.store.idle())
    expect([stayer.store.keys().length, leaver.warnings]).toEqual([100, []])
    await expect(cluster.write(leaver)).rejects.toMatchObject({ code: 'STOPPED' })
  })

  it.each([
    { limit: 'a timeout of 0', options: { timeoutMs: 0 }, maxMs: 10 },
    { limit: 'an aborted signal', options: { signal: AbortSignal.abort() }, maxMs: 10 },
    { limit: 'flushTimeoutMs', flushTimeoutMs: 500, maxMs: 3000 },
    { limit: 'the limit for a stalled transfer', maxMs: 25_000 },
  ])('keeps to $limit, and reports the loss', async ({ options, flushTimeoutMs, maxMs }) => {
    const { cluster, leaver } = await pair(flushTimeoutMs)
    leaver.sidecar.stop('dropped', true)
    await cluster.write(leaver, 1, 5000)
    const startedAtMs = cluster.world.now
    await expect(cluster.leave([leaver], options)).rejects.toMatchObject(LOSS)
    expect(cluster.world.now - startedAtMs).toBeLessThan(maxMs)
  })

  it('reports an unconfirmed write at once if the member is closed meanwhile', async () => {
    const { cluster, leaver } = await pair()
    leaver.sidecar.stop('dropped', true)
    await cluster.write(leaver)
    const left = leaver.replication.leave()
    await cluster.wait(50)
    leaver.store.close()
    const ended = Promise.all([leaver.messaging?.close(), leaver.memberlist.close(), left])
    await expect(cluster.finish(ended, 1000)).rejects.toMatchObject({ code: 'WRITES_UNCONFIRMED' })
    expect(leaver.warnings).toEqual([])
  })

  it('reports no loss when the whole cluster stops', async () => {
    const { cluster, stayer, leaver } = await pair()
    await cluster.write(leaver)
    await cluster.leave([leaver, stayer])
    expect([...leaver.warnings, ...stayer.warnings]).toEqual([])
  })

  it.each([false, true])('reports the last copy unless the crashed peer was replaced: %s', async (isReplaced) => {
    const { cluster, stayer, leaver } = await pair()
    await cluster.write(stayer)
    await cluster.finish(stayer.store.whenPropagated('k0'))
    stayer.process.crash()
    await cluster.until(() => leaver.memberlist.member('stayer')?.status === 'dead', 30_000)
    if (isReplaced) await cluster.leave([await cluster.start('replacement', leaver)])
    await cluster.leave([leaver])
    expect(leaver.warnings.includes('HEARSAY_STORE_NOT_TRANSFERRED')).toBe(!isReplaced)
  })

  it('reports the values whose type the remaining member lacks', async () => {
    const { cluster, leaver } = await pair()
    const custom = { ...register, codecId: 'custom' }
    leaver.store.declare(custom)
    await cluster.finish(leaver.store.update('k', custom, (old) => old.set(1)))
    await expect(cluster.leave([leaver])).rejects.toMatchObject(LOSS)
  })

  it('does not reject for writes that a peer confirmed before this member was cut off', async () => {
    const { cluster, leaver } = await pair()
    await cluster.write(leaver)
    await cluster.finish(leaver.store.whenPropagated('k0'))
    leaver.sidecar.stop('dropped', true)
    await expect(cluster.leave([leaver])).resolves.toBeTypeOf('number')
  })

  it.each(['an undeclared type', 'a full store'])('counts no write that the peer rejects for %s', async (cause) => {
    const cluster = new ComposedMembers(hasMessaging)
    const stayer = await cluster.start('stayer', undefined, { store: { maxKeys: cause === 'a full store' ? 1 : 9 } })
    const leaver = await cluster.start('leaver', stayer)
    await cluster.write(stayer)
    await cluster.wait(1000)
    const type = cause === 'a full store' ? register : { ...register, codecId: 'custom' }
    leaver.store.declare(type)
    await cluster.finish(leaver.store.update('k', type, (old) => old.set(1)))
    let isPropagated = false
    leaver.store.whenPropagated('k').then(
      () => (isPropagated = true),
      () => {},
    )
    await cluster.wait(20_000)
    expect([isPropagated, stayer.store.keys()]).toEqual([false, ['k0']])
    await expect(cluster.leave([leaver])).rejects.toMatchObject(LOSS)
  })

  it('rejects on a member whose join has failed', async () => {
    const cluster = new ComposedMembers(hasMessaging)
    const { store, memberlist, messaging } = cluster.parts()
    const replication = replicate(store, { memberlist, messaging })
    await cluster.finish(memberlist.start())
    await cluster.finish(Promise.allSettled([memberlist.join([cluster.hosts.add().address])]))
    await cluster.finish(store.update('k', register, (old) => old.set(1)))
    await expect(cluster.finish(replication.leave())).rejects.toMatchObject(LOSS)
  })

  it('does not remove the live member whose name it has tried to use', async () => {
    const { cluster, stayer } = await pair()
    const { store, memberlist, messaging } = cluster.parts('leaver')
    const replication = replicate(store, { memberlist, messaging })
    await cluster.finish(memberlist.start())
    await cluster.finish(Promise.allSettled([memberlist.join([stayer.memberlist.address])]))
    await cluster.until(() => memberlist.seeds.isNameInUse, 30_000)
    const events: string[] = []
    stayer.memberlist.on('member', ({ type }) => void events.push(type))
    await cluster.finish(replication.leave(), 100)
    await cluster.wait(1000)
    expect(events).not.toContain('leave')
  })
})

describe('leave() beside a peer that acknowledges at once, but merges late', () => {
  async function pair() {
    const cluster = new ComposedMembers()
    const stayer = await cluster.start('stayer')
    const leaver = await cluster.start('leaver', stayer)
    await cluster.wait(1000)
    return { cluster, stayer, leaver }
  }

  it.each([12_000, 20_000])('waits %i ms for the merge of a burst', async (delayMs) => {
    const { cluster, stayer, leaver } = await pair()
    stayer.delayMerges(delayMs)
    await cluster.write(leaver, 200, 5000)
    await cluster.leave([leaver])
    expect([stayer.store.keys().length, leaver.warnings]).toEqual([200, []])
  })

  it('does not warn of its store if its writes were acknowledged before the leave', async () => {
    const { cluster, stayer, leaver } = await pair()
    stayer.delayMerges(15_000)
    await cluster.write(leaver)
    await cluster.wait(1000)
    await cluster.leave([leaver])
    expect(leaver.warnings).toEqual([])
  })

  it('warns of its store within 30 s if the merge does not end', async () => {
    const { cluster, stayer, leaver } = await pair()
    stayer.delayMerges(600_000)
    await cluster.write(leaver)
    await cluster.wait(1000)
    expect(await cluster.leave([leaver])).toBeLessThan(30_000)
    expect(leaver.warnings).toEqual(['HEARSAY_STORE_NOT_TRANSFERRED'])
  })

  it('gives up sooner if the link is silent', async () => {
    const { cluster, leaver } = await pair()
    leaver.sidecar.stop('dropped', true)
    await cluster.write(leaver)
    const startedAtMs = cluster.world.now
    await expect(cluster.leave([leaver])).rejects.toMatchObject(LOSS)
    expect(cluster.world.now - startedAtMs).toBeLessThan(12_000)
  })
})
