// Goal: leave() finishes the work that has started, takes no longer than that work, and loses nothing silently. Method:
// whole nodes on virtual time.
import { register } from '@hearsay/kv'
import { Cluster, type Member, trio, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { recorded } from '@hearsay/test-kit/simulation/seeds.ts'
import { describe, expect, it } from 'vitest'

/** Time to announce the leave: two gossip rounds of 200 ms, and the steps around them. */
const GOODBYE_MS = 500
/** Under steady traffic, leave() waits for running handlers three times: twice before the announcement, once after. */
const busyLeaveMs = (handlerMs: number): number => 3 * handlerMs + GOODBYE_MS

const sleep = ({ world }: Cluster, ms: number) => new Promise<void>((resolve) => world.schedule(ms, resolve))
const outcomeOf = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'ok',
    ({ code }) => code,
  )

/** `b` will leave. `a` is another member, or `b` itself if that is alone. */
async function members(company: string) {
  if (company === 'with peers') return trio()
  const cluster = new Cluster()
  const b = await cluster.start('b')
  return { cluster, a: b, b }
}

/** Makes a member leave, and resolves with the duration of the call. */
async function leave(cluster: Cluster, { node, process }: Member): Promise<number> {
  const startMs = process.options.system.now()
  await cluster.finish(node.leave())
  return process.options.system.now() - startMs
}

/** Makes `callback` the handler and the listener of `work`. */
async function serve(cluster: Cluster, { node }: Member, callback: () => unknown) {
  node.handle('work', callback)
  return cluster.finish(node.topic('work').subscribe(callback))
}

function work(cluster: Cluster, durationMs: number) {
  const calls = { started: 0, finished: 0 }
  const run = async () => {
    calls.started++
    await sleep(cluster, durationMs)
    calls.finished++
  }
  return { calls, run }
}

/** Makes a call every 20 ms. Returns a function that stops, and resolves with the outcomes. */
function steadily(cluster: Cluster, call: (number: number) => Promise<unknown>) {
  const outcomes: Promise<string>[] = []
  let isStopped = false
  void (async () => {
    for (; !isStopped; await sleep(cluster, 20)) outcomes.push(outcomeOf(call(outcomes.length)))
  })()
  return () => {
    isStopped = true
    return cluster.finish(Promise.all(outcomes))
  }
}

const countOk = (outcomes: string[]) => outcomes.filter((outcome) => outcome === 'ok').length
const triggers = {
  request: ({ node }: Member) => node.request('b', 'work'),
  notification: ({ node }: Member) => node.notify('b', 'work'),
  'topic message': ({ node }: Member) => node.topic('work').publish(1),
}
const kinds = Object.keys(triggers) as (keyof typeof triggers)[]

describe.each(['alone', 'with peers'])('leave() of a member %s', (company) => {
  it.each(kinds)('finishes a running %s', async (kind) => {
    const { cluster, a, b } = await members(company)
    const { calls, run } = work(cluster, 7000)
    await serve(cluster, b, run)
    const outcome = outcomeOf(triggers[kind](a))
    await cluster.wait(100)
    expect(await leave(cluster, b)).toBeLessThan(7000 - 100 + GOODBYE_MS)
    expect([calls.finished, await outcome, b.warnings]).toEqual([1, 'ok', []])
  })

  it.each(kinds)('waits for other handlers, but not for a %s that itself awaits leave()', async (kind) => {
    const { cluster, a, b } = await members(company)
    const { calls, run } = work(cluster, 1500)
    let finishedAtLeave: number | undefined
    b.node.handle('other', run)
    await serve(cluster, b, async () => {
      await sleep(cluster, 5)
      const leaving = b.node.leave()
      await sleep(cluster, 50)
      await Promise.all([leaving, sleep(cluster, 5)])
      finishedAtLeave = calls.finished
    })
    void a.node.notify('b', 'other')
    void outcomeOf(triggers[kind](a))
    await cluster.wait(3500)
    expect(finishedAtLeave).toBe(1)
  })

  it('finishes a handler that starts the leave without awaiting it', async () => {
    const { cluster, a, b } = await members(company)
    b.node.handle('work', async () => {
      void b.node.leave()
      await sleep(cluster, 3000)
    })
    expect(await cluster.finish(outcomeOf(triggers.request(a)))).toBe('ok')
  })

  it('finishes a listener whose subscription has ended', async () => {
    const { cluster, a, b } = await members(company)
    const { calls, run } = work(cluster, 3000)
    const subscription = await serve(cluster, b, run)
    await cluster.publish(a, 'work', 1)
    subscription.unsubscribe()
    await leave(cluster, b)
    expect(calls.finished).toBe(1)
  })

  it('accepts a nested request that a running handler depends on', async () => {
    const { cluster, a, b } = await members(company)
    b.node.handle('inner', () => 'answer')
    a.node.handle('outer', () => a.node.request('b', 'inner'))
    b.node.handle('work', () => sleep(cluster, 2000).then(() => b.node.request(a.node.name, 'outer')))
    const answer = triggers.request(a)
    await cluster.wait(100)
    await leave(cluster, b)
    expect(await answer).toBe('answer')
  })

  it.each([
    ['request', 100],
    ['notification', 100],
    ['notification', 1500],
  ] as const)('interrupts no handler in a steady stream of %ss that take %i ms', async (kind, durationMs) => {
    const { cluster, a, b } = await members(company)
    const { calls, run } = work(cluster, durationMs)
    b.node.handle('work', run)
    const stop = steadily(cluster, () => triggers[kind](a))
    await cluster.wait(300)
    expect(await leave(cluster, b)).toBeLessThan(busyLeaveMs(durationMs))
    expect([calls.finished, b.warnings]).toEqual([calls.started, []])
    expect(countOk(await stop())).toBeLessThanOrEqual(calls.finished)
  })
})

