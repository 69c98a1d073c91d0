// Goal: events can be read by callbacks, as a stream, and on diagnostics channels.
// Method: nodes on a memory network.
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { type EventEmitter, once } from 'node:events'
import { counter } from '@hearsay/kv'
import { Memberlist, type Message } from '@hearsay/membership'
import { memoryNetwork } from '@hearsay/transport'
import { describe, expect, it } from 'vitest'
import type { Diagnostics } from '../src/diagnostics.ts'
import { MAX_WAITING_MESSAGES } from '../src/events.ts'
import { cluster, soon, start } from './nodes.ts'

const bytes = (text: string) => new TextEncoder().encode(text)
const text = ({ payload }: Message) => new TextDecoder().decode(payload)

it('node.once calls the listener for one event only', async () => {
  const [a, b] = await cluster('a', 'b')
  const first: string[] = []
  const all: string[] = []
  a!.once('message', (message) => void first.push(text(message)))
  a!.on('message', (message) => void all.push(text(message)))
  for (const each of ['one', 'two']) await b!.send('a', bytes(each))
  await soon(() => expect(all.sort()).toEqual(['one', 'two']))
  expect(first).toHaveLength(1)
})

it('once() from node:events works with a node, and an unknown event name is rejected', async () => {
  const [a, b] = await cluster('a', 'b')
  const waiting = once(a as unknown as EventEmitter, 'message')
  await b!.send('a', bytes('hello'))
  expect(text((await waiting)[0])).toBe('hello')
  expect(() => a!.on('members' as 'member', () => {})).toThrow(expect.objectContaining({ code: 'EVENT_UNKNOWN' }))
})

it('once() from node:events rejects when its signal aborts', async () => {
  const [a] = await cluster('a')
  const waiting = once(a as unknown as EventEmitter, 'message', { signal: AbortSignal.timeout(1) })
  await expect(waiting).rejects.toMatchObject({ name: 'AbortError' })
})

it('unknown events and non-function listeners are rejected', async () => {
  const [a] = await cluster('a')
  const agent = await start({ profile: 'serf', transport: memoryNetwork() })
  const memberlist = new Memberlist({ name: 'b', transport: memoryNetwork().transport() })
  const refused = expect.objectContaining({ code: 'INVALID_ARGUMENT' })
  expect(() => a!.on('member', undefined as never)).toThrow(refused)
  expect(() => agent.serf!.on('event', 'deploy' as never)).toThrow(refused)
  expect(() => agent.serf!.on('events' as 'event', () => {})).toThrow(refused)
  // If accepted, this listener would receive every member event.
  expect(() => memberlist.on('join' as 'member', () => {})).toThrow(refused)
})

describe('node.messages()', () => {
  it('yields application messages, but not store traffic, until the signal aborts', async () => {
    const [a, b] = await cluster('a', 'b')
    const controller = new AbortController()
    const stream = a!.messages({ signal: controller.signal })
    await b!.kv.update('hits', counter, (hits) => hits.add(1))
    await soon(() => expect(a!.kv.get('hits', counter)?.value).toBe(1))
    await b!.send('a', bytes('hello'))
    expect(text((await stream.next()).value)).toBe('hello')
    controller.abort()
    expect((await stream.next()).done).toBe(true)
  })

  it('ends when the node closes or the reader returns', async () => {
    const [a] = await cluster('a')
    const stream = a!.messages()
    const left = a!.messages()
    await left.return?.()
    const last = stream.next()
    await a!.close()
    expect((await last).done).toBe(true)
    expect((await a!.messages().next()).done).toBe(true)
  })

  it('still yields acknowledged messages after the node has closed', async () => {
    const [a, b] = await cluster('a', 'b')
    const stream = a!.messages()
    const total = 2 * MAX_WAITING_MESSAGES
    for (let sent = 0; sent < total; sent += 128)
      await Promise.all(Array.from({ length: 128 }, () => b!.send('a', bytes('x'))))
    await a!.close()
    let read = 0
    for await (const _ of stream) read++
    expect(read).toBe(total)
  })
})

it('diagnostics channels publish the events of a node', async () => {
  const network = memoryNetwork()
  const heard: string[] = []
  const names = ['start', 'seed', 'member', 'kv', 'close'] as const
  const hear = (message: unknown, channel: string | symbol): void => {
    const { node, event, change, status } = message as Partial<
      Diagnostics['hearsay:member'] & Diagnostics['hearsay:kv'] & Diagnostics['hearsay:seed']
    >
    if (node?.name === 'b')
      heard.push([String(channel), event?.member.name ?? change?.key ?? status?.outcome].join(' '))
  }
  for (const name of names) subscribe(`hearsay:${name}`, hear)
  const a = await start({ name: 'a', transport: network })
  const b = await start({ name: 'b', transport: network, join: [a.address] })
  await b.kv.update('hits', counter, (hits) => hits.add(1))
  await soon(() => expect(heard).toContain('hearsay:member a'))
  await b.close()
  for (const name of names) unsubscribe(`hearsay:${name}`, hear)
  expect(heard).toEqual(
    expect.arrayContaining(['hearsay:seed joined', 'hearsay:start ', 'hearsay:kv hits', 'hearsay:close ']),
  )
})

it('every event stream ends immediately on return(), even with a read pending', async () => {
  const [a] = await cluster('a')
  const published = a!.watchPublished('x')
  await published.next()
  const streams: AsyncIterableIterator<unknown>[] = [
    a!.events(),
    a!.messages(),
    a!.kv.watch('x'),
    published,
    a!.ring('x').changes({ initial: false }),
    a!.partitionRing('x').changes({ initial: false }),
  ]
  for (const stream of streams) {
    const next = stream.next()
    await stream.return?.()
    expect(await next).toEqual({ done: true, value: undefined })
  }
})

it('a hundred streams sharing one signal cause no listener warning from Node.js', async () => {
  const warnings: string[] = []
  const hear = ({ message }: Error) => void warnings.push(message)
  process.on('warning', hear)
  const [a] = await cluster('a')
  const controller = new AbortController()
  const { signal } = controller
  const streams = Array.from({ length: 20 }, () => [
    a!.events({ signal }),
    a!.messages({ signal }),
    a!.messages(),
    a!.kv.watch('x', { signal }),
    a!.watchPublished('x', { signal }),
    a!.ring('x').changes({ signal }),
  ]).flat()
  const ends = streams.map(async (stream: AsyncIterable<unknown>) => {
    for await (const _ of stream);
  })
  await new Promise((resolve) => setTimeout(resolve, 50))
  controller.abort()
  await a!.close()
  await Promise.all(ends)
  process.off('warning', hear)
  expect(warnings).toEqual([])
})
