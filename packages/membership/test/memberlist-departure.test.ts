// `leave`, `rejoin` and `updateMeta` report how far their announcement spread, in any cluster state. Runs complete
// members on virtual time, with peers that are running, stopped or partitioned.
import { describe, expect, it } from 'vitest'
import type { Memberlist } from '../src/api/memberlist.ts'
import { brisk, World } from './virtual-world.ts'

const text = (words: string): Uint8Array => new TextEncoder().encode(words)
const code = (error: unknown) => (error as { code: unknown }).code
const statusOf = (member: Memberlist, name: string) => member.member(name)?.status

async function trio() {
  const world = new World()
  const network = world.network({ delayMs: 1 })
  const [a, b, c] = (await world.cluster(['a', 'b', 'c'], network)) as [Memberlist, Memberlist, Memberlist]
  await world.until(() => [a, b, c].every((member) => member.members().length === 3))
  return { world, network, a, b, c }
}

/** Starts three members. The third has such a high transmit limit that its broadcasts never finish. */
async function withTheDying() {
  const world = new World()
  const network = world.network({ delayMs: 1 })
  const tireless = { ...brisk, gossip: { ...brisk.gossip, retransmitMultiplier: 1000 } }
  const [a, b, c] = [
    world.member('a', network),
    world.member('b', network),
    world.member('c', network, { tuning: tireless }),
  ]
  for (const member of [a, b, c]) await world.finish(member.start())
  for (const member of [b, c]) await world.finish(member.join([a.address]))
  await world.until(() => c.members().length === 3)
  return { world, c, closing: () => Promise.all([a.close(), b.close()]) }
}

describe('leaving', () => {
  it('resolves once the leave has been gossiped, and all members record it as left', async () => {
    const { world, a, b, c } = await trio()
    expect(await world.finish(c.leave())).toBe('transmitted')
    await world.until(() => [a, b].every((member) => statusOf(member, 'c') === 'left'))
    expect(c.self.status).toBe('left')
  })

  it('with no other member resolves at once', async () => {
    const world = new World()
    const a = world.member('a', world.network())
    await world.finish(a.start())
    const at = world.now
    expect(await world.finish(a.leave())).toBe('no-peers')
    expect(world.now).toBe(at)
  })

  it('resolves when all peers die during the leave', async () => {
    const { world, closing, c } = await withTheDying()
    const leaving = c.leave({ timeoutMs: Number.POSITIVE_INFINITY })
    await world.finish(closing())
    expect(await world.finish(leaving)).toBe('no-peers')
  })

  it('still takes effect after a timeout, and another call keeps waiting', async () => {
    const { world, network, a, b, c } = await trio()
    for (const other of [a, b]) network.cut(c.address, other.address)
    const at = world.now
    expect(await world.finish(c.leave({ timeoutMs: 15 }))).toBe('timeout')
    expect(world.now - at).toBe(15)
    expect(c.self.status).toBe('left')
    expect(await world.finish(c.leave())).toBe('transmitted')
    expect(world.now - at).toBeGreaterThan(15)
    const again = world.now
    expect(await world.finish(c.leave())).toBe('transmitted')
    expect(world.now).toBe(again)
  })

  it('twice sends one leave message, and each call has its own timeout and signal', async () => {
    const { world, c } = await trio()
    const stop = new AbortController()
    const events: string[] = []
    c.on('member', ({ type, member }) => member.isSelf && events.push(type))
    const waits = [
      c.leave(),
      c.leave(),
      c.leave({ timeoutMs: 0 }),
      c.leave({ signal: stop.signal }).catch(code),
      c.leave({ signal: AbortSignal.abort() }).catch(code),
    ]
    await world.pass(1)
    stop.abort()
    expect(await world.finish(Promise.all(waits))).toEqual([
      'transmitted',
      'transmitted',
      'timeout',
      'ABORTED',
      'ABORTED',
    ])
    expect(events).toEqual(['leave'])
  })

  it('continues for other callers when the first one aborts', async () => {
    const { world, a, b, c } = await trio()
    const stop = new AbortController()
    const first = c.leave({ signal: stop.signal }).catch(code)
    const second = c.leave()
    stop.abort()
    expect(await world.finish(first)).toBe('ABORTED')
    expect(await world.finish(second)).toBe('transmitted')
    await world.until(() => [a, b].every((member) => statusOf(member, 'c') === 'left'))
  })

  it('is rejected before start and after close', async () => {
    const { world, c } = await trio()
    const fresh = world.member('fresh', world.network())
    expect(await world.finish(fresh.leave().catch(code))).toBe('NOT_STARTED')
    await world.finish(c.leave())
    await world.finish(c.close())
    expect(await world.finish(c.leave().catch(code))).toBe('CLOSED')
    expect(await world.finish(c.rejoin().catch(code))).toBe('CLOSED')
  })

  it('rejects with CLOSED when the member closes during the leave', async () => {
    const { world, c } = await trio()
    const leaving = c.leave().catch(code)
    await world.finish(c.close())
    expect(await world.finish(leaving)).toBe('CLOSED')
  })

  it('rejects an invalid timeout', async () => {
    const { world, c } = await trio()
    for (const timeoutMs of [-1, Number.NaN, '5', null] as number[]) {
      expect(await world.finish(c.leave({ timeoutMs }).catch(code))).toBe('INVALID_ARGUMENT')
      expect(await world.finish(c.updateMeta(text('x'), { timeoutMs }).catch(code))).toBe('INVALID_ARGUMENT')
    }
    expect(c.self.status).toBe('alive')
  })
})

