// Notifications reach listeners and hooks in a single order, after the change that they report and before a waiting
// caller resumes, through a bounded queue. Tests the queue alone, members on virtual time, and one push/pull with more
// events than any queue holds.
import { encodeStreamMessage } from '@hearsay/wire'
import { afterEach, describe, expect, it } from 'vitest'
import type { Memberlist } from '../src/api/memberlist.ts'
import { Notifications } from '../src/io/notifications.ts'
import { MAX_WAITING_NOTICE_BYTES, MAX_WAITING_NOTICES } from '../src/types/tuning.ts'
import { World } from './virtual-world.ts'

const text = (words: string): Uint8Array => new TextEncoder().encode(words)
const turnOfMicrotasks = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

const escaped: unknown[] = []
process.on('unhandledRejection', (reason) => escaped.push(reason))
afterEach(() => {
  expect(escaped.splice(0)).toEqual([])
})

function opened() {
  const waiting: (() => void)[] = []
  let hurried = 0
  const notices = new Notifications({ afterIo: (callback) => void waiting.push(callback) }, () => void hurried++)
  notices.open()
  const io = (): void => {
    for (const callback of waiting.splice(0)) callback()
  }
  return { notices, io, hurried: () => hurried, pendingIo: () => waiting.length }
}

describe('the notification queue', () => {
  it('delivers nothing before it is opened, and never synchronously from push', async () => {
    const { notices, io } = opened()
    const told: number[] = []
    notices.push(() => void told.push(1))
    await turnOfMicrotasks()
    expect(told).toEqual([])
    io()
    expect(told).toEqual([1])
    notices.push(() => void told.push(2))
    expect(told).toEqual([1])
    await Promise.resolve()
    expect(told).toEqual([1, 2])
  })

  it('preserves the order, including for notifications added during delivery', async () => {
    const { notices, io } = opened()
    io()
    const told: string[] = []
    notices.push(() => {
      told.push('a')
      notices.push(() => void told.push('c'))
    })
    notices.push(() => void told.push('b'))
    await turnOfMicrotasks()
    expect(told).toEqual(['a', 'b', 'c'])
  })

  it('preserves the order of a batch, even when a listener re-entrantly delivers the rest', async () => {
    const { notices, io } = opened()
    io()
    const told: (string | number)[] = []
    let last = 0
    const deliver = () => {
      told.push(++last)
      if (last === 2) notices.flush()
    }
    notices.push(deliver, 100, 4)
    notices.push(() => void told.push('next'))
    await turnOfMicrotasks()
    expect(told).toEqual([1, 2, 3, 4, 'next'])
    expect(notices.isEmpty).toBe(true)
  })

  it('yields to I/O after every 1024 notifications', async () => {
    const { notices, io, pendingIo } = opened()
    io()
    let told = 0
    for (let count = 0; count < 2500; count++) notices.push(() => void told++)
    await turnOfMicrotasks()
    expect(told).toBe(1024)
    expect(pendingIo()).toBe(1)
    io()
    expect(told).toBe(2048)
    io()
    expect([told, pendingIo()]).toEqual([2500, 0])
  })

  it('delivers the oldest early and counts it at the item or byte limit, losing nothing', () => {
    const { notices, hurried } = opened()
    const told: number[] = []
    for (let count = 0; count < MAX_WAITING_NOTICES + 5; count++) notices.push(() => void told.push(count))
    expect(told).toEqual([0, 1, 2, 3, 4])
    expect(hurried()).toBe(5)
    notices.flush()
    expect(told.length).toBe(MAX_WAITING_NOTICES + 5)
    told.length = 0
    const size = MAX_WAITING_NOTICE_BYTES / 4
    for (let count = 0; count < 6; count++) notices.push(() => void told.push(count), size)
    expect(told).toEqual([0, 1])
    expect(hurried()).toBe(7)
    notices.flush()
    expect(notices.sizeBytes).toBe(0)
  })
})

