// Goal: a node loses no message silently. Method: whole nodes with default options on virtual time, with pauses,
// partitions and dropped flows.

import { Cluster, type Member, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { describe, expect, it } from 'vitest'

interface Listener extends Member {
  /** The received messages, and events formatted as text. */
  readonly heard: unknown[]
}

class Listeners extends Cluster {
  async listener(name: string, seed?: Member, { listens = true } = {}): Promise<Listener> {
    const member = await this.spawn(name, seed)
    const { node } = member
    const heard: unknown[] = []
    if (listens) {
      node.on('message', ({ data }) => heard.push(data))
      node.on('gap', ({ member }) => heard.push(`gap of ${member}`))
      node.on('rejoin', () => heard.push('rejoin'))
    }
    node.handle('echo', (body) => body)
    return { ...member, heard }
  }

  /** Broadcasts consecutive numbers, one every 100 ms. */
  async broadcast({ node }: Member, forMs: number, first = 0) {
    const results = []
    for (let number = first; number < first + forMs / 100; number++) {
      results.push(node.broadcast(number, { to: 'all' }))
      await this.wait(100)
    }
    return this.finish(Promise.all(results))
  }
}

async function trio(seed = 1, options = {}) {
  const cluster = new Listeners(seed)
  const a = await cluster.finish(cluster.listener('a'))
  const b = await cluster.finish(cluster.listener('b', a, options))
  const c = await cluster.finish(cluster.listener('c', a))
  await cluster.wait(5000)
  return { cluster, a, b, c }
}

const numbers = ({ heard }: Listener) => heard.filter((each) => typeof each === 'number')
const events = ({ heard }: Listener) => heard.filter((each) => typeof each === 'string')
const statusOf = ({ node }: Member, name: string) => node.members().find((member) => member.name === name)?.status

describe('a member that was declared dead', () => {
  it.each([7000, 12_000, ...nightlyOnly(9000, 40_000)])(
    'gets every broadcast in order after a pause of %i ms',
    async (pauseMs) => {
      const { cluster, a, b, c } = await trio(pauseMs)
      const deaths: string[] = []
      for (const { node } of [a, c])
        node.on('member', ({ type, member }) => type === 'fail' && deaths.push(member.name))
      b.process.pause(pauseMs)
      const results = await cluster.broadcast(a, pauseMs + 5000)
      expect(numbers(b)).toEqual(upTo(results.length))
      expect(deaths).toContain('b')
      expect([events(a), events(b), events(c)]).toEqual([[], ['rejoin'], []])
      expect(results.filter(({ retained }) => retained?.includes('b')).length).toBeGreaterThan(0)
      expect(results.at(-1)).toEqual({ reached: expect.arrayContaining(['b', 'c']), missed: [] })
    },
  )

  it('gets every broadcast after a partition, on both sides', async () => {
    const { cluster, a, b, c } = await trio()
    for (const { node } of [a, c]) cluster.network.cut(node.address, b.node.address, 'both')
    for (let number = 0; number < 200; number++) {
      for (const { node } of [a, b]) void node.broadcast(number, { to: 'all' })
      await cluster.wait(100)
    }
    expect([statusOf(a, 'b'), statusOf(b, 'a')]).toEqual(['dead', 'dead'])
    cluster.network.heal()
    await cluster.wait(30_000)
    expect([numbers(a), numbers(b)]).toEqual([upTo(200), upTo(200)])
    expect([events(a), events(b)]).toEqual([['rejoin'], ['rejoin']])
  })

  it('receives a gap event for broadcasts that were discarded after one minute', async () => {
    const { cluster, a, b } = await trio()
    b.process.pause(90_000)
    await cluster.broadcast(a, 110_000)
    const heard = b.heard.filter((each) => each !== 'rejoin')
    const at = heard.indexOf('gap of a')
    const [before, after] = [heard.slice(0, at), heard.slice(at + 1)]
    expect(before).toEqual(upTo(before.length))
    expect(after).toEqual(upTo(1100).slice(-after.length))
    expect(after.length).toBeGreaterThan(100)
    expect(events(b).sort()).toEqual(['gap of a', 'rejoin'])
  })

  it('receives a gap event for a broadcast sent after the retention time, and warns if there is no gap listener', async () => {
    const { cluster, a, b } = await trio(1, { listens: false })
    b.process.pause(200_000)
    await cluster.wait(150_000)
    expect(await cluster.finish(a.node.broadcast(1, { to: 'all' }))).toEqual({ reached: ['c'], missed: [] })
    await cluster.wait(120_000)
    expect(b.warnings.filter((code) => code === 'HEARSAY_MESSAGES_LOST').length).toBe(1)
  })

  it('receives a gap event if more than 16 MiB were broadcast during its absence', async () => {
    const { cluster, a, b } = await trio()
    b.process.pause(20_000)
    await cluster.wait(10_000)
    for (let count = 0; count < 20; count++)
      await cluster.finish(a.node.broadcast(new Uint8Array(1 << 20), { to: 'all' }))
    await cluster.wait(20_000)
    expect(events(b).sort()).toEqual(['gap of a', 'rejoin'])
    expect(b.heard.length).toBeLessThan(10)
  })

  it.each(['leaves', 'crashes'])('receives a gap event if the sender %s before the member rejoins', async (how) => {
    const { cluster, a, b, c } = await trio()
    b.process.pause(30_000)
    await cluster.wait(10_000)
    await cluster.broadcast(c, 1000)
    if (how === 'leaves') await cluster.finish(c.node.leave())
    c.process.crash()
    await cluster.wait(60_000)
    expect([numbers(a).length, numbers(b).length]).toEqual([10, 0])
    expect(events(b).sort()).toEqual(['gap of c', 'rejoin'])
  })

  it('receives a gap event for a sender that started during its absence', async () => {
    const { cluster, a, b } = await trio()
    b.process.pause(30_000)
    await cluster.wait(10_000)
    await cluster.broadcast(await cluster.finish(cluster.listener('d', a)), 1000)
    await cluster.wait(80_000)
    expect(events(b).sort()).toEqual(['gap of d', 'rejoin'])
  })

  it('cannot be called directly: calls fail immediately, except for notifications sent with retain', async () => {
    const { cluster, a, b } = await trio()
    b.node.handle('note', (body) => void b.heard.push(body))
    b.process.pause(20_000)
    const asked = a.node.request('b', 'echo', 1).catch(({ code }) => code)
    await cluster.wait(10_000)
    const calls = [a.node.notify('b', 'note', 1), a.node.notify('b', 'note', 2, { retain: true }), a.node.send('b', 3)]
    const outcomes = await cluster.finish(Promise.all(calls.map((call) => call.catch(({ code }) => code))), 10)
    expect([await asked, ...outcomes]).toEqual(['MEMBER_GONE', 'UNKNOWN_MEMBER', undefined, 'UNKNOWN_MEMBER'])
    await cluster.wait(20_000)
    expect(numbers(b)).toEqual([2])
  })
})

it('a restarted member receives neither the messages retained for its previous process nor a gap event', async () => {
  const { cluster, a, b } = await trio()
  b.process.crash()
  await cluster.broadcast(a, 15_000)
  const next = await cluster.finish(cluster.listener('b', a))
  await cluster.finish(next.node.announce())
  await cluster.broadcast(a, 1000, 1000)
  await cluster.wait(70_000)
  expect(next.heard).toEqual(upTo(10).map((index) => 1000 + index))
  expect(next.warnings).toEqual([])
})

describe('announce', () => {
  it.each([1, ...nightlyOnly(2, 3, 4, 5)])(
    'resolves when every member includes the node in its broadcasts (seed %i)',
    async (seed) => {
      const cluster = new Listeners(seed)
      const old = [await cluster.finish(cluster.listener('old-0'))]
      for (let index = 1; index < 12; index++) old.push(await cluster.finish(cluster.listener(`old-${index}`, old[0])))
      await cluster.wait(5000)
      // The new members join at the same time, through different seeds.
      const fresh = await cluster.finish(
        Promise.all(
          [0, 1, 2].map(async (index) => {
            const member = await cluster.listener(`new-${index}`, old[index])
            expect((await member.node.announce()).missed).toEqual([])
            return member
          }),
        ),
        2000,
      )
      const all = [...old, ...fresh]
      await cluster.finish(Promise.all(all.map(({ node }) => node.broadcast(1, { to: 'all' }))))
      expect(fresh.map((member) => numbers(member).length)).toEqual([14, 14, 14])
    },
  )

  it('names a member that does not answer, and can be aborted', async () => {
    const { cluster, a, b, c } = await trio()
    b.process.crash()
    expect(await cluster.finish(c.node.announce())).toEqual({ reached: ['a'], missed: ['b'] })
    await expect(a.node.announce({ signal: AbortSignal.abort() })).rejects.toMatchObject({ code: 'ABORTED' })
  })
})

describe('a connection that is dropped without a reset', () => {
  it('is replaced before a crash would be detected, with a warning, and nothing is lost', async () => {
    const { cluster, a, b } = await trio()
    a.process.dropConnections()
    const calls = upTo(20).flatMap((number) => [a.node.send('b', number), a.node.request('b', 'echo', number)])
    const answers = await cluster.finish(Promise.all(calls), 3000)
    expect([answers.filter((each) => each !== undefined), numbers(b)]).toEqual([upTo(20), upTo(20)])
    expect(a.warnings).toEqual(['HEARSAY_CONNECTION_REPLACED'])
    expect(await cluster.finish(b.node.request('a', 'echo', 'back'), 100)).toBe('back')
  })

  it('loses no response to a request that was being handled', async () => {
    const { cluster, a, b } = await trio()
    b.node.handle('slow', () => new Promise((resolve) => b.process.options.system.arm(1000, () => resolve('done'))))
    const asked = a.node.request('b', 'slow')
    await cluster.wait(500)
    a.process.dropConnections()
    expect(await cluster.finish(asked, 4000)).toBe('done')
  })
})

describe('a consumer that is stuck', () => {
  const megabyte = new Uint8Array(1 << 20)

  it('is reported after 30 s, its senders fail instead of waiting, and nothing acknowledged is lost', async () => {
    const { cluster, a, b } = await trio()
    let release = () => {}
    const stuck = new Promise<void>((resolve) => (release = resolve))
    let calls = 0
    b.node.handle('stuck', () => stuck.then(() => void calls++))
    let acknowledged = 0
    const sending = (async () => {
      for (;;) await a.node.notify('b', 'stuck', megabyte).then(() => acknowledged++)
    })()
    await expect(cluster.finish(sending, 35_000)).rejects.toMatchObject({ code: 'MEMBER_SLOW' })
    expect(acknowledged).toBeLessThan(40)
    expect(b.node.problems()).toMatchObject([{ code: 'HEARSAY_CONSUMER_STALLED', message: /"stuck"/ }])
    expect(b.warnings).toEqual(['HEARSAY_CONSUMER_STALLED'])
    expect(await cluster.finish(a.node.request('b', 'echo', 1), 100)).toBe(1)
    expect(await cluster.finish(a.node.broadcast(7, { to: 'all' }), 100)).toEqual({ reached: ['c'], missed: ['b'] })
    release()
    await cluster.wait(1000)
    expect([calls, b.node.problems(), numbers(b)]).toEqual([acknowledged, [], [7]])
  })

  it('is not confused with a consumer that is only slow', async () => {
    const { cluster, a, b } = await trio(1, { listens: false })
    let count = 0
    void (async () => {
      for await (const _ of b.node.messages()) {
        count++
        await new Promise<void>((resolve) => b.process.options.system.arm(count < 100 ? 1000 : 0, resolve))
      }
    })()
    const body = 'x'.repeat(500)
    await cluster.finish(Promise.all(upTo(20_000).map(() => a.node.send('b', body))), 200_000)
    await cluster.wait(1000)
    expect([count, b.warnings]).toEqual([20_000, []])
  })

  it('loses no acknowledged message if it is an unread iterator beside other listeners', async () => {
    const { cluster, a, b } = await trio()
    const unread = b.node.messages()
    for (let part = 0; part < 10; part++)
      await cluster.finish(Promise.all(upTo(1000).map((index) => a.node.send('b', part * 1000 + index))))
    await cluster.wait(32_000)
    expect(b.warnings).toEqual(['HEARSAY_CONSUMER_STALLED'])
    const read: unknown[] = []
    void (async () => {
      for await (const { data } of unread) read.push(data)
    })()
    await cluster.wait(1000)
    expect([read, numbers(b)]).toEqual([upTo(10_000), upTo(10_000)])
  })
})

it.each([1, ...nightlyOnly(2, 3, 4, 5)])(
  'members that leave together while their stores change do not warn (seed %i)',
  async (seed) => {
    const { cluster, a, b, c } = await trio(seed)
    const leaving = [a, b].map(({ node }) => node.leave())
    for (let count = 0; count < 2000; count++) {
      for (const { node } of [a, b, c]) node.publish('count', count).catch(() => {})
      await cluster.wait(0.5)
    }
    await cluster.finish(Promise.all(leaving))
    expect([...a.warnings, ...b.warnings]).not.toContain('HEARSAY_LEAVE_CUT_SHORT')
  },
)

it('leave() reports the handlers that it interrupts', async () => {
  const { cluster, a, b, c } = await trio()
  b.node.handle('endless', () => new Promise(() => {}))
  const asked = a.node.request('b', 'endless').catch(({ code }) => code)
  await cluster.wait(100)
  await cluster.finish(Promise.all([b.node.leave(), c.node.leave()]))
  expect(await cluster.finish(asked)).toMatch(/MEMBER_GONE|CONNECTION_LOST/)
  expect([b.warnings, c.warnings]).toEqual([['HEARSAY_LEAVE_CUT_SHORT'], []])
})