describe('leave() under load', () => {
  it.each([100, 7000])('refuses new requests that take %i ms with a code that is safe to retry', async (durationMs) => {
    const { cluster, a, b } = await trio()
    const { calls, run } = work(cluster, durationMs)
    b.node.handle('work', run)
    const stop = steadily(cluster, () => triggers.request(a))
    await cluster.wait(300)
    await leave(cluster, b)
    const outcomes = await stop()
    // "Shutdown" in docs/reference/delivery.md has the codes of a request that crosses the closing of the connection,
    // or the leave message. A round trip is shorter than the pause between requests, so only one can cross each.
    if (outcomes.at(-1) === 'CONNECTION_LOST') outcomes.pop()
    const answered = outcomes.filter((_, index) => index !== outcomes.indexOf('MEMBER_GONE'))
    expect(new Set(answered)).toEqual(new Set(['ok', 'UNKNOWN_MEMBER']))
    expect([countOk(outcomes), b.warnings]).toEqual([calls.started, []])
  })

  it('is not prolonged and loses no acknowledged notification while a connected sender keeps sending', async () => {
    const { cluster, a, b } = await trio()
    const { calls, run } = work(cluster, 300)
    a.node.handle('reconnect', () => {})
    b.node.handle('work', () => run().then(() => outcomeOf(b.node.notify('a', 'reconnect'))))
    const stop = steadily(cluster, () => triggers.notification(a))
    await cluster.wait(300)
    expect(await leave(cluster, b)).toBeLessThan(busyLeaveMs(300))
    expect(calls.finished).toBe(calls.started)
    expect(countOk(await stop())).toBeLessThanOrEqual(calls.finished)
  })

  it('causes no ring request of another member to fail', async () => {
    const { cluster, a, b, c } = await trio()
    const { calls, run } = work(cluster, 100)
    for (const { node } of [a, b, c]) {
      node.handle('work', run)
      await cluster.finish(node.ring('workers').join())
    }
    await cluster.wait(2000)
    const stop = steadily(cluster, (number) => a.node.ring('workers').request(`key ${number}`, 'work'))
    await cluster.wait(300)
    expect(await leave(cluster, b)).toBeLessThan(busyLeaveMs(100))
    const outcomes = await stop()
    expect([new Set(outcomes), countOk(outcomes), b.warnings]).toEqual([new Set(['ok']), calls.started, []])
  })

  // Released programs rely on their calls being sent during leave(), so calls that always overlap use up the timeout.
  it('ends after flushTimeoutMs with a warning if its own ring requests never pause', async () => {
    const { cluster, a, b, c } = await trio()
    for (const { node } of [a, b, c]) {
      node.handle('work', () => sleep(cluster, 100))
      await cluster.finish(node.ring('workers').join())
    }
    await cluster.wait(2000)
    const stops = [a, b].map(({ node }) => {
      const ring = node.ring('workers')
      return steadily(cluster, (number) => ring.request(`key ${number}`, 'work'))
    })
    await cluster.wait(300)
    expect(await leave(cluster, b)).toBeLessThan(10_000 + GOODBYE_MS)
    const own = await stops[1]!()
    const others = await stops[0]!()
    expect([new Set(others), b.warnings]).toEqual([new Set(['ok']), ['HEARSAY_LEAVE_CUT_SHORT']])
    expect(new Set(own.slice(0, 10_000 / 20))).toEqual(new Set(['ok']))
  })

  it('replicates the store writes that a handler makes during the leave', async () => {
    const { cluster, a, b } = await trio()
    const text = register<string>()
    const keys = upTo(300).map((number) => `result ${number}`)
    const write = (key: string) => b.node.kv.update(key, text, (state) => state.set('x'.repeat(500)))
    b.node.handle('work', () => sleep(cluster, 2000).then(() => Promise.all(keys.map(write))))
    await cluster.finish(triggers.notification(a))
    await leave(cluster, b)
    expect(keys.filter((key) => a.node.kv.get(key, text) === undefined)).toEqual([])
  })

  it('waits for a sequence of outgoing requests to finish', async () => {
    const { cluster, b, a } = await trio()
    a.node.handle('step', () => sleep(cluster, 20))
    const sequence = async () => {
      for (const _ of upTo(200)) await b.node.request('a', 'step')
    }
    const outcome = outcomeOf(sequence())
    await leave(cluster, b)
    expect(await outcome).toBe('ok')
  })
})