describe('listeners', () => {
  it('are called after start resolves, and receive the events of a join before its caller resumes', async () => {
    const world = new World()
    const network = world.network()
    const [a, b] = [world.member('a', network), world.member('b', network)]
    const order: string[] = []
    b.on('member', ({ type, member }) => void order.push(`${type} ${member.name}`))
    await world.finish(a.start())
    await world.finish(b.start().then(() => void order.push('started')))
    await world.finish(b.join([a.address]).then(() => void order.push('joined')))
    expect(order).toEqual(['started', 'join b', 'join a', 'joined'])
  })

  it('receive no events from before they were added or after they were removed', async () => {
    const world = new World()
    const a = world.member('a', world.network())
    const heard: string[] = []
    const gone = (): void => void heard.push('gone')
    a.on('member', gone)
    a.on('member', () => void heard.push('first'))
    const starting = a.start()
    await turnOfMicrotasks()
    a.on('member', () => void heard.push('late'))
    a.off('member', gone)
    await world.finish(starting)
    await world.pass(10)
    expect(heard).toEqual(['first'])
  })

  it('receive the queued events when the member closes', async () => {
    const world = new World()
    const a = world.member('a', world.network())
    const heard: string[] = []
    a.on('member', ({ type }) => void heard.push(type))
    await world.finish(a.start())
    expect(heard).toEqual([])
    await world.finish(a.close())
    expect(heard).toEqual(['join'])
  })

  it('may be async functions that reject: each rejection is counted and the process continues', async () => {
    const world = new World()
    const network = world.network()
    const [a, b] = [world.member('a', network), world.member('b', network)]
    const fail = async (): Promise<never> => {
      throw new Error('later')
    }
    b.on('member', fail)
    b.on('message', fail)
    b.use({ onMessage: fail })
    for (const member of [a, b]) await world.finish(member.start())
    await world.finish(b.join([a.address]))
    await world.finish(a.send('b', text('hello')))
    await world.pass(100)
    await turnOfMicrotasks()
    expect(b.metrics().delegateErrors).toBe(4)
  })
})

describe('a push/pull with more members than any queue holds', () => {
  const memberCount = 10_000

  it('reaches listeners and readers completely and in order', async () => {
    const world = new World()
    const network = world.network()
    const a: Memberlist = world.member('a', network)
    await world.finish(a.start())
    const heard: string[] = []
    a.on('member', ({ member }) => {
      heard.push(member.name)
      // The member list must be at least as recent as the event.
      if (!a.member(member.name)) heard.push('not there')
    })
    const read: string[] = []
    const stream = a.events()
    const reading = (async () => {
      for await (const { member } of stream) read.push(member.name)
    })()
    const nodes = Array.from({ length: memberCount }, (_, index) => ({
      name: `m-${index}`,
      address: Uint8Array.of(10, 1, index >> 8, index & 255),
      port: 7946,
      meta: null,
      incarnation: 1,
      state: 0,
      versions: {
        protocolMin: 1,
        protocolMax: 5,
        protocolCurrent: 2,
        delegateMin: 0,
        delegateMax: 0,
        delegateCurrent: 0,
      },
    }))
    const stranger = network.transport()
    await stranger.listen({ onPacket: () => {}, onStream: () => {}, onDrop: () => {} })
    const dialled = await world.finish(stranger.dial(a.address, { timeoutMs: 1000 }))
    dialled.receive({ onData: () => {}, onEnd: () => {}, onClose: () => {} })
    const message = { type: 'push-pull', join: false, nodes, userState: new Uint8Array(0) } as const
    dialled.write(encodeStreamMessage(message, { compression: 'none', when: 'if-smaller', label: '' }))
    await world.pass(1)
    const expected = nodes.map(({ name }) => name)
    expect(heard.filter((name) => name.startsWith('m-'))).toEqual(expected)
    expect(heard).not.toContain('not there')
    // A joining member receives events for all members before its join resolves.
    const b = world.member('b', network)
    await world.finish(b.start())
    const told = new Set<string>()
    b.on('member', ({ member }) => told.add(member.name))
    const toldByThen = await world.finish(b.join([a.address]).then(() => told.size))
    expect(toldByThen).toBeGreaterThan(memberCount)
    await world.finish(b.close())
    await world.finish(a.close())
    await reading
    expect(read.filter((name) => name.startsWith('m-'))).toEqual(expected)
    expect(a.metrics()).toMatchObject({ eventsLost: 0, noticesHurried: memberCount - MAX_WAITING_NOTICES })
  })
})
