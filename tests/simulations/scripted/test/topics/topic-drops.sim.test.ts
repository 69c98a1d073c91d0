// Goal: publish never resolves for a message that a full queue drops, and other listeners still get the message.
// Method: whole nodes on virtual time.

import { type Cluster, type Member, trio, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { describe, expect, it } from 'vitest'

const KIB = 1024
const MIB = 1024 * KIB
const padding = new Uint8Array(MIB)

/** Subscribes a listener whose calls take five minutes, until `hurry()` is called. */
async function slowListener(cluster: Cluster, { node }: Member) {
  const heard: number[] = []
  let isSlow = true
  const listener = ({ number }: { number: number }) => {
    heard.push(number)
    return isSlow ? new Promise<void>((resolve) => cluster.world.schedule(300_000, resolve)) : undefined
  }
  await cluster.finish(node.topic<{ number: number }>('x').subscribe(listener, { onGap: () => {} }))
  const hurry = async () => {
    isSlow = false
    await cluster.wait(301_000)
  }
  return { heard, hurry }
}

async function healthyListener(cluster: Cluster, { node }: Member): Promise<number[]> {
  const heard: number[] = []
  await cluster.finish(node.topic<{ number: number }>('x').subscribe(({ number }) => heard.push(number)))
  return heard
}

/** Publishes numbered messages, and records how each call ends. */
class Calls {
  readonly resolved: number[] = []
  readonly errors = new Set<string>()

  publish({ node }: Member, number: number, sizeBytes = MIB): Promise<unknown> {
    return node
      .topic('x')
      .publish({ number, padding: padding.subarray(0, sizeBytes) })
      .then(
        () => this.resolved.push(number),
        ({ code, missed }) => this.errors.add(`${code} ${missed}`),
      )
  }

  async loop(member: Member, count: number, sizeBytes = MIB): Promise<void> {
    for (const number of upTo(count)) await this.publish(member, number, sizeBytes)
  }

  lostBy(heard: readonly number[]): number[] {
    return this.resolved.filter((number) => !heard.includes(number))
  }
}

describe.each(['a', 'b'] as const)('with a listener on %s whose calls take minutes', (name) => {
  it('exactly the calls on a whose messages it gets resolve, and healthy listeners get all', async () => {
    const { cluster, ...members } = await trio()
    const slow = await slowListener(cluster, members[name])
    const healthy = [await healthyListener(cluster, members[name]), await healthyListener(cluster, members.c)]
    const calls = new Calls()
    await cluster.finish(calls.loop(members.a, 100), 600_000)
    await slow.hurry()
    expect(calls.errors).toEqual(new Set([`MEMBER_SLOW ${name}`]))
    expect(calls.lostBy(slow.heard)).toEqual([])
    // One message can be in transit when the queue fills.
    expect(slow.heard.length - calls.resolved.length).toBeLessThanOrEqual(1)
    expect(healthy).toEqual([upTo(100), upTo(100)])
    await cluster.finish(calls.publish(members.a, 100))
    expect([calls.resolved.at(-1), slow.heard.at(-1)]).toEqual([100, 100])
  })

  it('simultaneous bursts of two members lose no resolved message', async () => {
    const { cluster, ...members } = await trio()
    const slow = await slowListener(cluster, members[name])
    const calls = new Calls()
    const burst = upTo(100).map((number) => calls.publish(number % 2 ? members.a : members.c, number))
    await cluster.finish(Promise.all(burst), 60_000)
    await slow.hurry()
    expect([calls.lostBy(slow.heard), calls.errors]).toEqual([[], new Set([`MEMBER_SLOW ${name}`])])
  })

  it('calls for other topics in the same frame resolve, and unawaited calls cause no unhandled rejection', async () => {
    const { cluster, ...members } = await trio()
    const { a } = members
    await slowListener(cluster, members[name])
    const other = await cluster.listen(members[name], 'y')
    const calls = new Calls()
    await cluster.finish(calls.loop(a, 70), 600_000)
    expect(calls.errors.size).toBe(1)
    void a.node.topic('x').publish({ number: 0 })
    void a.node.topic('x').publish({ number: 0 }, { signal: new AbortController().signal })
    await cluster.publish(a, 'y', 'passes')
    await cluster.wait(100)
    expect(other).toEqual(['passes'])
  })
})

it.each(['known', 'unknown'])('a burst beyond the send queue names only subscribers, which are %s', async (state) => {
  const { cluster, a, b } = await trio()
  const heard = await healthyListener(cluster, b)
  if (state === 'known') await cluster.publish(a, 'other', 0)
  const calls = new Calls()
  await cluster.finish(Promise.all(upTo(80).map((number) => calls.publish(a, number))))
  expect([calls.resolved, calls.errors]).toEqual([heard, new Set(['MEMBER_SLOW b'])])
})

it('messages that resolved while a reader blocked their member are kept by a full queue', async () => {
  const { cluster, a, b } = await trio()
  const slow = await slowListener(cluster, b)
  const calls = new Calls()
  await cluster.finish(calls.loop(a, 50), 600_000)
  const reader = b.node.messages()
  for (const _ of upTo(12)) a.node.send('b', { padding }).catch(() => {})
  await cluster.wait(35_000)
  for (const number of upTo(70)) await cluster.finish(calls.publish(a, 50 + number))
  await reader.return!()
  await slow.hurry()
  expect(calls.resolved.length).toBeGreaterThan(100)
  expect([calls.lostBy(slow.heard), calls.errors]).toEqual([[], new Set(['MEMBER_SLOW b'])])
})

it('a retained notification rejects if the send queue for an unresponsive member is full', async () => {
  const { cluster, a, b } = await trio()
  const heard: number[] = []
  b.node.handle('note', ({ number }: { number: number }) => void heard.push(number))
  const notify = (number: number) => a.node.notify('b', 'note', { number, padding }, { retain: true })
  await cluster.finish(notify(0))
  b.process.pause(4000)
  await cluster.finish(notify(1))
  const results = await cluster.finish(Promise.allSettled(upTo(80).map((number) => notify(2 + number))))
  await cluster.wait(10_000)
  const resolved = results.flatMap(({ status }, number) => (status === 'fulfilled' ? [2 + number] : []))
  expect(resolved.length).toBeLessThan(80)
  expect(heard).toEqual([0, 1, ...resolved])
})