describe.each(['publish', 'broadcast', 'retained notify'] as const)('%s during leave()', (kind) => {
  async function scene(seed?: number) {
    const { cluster, b, c } = await trio(seed)
    const heard = await cluster.listen(c, 'news')
    c.node.on('message', ({ data }) => heard.push(data))
    c.node.handle('news', (body) => void heard.push(body))
    const send = {
      publish: (body: number) => b.node.topic('news').publish(body),
      broadcast: (body: number) => b.node.broadcast(body, { to: 'all' }),
      'retained notify': (body: number) => b.node.notify('c', 'news', body, { retain: true }),
    }[kind] as (body: number) => Promise<unknown>
    return { cluster, b, heard, send }
  }

  it('delivers a long sequence of messages without a gap event', async () => {
    const { cluster, b, heard, send } = await scene()
    let sentAtMs = 0
    const sequence = async () => {
      for (const number of upTo(1000)) await send(number)
      sentAtMs = cluster.world.now
    }
    const outcome = outcomeOf(sequence())
    await cluster.wait(50)
    await leave(cluster, b)
    // leave() waits for the sequence, as released programs expect, so its bound counts from the last message.
    expect(cluster.world.now - sentAtMs).toBeLessThan(GOODBYE_MS)
    await cluster.wait(5000)
    expect([await outcome, heard, b.warnings]).toEqual(['ok', upTo(1000), []])
  })

  // With the recorded seeds, a message was in flight when the leave ended.
  it.each([undefined, 20, 31, 203])(
    'does not delay the leave or cause a gap event when it is called periodically (recorded seed: %s)',
    async (seed) => {
      const { cluster, b, heard, send } = await scene(seed && recorded(seed))
      const stop = steadily(cluster, send)
      await cluster.wait(300)
      expect(await leave(cluster, b)).toBeLessThan(GOODBYE_MS)
      const outcomes = await stop()
      await cluster.wait(5000)
      expect([heard, b.warnings]).toEqual([upTo(countOk(outcomes)), []])
      expect(heard.length).toBeGreaterThan(15)
    },
  )

  // It is not refused, because released programs may send until leave() resolves.
  it('is delivered to a reachable member after the flush', async () => {
    const { cluster, b, heard, send } = await scene()
    await cluster.finish(send(0))
    let outcome: Promise<string> | undefined
    b.node.on('member', ({ type, member }) => {
      if (type === 'leave' && member.isSelf) outcome = outcomeOf(send(1))
    })
    await leave(cluster, b)
    expect([await outcome, heard]).toEqual(['ok', [0, 1]])
  })
})

it("leave() does not report hearsay's own unanswered requests as unfinished work", async () => {
  const { cluster, a, b } = await trio()
  b.node.on('member', ({ type, member }) => {
    if (type !== 'leave' || !member.isSelf) return
    a.process.pause(5000)
    // A connection that opens in the last turn of the leave causes the same system request.
    void outcomeOf(b.node.announce())
  })
  await cluster.finish(b.node.leave())
  expect(b.warnings).toEqual([])
})

it('a leave does not wait for store frames to a member that has just vanished', async () => {
  const { cluster, a, b, c } = await trio()
  await cluster.finish(b.node.kv.update('key', register<number>(), (value) => value.set(1)))
  await cluster.wait(1000)
  cluster.isolate(c, [a, b])
  // Only the leave message waits for that member: 500 ms for a packet, and 1 s for a stream.
  expect(await leave(cluster, b)).toBeLessThan(1500 + GOODBYE_MS)
})