describe('leaving during another operation', () => {
  it('is seen as a leave, not a failure, during a join', async () => {
    for (const delayMs of [0, 1, 2, 3]) {
      const world = new World()
      const network = world.network({ delayMs: 1 })
      const [a, b] = [world.member('a', network), world.member('b', network)]
      for (const member of [a, b]) await world.finish(member.start())
      const heard: string[] = []
      a.on('member', ({ type, member }) => member.name === 'b' && heard.push(type))
      void b.join([a.address])
      await world.pass(delayMs)
      await world.finish(b.leave())
      await world.finish(b.close())
      await world.pass(5000)
      expect(heard).not.toContain('suspect')
      expect(heard).not.toContain('fail')
      expect(statusOf(a, 'b') ?? 'left').toBe('left')
    }
  })

  it('waits at most one probe timeout during an unanswered join', async () => {
    const world = new World()
    const network = world.network({ delayMs: 1 })
    const [a, b] = [world.member('a', network), world.member('b', network)]
    for (const member of [a, b]) await world.finish(member.start())
    network.cut(b.address, a.address)
    const joining = b.join([a.address])
    await world.pass(1)
    const at = world.now
    expect(await world.finish(b.leave())).toBe('no-peers')
    expect(world.now - at).toBeLessThanOrEqual(brisk.probe.timeoutMs)
    await world.finish(joining)
  })

  it('is seen as a second leave during a rejoin, even if no call is awaited', async () => {
    const { world, a, b, c } = await trio()
    await world.finish(c.leave())
    void c.rejoin()
    expect(await world.finish(c.leave())).toBe('transmitted')
    expect(c.self.status).toBe('left')
    await world.until(() => [a, b].every((member) => statusOf(member, 'c') === 'left'))
    await world.pass(3000)
    expect([a, b].map((member) => statusOf(member, 'c') ?? 'left')).toEqual(['left', 'left'])
  })
})

describe('a member that has left', () => {
  it('still responds to peers, and rejects other calls with a code', async () => {
    const { world, a, c } = await trio()
    await world.finish(c.leave())
    expect(await world.finish(a.ping('c'))).toBeGreaterThan(0)
    expect(await world.finish(c.updateMeta(text('x')).catch(code))).toBe('LEFT')
    const { seeds } = await world.finish(c.join([a.address]).catch(() => ({ seeds: 'LEFT' })))
    expect(seeds).toBe('LEFT')
  })

  it('is seen as alive by all members after rejoin, with a higher incarnation', async () => {
    const { world, a, b, c } = await trio()
    await world.finish(c.updateMeta(text('kept')))
    const heard: string[] = []
    a.on('member', ({ type, member }) => member.name === 'c' && heard.push(type))
    const own: string[] = []
    c.on('member', ({ type, member }) => member.isSelf && own.push(type))
    const before = c.self.incarnation
    await world.finish(c.leave())
    await world.until(() => [a, b].every((member) => statusOf(member, 'c') === 'left'))
    await world.finish(c.rejoin())
    expect(c.self).toMatchObject({ status: 'alive', meta: text('kept') })
    expect(c.self.incarnation).toBeGreaterThan(before)
    await world.until(() => [a, b].every((member) => statusOf(member, 'c') === 'alive'))
    expect(a.member('c')!.incarnation).toBe(c.self.incarnation)
    expect(heard).toEqual(['leave', 'join'])
    expect(own).toEqual(['leave', 'join'])
    await world.pass(3000)
    expect([a, b].map((member) => statusOf(member, 'c'))).toEqual(['alive', 'alive'])
  })

  it('can leave again after rejoining', async () => {
    const { world, a, b, c } = await trio()
    for (let round = 0; round < 3; round++) {
      expect(await world.finish(c.leave())).toBe('transmitted')
      await world.until(() => [a, b].every((member) => statusOf(member, 'c') === 'left'))
      await world.finish(c.rejoin())
      await world.until(() => [a, b].every((member) => statusOf(member, 'c') === 'alive'))
    }
  })

  it('is required for rejoin, which rejects with NOT_LEFT on a running member', async () => {
    const { world, a } = await trio()
    expect(await world.finish(a.rejoin().catch(code))).toBe('NOT_LEFT')
    expect(a.self.status).toBe('alive')
  })
})

describe('updateMeta', () => {
  it('resolves with the gossip result: transmitted, superseded, no-peers or timeout', async () => {
    const { world, network, a, b, c } = await trio()
    const older = c.updateMeta(text('older'))
    const newer = c.updateMeta(text('newer'))
    expect(await world.finish(older)).toBe('superseded')
    expect(await world.finish(newer)).toBe('transmitted')
    await world.until(() => [a, b].every((member) => new TextDecoder().decode(member.member('c')!.meta) === 'newer'))
    for (const other of [a, b]) network.cut(c.address, other.address)
    expect(await world.finish(c.updateMeta(text('unheard'), { timeoutMs: 1 }))).toBe('timeout')
    expect(c.self.meta).toEqual(text('unheard'))
    await world.until(() => c.members().every(({ isSelf, status }) => isSelf || status === 'dead'))
    expect(await world.finish(c.updateMeta(text('alone')))).toBe('no-peers')
  })

  it('resolves when all peers die during the update', async () => {
    const { world, closing, c } = await withTheDying()
    const changing = c.updateMeta(text('x'), { timeoutMs: Number.POSITIVE_INFINITY })
    await world.finish(closing())
    expect(await world.finish(changing)).toBe('no-peers')
  })

  it('rejects oversized or non-binary metadata with a code, and changes nothing', async () => {
    const { world, c } = await trio()
    const before = c.self
    expect(await world.finish(c.updateMeta('zone' as never).catch(code))).toBe('INVALID_ARGUMENT')
    expect(await world.finish(c.updateMeta(new Uint8Array(513)).catch(code))).toBe('META_TOO_LONG')
    expect(c.self).toMatchObject({ meta: before.meta, incarnation: before.incarnation })
  })
})
